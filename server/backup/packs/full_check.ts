// A full check of terabytes takes days, so it saves its position, and the next one resumes there.
// The position has its own file, because a large cache is not saved when a command is stopped.
//
// Invariant: a pack is skipped only if an earlier attempt found it intact, and it has not been
// written since. Damage is repaired only after the check, so the next run rereads damaged packs,
// whether or not it resumes the check.

import { join } from "node:path";
import * as v from "valibot";
import { readIfThere, removeIfThere, writeDurably } from "../../platform/disk/durable_file.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import type { Pack } from "./pack_index.ts";
import type { PackPorts } from "./pack_reader.ts";

const positionFile = "check";
const positionShape = v.object({
  startedAt: v.number(),
  savedAt: v.number(),
  /** When the newest object at the start was written, by the store's clock. */
  newestAt: v.number(),
  /** Packs are read in the order of their IDs, which a rebuilt cache does not change. */
  lastId: v.string(),
  /** Distinguishes the backup from another one, or a copy, that is mounted at the same path. */
  lastWrittenAt: v.number(),
  damagedIds: v.array(v.string()),
});

type Position = v.InferOutput<typeof positionShape>;

const saveIntervalMs = 60_000;
/** A check that has made no progress for this long was abandoned. */
const pauseMsMax = 7 * 86_400_000;
const packsPerBatch = 16;
/** With more damaged packs, the saved position no longer advances. */
const damagedPacksMax = 10_000;

/** Makes the next check start from the beginning. */
export async function finishFullCheck(cacheFolder: string): Promise<void> {
  await removeIfThere(join(cacheFolder, positionFile)).catch(() => false);
}

/** One attempt at reading every pack. Methods throw as the index, but ignore errors of the file. */
export class FullCheck {
  readonly #ports: PackPorts;
  readonly #path: string;
  #earlier: Position | undefined;

  constructor(ports: PackPorts, cacheFolder: string) {
    this.#ports = ports;
    this.#path = join(cacheFolder, positionFile);
  }

  /** Loads the position of an interrupted check. @returns when it began, if it can be resumed */
  async resume(): Promise<number | undefined> {
    const saved = await this.#load();
    if (saved === undefined || Math.abs(Date.now() - saved.savedAt) > pauseMsMax) return undefined;
    if (this.#writtenAt(saved.lastId) !== saved.lastWrittenAt) return undefined;
    this.#earlier = saved;
    return saved.startedAt;
  }

  /** Yields the remaining packs. A batch counts as read when the caller asks for the next one. */
  async *batches(): AsyncGenerator<readonly Pack[]> {
    const { startedAt, newestAt, lastId: resumedId, damagedIds } = this.#earlier ?? this.#start();
    const damaged = new Set(damagedIds);
    const mustRead = ({ id }: Pack): boolean =>
      id > resumedId || damaged.has(id) || (this.#writtenAt(id) ?? Infinity) > newestAt;
    const sql = `SELECT number, id, at FROM pack WHERE at IS NOT NULL AND id > ?
      ORDER BY id LIMIT ${packsPerBatch}`;
    let saveAt = performance.now() + saveIntervalMs;
    for (let lastId = "";;) {
      const packs = this.#ports.index.database.all<Pack>(sql, lastId);
      const last = packs.at(-1);
      if (last === undefined) return;
      yield packs.filter(mustRead);
      lastId = last.id;
      // Skipping needs no I/O, but the timer that renews the lock must still run.
      if (lastId <= resumedId) await nextTurn();
      else if (performance.now() >= saveAt) {
        await this.#save({ startedAt, newestAt, lastId });
        saveAt = performance.now() + saveIntervalMs;
      }
    }
  }

  /** The packs in which an interrupted check has found damage, however long ago. */
  async damagedPacks(): Promise<Pack[]> {
    const sql = "SELECT number, id, at FROM pack WHERE id = ?";
    const ids = (await this.#load())?.damagedIds ?? [];
    return ids.flatMap((id) => this.#ports.index.database.all<Pack>(sql, id));
  }

  /** Records that a run has replaced the damaged blocks of those packs. */
  async markRepaired(): Promise<void> {
    const saved = await this.#load();
    if (saved?.damagedIds.length) await this.#write({ ...saved, damagedIds: [] });
  }

  #load(): Promise<Position | undefined> {
    return readIfThere(this.#path).then((bytes) =>
      bytes && this.#ports.key.openDocument(positionFile, { bytes, shape: positionShape })
    ).catch(() => undefined);
  }

  async #write(position: Position): Promise<void> {
    const bytes = this.#ports.key.sealDocument(positionFile, position);
    await writeDurably(this.#path, bytes).catch(() => undefined);
  }

  #start(): Omit<Position, "savedAt" | "lastWrittenAt"> {
    const sql = "SELECT max(written_at) AS at FROM object";
    const [newest] = this.#ports.index.database.all<{ at: number | null }>(sql);
    const startedAt = Date.now();
    // An object that is dated in the future must not hide later writes.
    const newestAt = Math.min(newest?.at ?? 0, startedAt);
    return { startedAt, newestAt, lastId: "", damagedIds: [] };
  }

  async #save(reached: Pick<Position, "startedAt" | "newestAt" | "lastId">): Promise<void> {
    const { index } = this.#ports;
    const damagedIds = Array.from(index.packs("damaged").take(damagedPacksMax + 1), ({ id }) => id);
    const lastWrittenAt = this.#writtenAt(reached.lastId);
    if (lastWrittenAt === undefined || damagedIds.length > damagedPacksMax) return;
    await this.#write({ ...reached, savedAt: Date.now(), lastWrittenAt, damagedIds });
  }

  #writtenAt(id: string): number | undefined {
    return this.#ports.index.object(`packs/${id}`)?.writtenAt;
  }
}
