// The links that work, with the order that ends each, and the form for a new one.

import {
  isInEffect,
  type PauseState,
  pauseText,
  pauseWords,
  withPauseText,
} from "../../../shared/access/people/pause_reasons.ts";
import { formatSize } from "../../../shared/base/units.ts";
import type { CrowdCounts } from "../../../shared/cluster/membership/node_report.ts";
import { FormNotice } from "../base/form.tsx";
import { CrowdCountsPart } from "./crowd_counts.tsx";
import type { ShareLink } from "../base/file_view.ts";
import { Head, Live, Page, type PageProps } from "../base/frame.tsx";
import { Until } from "../base/picture.tsx";
import { ShareAddress } from "../files/share_box.tsx";
import {
  NewLink,
  newLinkForm,
  type NewLinkView,
  RenewLink,
  RevokeByAddress,
  RevokeListed,
} from "./link_forms.tsx";
import { Table } from "../base/table.tsx";
import { counted, sizeOf } from "../base/words.ts";
import { isPermanent } from "../../../shared/api/data_set_urls.ts";

interface LinkRow extends PauseState {
  readonly id: string;
  /** Empty if the visitor may revoke the link, but not open it. */
  readonly url?: string;
  readonly kind: ShareLink["kind"];
  readonly names: readonly string[];
  /** The ID of the linked file. Set only if the link follows the file through edits and renames. */
  readonly fileId?: string | undefined;
  readonly files: number;
  readonly bytes: number;
  readonly bytesMax?: number | undefined;
  readonly hasPassword: boolean;
  readonly crowd?: boolean | undefined;
  readonly maker?: { readonly name: string } | undefined;
  readonly publisher?: string | undefined;
  /** The CID of the data set that it opens. */
  readonly dataSet?: string | undefined;
  readonly createdAt: number;
  readonly expiresAt: number;
}

export interface LinksView {
  readonly now: number;
  readonly items: readonly LinkRow[];
  readonly next: string | null;
  readonly stale: boolean;
  /** Whether the visitor sees the links of everybody. */
  readonly seesAll: boolean;
  /** A link that is new, or was chosen in the list. */
  readonly shown: (LinkRow & { readonly share: ShareLink }) | null;
  /** The visitors of that link, if it is a crowd link that has had any. */
  readonly crowd?: CrowdCounts | undefined;
  /** How many of the visitor's links a revocation has paused. */
  readonly pausedCount?: number;
  readonly form: NewLinkView;
}

/** The whole page. */
export function LinksPage({ view, frame }: PageProps<LinksView>) {
  const { items, next, shown, pausedCount = 0 } = view;
  const count = items.length === 0 ? "No links" : counted(items.length, "link");
  const isAsked = view.form.name !== "" || frame.forms.refused?.action === newLinkForm.action;
  return (
    <Page view={frame} title="Links" page="links">
      <Head
        title={`${count}${next === null ? "" : " on this page"}.`}
        says={view.stale
          ? "Some nodes did not respond, so links may be missing."
          : "Links let people without an account download or upload files."}
      />
      <FormNotice frame={frame} />
      {pausedCount > 0 && (
        <p class="block-end">
          <b>
            The pool's secret was replaced, which changed the URL of {counted(pausedCount, "link")}.
          </b>{" "}
          <a href="/ui/revocation">Decide about the old URLs</a>
        </p>
      )}
      {shown !== null && (
        <section class="share is-held" aria-labelledby="shown">
          <h2 id="shown" class="said">{titleOf(shown)}</h2>
          {shown.pausedBy && <p>This link is paused: {pauseWords[shown.pausedBy].join(". ")}.</p>}
          {isInEffect(shown) && <ShareAddress share={shown.share} />}
          {shown.crowd && (
            <Live part={`/ui/part/crowd?id=${shown.id}`}>
              <CrowdCountsPart counts={view.crowd} />
            </Live>
          )}
          {!isPermanent(shown.expiresAt) && <RenewLink link={shown.id} frame={frame} />}
          <RevokeListed link={shown.id} title={titleOf(shown)} />
        </section>
      )}
      {isAsked && <NewLink view={view.form} frame={frame} />}
      {items.length > 0 && <LinkTable view={view} user={frame.user?.name} />}
      {next !== null && (
        <div class="tools block-s">
          <a class="btn" href={`/ui/links?${new URLSearchParams({ cursor: next })}`}>Next page</a>
        </div>
      )}
      {!isAsked && <NewLink view={view.form} frame={frame} />}
      {view.seesAll && <RevokeByAddress frame={frame} />}
    </Page>
  );
}

function titleOf({ names, files, kind }: LinkRow): string {
  const more = names.length === 3 && files > 3 ? ", …" : "";
  return `${kind === "upload" ? "Upload to " : ""}${names.join(", ")}${more}`;
}

function givesOf(link: LinkRow): string {
  const { kind, files, bytes, bytesMax = 0, hasPassword, crowd, fileId } = link;
  if (!isInEffect(link)) return pauseText(link);
  const gives = {
    files: fileId ? "live view of the file" : `${counted(files, "file")}, ${formatSize(bytes)}`,
    folder: link.dataSet
      ? `data set, ${counted(files, "file")}, ${formatSize(bytes)}`
      : "live view of the folder",
    upload: `${counted(files, "file")} received, ${sizeOf(bytes, bytesMax)}`,
  }[kind];
  const notes = (hasPassword ? ", with password" : "") + (crowd ? ", crowd" : "");
  return withPauseText(gives + notes, link);
}

function LinkTable(
  { view, user }: { readonly view: LinksView; readonly user: string | undefined },
) {
  const { items, now } = view;
  const showsMakers = view.seesAll ||
    items.some(({ maker, publisher }) => (maker?.name ?? publisher) !== user);
  return (
    <div class="block-s">
      <Table
        label="Links"
        look="table-stack table-pairs"
        columns={["Link", "Content", ...showsMakers ? ["Created by"] : [], "Expires", [
          "End",
          "sr",
        ]]}
      >
        {items.toSorted((one, other) => other.createdAt - one.createdAt).map((link) => (
          <tr
            class={isInEffect(link) ? undefined : "quiet"}
            aria-current={link.id === view.shown?.id ? "true" : undefined}
          >
            <td class="name clip">
              {link.url === ""
                ? titleOf(link) +
                  (link.fileId ? ", since moved" : " and other users' files")
                : <a href={`/ui/links?id=${link.id}`} title={titleOf(link)}>{titleOf(link)}</a>}
            </td>
            <td>{link.pausedBy ? <b>{givesOf(link)}</b> : givesOf(link)}</td>
            {showsMakers && (
              <td>
                <span class="only-s">created by</span>
                {link.maker?.name ?? link.publisher ?? "admin token"}
              </td>
            )}
            <td>
              <span class="only-s">expires</span>
              {isPermanent(link.expiresAt) ? "never" : <Until at={link.expiresAt} now={now} />}
            </td>
            <td class="num">
              <RevokeListed link={link.id} title={titleOf(link)} />
            </td>
          </tr>
        ))}
      </Table>
    </div>
  );
}
