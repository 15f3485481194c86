// Walks over all files and sets to find which blocks they reference, and fills References. It reads
// every record of the catalog through the inner blocks of its contents (contents.ts). The contents
// of a file are also its earlier versions, and those of a deleted file are the trash. Missing
// inner blocks are fetched and kept. A whole walk runs after a start, after a roster change, on
// request, and at long intervals. Between them, only changed records are walked.
//
//   files (walk each) -> held (judge each held block) -> idle (changed files only)
//
// While a node rebuilds an emptied catalog, a walk adds references but removes none. Such a walk
// never counts as whole.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { changedFilesMax, sweepEveryMs, wantedBlocksMax } from "../../../shared/base/limits.ts";
import type { BlockStore } from "../../../shared/blocks/block_store.ts";
import { compareBallots } from "../../../shared/consensus/ballot.ts";
import { registerKey } from "../../../shared/consensus/register_key.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { expires, type RecordKey } from "../../../shared/consensus/value.ts";
import {
  type Content,
  contentKinds,
  contentsOf,
  pastContentsOf,
} from "../../../shared/replication/contents.ts";
import { namesBlocks } from "../../../shared/names/key_record.ts";
import { getVerified } from "../blocks/store/verified_store.ts";
import type { Catalog } from "../names/catalog.ts";
import type { Clock } from "../../platform/work/clock.ts";
import { blocksOf } from "../blocks/dag_blocks.ts";
import { storedBlock } from "./stored_forms.ts";
import type { References } from "./references.ts";
import type { WantedView } from "./wanted.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { StepReport, Workers } from "../../platform/work/workers.ts";

export interface ReferenceSweepOptions {
  readonly catalog: Pick<Catalog, "page" | "onChange" | "count" | "getAny" | "rebuilding">;
  readonly store: BlockStore;
  readonly references: References;
  readonly workers: Pick<Workers, "start">;
  readonly clock: Clock;
  /** How long replaced and deleted files stay, in milliseconds. */
  readonly keepVersionsMs: number;
  /** Whether the node has a roster and has compared its catalog. */
  readonly ready: () => boolean;
  /** Fetches a missing inner block from any holder and verifies it. */
  readonly fetchInner: (cid: Cid, signal: AbortSignal) => Promise<Uint8Array>;
}

/** A whole walk that has ended. */
export interface WholeWalk {
  readonly pass: number;
  /** When it began. The walk says nothing about blocks stored later. */
  readonly startedAt: number;
  /** How many files have inner blocks that no node gave. */
  readonly unknownFiles: number;
}

const everyMs = 2_000;
const pageFiles = 32;
/** Files walked at once. A node that joins fetches the inner blocks of all files. */
const filesAtOnce = 8;
const pageHeld = 500;
/** After so many blocks, other work gets its turn. */
const blocksPerTurn = 128;

type Walking =
  | { readonly kind: "idle" }
  | {
    readonly kind: "files";
    readonly after: RecordKey | null;
    readonly walked: number;
  }
  | { readonly kind: "held"; readonly after: Cid | undefined; readonly judged: number };

/** Runs the walks, and tells how many blocks are missing or surplus. */
export class ReferenceSweep implements WantedView {
  readonly #options: ReferenceSweepOptions;
  readonly #changed = new Map<string, CatalogEntry>();
  readonly #unknown = new Map<string, CatalogEntry>();
  readonly #ended = new Set<(walk: WholeWalk) => void>();
  #wake: () => void = () => undefined;
  #walking: Walking = { kind: "idle" };
  #pass = 0;
  #startedAt = 0;
  /** Whether a whole walk is due, as it always is at the start. */
  #due = true;
  #known = false;
  #outdated = false;
  /** Whether the last walk ended while the catalog was still being rebuilt. */
  #partial = false;
  #whole: WholeWalk | undefined;

  constructor(options: ReferenceSweepOptions) {
    this.#options = options;
  }

  start(): void {
    const { catalog, workers } = this.#options;
    const step = (signal: AbortSignal) => this.#step(signal);
    this.#wake = workers.start({ name: "references", everyMs, step }).wake;
    catalog.onChange((changes) => {
      for (const { entry, before } of changes) {
        if (isSmallKey(entry) && (before === undefined || isSmallKey(before))) continue;
        this.changed(entry);
        // A page of members only grows.
        const grows = entry.key.kind === "member" && !entry.value.deleted;
        if (before !== undefined && !expires(before.value) && !grows) this.#outdated = true;
      }
    });
  }

  get known(): boolean {
    return this.#known;
  }

  get missing(): number {
    return this.#options.references.wanted.size;
  }

  get surplus(): number {
    return this.#options.references.surplus;
  }

  /** The last whole walk. */
  get whole(): WholeWalk | undefined {
    return this.#whole;
  }

  /** Whether files were deleted or replaced since the last whole walk began. */
  get outdated(): boolean {
    return this.#outdated;
  }

  /** How many files have inner blocks that no node has given so far. */
  get unknownFiles(): number {
    return this.#unknown.size;
  }

  /** Requests a new whole walk. @returns its pass; `whole.pass` reaches it when the walk ends */
  request(): number {
    this.#due = true;
    this.#wake();
    return this.#pass + 1;
  }

  /** The owners have changed: judges all lists again and starts a new walk. */
  rosterChanged(): void {
    this.#known = false;
    this.#options.references.rosterChanged();
    this.request();
  }

  /** Notes a new record of a file or set. */
  changed(entry: CatalogEntry): void {
    if (!contentKinds.some((kind) => kind === entry.key.kind)) return;
    const key = registerKey(entry.key);
    // Blocks that only an earlier version references must not be noted any more.
    this.#changed.delete(key);
    this.#unknown.delete(key);
    if (expires(entry.value)) return;
    if (this.#changed.size >= changedFilesMax) this.#due = true;
    else this.#changed.set(key, entry);
    this.#wake();
  }

  /** Resolves when a walk of this pass or a later one has ended. @throws the signal's reason */
  untilWhole(pass: number, signal?: AbortSignal): Promise<WholeWalk> {
    return new Promise((resolve, reject) => {
      if (this.#whole !== undefined && this.#whole.pass >= pass) return resolve(this.#whole);
      const ended = (walk: WholeWalk) => {
        if (walk.pass < pass) return;
        this.#ended.delete(ended);
        signal?.removeEventListener("abort", left);
        resolve(walk);
      };
      const left = () => {
        this.#ended.delete(ended);
        reject(signal?.reason);
      };
      this.#ended.add(ended);
      if (signal?.aborted) left();
      else signal?.addEventListener("abort", left, { once: true });
    });
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { ready, clock, catalog } = this.#options;
    if (!ready()) {
      return { more: false, progress: "waiting for the member list and the list of files" };
    }
    if (this.#partial && !catalog.rebuilding) this.#due = true;
    if (this.#due || (this.#walking.kind === "idle" && this.#isStale(clock.now()))) this.#begin();
    await this.#walkChanged(signal);
    switch (this.#walking.kind) {
      case "files":
        await this.#walkPage(this.#walking, signal);
        break;
      case "held":
        await this.#judgePage(this.#walking);
        break;
      case "idle":
        return { more: false, progress: this.#progress() };
    }
    return { more: true, progress: this.#progress() };
  }

  #begin(): void {
    this.#due = false;
    this.#partial = false;
    this.#outdated = false;
    this.#pass++;
    this.#startedAt = this.#options.clock.now();
    this.#unknown.clear();
    this.#options.references.beginWalk();
    this.#walking = { kind: "files", after: null, walked: 0 };
  }

  #isStale(now: number): boolean {
    const { wanted } = this.#options.references;
    if (wanted.overflow && wanted.size < wantedBlocksMax / 2) return true;
    return now - this.#startedAt >= sweepEveryMs;
  }

  /** Walks files that have changed, and files whose inner blocks were missing before. */
  async #walkChanged(signal: AbortSignal): Promise<void> {
    const entries = [...this.#changed.values()];
    this.#changed.clear();
    if (this.#walking.kind === "idle") {
      entries.push(...this.#unknown.values());
      this.#unknown.clear();
    }
    await this.#walkAll(entries, signal);
  }

  async #walkPage(
    at: Extract<Walking, { kind: "files" }>,
    signal: AbortSignal,
  ): Promise<void> {
    const { catalog, references, clock } = this.#options;
    const pass = this.#pass;
    const page = catalog.page({ after: at.after, limit: pageFiles });
    await this.#walkAll(page, signal);
    await clock.sleep(0, signal);
    if (this.#due || pass !== this.#pass) return;
    const walked = at.walked + page.filter(({ value }) => !value.deleted).length;
    const last = page.at(-1);
    if (page.length === pageFiles && last !== undefined) {
      this.#walking = { kind: "files", after: last.key, walked };
      return;
    }
    if (catalog.rebuilding) {
      this.#partial = true;
      this.#known = false;
      this.#walking = { kind: "idle" };
      return;
    }
    references.endWalk();
    this.#walking = { kind: "held", after: undefined, judged: 0 };
  }

  async #judgePage(at: Extract<Walking, { kind: "held" }>): Promise<void> {
    const { store, references, clock } = this.#options;
    const page = store.list(at.after, pageHeld);
    for (const { cid } of page) references.rejudge(cid);
    await clock.sleep(0);
    const last = page.at(-1);
    if (page.length === pageHeld && last !== undefined) {
      this.#walking = { kind: "held", after: last.cid, judged: at.judged + page.length };
      return;
    }
    this.#walking = { kind: "idle" };
    if (this.#due) return;
    this.#known = true;
    const unknownFiles = this.#unknown.size;
    this.#whole = { pass: this.#pass, startedAt: this.#startedAt, unknownFiles };
    for (const listener of this.#ended) listener(this.#whole);
  }

  #walkAll(entries: readonly CatalogEntry[], signal: AbortSignal): Promise<void> {
    return forEachConcurrent(entries, filesAtOnce, async (entry) => {
      if (!await this.#walk(entry, signal)) this.#unknown.set(registerKey(entry.key), entry);
    });
  }

  /** Walks one record. @returns false when an inner block cannot be fetched now */
  async #walk(entry: CatalogEntry, signal: AbortSignal): Promise<boolean> {
    const name = entry.key.kind === "file" ? entry.key.name : null;
    try {
      for (const content of this.#contentsOf(entry)) await this.#walkContent(content, name, signal);
      return true;
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof SkyringError) || error.code === "disk_failed") throw error;
      // If this version was deleted or replaced meanwhile, its missing blocks do not matter.
      const now = this.#options.catalog.getAny(entry.key)?.value.version;
      return now === undefined || compareBallots(now, entry.value.version) !== 0;
    }
  }

  #contentsOf(entry: CatalogEntry): readonly Content[] {
    const { clock, keepVersionsMs } = this.#options;
    const past = pastContentsOf(entry, clock.now() - keepVersionsMs);
    return [...contentsOf(entry), ...past];
  }

  async #walkContent(
    { cid, size, replicas, need = 1 }: Content,
    name: string | null,
    signal: AbortSignal,
  ): Promise<void> {
    const { references, clock } = this.#options;
    let blocks = 0;
    // An inner block is noted after its fetch. Otherwise repair would ask all members for it, too.
    const load = (inner: Cid) =>
      this.#load(inner, signal).finally(() =>
        references.note({ cid: inner, size, kind: "inner" }, { name, replicas })
      );
    for await (const block of blocksOf({ root: cid, size }, load)) {
      if (block.kind === "leaf") references.note(storedBlock(block, need), { name, replicas });
      if (++blocks % blocksPerTurn > 0) continue;
      await clock.sleep(0, signal);
      signal.throwIfAborted();
    }
  }

  async #load(cid: Cid, signal: AbortSignal): Promise<Uint8Array> {
    const { store, fetchInner } = this.#options;
    const held = await getVerified(store, cid);
    if (held !== undefined) return held;
    const bytes = await fetchInner(cid, signal);
    const outcome = await store.put(cid, bytes, "inner");
    if (outcome.ok) return bytes;
    throw new SkyringError(outcome.code, `Cannot keep inner block ${cid}: no room`, {
      data: { cid, freeBytes: outcome.freeBytes },
      retriable: true,
    });
  }

  #progress(): string {
    if (this.#partial) return "walked the known files: the catalog is being rebuilt";
    const unknown = this.#unknown.size === 0 ? "" : `, ${this.#unknown.size} files unknown`;
    switch (this.#walking.kind) {
      case "files": {
        const { catalog } = this.#options;
        const all = contentKinds.reduce((sum, kind) => sum + catalog.count(kind), 0);
        return `${this.#walking.walked} of ${all} records walked${unknown}`;
      }
      case "held":
        return `${this.#walking.judged} held blocks judged${unknown}`;
      case "idle":
        return `${this.#options.references.table.size} blocks referenced here${unknown}`;
    }
  }
}

/** Whether an entry is a key without blocks, of which thousands may change in a second. */
function isSmallKey(entry: CatalogEntry): boolean {
  return entry.key.kind === "key" && !namesBlocks(entry.value.body);
}
