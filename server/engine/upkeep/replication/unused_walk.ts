// Finds out which of some blocks no record has, by a walk over the whole catalog. It asks no table
// of references, so a fault there cannot lose a block. Records that change meanwhile are walked,
// too, until the caller has dealt with the last block.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { suspectsMax } from "../../../../shared/base/limits.ts";
import { compareBallots } from "../../../../shared/cluster/consensus/ballot.ts";
import { registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { hashOfText, Suspects } from "../../../../shared/upkeep/replication/suspects.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { DagBlock } from "../../blocks/dag_blocks.ts";
import type { Catalog } from "../../names/catalog.ts";
import {
  concernsBlocks,
  neededBy,
  onlyBlockOf,
  recordsAtOnce,
  walkContent,
  type WalkPorts,
} from "./references/content_walk.ts";
import { scanCatalog } from "../../names/catalog_scan.ts";
import type { RenameTargets } from "../../names/rename_targets.ts";
import type { Content } from "../../../../shared/upkeep/replication/contents.ts";

export interface UnusedWalkPorts extends WalkPorts {
  readonly catalog: Pick<
    Catalog,
    "page" | "whenCached" | "cleared" | "onChange" | "getAny" | "rebuilding"
  >;
}

/** Blocks to ask about. They are listed twice: before the walk, and after it. */
export interface BlockSource {
  /** About how many there are. */
  readonly count: number;
  pages(): Iterable<readonly Cid[]>;
}

export interface WalkOptions {
  readonly signal: AbortSignal;
  readonly targets?: RenameTargets;
  /** The leased contents (content_leases.ts). It is called after the walk over the records. */
  readonly leased?: () => readonly Content[];
  /** Receives the unused blocks that are not listed because of such a lease. */
  readonly onLeased?: (cid: Cid) => void;
  /** Receives the number of live records that were walked so far. */
  readonly onWalked?: (records: number) => void;
}

/** One walk. */
interface Round {
  readonly suspects: Suspects;
  readonly changed: Map<string, CatalogEntry>;
  readonly signal: AbortSignal;
}

/** Changes may never end. The blocks of the very last ones have fresh leases. */
const catchUpsMax = 8;

/** The walks of one node. */
export class UnusedWalk {
  readonly #ports: UnusedWalkPorts;
  readonly #rounds = new Set<Round>();

  constructor(ports: UnusedWalkPorts) {
    this.#ports = ports;
    ports.catalog.onChange((changes) => {
      for (const { changed } of this.#rounds) {
        for (const { entry } of changes.filter(concernsBlocks)) {
          changed.set(registerKey(entry.key), entry);
        }
      }
    });
  }

  /**
   * Lists the blocks of `source` that no record has, in pages. Without any block it walks nothing,
   * and with too many for the memory it walks once for each part. A caller that deletes the
   * blocks must pass `targets`, started before it settled the writes.
   * @throws {SkyringError} unavailable: an inner block is missing, or the catalog was emptied; the
   * signal's reason
   */
  async *unusedOf(
    source: BlockSource,
    { signal, targets, onWalked, ...leases }: WalkOptions,
  ): AsyncGenerator<readonly Cid[]> {
    const parts = Math.max(1, Math.ceil(source.count / suspectsMax));
    for (let part = 0; part < parts; part++) {
      const round: Round = { suspects: new Suspects(), changed: new Map(), signal };
      for (const page of source.pages()) {
        for (const cid of page) if (hashOfText(cid) % parts === part) round.suspects.add(cid);
        await this.#turn(signal);
      }
      if (round.suspects.size === 0) continue;
      this.#rounds.add(round);
      try {
        await this.#walkAll(round, onWalked);
        await this.#walkLeased(round, leases);
        for (const page of source.pages()) {
          await this.#turn(signal);
          for (let left = catchUpsMax; left > 0; left--) {
            if (await targets?.fetch() === false) {
              const text = "Cannot collect: the new name of a renamed file is unavailable";
              throw new SkyringError("unavailable", text, { retriable: true });
            }
            if (round.changed.size === 0) break;
            await this.#walk([], round);
          }
          yield page.filter((cid) => round.suspects.isUnmet(cid));
        }
      } finally {
        this.#rounds.delete(round);
      }
    }
  }

  async #walkAll(round: Round, onWalked: WalkOptions["onWalked"]): Promise<void> {
    let records = 0;
    for await (const page of scanCatalog(this.#ports, { signal: round.signal })) {
      await this.#walk(page, round);
      records += page.filter(({ value }) => !value.deleted).length;
      onWalked?.(records);
    }
    await this.#turn(round.signal);
  }

  /** A rename takes its lease before it clears the old name, so a later one hid no record. */
  async #walkLeased(
    { suspects, signal }: Round,
    { leased, onLeased }: Pick<WalkOptions, "leased" | "onLeased">,
  ): Promise<void> {
    const visit = ({ cid }: DagBlock): void => {
      if (suspects.isUnmet(cid)) onLeased?.(cid);
      suspects.meet(cid);
    };
    for (const content of leased?.() ?? []) {
      if (await walkContent(content, { ports: this.#ports, signal, visit })) continue;
      const text = "Cannot collect: the list of blocks in a renamed file is unavailable";
      throw new SkyringError("unavailable", text, { retriable: true });
    }
  }

  /** Walks these records, and those that have changed. */
  async #walk(entries: readonly CatalogEntry[], round: Round): Promise<void> {
    const [ports, { suspects, changed, signal }] = [this.#ports, round];
    const visit = ({ cid }: DagBlock) => suspects.meet(cid);
    const trees = [...entries, ...changed.values()].flatMap((entry) =>
      neededBy(entry, ports).flatMap((content) => {
        const only = onlyBlockOf(content);
        if (only !== undefined) visit(only);
        return only === undefined ? [{ entry, content }] : [];
      })
    );
    changed.clear();
    await forEachConcurrent(trees, recordsAtOnce, async ({ entry, content }) => {
      if (await walkContent(content, { ports, signal, visit })) return;
      // If this version was deleted or replaced meanwhile, its missing blocks do not matter.
      const now = ports.catalog.getAny(entry.key)?.value.version;
      if (now === undefined || compareBallots(now, entry.value.version) !== 0) return;
      const data = { kind: entry.key.kind, name: entry.key.name };
      const text = `Cannot collect: the list of blocks in ${entry.key.name} is unavailable`;
      throw new SkyringError("unavailable", text, { data, retriable: true });
    });
  }

  async #turn(signal: AbortSignal): Promise<void> {
    await this.#ports.clock.sleep(0, signal);
    signal.throwIfAborted();
    if (!this.#ports.catalog.rebuilding) return;
    const text = "Cannot collect: this node is still rebuilding its file catalog";
    throw new SkyringError("unavailable", text, { retriable: true });
  }
}
