// The change feed: the files under a prefix that have changed since a cursor, as one caller may see
// them. It reports each name's current state, not each write, so a client can apply a page twice.
//
// The node that receives a request checks permissions and does the waiting, even if the cursor is
// for another node's log. Every node receives every change, so the waiting node rereads the remote
// log whenever the local catalog changes.

import type { changesAnswer } from "../../../../shared/api/change_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import {
  accountFolder,
  isOwnName,
  ownNameRefused,
  renameFolder,
} from "../../../../shared/names/own_names.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { allowedBelow, type Caller, may } from "../../../../shared/access/people/rights.ts";
import { accessSince } from "../../../../shared/access/people/past_rights.ts";
import type { CursorKeys } from "../../cluster/membership/cursor_keys.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { ReadPeerChanges } from "./change_channel.ts";
import {
  cursorExpired,
  type CursorSigner,
  encodeChangeCursor,
  encodeCheckpoint,
  openCursor,
  parseChangeCursor,
  renameIdOf,
} from "./change_cursor.ts";
import {
  type ChangeSourcePorts,
  overlapsAny,
  readChanges,
  type SourcePage,
  type SourceRequest,
} from "./change_source.ts";
import {
  committedSince,
  type RenameRecord,
  renameRecords,
  renamesSince,
} from "../../jobs/folders/rename_records.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import type { RecordIndex } from "../../files/own/record_index.ts";

export interface ChangeFeedPorts extends ChangeSourcePorts {
  readonly self: NodeId;
  readonly catalog: ChangeSourcePorts["catalog"] & Pick<Catalog, "onChange" | "index">;
  readonly readPeer: ReadPeerChanges;
  readonly own: OwnRecords;
  /** When an offline node was last seen: 0 if it has left the pool, undefined if it is online. */
  readonly offlineSince: (node: NodeId) => number | undefined;
  readonly now: () => number;
  readonly cursorKeys: () => CursorKeys;
}

export interface ChangeQuery {
  readonly prefix: string;
  /** Where to resume the feed. If undefined, the result is an empty page with a current cursor. */
  readonly cursor: string | undefined;
  readonly limit: number;
  /** Requests a checkpoint, from which any node can later replay the folder renames. */
  readonly wantsCheckpoint?: boolean;
  /** The token of a checkpoint whose later renames are requested. */
  readonly replay?: string | undefined;
  /** How long to wait if nothing has changed. */
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

/**
 * One page of the change feed. If it is `stale`, recent changes may appear only in a later page.
 */
export type ChangePage = Shaped<typeof changesAnswer> & { readonly stale: boolean };

/** The part of the pool that a request covers, and the signer of its cursors. */
interface View {
  readonly caller: Caller;
  readonly prefixes: readonly string[];
  readonly signer: CursorSigner;
}

/** A request that is waiting for a change. */
interface Poll {
  readonly prefixes: readonly string[];
  /** When the long poll times out, as a performance.now() value. */
  deadline: number;
  wake: AbortController;
}

/**
 * The bounds on how long a cursor stays valid while the node that issued it is unavailable. The
 * time grows with the number of files, because a large folder is expensive to list again.
 */
const [outageMsMin, outageMsMax] = [10_000, 120_000];
const outageMsPerFile = 1;
/** How far a checkpoint reaches back, to cover clock skew and renames that are being stored. */
const checkpointOverlapMs = 600_000;
/** Limits the size of a response. */
const replayedMax = 10_000;

/** Serves change feed requests, including long polls, on one node. */
export class ChangeFeed {
  readonly #ports: ChangeFeedPorts;
  readonly #polls = new Set<Poll>();
  /** For each peer whose change log cannot be read, when the first and latest attempts failed. */
  readonly #failures = new Map<NodeId, { readonly firstAt: number; readonly lastAt: number }>();
  #isStopped = false;

  constructor(ports: ChangeFeedPorts) {
    this.#ports = ports;
    ports.catalog.onChange((changes) => {
      if (this.#polls.size === 0) return;
      for (const { entry: { key } } of changes) if (key.kind === "file") this.#wakeFor(key.name);
    });
  }

  /** Reads one page. @throws {SkyringError} cursor_expired, forbidden, and as a listing does */
  async read(caller: Caller, query: ChangeQuery): Promise<ChangePage> {
    const { limit, signal } = query;
    const { prefixes, scope } = viewOf(caller, query.prefix);
    await this.#ports.assertReadable();
    const keys = this.#ports.cursorKeys();
    const { cursor, replaySince, signer } = openCursor(query, { keys, scope });
    const node = cursor?.node ?? this.#ports.self;
    const view = { caller, prefixes, signer };
    // Read before the log, so that the log has the files of every rename that is reported here.
    const history = query.wantsCheckpoint || query.replay !== undefined
      ? await this.#readRenameHistory(query, { view, since: replaySince })
      : {};
    const deadline = cursor === undefined ? 0 : performance.now() + query.waitMs;
    const poll: Poll = { prefixes, deadline, wake: new AbortController() };
    this.#polls.add(poll);
    try {
      for (let after: SourceRequest["after"] = cursor;; poll.wake = new AbortController()) {
        const source = await this.#readLog(node, { after, prefixes, limit }, signal);
        after = source.position;
        const next = encodeChangeCursor({ ...after, node }, signer);
        const time = this.#ports.now();
        const page = { ...visiblePart(source, view), ...history, cursor: next, time };
        const leftMs = this.#isStopped ? 0 : poll.deadline - performance.now();
        if (page.items.length + page.renames.length > 0 || page.more || leftMs <= 0) return page;
        await waitFor(leftMs, AbortSignal.any([signal, poll.wake.signal]));
        if (signal.aborted || this.#isStopped) return page;
      }
    } finally {
      this.#polls.delete(poll);
    }
  }

  /**
   * Whether any parent folder of `name` was the source or target of a rename since the cursor. Also
   * true if the cursor has expired, or if the node that issued it is unreachable or out of date.
   */
  async mayBeRenamed(
    name: string,
    { cursor, signal }: { readonly cursor: string; readonly signal: AbortSignal },
  ): Promise<boolean> {
    try {
      const { node, ...start } = parseChangeCursor(cursor);
      for (let after = start;;) {
        const request = { after, prefixes: [name], limit: 1, onlyRenames: true };
        const { renames, position, more, stale } = await this.#readLog(node, request, signal);
        if (renames.some(({ from, to }) => name.startsWith(from) || name.startsWith(to))) {
          return true;
        }
        if (!more) return stale;
        after = position;
      }
    } catch (error) {
      if (!hasCode(error, "cursor_expired", "not_ready")) throw error;
      return true;
    }
  }

  /** Responds to all waiting requests, so that they do not delay a shutdown. */
  stop(): void {
    this.#isStopped = true;
    for (const poll of this.#polls) poll.wake.abort();
  }

  async #readRenameHistory(
    { prefix: asked, wantsCheckpoint }: ChangeQuery,
    { view, since }: { readonly view: View; readonly since: number | undefined },
  ): Promise<Pick<ChangePage, "checkpoint" | "replayed">> {
    const { own } = this.#ports;
    const prefix = asked.normalize("NFC");
    const now = own.clock.now();
    const index = await own.index(renameRecords, { fresh: true, tolerate: true });
    const history = wantsCheckpoint
      ? { checkpoint: checkpointOf(index, { prefix, now, view }) }
      : {};
    const missed = since === undefined ? undefined : renamesSince(index, { prefix, since, now });
    if (missed === undefined || missed.length > replayedMax) return history;
    return { ...history, replayed: visibleRenames(missed, view) };
  }

  #wakeFor(name: string): void {
    const isAccount = name.startsWith(accountFolder);
    const wakesAll = isAccount || name.startsWith(renameFolder);
    if (isOwnName(name) && !wakesAll) return;
    for (const poll of this.#polls) {
      // End every long poll when an account changes, so that clients learn of a new or revoked
      // share immediately.
      if (isAccount) poll.deadline = 0;
      if (wakesAll || poll.prefixes.some((prefix) => name.startsWith(prefix))) poll.wake.abort();
    }
  }

  async #readLog(node: NodeId, request: SourceRequest, signal: AbortSignal): Promise<SourcePage> {
    const page = node === this.#ports.self
      ? await readChanges(this.#ports, request)
      : await this.#readPeerLog(node, request, signal);
    if (page === null) throw cursorExpired("history");
    return page;
  }

  async #readPeerLog(
    node: NodeId,
    request: SourceRequest,
    signal: AbortSignal,
  ): Promise<SourcePage | null> {
    const { offlineSince, readPeer, freshCatalog, now } = this.#ports;
    let since = offlineSince(node);
    if (since === undefined) {
      try {
        const page = await readPeer(node, request, signal);
        this.#failures.delete(node);
        return page;
      } catch (error) {
        if (!hasCode(error, "unreachable", "timeout")) throw error;
      }
      // Treat the peer as offline since its first consecutive failure: it counts as online for as
      // long as other members reach it.
      const earlier = this.#failures.get(node);
      since = earlier && now() - earlier.lastAt < outageMsMax ? earlier.firstAt : now();
      this.#failures.set(node, { firstAt: since, lastAt: now() });
    }
    const isOverdue = now() - since >= await this.#outageLimit(request.prefixes);
    // An expired cursor makes the client list all files again. That helps only if this node's
    // catalog is up to date, so otherwise keep the cursor valid and let the client retry.
    if (isOverdue && await freshCatalog()) throw cursorExpired("node");
    const text =
      "Cannot read changes: the node that issued the cursor is not responding; try again";
    throw new SkyringError("not_ready", text, { retriable: true });
  }

  async #outageLimit(prefixes: readonly string[]): Promise<number> {
    const { index } = this.#ports.catalog;
    const totals = await Promise.all(
      prefixes.map((prefix) => index.tryRead(prefix, (call) => call("readTotals", prefix))),
    );
    const files = totals.reduce((sum, one) => sum + (one?.files ?? Infinity), 0);
    return Math.max(outageMsMin, Math.min(outageMsMax, files * outageMsPerFile));
  }
}

/**
 * Returns the path prefixes to watch for a caller who requested the prefix `asked`. Also returns
 * `scope`, an encoding of the caller's list permissions that is used to sign cursors.
 */
function viewOf(caller: Caller, asked: string): { prefixes: string[]; scope: string } {
  if (isOwnName(asked)) throw ownNameRefused(asked);
  // A permission with a name pattern can match top-level folders that are created later. For a
  // caller with such a permission, watch the whole requested prefix.
  const patterns = asked.includes("/") ? [] : caller.grants.filter(({ isPattern }) => isPattern);
  const forms = [...new Set([asked, asked.normalize("NFC")])];
  const allowed = forms.flatMap((prefix) => allowedBelow(caller, { action: "list", prefix }));
  const prefixes = patterns.length > 0 ? forms : allowed;
  if (prefixes.length > 0 || asked === "") {
    return { prefixes, scope: JSON.stringify([asked, allowed, patterns]) };
  }
  const text = `Cannot list ${asked}: you have no access there`;
  throw new SkyringError("forbidden", text, { data: { name: asked } });
}

function checkpointOf(
  index: RecordIndex<RenameRecord>,
  { prefix, now, view }: { readonly prefix: string; readonly now: number; readonly view: View },
): NonNullable<ChangePage["checkpoint"]> {
  const since = Math.floor(now) - checkpointOverlapMs;
  const known = visibleRenames(committedSince(index, { prefix, since }), view);
  const seen = [...new Set(known.flatMap(({ id }) => id ?? []))];
  return { token: encodeCheckpoint(since, view.signer), seen };
}

function visiblePart(
  { items, renames, more, stale, isRenaming }: SourcePage,
  view: View,
): Omit<ChangePage, "cursor" | "time"> {
  const { caller, caller: { permissions } } = view;
  // A permission hides names that were deleted before it was given. Omitting such a name would not
  // do, since the client may have the file from an earlier permission, or from a node that lagged.
  const isHidden = ({ name, deletedAt }: SourcePage["items"][number]): boolean =>
    deletedAt !== undefined && deletedAt < accessSince(permissions, name);
  const listable = items.filter((item) =>
    may(caller, "list", item.name) && !(item.wasNeverListed && isHidden(item))
  );
  if (listable.some(isHidden)) throw cursorExpired("scope");
  return {
    items: listable.map(({ name, file }) => ({ name, file })),
    renames: visibleRenames(renames, view),
    more,
    stale,
    ...isRenaming && { isRenaming },
  };
}

function visibleRenames(
  renames: SourcePage["renames"],
  { caller, prefixes, signer }: View,
): ChangePage["renames"] {
  const shown = (prefix: string): string | null =>
    allowedBelow(caller, { action: "list", prefix }).length > 0 ? prefix : null;
  const isInView = (folder: string): boolean =>
    shown(folder) !== null && overlapsAny(folder, prefixes);
  return renames.filter(({ from, to }) => isInView(from) || isInView(to))
    .map(({ from, to, movedAt, previousAt }) => ({
      from: shown(from),
      to: shown(to),
      movedAt,
      id: renameIdOf({ from, to, previousAt }, signer),
    }));
}
