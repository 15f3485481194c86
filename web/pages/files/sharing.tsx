// The page on which a folder is shared: with people and groups, or by a link. It lists all who can
// reach the folder.

import * as v from "valibot";
import type { FolderView } from "../../../shared/api/folder_answers.ts";
import type { Sharing } from "../../../shared/api/people_answers.ts";
import { isInEffect, withPauseText } from "../../../shared/access/people/pause_reasons.ts";
import { accessLevels } from "../../../shared/access/people/rights.ts";
import { accessWords } from "../../../shared/words/people_words.ts";
import { SelectField } from "../base/fields.tsx";
import { Head, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { capital, type People } from "../base/words.ts";
import { RevokeLink, revokeLinkForm } from "./share_box.tsx";
import { sharingHref } from "./share_mark.tsx";
import { filesHref, Folders, folderTitle } from "./file_list.tsx";
import { required } from "../base/field_shapes.ts";
import { ActionButton, bindForm, buttonForm, Form, FormNotice } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";
import { PublishBox } from "./publish_box.tsx";

/** Something that opens the folder, and whether the visitor can end it. */
type Way = FolderView["attached"][number] & { readonly mayEnd: boolean };

export interface SharingView extends Pick<Sharing, "users" | "groups"> {
  readonly folder: string;
  /** Why the visitor cannot share it with people; undefined if they can. */
  readonly whyNot: string | undefined;
  readonly mayWrite: boolean;
  readonly isDataSet: boolean;
  readonly ways: readonly Way[];
  readonly people: People;
}

/** A folder may have thousands of links. The page "Links" has all. */
export const accessRowsMax = 200;

/** "Share". A holder is `user:NAME` or `group:NAME`. */
export const shareFolderForm = {
  action: "/ui/forms/sharing/grant",
  subject: ["folder"],
  fields: { holder: required("Choose a person or a group"), access: v.picklist(accessLevels) },
} as const satisfies FormSpec;

/** "Revoke" or "Leave" beside a permission. */
export const unshareForm = {
  action: "/ui/forms/sharing/revoke",
  subject: ["folder", "holder"],
  fields: {},
} as const satisfies FormSpec;

/** The whole page. */
export function SharingPage({ view, frame }: PageProps<SharingView>) {
  const { folder, ways } = view;
  const title = `Share ${folderTitle(folder, frame.user?.home)}`;
  const linkHref = (kind: string) => `/ui/links?${new URLSearchParams({ folder, kind })}`;
  return (
    <Page view={frame} title={title} page={pageOfName(folder, frame)} look="order sharing">
      <Head above={<Folders prefix={folder} home={frame.user?.home} />} title={title} />
      <FormNotice frame={frame} />
      <Section id="people" title="With a person or a group" look="block-s">
        <NewRight view={view} frame={frame} />
      </Section>
      <Section id="link" title="With people who have no account" look="block-s">
        <div class="acts">
          <a class="btn" href={linkHref("folder")}>Create a link…</a>
          {view.mayWrite && !view.isDataSet && (
            <a class="btn" href={linkHref("upload")}>Request files…</a>
          )}
        </div>
      </Section>
      {view.isDataSet && view.whyNot === undefined && <PublishBox folder={folder} frame={frame} />}
      <Section id="reach" title="Who has access" small="Admins can access every folder.">
        {ways.length > 0 && (
          <Table
            label="Access"
            look="table-stack table-pairs"
            columns={["Who", "Where", ["Revoke", "sr"]]}
          >
            {ways.slice(0, accessRowsMax).map((way) => (
              <Row way={way} view={view} user={frame.user?.name} />
            ))}
          </Table>
        )}
        {ways.length > accessRowsMax && (
          <p class="caption">
            Only the first {accessRowsMax} are shown. Open a subfolder, or see{" "}
            <a href="/ui/links">Links</a>.
          </p>
        )}
      </Section>
      <p class="block-s">
        <a class="btn" href={filesHref({ prefix: folder })}>Back to the folder</a>
      </p>
    </Page>
  );
}

function NewRight({ view, frame }: PageProps<SharingView>) {
  const { folder, whyNot, users, groups } = view;
  if (whyNot !== undefined) return <p class="soft">You cannot share this folder: {whyNot}.</p>;
  if (users.length + groups.length === 0) return <p class="soft">There are no other users yet.</p>;
  const form = bindForm(frame, shareFolderForm, { subject: { folder } });
  const holders = [
    ["", "choose"],
    ...users.map(({ name, displayName }) =>
      [`user:${name}`, displayName ? `${displayName} (${name})` : name] as const
    ),
    ...groups.map((name) => [`group:${name}`, `Group ${name}`] as const),
  ] as const;
  return (
    <>
      <Form {...form.props} look="tools">
        <SelectField
          label="Person or group"
          {...form.text("holder")}
          options={holders}
          required
          grows
        />
        <SelectField
          label="Permission"
          {...form.text("access")}
          options={accessLevels.map((level) => [level, accessWords[level]])}
        />
        <button type="submit" class="btn btn-main">Share</button>
      </Form>
      <p class="caption">
        They see the current files, but nothing that was deleted or replaced before you shared the
        folder.
      </p>
    </>
  );
}

function Row({ way, view: { folder, people }, user }: {
  readonly way: Way;
  readonly view: SharingView;
  readonly user: string | undefined;
}) {
  const { kind, id, access = "write" } = way;
  const isUser = kind === "user-right" || kind === "own-folder";
  const who = !isUser
    ? `Group ${id}`
    : id === user
    ? "You"
    : people.has(id)
    ? `${people.get(id)} (${id})`
    : id;
  const isLink = kind === "link" || kind === "file-link";
  // A permission that only one member of a group keeps has its own text.
  const isWholeGroup = kind === "group-right" && way.user === undefined;
  const text = kind === "own-folder"
    ? `${who}: owner`
    : isUser || isWholeGroup
    ? `${who}: ${accessWords[access]}`
    : capital(way.text.replace(`link ${id}`, "link").replace(/^(permanent )?link/, "a $&"));
  return (
    <tr class={isInEffect(way) ? undefined : "quiet"}>
      <td class="wraps said">{withPauseText(text, way)}</td>
      <td class="wraps said">
        {way.folder === folder
          ? "this folder"
          : way.folder === ""
          ? "all folders"
          : <a href={sharingHref(way.folder)}>{way.folder}</a>}
      </td>
      <td class="num">
        {way.mayEnd && isLink && (
          <Form {...buttonForm(revokeLinkForm, { link: id })} look="">
            <RevokeLink title={text} />
          </Form>
        )}
        {way.mayEnd && !isLink && (
          <ActionButton
            spec={unshareForm}
            given={{ folder: way.folder, holder: `${isUser ? "user" : "group"}:${id}` }}
            look="btn btn-risk"
          >
            {isUser && id === user ? "Leave" : "Revoke"}
            <span class="sr">: {text}</span>
          </ActionButton>
        )}
      </td>
    </tr>
  );
}
