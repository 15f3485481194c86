// What a node remembers for the health report over restarts: the names of present and former
// members and their absences, the owner's acceptance, its damaged blocks, its periodic tasks, the
// evidence for its trusted time, and the problems that it has posted. This is `health.json` in the
// data folder. An unreadable one is ignored. That only repeats work and restarts waits.

import { join } from "node:path";
import * as v from "valibot";
import { problemAnswer } from "../../../../shared/api/health_answers.ts";
import { problemCodes } from "../../../../shared/upkeep/health/problem_kinds.ts";
import {
  acceptanceShape,
  nodeStartShape,
} from "../../../../shared/cluster/membership/node_report.ts";
import { readIfThere, writeDurably } from "../../../platform/disk/durable_file.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { ledgerShape } from "../../../../shared/base/task_ledger.ts";
import { absencesShape } from "../../../../shared/cluster/membership/absences.ts";
import { timeEvidenceShape } from "../../../../shared/base/trusted_time.ts";

/** The content of the file. */
export type HealthMemory = Shaped<typeof memoryShape>;

/** The open file. */
export interface HealthFile {
  /** The content with all changes, also those that are not on disk yet. */
  read(): HealthMemory;
  /**
   * Changes the content at once, and resolves when the disk has it. The next call tries again after
   * a failure. @throws {SkyringError} disk_failed
   */
  save(change: Partial<HealthMemory>): Promise<void>;
}

const memoryShape = v.object({
  /** By id: the node's name, and the last epoch, addresses and start that it reported. */
  nodes: v.record(
    v.string(),
    v.object({
      name: v.string(),
      epoch: v.number(),
      addresses: v.optional(v.array(v.string())),
      start: v.fallback(v.optional(nodeStartShape), undefined),
    }),
  ),
  acceptance: v.optional(acceptanceShape),
  badBlocks: v.optional(
    v.object({
      found: v.number(),
      emptied: v.optional(v.number()),
      lastAt: v.number(),
      unrepaired: v.array(v.string()),
    }),
  ),
  absences: v.fallback(v.optional(absencesShape), undefined),
  ledger: v.fallback(v.optional(ledgerShape), undefined),
  time: v.fallback(v.optional(timeEvidenceShape), undefined),
  posted: v.fallback(
    v.array(v.object({ ...problemAnswer.entries, code: v.picklist(problemCodes) })),
    [],
  ),
});

/** Reads the file of a data folder. `onUnreadable` gets the reason why it starts empty. */
export async function openHealthFile(
  folder: string,
  onUnreadable: (error: unknown) => void,
): Promise<HealthFile> {
  const path = join(folder, "health.json");
  let memory: HealthMemory = { nodes: {}, posted: [] };
  try {
    const bytes = await readIfThere(path);
    if (bytes) memory = v.parse(memoryShape, JSON.parse(new TextDecoder().decode(bytes)));
  } catch (error) {
    onUnreadable(error);
  }
  let onDisk = JSON.stringify(memory);
  let writing: Promise<void> = Promise.resolve();
  const write = async () => {
    const text = JSON.stringify(memory);
    if (text === onDisk) return;
    await writeDurably(path, text);
    onDisk = text;
  };
  return {
    read: () => memory,
    save: (change) => {
      memory = { ...memory, ...change };
      return writing = writing.then(write, write);
    },
  };
}
