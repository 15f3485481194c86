// The job "seed this file". It looks up the name, walks the file's DAG, takes the missing blocks,
// and checks again from time to time, because the name may get new content.

import type { Cid } from "../../shared/base/ids.ts";
import { counted } from "../../shared/base/words.ts";
import { reasonOf } from "./key_values.ts";
import { partsOf } from "./file_parts.ts";
import { type FileEntry, type FileList, toTake } from "./file_list.ts";
import type { NodeApi } from "./node_api.ts";
import type { TabStore } from "./tab_store.ts";
import type { Taken, Taker, ToTake } from "./taker.ts";
import { waitFor } from "../../shared/peer/wait.ts";

/** The name is looked up again after this time, or as soon as a missing block could be stored. */
const restMs = 5 * 60_000;
const againMs = 3_000;

export interface KeepPorts {
  readonly api: NodeApi;
  readonly store: TabStore;
  readonly taker: Taker;
  readonly files: FileList;
  readonly onChange: () => void;
}

/** Works on one file until `signal` aborts. Never rejects. */
export async function keepFile(
  entry: FileEntry,
  ports: KeepPorts,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await round(entry, ports, signal);
    } catch (error) {
      if (signal.aborted) return;
      setPhase(entry, ports, { phase: "stuck", note: reasonOf(error) });
    }
    await rest(entry, ports, signal);
  }
}

/** Waits without any request while the file is complete, or the store has no space for it. */
async function rest(entry: FileEntry, ports: KeepPorts, signal: AbortSignal): Promise<void> {
  for (let waitedMs = 0; waitedMs < restMs && !signal.aborted; waitedMs += againMs) {
    await waitFor(againMs, signal);
    const next = entry.blocks.find(({ cid }) => !ports.store.has(cid));
    if (next === undefined ? entry.phase !== "whole" : ports.taker.hasRoomFor(next.cid)) return;
    // A lower limit has evicted some blocks.
    if (next !== undefined && entry.phase === "whole") return;
  }
}

/** Why the store accepts no more blocks. */
export function whyFull(store: TabStore): string {
  return store.use().refused
    ? "this browser's storage is full"
    : "this tab has reached its storage limit";
}

async function round(entry: FileEntry, ports: KeepPorts, signal: AbortSignal): Promise<void> {
  const { api, store, taker, files } = ports;
  const file = await api.file(entry.name, signal);
  if (file === undefined) {
    const note = entry.root === undefined
      ? "no file has this name"
      : "this file is no longer in the pool; its blocks stay in this browser";
    return setPhase(entry, ports, { phase: "stuck", note });
  }
  if (file.cid !== entry.root || entry.blocks.length === 0) {
    const blocks = await walk(file, ports, signal);
    entry.root = file.cid;
    entry.size = file.size;
    entry.blocks = blocks;
    store.setKept(files.kept());
    await files.save(entry);
  }
  const missing = entry.blocks.filter(({ cid }) => !store.has(cid));
  const ends: Record<Taken, number> = { held: 0, full: 0, absent: 0 };
  if (missing.length > 0) setPhase(entry, ports, { phase: "taking", note: "" });
  await taker.takeAll(missing, {
    signal,
    anyWay: true,
    onEach(_block, taken) {
      ends[taken] += 1;
      ports.onChange();
      return taken === "full" ? "enough" : "go on";
    },
  });
  if (signal.aborted) return;
  if (ends.full > 0) {
    setPhase(entry, ports, { phase: "stuck", note: whyFull(store) });
  } else if (ends.absent > 0) {
    const note = `${counted(ends.absent, "block", "was")} not found; retrying`;
    setPhase(entry, ports, { phase: "stuck", note });
  } else setPhase(entry, ports, { phase: "whole", note: "" });
}

/** All blocks of a file in order, without repeats. It also takes the inner blocks. */
async function walk(
  file: { readonly cid: Cid; readonly size: number },
  ports: KeepPorts,
  signal: AbortSignal,
): Promise<ToTake[]> {
  const { store, taker } = ports;
  const found = new Set<Cid>([file.cid]);
  const parts = partsOf(file, async (cid) => {
    found.add(cid);
    store.keep([cid]);
    const taken = await taker.take(toTake(cid), { signal, anyWay: true });
    const bytes = taken === "held" ? await store.get(cid) : undefined;
    if (bytes === undefined) {
      const why = taken === "full" ? whyFull(store) : "a block was not found";
      throw new Error(`Cannot read file: ${why}`);
    }
    return bytes;
  });
  for await (const part of parts) if (part.kind === "leaf") found.add(part.cid);
  return [...found].map(toTake);
}

/** Changes what the page shows about a file. */
export function setPhase(
  entry: FileEntry,
  ports: KeepPorts,
  words: { readonly phase: FileEntry["phase"]; readonly note: string },
): void {
  Object.assign(entry, words);
  ports.onChange();
}
