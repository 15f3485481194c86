// The parts that the pages of users and of groups share: rights on folders, and some fields.

import type { Grant } from "../../../shared/access/people/rights.ts";
import { accessWords } from "../../../shared/words/people_words.ts";
import { Hidden, InputField, SelectField, SizeField } from "../base/fields.tsx";
import { filesHref } from "../files/file_list.tsx";
import { Table } from "../base/table.tsx";

/** A right, and the group that gives it. */
export interface GrantRow extends Grant {
  readonly group?: string;
  readonly isPaused?: boolean | undefined;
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
        <Table label="Permissions" columns={["Folder", "Permission", ["Change", "sr"]]}>
          {grants.map(({ folder, access, group, isPaused }) => (
            <tr>
              <td class="said">
                <a href={filesHref({ prefix: folder })}>{folder || "All folders"}</a>
              </td>
              <td>{accessWords[access] + (isPaused ? " (paused)" : "")}</td>
              <td class="num">
                {group !== undefined
                  ? <a href={groupHref(group)}>group {group}</a>
                  : (
                    <form method="post" action={action}>
                      <Hidden name={name} folder={folder || "/"} />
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
        <InputField
          label="Folder, or / for all"
          name="folder"
          required
          autocomplete="off"
          autocapitalize="none"
        />
        <AccessField />
        <button type="submit" class="btn">Grant access</button>
      </form>
    </>
  );
}

/** The choice between reading and writing. */
export function AccessField() {
  return (
    <SelectField label="Permission" name="access">
      <option value="write">{accessWords.write}</option>
      <option value="read">{accessWords.read}</option>
    </SelectField>
  );
}

/** The choice of a role. */
export function RoleField({ role }: { readonly role: string }) {
  return (
    <SelectField label="Role" name="role">
      <option value="member">member: own folders</option>
      <option value="admin" selected={role === "admin"}>admin: everything</option>
    </SelectField>
  );
}

/** The size that a user's own folder may have. */
export function QuotaField({ value }: { readonly value: string }) {
  return (
    <SizeField label="Quota, such as 50 GB" name="quota" value={value} placeholder="No limit" />
  );
}
