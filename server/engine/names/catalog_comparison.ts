// Compares this node's catalog with another one, as the asking side. It takes the entries that this
// node lacks, and tells the other node which ones that one lacks. A node with almost nothing copies
// everything. A broken copy continues after the last page on disk, from any peer. There is one copy
// at a time, and no other comparison meanwhile.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Lineage, NodeId } from "../../../shared/base/ids.ts";
import { catalogDigestEntriesMax, catalogPageEntriesMax } from "../../../shared/base/limits.ts";
import type { CatalogAge } from "../../../shared/names/catalog_age.ts";
import type { CatalogEntry, EntryMark } from "../../../shared/names/catalog_entry.ts";
import {
  claimsAfterCopy,
  type ComparisonStep,
  followAnswers,
  openingClaim,
  type RangeAnswer,
  type RangeClaim,
} from "../../../shared/names/reconcile.ts";
import { compareBallots } from "../../../shared/cluster/consensus/ballot.ts";
import type { OfferedValue } from "../../../shared/cluster/consensus/offer.ts";
import type { RecordKey } from "../../../shared/cluster/consensus/value.ts";
import {
  type CatalogReply,
  type CatalogRequest,
  claimsMax,
  decodeCatalogReply,
  encodeCatalogRequest,
  type JournalMark,
} from "../../../shared/names/catalog_message.ts";
import type { Channel } from "../../platform/net/network.ts";
import type { Catalog } from "./catalog.ts";

export interface CatalogComparisonOptions {
  readonly catalog: Catalog;
  readonly channel: Channel;
  /** Our roster's lineage; undefined before the first roster. */
  readonly lineage: () => Lineage | undefined;
}

const requestTimeoutMs = 10_000;

/** Compares this node's catalog with those of others. */
export class CatalogComparison {
  readonly #options: CatalogComparisonOptions;
  /** The last key of a copy that broke. The next copy continues after it, from any peer. */
  #brokenOff: { readonly after: RecordKey; readonly era: number } | undefined;
  /** The era in which everything was copied from a peer: this happens once. */
  readonly #copied = new Map<NodeId, number>();
  /** How much of other catalogs this one has. */
  readonly #read = new Map<NodeId, { readonly mark: JournalMark; readonly basis: string }>();
  #isCopying = false;

  constructor(options: CatalogComparisonOptions) {
    this.#options = options;
  }

  /**
   * One comparison, after which this node has all entries that it lacked. One that is not whole
   * asks only for the changes since the last one, if the peer still knows them. These changes may
   * still wait for their commit when it returns.
   * @returns the number of entries taken
   * @throws as Channel.request(); {SkyringError} not_ready: one side does not know the other's
   * lineage yet, everything is being copied, or the catalog was emptied; bad_message: wrong answer
   */
  async run(
    peer: NodeId,
    signal: AbortSignal | undefined,
    { isWhole = true }: { readonly isWhole?: boolean } = {},
  ): Promise<number> {
    const { era, failures } = this.#options.catalog;
    // After a clear or a failed commit, entries before a mark may be missing.
    const basis = `${era} ${failures}`;
    const read = this.#read.get(peer);
    let since = isWhole || read?.basis !== basis ? undefined : read.mark;
    let taken = 0;
    while (true) {
      const part = await this.#readOn(peer, signal, since);
      taken += part.taken;
      since = part.mark;
      if (since === undefined) return taken;
      this.#read.set(peer, { mark: since, basis });
      if (isWhole || part.isLast) return taken;
    }
  }

  /**
   * Takes a page of changes since a mark, or all differences if the peer does not know the mark.
   * Those take several requests, and the peer may replace an entry before it is fetched. So they
   * are never the last part.
   */
  async #readOn(
    peer: NodeId,
    signal: AbortSignal | undefined,
    since: JournalMark | undefined,
  ): Promise<{ readonly taken: number; readonly mark?: JournalMark; readonly isLast: boolean }> {
    const { catalog } = this.#options;
    if (this.#isCopying) throw notNow("this node is still copying the whole file catalog");
    const opening = openingClaim(catalog);
    const first = await this.#compare(peer, [opening], signal, since);
    const { answers, changes = [], more = false, mark } = first;
    const isFuller = entriesToldOf(answers) > opening.fingerprint.count;
    const mayResume = this.#brokenOff?.era === catalog.era && isFuller;
    let taken = changes.length;
    let claims: readonly RangeClaim[];
    if (mayResume || first.step.copy && this.#copied.get(peer) !== catalog.era) {
      taken += await this.#copy(peer, signal);
      claims = claimsAfterCopy(catalog);
    } else if (first.step.copy) claims = claimsAfterCopy(catalog);
    else {
      taken += await this.#take(peer, first.step, signal);
      claims = first.step.compare;
    }
    while (claims.length > 0) {
      const { step } = await this.#compare(peer, claims.slice(0, claimsMax), signal);
      if (step.copy) throw strangeAnswer(peer, { asked: "compare", answered: "copy of a part" });
      taken += await this.#take(peer, step, signal);
      claims = [...claims.slice(claimsMax), ...step.compare];
    }
    return { taken, ...(mark && { mark }), isLast: answers.length === 0 && !more };
  }

  /** Asks how old a member's catalog is, with an empty comparison. @throws as run() */
  async ageOf(peer: NodeId, signal: AbortSignal | undefined): Promise<CatalogAge> {
    try {
      const { stoppedAt } = await this.#compare(peer, [], signal);
      return { comparedAt: Infinity, stoppedAt };
    } catch (error) {
      const at = error instanceof SkyringError ? error.data["comparedAt"] : undefined;
      if (typeof at !== "number") throw error;
      return { comparedAt: at };
    }
  }

  /** Asks a peer to add these members' changes (voted_changes.ts). @throws as run() */
  async settle(peer: NodeId, makers: readonly NodeId[], signal: AbortSignal): Promise<void> {
    await this.#ask(peer, { request: { kind: "settle", makers }, expect: "done", signal });
  }

  /** What a peer still offers from an ended pool (offers.ts). @throws as run() */
  async offered(
    peer: NodeId,
    key: RecordKey,
    signal: AbortSignal,
  ): Promise<OfferedValue | undefined> {
    const request: CatalogRequest = { kind: "offered", key };
    return (await this.#ask(peer, { request, expect: "left", signal })).latest;
  }

  /** Asks about ranges. It takes the changes since a mark, if the peer still knows them. */
  async #compare(
    peer: NodeId,
    claims: readonly RangeClaim[],
    signal: AbortSignal | undefined,
    since?: JournalMark,
  ) {
    const { catalog } = this.#options;
    const { era } = catalog;
    const request: CatalogRequest = { kind: "compare", claims, since };
    const reply = await this.#ask(peer, { request, expect: "answers", signal });
    await catalog.preloadEach(reply.changes ?? [], ({ key }) => catalog.versionOf(key));
    await catalog.preloadEach(
      reply.answers,
      (one) => one.kind === "list" && catalog.marksIn(one.range),
    );
    // Most changes have come as news already. They must not make a list wait.
    const changes = (reply.changes ?? []).filter(({ key, value }) =>
      compareBallots(value.version, catalog.versionOf(key) ?? null) > 0
    );
    if (reply.more) await catalog.merge(changes, era);
    else if (changes.length > 0) {
      catalog.mergeSoon(changes, era).catch(() => undefined); // Catalog.failures counts it
    }
    return { ...reply, step: followAnswers(catalog, reply.answers) };
  }

  /** Fetches the entries that this node lacks, and names those that the peer lacks. */
  async #take(peer: NodeId, step: ComparisonStep, signal: AbortSignal | undefined) {
    const taken = await this.fetch(peer, step.fetch, signal);
    this.#offer(peer, step.offer);
    return taken;
  }

  /** Takes the entries with these marks. @returns the number taken. @throws as run() */
  async fetch(
    peer: NodeId,
    marks: readonly EntryMark[],
    signal: AbortSignal | undefined,
  ): Promise<number> {
    let taken = 0;
    let wanted = marks;
    while (wanted.length > 0) {
      const now = wanted.slice(0, catalogPageEntriesMax);
      const { era } = this.#options.catalog;
      const request: CatalogRequest = { kind: "fetch", marks: now };
      const reply = await this.#ask(peer, { request, expect: "entries", signal });
      await this.#options.catalog.merge(reply.entries, era);
      taken += reply.entries.length;
      // A page ends at its byte limit. The rest is asked for again, unless nothing came.
      const rest = await this.#options.catalog.missing(now);
      const stuck = reply.entries.length === 0 || rest.length === now.length;
      wanted = [...(stuck ? [] : rest), ...wanted.slice(catalogPageEntriesMax)];
    }
    return taken;
  }

  /** Copies all entries of a peer, or the rest after a broken copy. */
  async #copy(peer: NodeId, signal: AbortSignal | undefined): Promise<number> {
    if (this.#isCopying) throw notNow("this node is still copying the whole file catalog");
    const { era } = this.#options.catalog;
    const from = this.#brokenOff?.era === era ? this.#brokenOff.after : null;
    this.#isCopying = true;
    this.#brokenOff = undefined;
    let written = from;
    try {
      const onWritten = (last: RecordKey) => written = last;
      const taken = await this.#copyPages(peer, { from, signal, onWritten });
      this.#copied.set(peer, era);
      return taken;
    } catch (error) {
      if (written !== null) this.#brokenOff = { after: written, era };
      throw error;
    } finally {
      this.#isCopying = false;
    }
  }

  /** Asks for each page while the two before it are being written. Returns when all are on disk. */
  async #copyPages(peer: NodeId, options: {
    readonly from: RecordKey | null;
    readonly signal: AbortSignal | undefined;
    readonly onWritten: (last: RecordKey) => void;
  }): Promise<number> {
    const { catalog } = this.#options;
    const { era } = catalog;
    const { signal, onWritten } = options;
    let after = options.from;
    let taken = 0;
    let more = true;
    let [older, newer] = [Promise.resolve(), Promise.resolve()];
    try {
      while (more) {
        const request: CatalogRequest = { kind: "copy", after };
        const { entries, more: isMore } = await this.#ask(peer, {
          request,
          expect: "page",
          signal,
        });
        await older;
        if (catalog.era !== era) throw notNow("the catalog was emptied meanwhile");
        const last = entries.at(-1)?.key;
        if (last === undefined) break;
        [older, newer] = [newer, this.#write(entries, { era, onWritten: () => onWritten(last) })];
        taken += entries.length;
        after = last;
        more = isMore;
      }
    } finally {
      await Promise.all([older, newer]);
    }
    return taken;
  }

  #write(
    entries: readonly CatalogEntry[],
    { era, onWritten }: { readonly era: number; readonly onWritten: () => void },
  ): Promise<void> {
    const written = this.#options.catalog.merge(entries, era).then(onWritten);
    written.catch(() => undefined); // awaited two pages later; this avoids an unhandled rejection
    return written;
  }

  /** Names the entries that a peer lacks. It fetches what it wants. */
  #offer(peer: NodeId, marks: readonly EntryMark[]): void {
    const lineage = this.#options.lineage();
    if (lineage === undefined || marks.length === 0) return;
    const all = this.#options.catalog.fingerprint({ depth: 0, index: 0 });
    for (let start = 0; start < marks.length; start += catalogDigestEntriesMax) {
      const some = marks.slice(start, start + catalogDigestEntriesMax);
      const request: CatalogRequest = { kind: "digest", marks: some, all };
      this.#options.channel.notify(peer, encodeCatalogRequest({ lineage, request }));
    }
  }

  async #ask<Kind extends CatalogReply["kind"]>(
    peer: NodeId,
    question: { request: CatalogRequest; expect: Kind; signal: AbortSignal | undefined },
  ): Promise<Extract<CatalogReply, { kind: Kind }>> {
    const lineage = this.#options.lineage();
    if (lineage === undefined) {
      const message = "Cannot synchronize the file catalog: this node has not joined a pool yet";
      throw new SkyringError("not_ready", message, { retriable: true });
    }
    const { request, expect, signal } = question;
    const bytes = await this.#options.channel.request(
      peer,
      encodeCatalogRequest({ lineage, request }),
      { timeoutMs: requestTimeoutMs, signal },
    );
    const reply = decodeCatalogReply(bytes);
    // A peer may refuse only because it sees another lineage.
    if (reply?.kind === "refused" && reply.lineage !== lineage) throw notReady(peer, reply.lineage);
    if (reply?.kind === "old") throw tooOld(peer, reply.at);
    if (reply?.kind !== expect) {
      throw strangeAnswer(peer, { asked: request.kind, answered: reply?.kind ?? "garbage" });
    }
    return reply as Extract<CatalogReply, { kind: Kind }>;
  }
}

/** Number of the answerer's entries, as far as its answers to the opening claim tell. */
function entriesToldOf(answers: readonly RangeAnswer[]): number {
  const [answer] = answers;
  if (answer?.kind === "copy") return answer.count;
  if (answer?.kind !== "split") return 0;
  return answer.children.reduce((sum, { count }) => sum + count, 0);
}

function strangeAnswer(
  peer: NodeId,
  data: { readonly asked: string; readonly answered: string },
): SkyringError {
  return new SkyringError(
    "bad_message",
    `Cannot synchronize the file catalog: ${peer} sent an unexpected response`,
    {
      data: { peer, ...data },
      retriable: true,
    },
  );
}

function notNow(why: string): SkyringError {
  return new SkyringError("not_ready", `Cannot synchronize the file catalog: ${why}`, {
    retriable: true,
  });
}

function notReady(peer: NodeId, lineage: Lineage | null): SkyringError {
  const state = lineage === null ? "has no roster yet" : "has a different pool history";
  return new SkyringError("not_ready", `Cannot synchronize the file catalog: ${peer} ${state}`, {
    data: { peer, lineage: lineage ?? "none" },
    retriable: true,
  });
}

/** Whether a peer refused a request because its catalog does not have our lineage. */
export function isOtherLineage(error: unknown): boolean {
  return error instanceof SkyringError && error.code === "not_ready" && "lineage" in error.data;
}

function tooOld(peer: NodeId, comparedAt: number): SkyringError {
  const message = `Cannot synchronize the file catalog: the copy on ${peer} is outdated`;
  return new SkyringError("not_ready", message, { data: { peer, comparedAt }, retriable: true });
}
