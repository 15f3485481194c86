// The table of the "Space" page: each category with its size, and the action that reclaims it.

import type { Child } from "hono/jsx";
import { spellDuration } from "../../../shared/base/duration_words.ts";
import { tombstoneAgeMs } from "../../../shared/base/limits.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { type SpaceCategory, totalSpace } from "../../../shared/files/space_usage.ts";
import { Until } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { listed } from "../base/words.ts";
import type { DiskUsage, SpaceView } from "./space_view.ts";
import { trashHref } from "./trash.tsx";
import { collectForm } from "../base/collect_form.ts";
import { ActionButton } from "../base/form.tsx";

/** The table. For the whole pool, its last column adds up to the overview's used space. */
export function UsageTable({ view }: { readonly view: SpaceView }) {
  const { bytes, disks, folder, retentionMs } = view;
  const sizesOf = (category: SpaceCategory) =>
    disks ? [bytes[category], disks.bytes[category]] : [bytes[category]];
  const mayHave = (category: SpaceCategory) => bytes[category] > 0 || !view.isWhole;
  const keptFor = (ms: number) => ms > 0 ? `Normally kept for ${spellDuration(ms)}.` : "Not kept.";
  return (
    <Table
      label="Space by category"
      look="usage"
      columns={["Category", ["Size", "num"], ...disks ? [["On disks", "num"] as const] : []]}
    >
      <Row name="Files" sizes={sizesOf("files")} />
      <Row name="Earlier versions" sizes={sizesOf("versions")} note={keptFor(retentionMs)}>
        {mayHave("versions") && (
          <a class="btn" href="#purge" data-sheet="purge">Purge versions and trash…</a>
        )}
      </Row>
      <Row
        name="Trash"
        sizes={sizesOf("trash")}
        note={`${keptFor(Math.min(retentionMs, tombstoneAgeMs))} Includes deleted files' versions.`}
      >
        {mayHave("trash") && (
          <a class="btn" href={trashHref({ prefix: folder })}>Review and empty…</a>
        )}
      </Row>
      {bytes.kept > 0 && (
        <Row
          name="Bucket versions"
          sizes={sizesOf("kept")}
          note="Kept until a lifecycle rule or an S3 client deletes them."
        >
          <a href={`/ui/versions?${new URLSearchParams({ prefix: folder })}`}>Open</a>
        </Row>
      )}
      {!folder.slice(0, -1).includes("/") && (
        <Row
          name="Unfinished uploads"
          sizes={sizesOf("uploads")}
          note="Deleted after a day without progress, or a week for S3."
        >
          {mayHave("uploads") && <a class="btn" href="#discard" data-sheet="discard">Discard…</a>}
        </Row>
      )}
      {disks && <DiskRows disks={disks} view={view} />}
      <Row name="Total" sizes={disks ? [totalSpace(bytes), disks.used] : [totalSpace(bytes)]} />
    </Table>
  );
}

function DiskRows({ disks, view }: { readonly disks: DiskUsage; readonly view: SpaceView }) {
  const { used, bytes, unusedBytes, isEstimate, dueAt, uncountedNodes } = disks;
  const rest = used - totalSpace(bytes) - unusedBytes;
  const due = disks.isConverting
    ? "Some may be new blocks of the running conversion. It deletes the others when it ends."
    : dueAt > view.now
    ? (
      <>
        The last are due <Until at={dueAt} now={view.now} />.
      </>
    )
    : "They are due now. Deleting them requires every node to be online.";
  const note = (
    <>
      No file uses them. {unusedBytes > 0 && due} {isEstimate && "The size is estimated."}
      {uncountedNodes.length > 0 && ` Not counted on ${listed(uncountedNodes)}.`}
    </>
  );

  return (
    <>
      <Row name="Blocks awaiting deletion" sizes={[undefined, unusedBytes]} note={note}>
        {(unusedBytes > 0 || isEstimate || uncountedNodes.length > 0) && (
          <ActionButton spec={collectForm} given={{}}>Delete now</ActionButton>
        )}
      </Row>
      <Row {...describeRest(rest, view)} sizes={[undefined, rest]} />
    </>
  );
}

/** Names what the other rows leave of the used space. Nodes classify new blocks once a minute. */
function describeRest(rest: number, { disks, isWhole }: SpaceView): { name: string; note: string } {
  if (rest < 0) {
    const note = "Identical content is stored only once, and some copies may not exist yet.";
    return { name: "Duplicates and pending copies", note };
  }
  if (!isWhole) return { name: "Other", note: "Includes the files that are not indexed yet." };
  const other = "key-value entries, metadata, surplus copies and recently expired versions.";
  if (!disks?.isConverting) return { name: "Other", note: `Running uploads, sets, ${other}` };
  return {
    name: "Running conversion and other",
    note: `A file has both its old and its new form while it is converted. Also sets, ${other}`,
  };
}

function Row({ name, sizes, note, children }: {
  readonly name: string;
  readonly sizes: readonly (number | undefined)[];
  readonly note?: Child;
  /** The category's actions. */
  readonly children?: Child;
}) {
  return (
    <tr>
      <td>
        <b>{name}</b>
        {note && <p class="caption">{note}</p>}
        {children && <div class="acts">{children}</div>}
      </td>
      {sizes.map((bytes) => (
        <td class="num">
          {bytes !== undefined && (
            <data value={bytes}>{bytes < 0 && "−"}{formatSize(Math.abs(bytes))}</data>
          )}
        </td>
      ))}
    </tr>
  );
}
