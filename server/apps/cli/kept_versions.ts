// The part of `versions` and `restore` for buckets with versioning: versions by their ids.

import * as v from "valibot";
import { type KeptRow, keptVersionShape } from "../../../shared/api/version_answers.ts";
import { undefinedIf } from "../../../shared/base/errors.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { readShape } from "../../../web/client/answer_shape.ts";
import type { SkyringClient } from "../../../web/client/skyring_client.ts";
import { misuse } from "./cli_failure.ts";
import type { Command } from "./command.ts";
import { timeText } from "./terminal.ts";

/** The kept versions of a name, the newest first; none without versioning or at an older node. */
export async function keptOf(client: SkyringClient, name: string): Promise<readonly KeptRow[]> {
  const items = await undefinedIf("not_found", client.items(pathOf({ name })));
  const kept = readShape(v.array(keptVersionShape), items ?? []);
  return kept.length === 1 && kept[0]?.id === "null" && kept[0].cid !== null ? [] : kept;
}

/** The rows of a table, with its head. */
export function keptRows(kept: readonly KeptRow[]): string[][] {
  const rows = kept.map(({ id, writtenAt, cid, size, retention, legalHold }) => {
    const until = retention !== null && retention.until > Date.now() &&
      `${retention.mode.toLowerCase()} until ${timeText(retention.until)}`;
    const lock = [until, legalHold && "legal hold"].filter(Boolean).join(", ");
    return [timeText(writtenAt), cid === null ? "deleted" : formatSize(size), id, lock];
  });
  return [["stored", "size", "id", "lock"], ...rows];
}

/** Runs `versions NAME --id ID` with `--delete` or `--hold`. @throws {CliFailure} */
export async function changeKept({ args: { flags }, client, terminal }: Command, name: string) {
  const [id, hold] = [flags.get("id"), flags.get("hold")];
  if (id === undefined || flags.has("delete") === (hold !== undefined)) {
    throw misuse("Cannot tell what to do: give --id with either --delete or --hold");
  }
  const path = pathOf({ name, id, ...(flags.has("bypass") && { bypass: "1" }) });
  if (hold === undefined) {
    await client.json("DELETE", path);
    return terminal.report(`deleted version ${id} of ${name}`, { name, id });
  }
  if (hold !== "on" && hold !== "off") throw misuse(`Cannot use --hold ${hold}: write on or off`);
  await client.json("PATCH", path, { json: { legalHold: hold === "on" } });
  terminal.report(`the legal hold on version ${id} of ${name} is ${hold}`, { name, id, hold });
}

/** Makes a copy of a kept version the present one. */
export async function restoreKept(
  { client, terminal }: Command,
  { name, id }: { readonly name: string; readonly id: string },
): Promise<void> {
  terminal.report(
    `restored version ${id} of ${name}`,
    await client.json("POST", pathOf({ name, id })),
  );
}

function pathOf(query: Readonly<Record<string, string>>): string {
  return `/api/versions?${new URLSearchParams(query)}`;
}
