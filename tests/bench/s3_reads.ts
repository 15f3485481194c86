// Requests over S3 by many clients: what each kind needs stored, and rounds in which the stores
// take turns, so that other work on the machine meets them all.

import { randomBytes, randomUUID } from "node:crypto";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { formatSize } from "../../shared/base/units.ts";
import { connectS3, type S3Call } from "./s3_client.ts";
import type { S3Store } from "./s3_stores.ts";
import { inLanes, newSalt, piecesOf } from "./transfers.ts";

/** A kind of read. Kinds with the same `folder` read the same objects. */
export interface Read {
  readonly name: string;
  readonly folder: string;
  readonly objects: number;
  readonly objectBytes: number;
  /** Each PUT makes a new object. */
  readonly method: "GET" | "HEAD" | "PUT";
  /** The size of a range at a random place. By default the whole object is read. */
  readonly rangeBytes?: number;
  /** How many clients read at a time; 32 by default. */
  readonly clients?: number;
}

/** A store, and the folder of its bucket that has the objects, with its slash. */
type Way = S3Store & { readonly below?: string };

/** What one store did in some rounds. */
export interface Tally {
  readonly of: string;
  readonly perSecond: number;
  readonly cpuMs: number;
}

const rounds = 6;
const rangeBytes = 64 * KiB;
const small = { folder: "small", objects: 256, objectBytes: 4 * KiB };

type ReadName = "range" | "head" | "get4k" | "put4k" | "get1m" | "large";

/** The kinds. The large ones read far more bytes than a node keeps in memory. */
export function readsOf(wholeBytes: number): Record<ReadName, Read> {
  const largeBytes = wholeBytes / 4;
  const whole = { folder: "whole", objects: 1, objectBytes: wholeBytes, clients: 1 };
  const large = { folder: "large", objects: 1, objectBytes: largeBytes, rangeBytes };
  const objects = Math.ceil(largeBytes / 2 / MiB);
  return {
    range: { name: "ranges of 64 KiB", method: "GET", ...large },
    head: { name: "HEAD", method: "HEAD", ...small },
    get4k: { name: "GET of 4 KiB", method: "GET", ...small },
    put4k: { name: "PUT of 4 KiB", method: "PUT", ...small },
    get1m: { name: "GET of 1 MiB", method: "GET", folder: "medium", objects, objectBytes: MiB },
    large: { name: `GET of ${formatSize(wholeBytes)}`, method: "GET", ...whole },
  };
}

/** Stores the objects of a kind, each with new content. */
export async function fill(
  { door, below = "" }: Pick<Way, "door" | "below">,
  { folder, objects, objectBytes }: Read,
): Promise<void> {
  await inLanes({ count: objects, lanes: 8 }, async (index) => {
    using client = await connectS3(door);
    const pieces = objectBytes > MiB
      ? piecesOf(objectBytes, newSalt())
      : [randomBytes(objectBytes)];
    const body = { bytes: objectBytes, pieces };
    await client.ask({ method: "PUT", path: `/bench/${below}${folder}/${index}`, body });
  });
}

/** Alternates the order, because a store's background work slows down the one measured after it. */
export function orderOf<Store>(stores: readonly Store[], round: number): readonly Store[] {
  return round % 2 === 0 ? stores : stores.toReversed();
}

/** Measures all stores. `first` has their first round, in which caches fill and V8 compiles. */
export async function inTurns(
  stores: readonly Way[],
  { read, roundMs }: { readonly read: Read; readonly roundMs: number },
): Promise<{ readonly first: readonly Tally[]; readonly later: readonly Tally[] }> {
  const done = stores.map((store) => ({ store, rounds: [] as Round[] }));
  for (let round = 0; round <= rounds; round++) {
    const ms = round === 0 ? 2 * roundMs : roundMs;
    for (const { store, rounds } of orderOf(done, round)) {
      rounds.push(await roundOf(store, { read, ms }));
    }
  }
  return {
    first: done.map(({ store, rounds }) => tallyOf(store.name, rounds.slice(0, 1))),
    later: done.map(({ store, rounds }) => tallyOf(store.name, rounds.slice(1))),
  };
}

/** Uploads new objects to one store without a pause, for as long as all rounds together. */
export async function steadyUploads(
  store: Way,
  { objectBytes, roundMs }: { readonly objectBytes: number; readonly roundMs: number },
): Promise<Tally> {
  const read: Read = { ...small, name: "PUT", method: "PUT", objectBytes };
  // V8 compiles the code during the warm-up.
  await roundOf(store, { read, ms: 2 * roundMs });
  return tallyOf(store.name, [await roundOf(store, { read, ms: rounds * roundMs })]);
}

/** Writes new objects to each store in turn, and reads each of them once right afterwards. */
export async function firstReads(stores: readonly Way[], read: Read): Promise<Tally[]> {
  const done = stores.map((store) => ({ store, rounds: [] as Round[] }));
  for (let round = 0; round <= rounds; round++) {
    const fresh = { ...read, folder: `fresh-${round}` };
    for (const { store, rounds } of orderOf(done, round)) {
      await fill(store, fresh);
      rounds.push(await roundOf(store, { read: fresh, ms: Infinity, countMax: read.objects }));
    }
  }
  // V8 compiles the code in the first round.
  return done.map(({ store, rounds }) => tallyOf(store.name, rounds.slice(1)));
}

type Round = Readonly<Record<"count" | "seconds" | "cpuSeconds", number>>;

function tallyOf(of: string, rounds: readonly Round[]): Tally {
  const sum = (field: keyof Round) => rounds.reduce((total, round) => total + round[field], 0);
  const count = sum("count");
  return { of, perSecond: count / sum("seconds"), cpuMs: sum("cpuSeconds") * 1_000 / count };
}

async function roundOf(
  store: Way,
  { read, ms, countMax = Infinity }: { read: Read; ms: number; countMax?: number },
): Promise<Round> {
  const [cpu, until] = [store.cpuSeconds(), performance.now() + ms];
  const placed = { ...read, folder: (store.below ?? "") + read.folder };
  let count = 0;
  const failures: string[] = [];
  const isOn = () => performance.now() < until && count < countMax;
  const lane = async () => {
    using client = await connectS3(store.door);
    while (isOn()) {
      const bytes = await client.ask(callOf(placed, count++));
      if (read.method === "PUT") continue;
      if (bytes !== (read.rangeBytes ?? read.objectBytes)) throw new Error(`${bytes} bytes came`);
    }
  };
  const { clients = 32 } = read;
  const seconds = await inLanes({ count: clients, lanes: clients }, async () => {
    while (isOn()) await lane().catch((error) => failures.push(`${error}`));
  });
  if (failures.length > 0) {
    const [first] = failures[0]?.split("\r\n") ?? [];
    console.log(`${store.name} failed ${failures.length} requests, which do not count: ${first}`);
  }
  return {
    count: Math.max(0, count - failures.length),
    seconds,
    cpuSeconds: store.cpuSeconds() - cpu,
  };
}

function callOf({ method, folder, objects, objectBytes, rangeBytes }: Read, index: number): S3Call {
  if (method === "PUT") {
    const body = { bytes: objectBytes, pieces: [randomBytes(objectBytes)] };
    return { method, path: `/bench/new/${randomUUID()}`, body };
  }
  const path = `/bench/${folder}/${index % objects}`;
  if (rangeBytes === undefined) return { method, path };
  const start = Math.floor(Math.random() * (objectBytes - rangeBytes));
  return { method, path, lines: `range: bytes=${start}-${start + rangeBytes - 1}\r\n` };
}
