// Creates a link to a file. The box is green only when every block has all its copies,
// because with one copy a single disk can break the link.

import type { Child } from "hono/jsx";
import * as v from "valibot";
import { crowdFileBytesMin } from "../../../shared/base/crowd_limits.ts";
import { qrCharactersMax, qrCode } from "../../charts/qr_code.ts";
import { wholeNumber } from "../base/field_shapes.ts";
import { Checkbox, TextField } from "../base/fields.tsx";
import { ActionButton, bindForm, Form } from "../base/form.tsx";
import { type FormSpec, resultOf, resultType } from "../base/form_spec.ts";
import { ReachNote } from "../base/reach_note.tsx";
import { holdersFor } from "./file_holders.ts";
import type { LinkAddress, ShareLink } from "../base/file_view.ts";
import { Confirm } from "../base/sheet.tsx";
import { CopyField, Glyph, Notice, Picture } from "../base/picture.tsx";
import type { FileRow } from "../base/pool_view.ts";
import { exactTime } from "../base/words.ts";
import { type FrameView } from "../base/frame.tsx";
import { isPermanent } from "../../../shared/api/data_set_urls.ts";

/** The file behind a link, and the number of nodes. */
interface SharedFile {
  readonly file: FileRow;
  readonly nodes: number;
  readonly copiesKnown: boolean;
  /** A member hears of copies only if the file cannot be read. */
  readonly isMember: boolean;
}

/** The box, with the link that it has just created. */
export function ShareBox({ frame, ...shared }: SharedFile & { readonly frame: FrameView }) {
  const { file } = shared;
  const share = resultOf(frame, shareFileForm) ?? null;
  const shown = { days: "7", follow: true };
  const form = bindForm(frame, shareFileForm, { subject: { name: file.name }, shown });
  return (
    <section class="share" id="share" aria-label="Share">
      {share === null ? <h2>Share this file</h2> : (
        <div
          hx-get={`/ui/part/share?${new URLSearchParams({
            name: file.name,
            cid: file.cid,
            reach: share.reach,
          })}`}
          hx-trigger="every 2s"
          hx-swap="innerMorph"
          aria-live="polite"
        >
          <ShareState {...shared} reach={share.reach} />
        </div>
      )}
      {share !== null && <ShareAddress share={share} />}
      <Form {...form.props} look="tools">
        <label class="field">
          <span>Valid for</span>
          <LinkDays {...form.text("days")} />
        </label>
        <LinkPassword {...form.text("password")} />
        <Checkbox {...form.box("follow")}>
          <span>Show later changes</span>
        </Checkbox>
        {file.size >= crowdFileBytesMin && <LinkCrowd isChecked={form.box("crowd").checked} />}
        <button type="submit" class="btn">
          {share === null ? "Create link" : "Create another"}
        </button>
        {share !== null && <a class="btn btn-bare" href="/ui/links">All links</a>}
      </Form>
    </section>
  );
}

/** The field of LinkDays. */
export const linkDaysShape = wholeNumber({ min: 1, max: 365 });

/** Spaces around a password are dropped, which must not leave a link without one. */
export const linkPasswordShape = v.pipe(
  v.string(),
  v.regex(/^$|\S/, "Enter a password that is not only spaces"),
  v.trim(),
);

/** "Create link" on a file's page. */
export const shareFileForm = {
  action: "/ui/forms/file/share",
  subject: ["name"],
  fields: {
    days: linkDaysShape,
    password: linkPasswordShape,
    follow: v.boolean(),
    crowd: v.boolean(),
  },
  result: resultType<ShareLink>(),
} as const satisfies FormSpec;

/** The button that revokes a link, by its ID. */
export const revokeLinkForm = {
  action: "/ui/forms/links/revoke",
  subject: ["link"],
  fields: {},
} as const satisfies FormSpec;

/** How long a new link works. */
export function LinkDays(
  { label, value = "7" }: { readonly label?: string; readonly value?: string },
) {
  const spans = { 1: "1 day", 7: "7 days", 30: "30 days", 365: "1 year" };
  return (
    <select class="select" name="days" aria-label={label}>
      {Object.entries(spans).map(([days, text]) => (
        <option value={days} selected={days === value}>{text}</option>
      ))}
    </select>
  );
}

/** The password of a new link. */
export function LinkPassword(field: { readonly value?: string }) {
  return <TextField label="Password (optional)" name="password" {...field} />;
}

/** A share link whose target file has just been deleted. */
export interface LinkToDeleted {
  readonly id: string;
  readonly names: readonly string[];
}

/** Says that a deletion has paused a link, and offers to revoke it. */
export function PausedLink({ id, names }: LinkToDeleted) {
  return (
    <Notice sign="leaving">
      <p>{`A link to ${names.join(", ")} is paused, and resumes after a restore.`}</p>
      <ActionButton spec={revokeLinkForm} given={{ link: id }} look="btn btn-risk">
        Revoke link
      </ActionButton>
    </Notice>
  );
}

/** The choice that makes a new link a crowd link. */
export function LinkCrowd({ isChecked = false }: { readonly isChecked?: boolean }) {
  return (
    <label class="check for-download">
      <input type="checkbox" name="crowd" checked={isChecked} />
      <span>
        Let visitors pass files to each other.{" "}
        <span class="soft">
          For a group on one network: a file of 4 MiB or more is downloaded from the pool only about
          once.
        </span>
      </span>
    </label>
  );
}

const linkWords = {
  follow: "The link shows the file's latest version, even after a rename, until it is deleted.",
  files: "The link always shows the files as they are now, even if they are renamed or changed.",
  folder: "The link always shows the folder's current contents.",
  dataSet: "Visitors can verify every file against the CID in the link.",
  upload: "Visitors can add files to the folder but cannot see its contents.",
} as const;

/** A link, with what it does. */
export function ShareAddress({ share }: { readonly share: ShareLink }) {
  const needs = share.hasPassword ? "with its password" : "without a login";
  return (
    <Address {...share} label="Share link">
      Works {needs} until {isPermanent(share.expires) ? "it is revoked" : exactTime(share.expires)}.
      {" "}
      {linkWords[share.dataSet ? "dataSet" : share.follow ? "follow" : share.kind]}
      {share.crowd && " Visitors in the same network pass files of 4 MiB or more to each other."}
    </Address>
  );
}

/** An address to pass on, as text and as a QR code. `children` say what it does. */
export function Address({ label, children, ...address }:
  & LinkAddress
  & { readonly label: string; readonly children?: Child }) {
  const { url, fallbackUrl, reach } = address;
  return (
    <div class="with-qr">
      <div>
        <p>{children}</p>
        <div class="url">
          <input class="input" readonly aria-label={label} value={url} />
          <button class="btn" type="button" data-copy={url} hidden>Copy</button>
        </div>
        <ReachNote {...address} />
        {fallbackUrl && (
          <details class="block-s">
            <summary>If a device cannot open this link</summary>
            <CopyField
              label="Use this one, which depends on a single machine"
              value={fallbackUrl}
            />
          </details>
        )}
      </div>
      {reach !== "machine" && url.length <= qrCharactersMax && <Picture svg={qrCode(url)} />}
    </div>
  );
}

/** The same words after the file was renamed or deleted. */
export function ShareGone() {
  return (
    <p class="line is-wanted">
      <Glyph sign="looking" />
      The file has since been renamed or deleted. Neither revokes the link
    </p>
  );
}

const readyWords = {
  machine: "Ready on this machine",
  network: "Ready on this network",
  anyone: "Ready to share",
} as const;

/** Whether enough copies exist to share the link. */
export function ShareState(
  { file, nodes, copiesKnown, isMember, reach }: SharedFile & Pick<LinkAddress, "reach">,
) {
  const holders = holdersFor(file, nodes);
  const [{ due, nouns }, least] = [holders, holders.of(file.replicas.least)];
  const about = file.replicas.estimated ? "about " : "";
  if (isMember ? least >= holders.need || !copiesKnown : least >= due && due > 1) {
    return (
      <p class="line is-held">
        <Glyph sign="seeding" />
        {readyWords[reach]}
        {!isMember && `: ${about}${due} of ${due} ${nouns}`}
      </p>
    );
  }
  if (least >= due) {
    return (
      <p class="line is-wanted">
        <Glyph sign="fetching" />
        There is only 1 copy: the link works while its node runs
      </p>
    );
  }
  if (!copiesKnown) {
    return (
      <p class="line is-wanted">
        <Glyph sign="looking" />
        The number of copies is not known yet
      </p>
    );
  }
  return (
    <p class="line is-wanted">
      <Glyph sign="fetching" />
      {least === 0 ? "Not readable yet" : "The link works"}; {about + least} of {due} {nouns} so far
    </p>
  );
}

/** The button of a form that revokes a link. It asks first, because that cannot be undone. */
export function RevokeLink({ title }: { readonly title: string }) {
  const about = <span class="sr">: {title}</span>;
  return (
    <Confirm label={<>Revoke…{about}</>} warning="The link stops working permanently.">
      <button type="submit" class="btn btn-risk">Revoke this link{about}</button>
    </Confirm>
  );
}
