// The versions that a bucket keeps: their locks, and buttons that change them. One page has
// those of a folder, and the page of a file has its own.

import type { KeptRow } from "../../../shared/api/version_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { InputField } from "../base/fields.tsx";
import { bytesHref } from "./file_list.tsx";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { Table } from "../base/table.tsx";
import { exactTime } from "../base/words.ts";
import type { FileView } from "../base/file_view.ts";
import { authorName } from "../../../shared/jobs/undo/authors.ts";
import { Details } from "../base/picture.tsx";
import { buttonForm, Form } from "../base/form.tsx";
import { deleteKeptForm, restoreKeptForm, unlockKeptForm } from "./file_forms.ts";

/** The page shows the newest so many. */
export const keptRowsMax = 50;

/** One page of the versions below a prefix. */
interface KeptView {
  readonly prefix: string;
  readonly items: readonly KeptRow[];
  /** The cursor of the next page. */
  readonly next: string | null;
  readonly now: number;
  readonly mayWrite: (name: string) => boolean;
  readonly mayUnlock: boolean;
}

/** What decides the buttons of a file's versions. */
interface Rights extends Pick<KeptView, "now" | "mayUnlock"> {
  readonly mayWrite: boolean;
}

interface RowProps extends Rights {
  readonly version: KeptRow;
  /** The file's CID, or "" if it is deleted; undefined if that is on another page. */
  readonly current: string | undefined;
}

/** The address of the page for a prefix. */
export function versionsHref(prefix: string, cursor?: string): string {
  return `/ui/versions?${new URLSearchParams({ prefix, ...(cursor && { cursor }) })}`;
}

/** The page with the versions of all files below a prefix, also of deleted ones. */
export function KeptVersionsPage({ view, frame }: PageProps<KeptView>) {
  const { prefix, items, next, now } = view;
  return (
    <Page view={frame} title="Versions" page="buckets">
      <Head
        title={`${items.length === 0 ? "No versions" : "Versions"}${prefix && ` in ${prefix}`}`}
        says="A bucket with versioning keeps every version, including those of deleted files."
      />
      <form method="get" action="/ui/versions" class="tools block-s">
        <InputField label="Path begins with" name="prefix" value={prefix} grows />
        <button type="submit" class="btn">Show</button>
      </form>
      {[...Map.groupBy(items, ({ name }) => name)].map(([name, kept]) => (
        <section class="block-s">
          <h2 class="rule name">{name}</h2>
          <Versions
            kept={kept}
            now={now}
            mayWrite={view.mayWrite(name)}
            mayUnlock={view.mayUnlock}
            label={`Versions of ${name}`}
          />
        </section>
      ))}
      {next !== null && (
        <div class="tools block-s">
          <a class="btn" href={versionsHref(prefix, next)}>Next page</a>
        </div>
      )}
    </Page>
  );
}

/** The section of the file's page; nothing when its bucket has never kept a version of it. */
export function KeptVersions({ kept, now, mayWrite, home }: FileView) {
  if (kept.every(({ id }) => id === "null")) return null;
  return (
    <section class="block" id="kept" aria-labelledby="kept-h">
      <h2 class="rule" id="kept-h">
        {kept.length < keptRowsMax ? "Versions" : "The newest versions"} that its bucket keeps
      </h2>
      <Versions
        kept={kept}
        now={now}
        mayWrite={mayWrite}
        mayUnlock={home === undefined}
        label="Kept versions"
      />
    </section>
  );
}

function Versions(
  { kept, label, ...rights }: Rights & {
    readonly kept: readonly KeptRow[];
    readonly label: string;
  },
) {
  const latest = kept.find(({ isLatest }) => isLatest);
  const current = latest && (latest.cid ?? "");
  return (
    <Table
      label={label}
      look="table-act"
      columns={["Stored", ["ID", "hide-s"], ["Size", "num"], ["Action", "sr"]]}
    >
      {kept.map((version) => <Row version={version} current={current} {...rights} />)}
    </Table>
  );
}

function Row({ version, ...rights }: RowProps) {
  const { now } = rights;
  const { name, id, cid, size, isLatest, retention, legalHold } = version;
  const time = exactTime(version.writtenAt);
  const href = `${bytesHref(name)}?${new URLSearchParams({ "version-id": id })}`;
  const locks = [
    ...(retention !== null && retention.until > now
      ? [`${retention.mode.toLowerCase()} until ${exactTime(retention.until)}`]
      : []),
    ...(legalHold ? ["legal hold"] : []),
  ];
  return (
    <tr>
      <td>
        {cid === null ? time : <a href={href}>{time}</a>}
        {version.by && ` by ${authorName(version.by)}`}
        {isLatest && " (latest)"}
        {locks.length > 0 && <div class="soft">Locked: {locks.join(", ")}</div>}
      </td>
      <td class="hide-s">
        <Details>
          <code>{id}</code>
        </Details>
      </td>
      <td class="num">{cid === null ? "deleted" : formatSize(size)}</td>
      <td class="num">{rights.mayWrite && <Actions version={version} {...rights} />}</td>
    </tr>
  );
}

function Actions({ version, now, mayUnlock, current }: RowProps) {
  const { name, id, cid, isLatest, retention, legalHold, writtenAt } = version;
  const isRetained = retention !== null && retention.until > now;
  const actions = [
    [!isLatest && cid !== null, restoreKeptForm, "Restore", "Restore"],
    [
      isRetained && retention.mode === "GOVERNANCE" && mayUnlock,
      unlockKeptForm,
      "Lift lock…",
      "Lift lock of",
    ],
    [!isRetained && !legalHold, deleteKeptForm, "Delete…", "Delete"],
  ] as const;
  return (
    <div class="acts version-acts">
      {actions.filter(([applies]) => applies).map(([, spec, label, verb]) => (
        <Form {...buttonForm(spec, { name, id, ...current !== undefined && { current } })} look="">
          <button
            type="submit"
            class="btn"
            aria-label={`${verb} the kept version of ${exactTime(writtenAt)}`}
          >
            {label}
          </button>
        </Form>
      ))}
    </div>
  );
}
