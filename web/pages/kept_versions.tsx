// The versions that a file's bucket keeps: their locks, and a button that brings one back.

import type { KeptRow } from "../../shared/api/version_answers.ts";
import { formatSize } from "../../shared/base/units.ts";
import { bytesHref } from "./file_list.tsx";
import { Command } from "./picture.tsx";
import { Table } from "./table.tsx";
import { cliCommand, exactTime } from "./words.ts";

/** The page shows the newest so many. */
export const keptRowsMax = 50;

/** The section of the file's page; nothing when its bucket has never kept a version of it. */
export function KeptVersions(
  { name, kept, now }: {
    readonly name: string;
    readonly kept: readonly KeptRow[];
    readonly now: number;
  },
) {
  if (kept.every(({ id }) => id === "null")) return null;
  return (
    <section class="block" id="kept" aria-labelledby="kept-h">
      <h2 class="rule" id="kept-h">
        {kept.length < keptRowsMax ? "Versions" : "The newest versions"} that its bucket keeps
      </h2>
      <Table
        label="Kept versions"
        look="table-act"
        columns={["Stored", ["Id", "hide-s"], ["Size", "num"], "Lock", ["Action", "sr"]]}
      >
        {kept.map((version) => <Row name={name} version={version} now={now} />)}
      </Table>
      <div class="tools block-s">
        <Command text={cliCommand("versions", [name])} />
      </div>
    </section>
  );
}

function Row(
  { name, version, now }: {
    readonly name: string;
    readonly version: KeptRow;
    readonly now: number;
  },
) {
  const { id, cid, size, isLatest, retention, legalHold } = version;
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
      <td>{cid === null ? time : <a href={href}>{time}</a>}</td>
      <td class="hide-s">
        <code>{id}</code>
      </td>
      <td class="num">{cid === null ? "deleted" : formatSize(size)}</td>
      <td>{locks.join(", ")}</td>
      <td class="num">
        {isLatest ? "present" : cid !== null && (
          <form method="post" action="/ui/file/restore-kept">
            <input type="hidden" name="name" value={name} />
            <input type="hidden" name="id" value={id} />
            <button type="submit" class="btn" aria-label={`Restore the kept version of ${time}`}>
              Restore
            </button>
          </form>
        )}
      </td>
    </tr>
  );
}
