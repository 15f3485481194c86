// The part of `versions` and `restore` for buckets with versioning: versions by their ids.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { PastVersion } from "../../../../web/client/past_files.ts";
import type { KeptVersion, SkyringClient } from "../../../../web/client/skyring_client.ts";
import type { Command } from "../../../command/command.ts";
import { timeText } from "../../../command/terminal.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { checkedName, staleFlags } from "../../../command/remote_file.ts";

/** The flags of `versions`. */
export const versionsFlags = {
  "--id ID": "the version to change",
  "--delete": "deletes the version or delete marker with this ID",
  "--bypass": "deletes the version even if it is locked in governance mode",
  "--hold on|off": "sets or clears a legal hold",
  ...staleFlags,
};
type VersionsFlags = FlagsOf<typeof versionsFlags>;

/** The kept versions of a name, the newest first; none without versioning. */
export async function keptOf(client: SkyringClient, name: string): Promise<readonly KeptVersion[]> {
  const kept = await undefinedIf("not_found", Array.fromAsync(client.files.kept.list(name))) ?? [];
  return kept.length === 1 && kept[0]?.id === "null" && kept[0].cid !== null ? [] : kept;
}

/** The kept version to restore, and all kept versions of its name, newest first. */
interface Candidate {
  readonly name: string;
  readonly all: readonly KeptVersion[];
  readonly then: KeptVersion | undefined;
}

/**
 * While versioning is suspended, each write or delete replaces the version `null`, which the bucket
 * then no longer lists. So versions may be missing after the candidate.
 */
function hasNewerNull({ all, then }: Candidate): boolean {
  return all.slice(0, then && all.indexOf(then)).some(({ id }) => id === "null");
}

/**
 * Finds the last version that a bucket replaced while its versioning was suspended. Returns it only
 * if it is newer than the kept version that a restore would otherwise choose.
 */
export async function replacedNullVersion(
  client: SkyringClient,
  candidate: Candidate,
): Promise<PastVersion | undefined> {
  if (!hasNewerNull(candidate)) return undefined;
  const { name, then } = candidate;
  const { items = [] } = await undefinedIf("not_found", client.files.versions(name)) ?? {};
  // Versions that somebody deleted by their id are in this list too. Skip those deleted before the
  // kept version was replaced, and take the most recently written of the rest.
  const since = items.find(({ cid }) => cid === then?.cid)?.replacedAt ?? 0;
  const [last] = items.filter(({ replacedAt }) => replacedAt >= since).toSorted((one, other) =>
    other.writtenAt - one.writtenAt
  );
  const isNewer = last !== undefined && last.cid !== then?.cid &&
    last.writtenAt >= (then?.writtenAt ?? 0);
  return isNewer ? last : undefined;
}

/** Whether a write or delete during suspended versioning had replaced a kept version by a time. */
export async function wasReplacedAt(
  { files }: SkyringClient,
  { at, ...candidate }: Candidate & { readonly at: number },
): Promise<boolean> {
  if (!hasNewerNull(candidate)) return false;
  const { name, then } = candidate;
  const first = await files.list(name, { at }).next();
  if (!first.done && first.value.name === name) return first.value.cid !== then?.cid;
  // The listing lacks the name if it was deleted at that time, but also if its history has expired.
  // Only in the first case do the earlier versions show that the kept version had been replaced.
  const { items = [] } = await undefinedIf("not_found", files.versions(name)) ?? {};
  return items.some(({ cid, replacedAt }) => cid === then?.cid && replacedAt <= at);
}

/** The rows of a table, with its head. */
export async function keptRows(
  client: Command["client"],
  kept: readonly KeptVersion[],
): Promise<string[][]> {
  const now = kept.some(({ retention }) => retention !== null) ? await client.now() : 0;
  const rows = kept.map(({ id, writtenAt, cid, size, retention, legalHold, by }) => {
    const until = retention !== null && retention.until > now &&
      `${retention.mode.toLowerCase()} until ${timeText(retention.until)}`;
    const lock = [until, legalHold && "legal hold"].filter(Boolean).join(", ");
    const stored = timeText(writtenAt) + (by === undefined ? "" : ` by ${by}`);
    return [stored, cid === null ? "deleted" : formatSize(size), id, lock];
  });
  return [["stored", "size", "id", "lock"], ...rows];
}

/** Runs `versions FOLDER/`, which also shows the files that are deleted. */
export async function listKeptBelow({ client, terminal }: Command, folder: string): Promise<void> {
  const kept = await Array.fromAsync(client.files.kept.below(folder));
  const rows = (await keptRows(client, kept)).map((
    row,
    at,
  ) => [...row, kept[at - 1]?.name ?? "file"]);
  terminal.table(kept.length === 0 ? [] : rows, { kept });
  if (kept.length === 0) terminal.remark(`${folder} has no files and no kept versions`);
}

/** Runs `versions NAME --id ID --delete`. */
export async function deleteKept(
  { args: { flags }, client, terminal }: Command<Pick<VersionsFlags, "id" | "bypass">>,
  [operand]: [string],
): Promise<void> {
  const [name, id] = [checkedName(operand), flags.required("id")];
  await client.files.kept.delete({ name, id }, { bypass: flags.has("bypass") });
  terminal.report(`deleted version ${id} of ${name}`, { name, id });
}

/** Runs `versions NAME --id ID --hold on|off`. */
export async function holdKept(
  { args: { flags }, client, terminal }: Command<Pick<VersionsFlags, "id" | "hold">>,
  [operand]: [string],
): Promise<void> {
  const [name, id, hold] = [checkedName(operand), flags.required("id"), flags.required("hold")];
  await client.files.kept.lock({ name, id }, { legalHold: hold === "on" });
  terminal.report(`the legal hold on version ${id} of ${name} is ${hold}`, { name, id, hold });
}

/** Makes a copy of a kept version the present one. */
export async function restoreKept(
  { client, terminal }: Command,
  { name, id }: { readonly name: string; readonly id: string },
): Promise<void> {
  terminal.report(
    `restored version ${id} of ${name}`,
    await client.files.kept.restore({ name, id }),
  );
}
