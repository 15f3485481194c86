// What is attached to a folder: rights, keys, links and settings. The folder's page shows it, and
// so do the forms that rename or delete a folder.

import {
  attachedWithin,
  attachmentLine,
  opensFolder,
} from "../../../shared/jobs/folders/attachment.ts";
import { isInEffect, withPauseText } from "../../../shared/access/people/pause_reasons.ts";
import { filesHref } from "./file_list.tsx";
import { audienceOf, sharingHref } from "./share_mark.tsx";
import type { AttachedView, PausedView } from "./files_view.ts";
import { Details, Notice, Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { capital, cliCommand, counted, listed, type People } from "../base/words.ts";
import { ActionButton, buttonForm, Form } from "../base/form.tsx";
import { Confirm } from "../base/sheet.tsx";
import { detachForm, pausedForm } from "./list_forms.ts";

/** A folder with thousands of links must not slow its page down. `skyring stat` has all. */
export const attachedRowsMax = 50;
const permanentText = "Revoked permissions, keys and links cannot be restored.";
const hiddenText = "This folder has other permissions or settings that only admins can see.";

/** In one line, who besides the visitor and the admins reaches a whole folder. */
export function Reach(
  { folder, attached: entries, people, user, isReadOnly }: Pick<AttachedView, "attached"> & {
    readonly folder: string;
    readonly people: People;
    readonly user: string | undefined;
    readonly isReadOnly: boolean;
  },
) {
  const attached = entries.filter(isInEffect);
  const all = attached.filter((item) => opensFolder(item) && folder.startsWith(item.folder));
  const others = audienceOf(all, { people, user });
  const isPartlyOpen =
    attached.some((item) => opensFolder(item) && !all.includes(item) && item.kind !== "user-key") ||
    attachedWithin(attached, folder).some(({ kind }) => kind === "file-link");
  const alone = isPartlyOpen
    ? "Private, but some items are shared"
    : `Only ${user === undefined ? "" : "you and "}admins can open it`;
  return (
    <a class="reach" href={`${sharingHref(folder)}#reach`}>
      {isReadOnly && "You have read-only access. "}
      {others.length === 0
        ? alone
        : `${isReadOnly ? "Also accessible" : "Open"} to ${listed(others)}`}
      {isPartlyOpen && others.length > 0 && "; some items are shared separately"}
      {attached.length < entries.length && "; some access is paused"}
    </a>
  );
}

/** The part of a folder's page; nothing if nothing is attached. */
export function AttachedSection(
  { folder, view: { attached, hasHidden, mayDetach }, isFolded }: {
    readonly folder: string;
    /** Whether it waits under "Details". */
    readonly isFolded: boolean;
    /** `mayDetach`: the folder has no files, and the visitor can end something. */
    readonly view: AttachedView & { readonly mayDetach: boolean };
  },
) {
  if (attached.length === 0 && !hasHidden) return null;
  const within = attachedWithin(attached, folder);
  const rows = [...within, ...attached.filter((item) => !item.folder.startsWith(folder))];
  const isOwn = within.some(({ kind }) => kind === "own-folder");
  const movable = within.length > 0 && !isOwn;
  const section = (
    <Section
      id="attached"
      title="Access and settings"
      small={movable
        ? "Permissions, keys, links and settings on this folder and its subfolders move with it " +
          "when it is renamed."
        : undefined}
    >
      {rows.length > 0 && (
        <Table
          label="Permissions, keys, links and settings"
          look="attached"
          columns={["What", "On"]}
        >
          {rows.slice(0, attachedRowsMax).map((item) => (
            <tr class={isInEffect(item) ? undefined : "quiet"}>
              <td>{capital(withPauseText(item.text, item))}</td>
              <td>
                {item.folder === folder
                  ? "this folder"
                  : <a href={filesHref({ prefix: item.folder })}>{item.folder || "all folders"}</a>}
              </td>
            </tr>
          ))}
        </Table>
      )}
      {rows.length > attachedRowsMax && (
        <p class="caption">
          Only the first {attachedRowsMax} are shown. <code>{cliCommand("stat", [folder])}</code>
          {" "}
          lists them all.
        </p>
      )}
      {hasHidden && <p class="caption">{hiddenText}</p>}
      <div class="tools block-s">
        {mayDetach && !isOwn && (
          <Confirm label="Delete this folder and revoke access…" warning={permanentText}>
            <ActionButton spec={detachForm} given={{ folder }} look="btn btn-risk">
              Delete and revoke
            </ActionButton>
          </Confirm>
        )}
      </div>
    </Section>
  );
  return !isFolded || mayDetach && !isOwn ? section : <Details>{section}</Details>;
}

/** Attachments of several folders, one in each line. */
export function AttachmentList({ items }: { readonly items: AttachedView["attached"] }) {
  return <Lines lines={items.map((item) => withPauseText(attachmentLine(item), item))} />;
}

/** Sentences about attachments as a list. */
export function Lines({ lines }: { readonly lines: readonly string[] }) {
  return (
    <ul class="lines">
      {lines.slice(0, attachedRowsMax).map((line) => <li>{capital(line)}</li>)}
      {lines.length > attachedRowsMax && (
        <li>And {counted(lines.length - attachedRowsMax, "other")}</li>
      )}
    </ul>
  );
}

/** What a deletion has left on the names of its folders. */
export function StillAttached({ attached, hasHidden }: AttachedView) {
  if (attached.length === 0 && !hasHidden) return null;
  return (
    <Notice sign="leaving" tone="wanted">
      <div role="status">
        <p>
          <b>
            Some access or settings remain, and will apply to a new folder with the same name.
          </b>{" "}
          {hasHidden ? hiddenText : "You can remove them on the empty folder's page."}
        </p>
        <AttachmentList items={attached} />
      </div>
    </Notice>
  );
}

/** Offers to share a folder in the same way as the deleted folder that had its name. */
export function PausedNotice(
  { folder, items, mayResume, mayRevoke }: PausedView & { readonly folder: string },
) {
  if (!mayResume && !mayRevoke) return null;
  return (
    <Notice sign="leaving">
      <div>
        <p>
          <b>A deleted folder with this name was shared. That access is paused.</b>
        </p>
        <Lines lines={items.map(({ text }) => text)} />
        <Form {...buttonForm(pausedForm, { folder })} look="tools block-s">
          {mayResume && (
            <button type="submit" class="btn" name="choice" value="resume">Share as before</button>
          )}
          {mayRevoke && (
            <Confirm label="Revoke…" warning={permanentText}>
              <button type="submit" class="btn btn-risk" name="choice" value="revoke">
                Revoke permanently
              </button>
            </Confirm>
          )}
        </Form>
      </div>
    </Notice>
  );
}
