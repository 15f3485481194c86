// The files of a tab: those that the user keeps, and those that were added here. Their records are
// saved, so that after a restart the tab knows its blocks without a question to any node.

import * as v from "valibot";
import type { Cid } from "../../shared/base/ids.ts";
import { codecOf } from "../../shared/blocks/cid.ts";
import type { KeyValues } from "./key_values.ts";
import type { CellRun, TabFile } from "./messages.ts";
import { cidText } from "./node_api.ts";
import type { TabStore } from "./tab_store.ts";
import type { Taker, ToTake } from "./taker.ts";

/** Most cells in a picture. For a large file, each cell shows its worst block. */
const cellsMax = 600;
/** Most files in one tab, because each one is walked and shown. */
const filesMax = 200;
const prefix = "file ";

/** One file; its job changes this entry. */
export interface FileEntry {
  readonly name: string;
  size: number;
  /** The modification time of a file that was added in this tab. */
  mtime?: number | undefined;
  root: Cid | undefined;
  /** All blocks in the order of the file, once they are known. */
  blocks: readonly ToTake[];
  phase: TabFile["phase"];
  cut: number;
  note: string;
  stored: boolean;
  /** Ends the job of this file. */
  readonly over: AbortController;
}

const savedShape = v.object({
  name: v.string(),
  size: v.number(),
  mtime: v.optional(v.number()),
  root: cidText,
  blocks: v.array(v.pipe(cidText, v.transform(toTake))),
  stored: v.boolean(),
  unnamed: v.boolean(),
});

/** The files in the order in which they were added. */
export class FileList {
  readonly #values: KeyValues;
  readonly #entries = new Map<string, FileEntry>();

  constructor(values: KeyValues) {
    this.#values = values;
  }

  /** Reads the saved records. */
  async load(): Promise<void> {
    for (const key of await this.#values.keys()) {
      if (!key.startsWith(prefix)) continue;
      const saved = v.safeParse(savedShape, await this.#values.get(key));
      if (!saved.success) continue;
      const { name, unnamed, ...fields } = saved.output;
      const phase = unnamed ? "unnamed" : "asking";
      this.#entries.set(name, { ...newEntry(name), ...fields, phase });
    }
  }

  get(name: string): FileEntry | undefined {
    return this.#entries.get(name);
  }

  all(): readonly FileEntry[] {
    return [...this.#entries.values()];
  }

  /** Adds an entry. @throws {Error} if the list is full */
  add(name: string, phase: FileEntry["phase"]): FileEntry {
    if (this.#entries.size >= filesMax) {
      const verb = phase === "asking" ? "seed" : "add";
      throw new Error(`Cannot ${verb} file: the limit of ${filesMax} files has been reached`);
    }
    const entry = { ...newEntry(name), phase };
    this.#entries.set(name, entry);
    return entry;
  }

  /** Saves the record of an entry whose blocks are known. */
  async save(entry: FileEntry): Promise<void> {
    if (entry.root === undefined || this.#entries.get(entry.name) !== entry) return;
    await this.#values.setMany([[prefix + entry.name, {
      name: entry.name,
      size: entry.size,
      mtime: entry.mtime,
      root: entry.root,
      blocks: entry.blocks.map(({ cid }) => cid),
      stored: entry.stored,
      unnamed: entry.phase === "unnamed" || entry.phase === "naming",
    }]]);
  }

  async drop(name: string): Promise<void> {
    this.#entries.get(name)?.over.abort();
    this.#entries.delete(name);
    await this.#values.delMany([prefix + name]);
  }

  /** Ends all jobs and empties the list. The caller removes the saved records. */
  clear(): void {
    for (const entry of this.#entries.values()) entry.over.abort();
    this.#entries.clear();
  }

  /** The files that were added here and are not saved in the pool yet. */
  unsaved(): FileEntry[] {
    return this.all().filter(({ phase }) => ["cutting", "naming", "unnamed"].includes(phase));
  }

  /** Blocks that some file needs. */
  kept(): Cid[] {
    return this.all().flatMap(({ blocks }) => blocks.map(({ cid }) => cid));
  }
}

/** The entry as pages show it. */
export function showFile(
  entry: FileEntry,
  from: { readonly store: TabStore; readonly taker: Taker },
): TabFile {
  const { name, size, blocks, phase, cut, note, stored } = entry;
  const cells = blocks.map(({ cid }) =>
    from.store.has(cid) ? "tab" : from.taker.isComing(cid) ? "wanted" : "off"
  );
  const held = cells.filter((cell) => cell === "tab").length;
  const shown = { name, size, phase, cut, note, stored };
  const inner = blocks.filter(({ kind }) => kind === "inner").length;
  return { ...shown, blocks: blocks.length, held, inner, cells: runsOf(cells) };
}

/** A block to take; its codec tells its kind. */
export function toTake(cid: Cid): ToTake {
  return { cid, kind: codecOf(cid) === "raw" ? "leaf" : "inner" };
}

function newEntry(name: string): FileEntry {
  return {
    name,
    size: 0,
    root: undefined,
    blocks: [],
    phase: "asking",
    cut: 0,
    note: "",
    stored: false,
    over: new AbortController(),
  };
}

function runsOf(cells: readonly CellRun[0][]): CellRun[] {
  const worst = { off: 0, wanted: 1, tab: 2 } as const;
  const width = Math.max(1, Math.ceil(cells.length / cellsMax));
  const runs: [CellRun[0], number][] = [];
  for (let at = 0; at < cells.length; at += width) {
    const cell = cells.slice(at, at + width).reduce((one, other) =>
      worst[one] <= worst[other] ? one : other
    );
    const last = runs.at(-1);
    if (last?.[0] === cell) last[1] += 1;
    else runs.push([cell, 1]);
  }
  return runs;
}
