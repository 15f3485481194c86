// A folder as it was at a time, with previews and downloads, and the way to restore it.

import { formatSize } from "../../../shared/base/units.ts";
import type { LevelPage } from "../../../shared/names/folder_level.ts";
import { isoTime } from "../../../shared/base/times.ts";
import type { PreviewKind } from "../base/file_view.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { Command, MaybeOld, TextNotice } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { cliCommand, counted, exactTime } from "../base/words.ts";
import { Preview } from "./file.tsx";
import { bytesHref, filesHref, Pager, staleQuery } from "./file_list.tsx";
import { pageRows } from "./files_view.ts";
import { Icon } from "./photo_grid.tsx";
import { pastHref, TimeControl, type TimesView, undoHref } from "./times.tsx";
import { foldersOf } from "../../../shared/base/paths.ts";
import { shortTrail } from "./trail.ts";
import { freezeHref } from "./freeze.tsx";

/** What the page shows. */
export interface PastView extends TimesView {
  readonly at: number;
  /** The rows to show, in name order. */
  readonly level: LevelPage & { readonly unknown: number };
  /** The first row that is shown. */
  readonly row: number;
  readonly mayRestore: boolean;
  /** See FilesView. */
  readonly stale: boolean;
  /** The file whose preview is open. */
  readonly file: {
    readonly name: string;
    readonly preview: PreviewKind;
    readonly assumedEncoding?: string | undefined;
  } | null;
}

/** The whole page. */
export function PastPage({ view, frame }: PageProps<PastView>) {
  const { prefix, at, level, row, file } = view;
  const hrefOf = (first: number) => pastHref(prefix, at, { row: String(first) });
  const rows = level.folderCount + level.fileCount;
  const many = `${level.isWhole ? "" : "more than "}${counted(level.total.files, "file")}`;
  const place = `${prefix}@${isoTime(at)}`;
  return (
    <Page view={frame} title="Files at an earlier time" page="files">
      <Head
        above={<PastFolders prefix={prefix} at={at} />}
        title={`${prefix.split("/").at(-2) ?? "The pool"} had ${many}, ${
          formatSize(level.total.bytes)
        }.`}
        says={`As of ${exactTime(at)}.`}
      >
        <div class="acts">
          <a class="btn" href={filesHref({ prefix })}>Back to the current files</a>
          {prefix !== "" && <a class="btn" href={freezeHref(prefix, at)}>Freeze this state…</a>}
          {view.mayRestore && (
            <a class="btn btn-main" href={undoHref(prefix, at)}>Restore this folder…</a>
          )}
        </div>
      </Head>
      <section class="times" aria-label="Time">
        <TimeControl view={view} />
      </section>
      {view.stale && <MaybeOld what="list" />}
      {level.unknown > 0 && (
        <TextNotice sign="looking" tone="wanted">
          <b>The history of {counted(level.unknown, "file")} has a gap at this time.</b>{" "}
          Their versions from that time are no longer kept, so they may be missing from this list.
        </TextNotice>
      )}
      {file !== null && (
        <section id="preview" class="block-s" aria-label="Preview">
          <h2 class="clip">{file.name.slice(prefix.length)}</h2>
          {file.preview === "none"
            ? <p class="caption">This kind of file has no preview.</p>
            : (
              <Preview
                {...file}
                href={previewHref(view, file.name)}
                version={{ at: String(at), ...view.stale && { stale: "1" } }}
              />
            )}
        </section>
      )}
      {rows > 0 && <PastTable view={view} />}
      <div class="tools block-s">
        {rows > pageRows && (
          <div class="acts">
            <Pager from={row} to={Math.min(rows, row + pageRows)} total={rows} hrefOf={hrefOf} />
          </div>
        )}
        {prefix !== "" && !frame.user?.isMember && (
          <Command text={cliCommand("download -r", [place])} />
        )}
      </div>
    </Page>
  );
}

function PastFolders({ prefix, at }: { readonly prefix: string; readonly at: number }) {
  const folders = shortTrail(foldersOf(prefix));
  return (
    <p class="crumbs">
      <a href={pastHref("", at)}>Files</a> / {folders.map((folder) => (
        <>
          {folder === null ? "…" : <a href={pastHref(folder, at)}>{folder.split("/").at(-2)}</a>}
          {" "}
          /{" "}
        </>
      ))}
    </p>
  );
}

function previewHref({ prefix, at, row }: PastView, name: string): string {
  return `${pastHref(prefix, at, { name, row: String(row) })}#preview`;
}

function PastTable({ view }: { readonly view: PastView }) {
  const { prefix, at, level, stale } = view;
  const rows = [
    ...level.folders.map((one) => ({ ...one, name: one.prefix, size: one.bytes })),
    ...level.files.map((one) => ({ ...one, files: undefined })),
  ];
  return (
    <Table
      label="Files"
      look="table-stack table-act"
      columns={["Name", ["Size", "num"], ["Changed", "num hide-s"], ["Contents", "sr"]]}
    >
      {rows.map(({ name, size, changedAt, files }) => (
        <tr>
          <td class="name clip">
            <Icon name={name} />
            <a
              href={files === undefined ? previewHref(view, name) : pastHref(name, at)}
              title={name}
            >
              {name.slice(prefix.length)}
            </a>
          </td>
          <td class="num">{formatSize(size)}</td>
          <td class="num hide-s">{exactTime(changedAt)}</td>
          <td class="num">
            {files !== undefined ? counted(files, "file") : (
              <a
                href={`${bytesHref(name)}?at=${at}&download=1${staleQuery(stale)}`}
                aria-label={`Download ${name}`}
              >
                Download
              </a>
            )}
          </td>
        </tr>
      ))}
    </Table>
  );
}
