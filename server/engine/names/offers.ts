// Brings the records of an ended chain into the present one (CONSENSUS.md F2). Each record is
// offered as an ordinary change, "absent, or older stamp", and deleted here once the outcome is
// known. Every former member does so, from another key on, and skips records that the catalog
// already has.
//
// Until this is done, registers of the present chain lack names that exist. So each operation first
// brings over what other members still offer under its key. The roster says which members may offer
// something. If one of them seems alive and does not answer, nobody knows whether a name exists.

import { counted } from "../../../shared/base/words.ts";
import { asLineage, type Lineage, type NodeId } from "../../../shared/base/ids.ts";
import { operationDeadlineMs } from "../../../shared/base/limits.ts";
import type { Change, Outcome } from "../../../shared/cluster/consensus/consensus_port.ts";
import {
  latestOf,
  offeredAt,
  type OfferedValue,
  offerOf,
} from "../../../shared/cluster/consensus/offer.ts";
import {
  areStrangers,
  nameOutsideFrozen,
  offerOfFile,
  secondName,
  withoutFrozenLabel,
} from "../../../shared/files/file_offer.ts";
import { featuresOfRecord } from "../../../shared/files/record_features.ts";
import { compareStamps } from "../../../shared/cluster/consensus/clock.ts";
import { recordKeyOf, registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import { hasVersions, type RecordKey } from "../../../shared/cluster/consensus/value.ts";
import { orAborted, waitFor } from "../../../shared/peer/wait.ts";
import { readCatalogLineage } from "./catalog_table.ts";
import type { Database } from "../../platform/disk/database.ts";
import {
  dropOffer,
  type Offered,
  readOffer,
  readOffers,
  someOffer,
} from "../cluster/consensus/offer_table.ts";
import type { Catalog } from "./catalog.ts";
import type { Operate } from "./records.ts";
import type { StepReport, WorkerOptions } from "../../platform/work/workers.ts";
import { isRefusal } from "../../../shared/base/errors.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";

export interface OffersOptions {
  readonly database: Database;
  readonly catalog: Pick<Catalog, "getAny">;
  /** The present lineage, if this node is a member and operations can be decided. */
  readonly lineage: () => Lineage | undefined;
  /** Runs one operation on a register directly. */
  readonly operate: Operate;
  /**
   * Others that may offer something and are not dead, also those of this node's former pool that
   * are not in the roster yet. undefined while this node is outside the roster.
   */
  readonly offering: () => readonly NodeId[] | undefined;
  /** Whether this node may have offers, by the roster. */
  readonly mayOffer: () => boolean;
  /** What one of them offers under a key. @throws {SkyringError} it does not answer */
  readonly ask: (peer: NodeId, key: RecordKey) => Promise<OfferedValue | undefined>;
  /** Whether the present pool has switched a feature on. If not, this asks for it. */
  readonly hasFeature: (name: string) => boolean;
  /** Called for a file that got a second name, because the pool has another one of its name. */
  readonly onSecondName: (name: string, second: string) => void;
  /** Milliseconds that never go back. */
  readonly now: () => number;
  /** Milliseconds since the epoch; undefined while this node's clock may be wrong. */
  readonly wallNow: () => number | undefined;
  /** Where in the offers to begin, from 0 to 1. */
  readonly part: number;
}

/** Lists the files below a prefix that this node still offers, including deleted ones. */
export type OfferedFiles = (
  prefix: string,
) => AsyncIterable<{ readonly name: string; readonly value: OfferedValue }>;

const everyMs = 500;
/** The same while there are no offers. */
const restMs = 2_000;
/** Pause before a member that did not answer is asked again. */
const askAgainMs = 100;
/** Second names that one node's files of one name can get. */
const secondNamesMax = 100;
/** This is a background job: the node's own operations come first. */
const offersAtOnce = 32;
const scannedAtOnce = 256;

/** The offers of one node. */
export class Offers {
  readonly #options: OffersOptions;
  #wake: () => void = () => undefined;

  constructor(options: OffersOptions) {
    this.#options = options;
  }

  /** Whether this node has no offers left. */
  done(): boolean {
    return someOffer(this.#options.database, 0) === undefined;
  }

  /** What this node still offers under a key. */
  left(key: RecordKey): OfferedValue | undefined {
    return latestOf(readOffer(this.#options.database, registerKey(key)));
  }

  /** Runs an operation after bringing over what any member offers for its key. It never rejects. */
  readonly operate: Operate = (key, change, { deadlineMs = operationDeadlineMs } = {}) =>
    this.#operate(key, change, this.#options.now() + deadlineMs);

  async #operate(key: RecordKey, change: Change, deadlineAt: number): Promise<Outcome> {
    const { database, offering, mayOffer, operate, now } = this.#options;
    const run = (asked: Change) => operate(key, asked, { deadlineMs: deadlineAt - now() });
    const offerers = offering();
    if (offerers === undefined) {
      // This waits until the node is a member. Only then does it know whom to ask.
      const outcome = await run({ kind: "get" });
      if (outcome.kind !== "ok") return outcome;
    }
    const others = offerers?.length === 0 ? [] : await this.#offeredByOthers(key, deadlineAt);
    if (others === undefined) return { kind: "no_quorum" };
    const own = mayOffer() ? readOffer(database, registerKey(key)) : [];
    const latest = own.length + others.length === 0 ? undefined : latestOf([...own, ...others]);
    if (latest !== undefined && !await this.#bringOver(key, latest)) return { kind: "no_quorum" };
    const outcome = await run(change);
    // The pool has ended meanwhile, so nothing was done. It is done again in the next one.
    const hasEnded = outcome.kind === "no_quorum" && offering() === undefined && now() < deadlineAt;
    return hasEnded ? await this.#operate(key, change, deadlineAt) : outcome;
  }

  /** The worker that imports all offers, page by page, once `prepare` has succeeded in a pool. */
  worker(prepare?: (files: OfferedFiles) => Promise<void>): WorkerOptions {
    const { database, part } = this.#options;
    let after: string | undefined;
    let offered = 0;
    let preparedFor: Lineage | undefined;
    const step = async (signal: AbortSignal): Promise<StepReport> => {
      const progress = `${counted(offered, "metadata record")} copied from a merged pool`;
      if (this.done()) return { more: false, restMs, isPolling: true, progress };
      after ??= someOffer(database, part) ?? "";
      const lineage = this.#options.lineage();
      if (lineage === undefined) return { more: false, progress: "waiting for a quorum" };
      try {
        const files: OfferedFiles = (prefix) => this.#files(prefix, signal);
        if (prepare && preparedFor !== lineage) await orAborted(prepare(files), signal);
        preparedFor = lineage;
      } catch (error) {
        if (!isRefusal(error)) throw error;
        return { more: false, progress: error.message };
      }
      const page = readOffers(database, { after, limit: offersAtOnce });
      after = page.at(-1)?.key ?? "";
      const offering = Promise.all(page.map((offer) => this.#bringOverAll(offer)));
      const settled = await orAborted(offering, signal);
      const done = page.filter((_, at) => settled[at]);
      if (done.length > 0) await database.write(done.map(dropOffer));
      offered += done.length;
      return { more: done.length > 0 || page.length === 0, progress };
    };
    return {
      name: "offers",
      needs: ["hasQuorum"],
      everyMs,
      step,
      onStart: (wake) => this.#wake = wake,
    };
  }

  /** Call it for each new roster, since the new pool lacks this node's settings until then. */
  rosterChanged(): void {
    if (!this.done()) this.#wake();
  }

  async *#files(prefix: string, signal: AbortSignal): ReturnType<OfferedFiles> {
    let after: string | undefined = registerKey({ kind: "file", name: prefix });
    while (after !== undefined) {
      signal.throwIfAborted();
      const page: Offered[] = readOffers(this.#options.database, { after, limit: scannedAtOnce });
      for (const { key, values } of page) {
        const [record, value] = [recordKeyOf(key), latestOf(values)];
        if (record?.kind !== "file" || !record.name.startsWith(prefix)) return;
        if (value !== undefined) yield { name: record.name, value };
      }
      after = page[scannedAtOnce - 1]?.key;
      if (after !== undefined) await waitFor(0);
    }
  }

  /**
   * Fetches the records that other members offer under a key. Retries a silent member until the
   * deadline, or until it is dead. @returns undefined if one of them never answered
   */
  async #offeredByOthers(key: RecordKey, deadlineAt: number): Promise<OfferedValue[] | undefined> {
    const { offering, ask, now } = this.#options;
    for (;;) {
      const others = offering() ?? [];
      if (others.length === 0) return [];
      const answers = await Promise.allSettled(others.map((peer) => ask(peer, key)));
      const offers = answers.flatMap((one) => one.status === "fulfilled" ? [one.value] : []);
      if (offers.length === others.length) return offers.flatMap((offer) => offer ?? []);
      if (now() + askAgainMs >= deadlineAt) return undefined;
      await waitFor(askAgainMs);
    }
  }

  #bringOverAll({ key, values }: Offered): Promise<boolean> {
    const of = recordKeyOf(key);
    const latest = latestOf(values);
    if (of === undefined || latest === undefined) return Promise.resolve(true);
    return this.#bringOver(of, latest);
  }

  /** @returns whether the present chain has the record, or something later */
  async #bringOver(key: RecordKey, offered: OfferedValue): Promise<boolean> {
    const { database, catalog, lineage, operate } = this.#options;
    // The present pool may have a node that would serve or damage the record.
    if (!featuresOfRecord(key, offered).every(this.#options.hasFeature)) return false;
    const wallMs = this.#options.wallNow();
    const latest = wallMs === undefined ? offered : offeredAt(offered, wallMs);
    // Until the catalog follows this chain, it holds the offered records themselves.
    const copied = readCatalogLineage(database) === (lineage() ?? asLineage(""))
      ? catalog.getAny(key)?.value
      : undefined;
    // The catalog cannot tell whether the register has the content.
    const order = copied === undefined ? -1 : compareStamps(copied.stamp, latest.stamp);
    const isOther = key.kind === "file" && copied !== undefined && areStrangers(copied, latest);
    // A later record may lack kept versions of the offer.
    const isOutdated = order > 0 && !(key.kind === "file" && hasVersions(latest.body));
    if (!isOther && (isOutdated || (order === 0 && latest.content === undefined))) return true;
    if (key.kind === "file") return await this.#bringFile(key.name, latest);
    return isDecided(await operate(key, offerOf(latest)));
  }

  /** Offers a file under its name, and under a second one if the pool has another file there. */
  async #bringFile(name: string, latest: OfferedValue): Promise<boolean> {
    const { catalog, operate, onSecondName } = this.#options;
    const fileAt = (other: string) => decodeEntry(catalog.getAny(fileKey(other))?.value).current;
    const first = nameOutsideFrozen(name, { offered: latest, fileAt });
    for (let number = 0; number < secondNamesMax; number++) {
      const offer = offerOfFile(number === 0 ? latest : withoutFrozenLabel(latest));
      const as = number === 0 ? first : secondName(first, latest, number);
      const outcome = await operate({ kind: "file", name: as }, offer.change);
      if (!isDecided(outcome)) return false;
      if (offer.isOther() && !latest.deleted) continue;
      if (outcome.kind === "ok" && as !== name) onSecondName(name, as);
      return true;
    }
    return false; // it stays an offer
  }
}

/** An offer whose edit threw was not compared with the present value, so it stays an offer. */
function isDecided(outcome: Outcome): boolean {
  return outcome.kind === "ok" || (outcome.kind === "failed" && !("thrown" in outcome));
}
