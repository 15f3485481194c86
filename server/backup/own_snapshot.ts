// The pool's own records, such as users and revocations, and the keys that decrypt them. A run can
// take weeks, so it reads them again: a restore must not bring back access that was revoked.

import * as v from "valibot";
import { savedRecordListAnswer } from "../../shared/api/access_answers.ts";
import type { PoolKeys } from "../../shared/api/backup_answers.ts";
import { backupApi } from "../../shared/api/endpoints/backup_endpoints.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { readShape } from "../../web/client/answer_shape.ts";
import { callApi, pathFor } from "../../web/client/api_call.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import { answersOf } from "./pool_pages.ts";
import { DiskMap } from "./disk_map.ts";

interface SnapshotPorts extends BackupPorts {
  readonly isEncrypted: boolean;
}

type Reading = Readonly<Record<"lines" | "unreadable", DiskMap>>;

/** The last reading of those records and keys. Methods throw CliFailure, and as the client. */
export class OwnSnapshot implements Disposable {
  keys: PoolKeys | undefined;
  #current = newReading();
  /** A checkpoint may still be writing the previous reading. */
  #previous = newReading();
  readonly #ports: SnapshotPorts;
  #keysReadAt = -Infinity;
  #recordsReadAt = -Infinity;

  constructor(ports: SnapshotPorts) {
    this.#ports = ports;
  }

  /** Each record as JSON. */
  get lines(): DiskMap {
    return this.#current.lines;
  }

  /** The names of records whose content the pool lacks. */
  get unreadable(): DiskMap {
    return this.#current.unreadable;
  }

  /** Reads the keys, and refuses a token that cannot make this backup. */
  async authorize(): Promise<void> {
    this.keys = await poolKeys(this.#ports);
    this.#keysReadAt = Date.now();
  }

  /** Reads what is older than `ageMsMax`. Each export of the keys adds to the audit log. */
  async refresh(ageMsMax: number): Promise<void> {
    const isStale = (readAt: number): boolean => Math.abs(Date.now() - readAt) > ageMsMax;
    if (!isStale(this.#recordsReadAt)) return;
    this.#recordsReadAt = Date.now();
    const reading = this.#previous;
    await readOwnRecords(this.#ports, reading);
    if (this.keys !== undefined && isStale(this.#keysReadAt)) await this.authorize();
    this.#previous = this.#current;
    this.#current = reading;
  }

  [Symbol.dispose](): void {
    for (const { lines, unreadable } of [this.#current, this.#previous]) {
      lines[Symbol.dispose]();
      unreadable[Symbol.dispose]();
    }
  }
}

function newReading(): Reading {
  return { lines: new DiskMap(), unreadable: new DiskMap() };
}

/** Whoever reads a folder without encryption must not get what follows from a pool's secret. */
async function poolKeys(
  { client, isEncrypted }: SnapshotPorts,
): Promise<PoolKeys | undefined> {
  try {
    const { keys } = await callApi(client, backupApi.exportPoolKeys, {
      isRepeatable: true,
    });
    return isEncrypted ? keys : undefined;
  } catch (error) {
    if (!hasCode(error, "forbidden")) throw error;
    if (!isEncrypted) return undefined;
    const why = "this one can make only a backup with --files-only";
    throw new CliFailure(exitCodes.notAllowed, `Cannot back up: use the admin token; ${why}`);
  }
}

async function readOwnRecords(ports: BackupPorts, reading: Reading): Promise<void> {
  reading.lines.clear();
  reading.unreadable.clear();
  const { unreadable } = savedRecordListAnswer.entries;
  const pages = answersOf(ports, (query) => pathFor(backupApi.listInternalRecords, { query }));
  for await (const answer of pages) {
    const page = readShape(v.object({ items: v.array(v.unknown()), unreadable }), answer);
    for (const item of page.items) reading.lines.add(JSON.stringify(item));
    for (const name of page.unreadable) reading.unreadable.add(name);
  }
}
