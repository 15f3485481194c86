// The parts that the pages of users and of groups share: rights on folders, and some fields.

import type { Grant } from "../../../shared/access/people/rights.ts";
import { accessWords } from "../../../shared/words/people_words.ts";
import { FolderField, SelectField, TextField } from "../base/fields.tsx";
import { filesHref } from "../files/file_list.tsx";
import { Table } from "../base/table.tsx";
import { ActionButton, bindForm, type BoundField, Form } from "../base/form.tsx";
import type { FrameView } from "../base/frame.tsx";
import { grantForm, revokeGrantForm } from "./people_forms.ts";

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

/** The permissions of a user or a group, with the forms that change them. */
export function Rights({ grants, holder, folders, frame }: {
  readonly grants: readonly GrantRow[];
  readonly holder: { readonly kind: "user" | "group"; readonly name: string };
  /** Suggestions for a new permission. */
  readonly folders: readonly string[];
  readonly frame: FrameView;
}) {
  const form = bindForm(frame, grantForm, { subject: holder });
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
                {group !== undefined ? <a href={groupHref(group)}>group {group}</a> : (
                  <ActionButton
                    spec={revokeGrantForm}
                    given={{ ...holder, folder: folder || "/" }}
                  >
                    Revoke<span class="sr">: {folder || "all folders"}</span>
                  </ActionButton>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
      <Form {...form.props} look="tools block-s">
        <FolderField
          label="Folder, or / for all"
          {...form.text("folder")}
          folders={folders}
          required
        />
        <SelectField
          label="Permission"
          {...form.text("access")}
          options={[["write", accessWords.write], ["read", accessWords.read]]}
        />
        <button type="submit" class="btn">Grant access</button>
      </Form>
    </>
  );
}

/** The choice of a role. */
export function RoleField(field: BoundField) {
  const options = [["member", "member: own folders"], ["admin", "admin: everything"]] as const;
  return <SelectField label="Role" {...field} options={options} />;
}

/** The size that a user's own folder may have. */
export function QuotaField(field: BoundField) {
  return <TextField label="Quota, such as 50 GB" {...field} placeholder="No limit" />;
}
