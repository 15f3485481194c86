// The pool's own records, such as users and revocations, and the keys that decrypt them. A run can
// take weeks, so it reads them again: a restore must not bring back access that was revoked.

import * as v from "valibot";
import { savedRecordListAnswer } from "../../shared/api/access_answers.ts";
import { type PoolKeys, poolKeysAnswer } from "../../shared/api/backup_answers.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { readShape } from "../../web/client/answer_shape.ts";
import { requireRoute } from "../../web/client/old_node.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import { answersOf } from "./pool_pages.ts";

interface SnapshotPorts extends BackupPorts {
  readonly isEncrypted: boolean;
}

/** The last reading of those records and keys. Methods throw CliFailure, and as the client. */
export class OwnSnapshot {
  keys: PoolKeys | undefined;
  /** Each record as JSON. */
  lines: readonly string[] = [];
  /** The names of records whose content the pool lacks. */
  unreadable: readonly string[] = [];
  readonly #ports: SnapshotPorts;
  #keysReadAt = -Infinity;
  #recordsReadAt = -Infinity;

  constructor(ports: SnapshotPorts) {
    this.#ports = ports;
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
    const { lines, unreadable } = await ownRecords(this.#ports);
    if (this.keys !== undefined && isStale(this.#keysReadAt)) await this.authorize();
    this.lines = lines;
    this.unreadable = unreadable;
  }
}

/** Whoever reads a folder without encryption must not get what follows from a pool's secret. */
async function poolKeys(
  { client, output, isEncrypted }: SnapshotPorts,
): Promise<PoolKeys | undefined> {
  try {
    const answer = client.json("POST", "/api/backup/keys", { isRepeatable: true });
    const { keys, hasSecret } = readShape(poolKeysAnswer, await requireRoute("back up", answer));
    return isEncrypted || !hasSecret ? keys : undefined;
  } catch (error) {
    if (!hasCode(error, "forbidden")) throw error;
    if (isEncrypted) {
      const why = "otherwise users, keys and links could not be restored";
      throw new CliFailure(exitCodes.notAllowed, `Cannot back up: use the admin token; ${why}`);
    }
    const needed = "you will need the pool secret to restore users, keys and links";
    return void output.remark?.(`this node cannot export the pool's keys, so ${needed}`);
  }
}

async function ownRecords(ports: BackupPorts): Promise<Record<"lines" | "unreadable", string[]>> {
  const own = { lines: [] as string[], unreadable: [] as string[] };
  const { unreadable } = savedRecordListAnswer.entries;
  for await (const answer of answersOf(ports, "/api/records")) {
    const page = readShape(v.object({ items: v.array(v.unknown()), unreadable }), answer);
    own.lines.push(...page.items.map((item) => JSON.stringify(item)));
    own.unreadable.push(...page.unreadable);
  }
  return own;
}
