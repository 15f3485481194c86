// Keeps the remote tree up to date from the change feed, and queues the folder renames that the
// feed reports. It lists the pool only if there is no usable cursor.
//
// A cursor belongs to one node, so every failover loses it. The renames in that gap are replayed
// from a checkpoint, which overlaps with the feed. Their IDs ensure that each is queued only once.

import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { kindOf, modeOf } from "../../shared/files/file_attributes.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { bare, isFolder } from "../../shared/base/paths.ts";
import type { ChangeOptions, ChangePage, RenameCondition } from "../../web/client/changes.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import type { SyncState } from "./sync_state.ts";
import type { SyncContext } from "./sync_context.ts";

/** One busy node is enough for an incomplete list, and `--once` has no later pass. */
const retryPausesMs = [250, 1_000];
/**
 * How often to check the change feed for folder renames while files are being transferred, so that
 * transfers to a renamed folder stop early.
 */
const renameCheckMs = 1_000;
/** A cursor can expire while the folder is listed, which then has to be listed again. */
const listingsMax = 3;
/** Renewing the checkpoint bounds its list of IDs, and keeps it from expiring. */
const checkpointEveryMs = 3_600_000;

type FeedContext = Pick<SyncContext, "client" | "signal" | "now">;

/** Maintains the local copy of the pool's file list during a pass. Methods throw SkyringError. */
export class RemoteTree {
  /** How many changes of files it has recorded. */
  changes = 0;
  readonly #context: FeedContext;
  readonly #prefix: string;
  readonly #state: SyncState;
  readonly #closesGaps: boolean;
  /**
   * Change feed pages that were read during file transfers. They are applied only after the results
   * of the transfers are in the sync state.
   */
  readonly #pages: ChangePage[] = [];
  #isDistrusted = false;
  #checkedAt = -Infinity;
  #check: Promise<void> | undefined;
  #hasRenames = false;
  #poolTime: number | undefined;

  constructor(context: FeedContext, { folder, state, closesGaps = true }: {
    folder: string;
    state: SyncState;
    /** False for a temporary copy of the state, which neither uses nor renews the checkpoint. */
    closesGaps?: boolean;
  }) {
    this.#closesGaps = closesGaps;
    this.#context = context;
    this.#prefix = `${folder}/`;
    this.#state = state;
  }

  /**
   * Reads all changes. The state then has a cursor.
   * @throws {SkyringError} no_quorum or not_ready if some may be missing
   */
  async update(): Promise<void> {
    const { signal, now } = this.#context;
    // Let a background read of the feed finish, so that its pages are applied in order.
    await this.#check;
    for (const pauseMs of [...retryPausesMs, undefined]) {
      try {
        await this.#catchUp();
        break;
      } catch (error) {
        if (pauseMs === undefined || !hasCode(error, "no_quorum")) throw error;
        await waitFor(pauseMs, signal);
        signal.throwIfAborted();
      }
    }
    const state = this.#state;
    state.requested = state.requested.filter(({ from, to }) =>
      state.renames.some((one) => !one.isCommitted && one.from === from && one.to === to)
    );
    [this.#checkedAt, this.#hasRenames] = [now(), false];
  }

  /**
   * Whether a folder may have been renamed since update(), which invalidates the current plan. If
   * `waits` is false, it returns the last known result and reads the feed in the background.
   */
  async hasNewRenames({ waits = true } = {}): Promise<boolean> {
    const { now } = this.#context;
    if (now() - this.#checkedAt > renameCheckMs) {
      this.#checkedAt = Infinity;
      this.#check = this.#readAhead().catch(() => true).then((hasRenames) => {
        if (!hasRenames) this.#checkedAt = now();
        this.#hasRenames = hasRenames;
      });
    }
    if (waits) await this.#check;
    return this.#hasRenames;
  }

  /**
   * A precondition for writes to the pool. It makes a write fail if the file's folder has been
   * renamed since sync planned the write.
   */
  get condition(): RenameCondition {
    const { cursor } = this.#pages.findLast(({ renames }) => renames.length === 0) ?? this.#state;
    return { unlessRenamed: cursor };
  }

  /**
   * The pool's clock when the feed was last read. Unlike this computer's clock, it can be compared
   * with the times of the pool's files. Until a page has supplied it, the computer's is used.
   */
  get poolTime(): number {
    return this.#poolTime ?? Date.now();
  }

  /** Makes the next update() list the whole pool folder instead of relying on the change feed. */
  distrust(): void {
    this.#isDistrusted = true;
  }

  /** Updates one path in the local copy of the pool's file list. A null `file` means deleted. */
  record({ name, file }: ChangePage["items"][number]): void {
    const { remote } = this.#state.database;
    if (!name.startsWith(this.#prefix) || name === this.#prefix) return;
    const spelled = name.slice(this.#prefix.length);
    const inner = spelled.normalize("NFC");
    const asFolder = `${bare(inner)}/`;
    const wanted = file && (kindOf(file) === "folder" ? asFolder : inner);
    let hasChanged = file === null;
    for (const key of new Set([inner, asFolder])) {
      const spelling = key === spelled ? "" : spelled;
      if (file !== null && key === wanted) {
        hasChanged = remote.set(key, { ...file, mode: modeInTree(key, file), spelling });
      } else if (remote.has(key)) remote.deleteWhere("name = ? AND spelling = ?", key, spelling);
    }
    if (hasChanged) this.changes++;
    for (const rename of hasChanged ? this.#state.renames : []) {
      const isInside = [rename.from, rename.to].some((one) => one && inner.startsWith(one));
      // Record progress of the pool's folder rename only if a file was deleted or copied, as a move
      // does. Sync stops waiting for a rename that makes no progress. If ordinary edits counted as
      // progress, sync could wait forever for a cancelled rename.
      const isMove = file === null || remote.names("cid = ? LIMIT 2", file.cid).length > 1;
      if (isInside && isMove) rename.activeAt = Date.now();
    }
  }

  async #catchUp(): Promise<void> {
    // A listing is not atomic, so the feed is also read after it.
    for (let listings = 0; !await this.#readFeed() || this.#isDistrusted; listings++) {
      if (listings === listingsMax) {
        const text = "Cannot read the pool's changes: the cursor keeps expiring";
        throw new SkyringError("not_ready", text, { retriable: true });
      }
      await this.#list();
    }
  }

  async #readAhead(): Promise<boolean> {
    for (;;) {
      const page = await this.#fetch(this.#pages.at(-1)?.cursor ?? this.#state.cursor);
      if (page === undefined) return true;
      if (this.#pages.at(-1)?.items.length === 0) this.#pages.pop();
      this.#pages.push(page);
      if (page.renames.length > 0 || !page.more) return page.renames.length > 0;
    }
  }

  /** Applies all new changes from the feed. @returns false if there is no usable cursor */
  async #readFeed(): Promise<boolean> {
    const state = this.#state;
    for (const page of this.#pages.splice(0)) this.#apply(page);
    let request = this.#checkpointRequest();
    let renewed: ChangePage["checkpoint"];
    const reported: ChangePage["renames"][number][] = [];
    while (state.cursor !== undefined) {
      const page = await this.#fetch(state.cursor, request);
      if (page === undefined) break;
      if (request.replay !== undefined) this.#closeGap(page.replayed);
      request = {};
      renewed ??= page.checkpoint;
      reported.push(...page.renames);
      this.#apply(page);
      if (page.more) continue;
      requireComplete(page);
      if (renewed !== undefined) {
        const checkpoint = { token: renewed.token, seen: [...renewed.seen], savedAt: Date.now() };
        state.checkpoint = withSeen(checkpoint, reported);
      }
      return true;
    }
    state.cursor = undefined;
    return false;
  }

  /** Asks for a replay after a gap, and otherwise for a new checkpoint if one is due. */
  #checkpointRequest(): ChangeOptions {
    const { hasFeedGap, checkpoint } = this.#state;
    if (!this.#closesGaps) return {};
    if (hasFeedGap) return { replay: checkpoint?.token };
    return { checkpoint: Math.abs(Date.now() - (checkpoint?.savedAt ?? 0)) > checkpointEveryMs };
  }

  /** Queues the renames of a gap. If the pool cannot replay them, missed_renames.ts infers them. */
  #closeGap(replayed: ChangePage["replayed"]): void {
    const state = this.#state;
    if (replayed === undefined) return void (state.checkpoint = undefined);
    state.hasFeedGap = false;
    state.filesBeforeGap = [];
    this.#queueRenames(replayed);
  }

  async #fetch(
    cursor: string | undefined,
    options: ChangeOptions = {},
  ): Promise<ChangePage | undefined> {
    try {
      const page = await this.#context.client.files.changes(this.#prefix, { ...options, cursor });
      this.#poolTime = page.time;
      return page;
    } catch (error) {
      // `not_ready` means that the node that issued the change feed cursor is down. Drop the cursor
      // and list the folder through another node, instead of waiting minutes for that node.
      const isUnusable = hasCode(error, "cursor_expired") ||
        hasCode(error, "not_ready") && await this.#canList(cursor);
      if (!isUnusable) throw error;
      return undefined;
    }
  }

  /** Whether a full, up-to-date listing is available to replace an unusable change feed cursor. */
  async #canList(cursor: string | undefined): Promise<boolean> {
    return cursor !== undefined && (await this.#fetch(undefined))?.stale === false;
  }

  #apply({ items, renames, cursor }: ChangePage): void {
    for (const item of items) this.record(item);
    this.#queueRenames(renames);
    this.#state.cursor = cursor;
  }

  #queueRenames(renames: ChangePage["renames"]): void {
    const state = this.#state;
    const prefix = this.#prefix;
    const seen = new Set(state.checkpoint?.seen);
    const inner = (name: string | null) =>
      name?.startsWith(prefix) && name !== prefix ? name.slice(prefix.length) : null;
    for (const rename of renames) {
      if (seen.has(rename.id)) continue;
      const from = inner(rename.from);
      const to = inner(rename.to);
      const isCommitted = rename.movedAt !== null;
      const isSame = (other: Pick<typeof rename, "from" | "to">) =>
        other.from === from && other.to === to;
      state.renames = state.renames.filter((other) => other.isCommitted || !isSame(other));
      // If part of the change feed was missed, skip finished renames: queueMissedRenames() finds
      // them.
      if ((from ?? to) === null || isCommitted && state.hasFeedGap) continue;
      const isOwn = state.requested.some(isSame);
      if (isCommitted) state.requested = state.requested.filter((other) => !isSame(other));
      state.renames.push({ from, to, isCommitted, isOwn, activeAt: Date.now() });
    }
    state.checkpoint = withSeen(state.checkpoint, renames);
  }

  async #list(): Promise<void> {
    const [state, prefix] = [this.#state, this.#prefix];
    if (state.cursor === undefined && !state.hasFeedGap) {
      state.hasFeedGap = true;
      state.filesBeforeGap = sampleUnsyncedFiles(state);
    }
    this.#isDistrusted = false;
    state.hasUncheckedListing = true;
    const start = state.cursor ?? (await this.#fetch(undefined))?.cursor;
    const missing = new Set(
      state.database.names("SELECT iif(spelling = '', name, spelling) AS name FROM remote"),
    );
    const options = { copies: false, onDoubts: requireComplete };
    for await (const file of this.#context.client.files.list(prefix, options)) {
      this.record({ name: file.name, file });
      missing.delete(file.name.slice(prefix.length));
    }
    for (const name of missing) this.record({ name: prefix + name, file: null });
    state.cursor = start;
  }
}

/** Adds committed renames to a checkpoint. */
function withSeen(
  checkpoint: SyncState["checkpoint"],
  renames: ChangePage["renames"],
): SyncState["checkpoint"] {
  const ids = renames.filter(({ movedAt }) => movedAt !== null).map(({ id }) => id);
  if (checkpoint === undefined) return undefined;
  return { ...checkpoint, seen: [...new Set([...checkpoint.seen, ...ids])] };
}

/**
 * Picks from each pool folder the newest file that this computer has not downloaded. If that file
 * later changes or disappears, sync asks the pool whether its folder was renamed.
 */
function sampleUnsyncedFiles({ database, renames }: SyncState): SyncState["filesBeforeGap"] {
  // During a folder rename, a file has two names. Only the one that the local folder has after the
  // committed renames counts, or two folders would seem to have moved to the same place.
  const current = renames.flatMap(({ from, to, isCommitted }) => (isCommitted ? to : from) ?? []);
  return database.rows(
    `SELECT name, id, max(modifiedAt) AS at, rtrim(name, replace(name, '/', '')) AS folder
    FROM remote AS file
    WHERE NOT EXISTS (SELECT 1 FROM synced WHERE name = file.name AND modifiedAt = file.modifiedAt)
    AND (NOT EXISTS (SELECT 1 FROM remote WHERE id = file.id AND name != file.name)
      OR EXISTS (SELECT 1 FROM json_each(?) WHERE instr(file.name, value) = 1))
    GROUP BY folder`,
    JSON.stringify(current),
  ).map(({ name, id, at }) => ({ name: String(name), id: id?.toString(), modifiedAt: Number(at) }));
}

/** A pool entry's file mode, with a default for folders that other programs created without one. */
function modeInTree(name: string, file: KnownFile): number | undefined {
  return isFolder(name) && kindOf(file) !== "folder" ? modeOf("folder", 0o755) : file.mode;
}

function requireComplete({ stale, isRenaming }: Pick<ChangePage, "stale" | "isRenaming">): void {
  if (!stale) return;
  const text = isRenaming
    ? "Cannot compare: the pool's folder is being renamed. If that was cancelled, finish or undo it"
    : "Cannot compare: some nodes are not responding, so the file list may be incomplete";
  throw new SkyringError("no_quorum", text, { retriable: true });
}
