// The parts that the pages of users and of groups share: rights on folders, and some fields.

import type { Grant } from "../../../shared/access/people/rights.ts";
import { accessWords } from "../../../shared/words/people_words.ts";
import { filesHref } from "../files/file_list.tsx";
import { Table } from "../base/table.tsx";

/** A right, and the group that gives it. */
export interface GrantRow extends Grant {
  readonly group?: string;
}

/** The address of a user's page. */
export function personHref(name: string): string {
  return `/ui/person?${new URLSearchParams({ name })}`;
}

/** The address of a group's page. */
export function groupHref(name: string): string {
  return `/ui/group?${new URLSearchParams({ name })}`;
}

/** The rights of a user or a group, with the forms that change them at `action`. */
export function Rights({ grants, action, name }: {
  readonly grants: readonly GrantRow[];
  readonly action: string;
  readonly name: string;
}) {
  return (
    <>
      {grants.length > 0 && (
        <Table label="Rights" columns={["Folder", "Right", ["Change", "sr"]]}>
          {grants.map(({ folder, access, group }) => (
            <tr>
              <td class="said">
                <a href={filesHref({ prefix: folder })}>{folder || "All folders"}</a>
              </td>
              <td>{accessWords[access]}</td>
              <td class="num">
                {group !== undefined
                  ? <a href={groupHref(group)}>group {group}</a>
                  : (
                    <form method="post" action={action}>
                      <input type="hidden" name="name" value={name} />
                      <input type="hidden" name="folder" value={folder || "/"} />
                      <button type="submit" class="btn" name="access" value="none">
                        Revoke<span class="sr">: {folder || "all folders"}</span>
                      </button>
                    </form>
                  )}
              </td>
            </tr>
          ))}
        </Table>
      )}
      <form method="post" action={action} class="tools block-s">
        <input type="hidden" name="name" value={name} />
        <label class="field">
          <span>Folder, or / for all</span>
          <input class="input" name="folder" required autocomplete="off" autocapitalize="none" />
        </label>
        <AccessField />
        <button type="submit" class="btn">Grant access</button>
      </form>
    </>
  );
}

/** The choice between reading and writing. */
export function AccessField() {
  return (
    <label class="field">
      <span>Right</span>
      <select class="select" name="access">
        <option value="write">{accessWords.write}</option>
        <option value="read">{accessWords.read}</option>
      </select>
    </label>
  );
}

/** The choice of a role. */
export function RoleField({ role }: { readonly role: string }) {
  return (
    <label class="field">
      <span>Role</span>
      <select class="select" name="role">
        <option value="member">member: own folders</option>
        <option value="admin" selected={role === "admin"}>admin: everything</option>
      </select>
    </label>
  );
}

/** The size that a user's own folder may have. */
export function QuotaField({ value }: { readonly value: string }) {
  return (
    <label class="field">
      <span>Quota, such as 50 GB</span>
      <input class="input" name="quota" value={value} placeholder="No limit" autocomplete="off" />
    </label>
  );
}
