// Figures of the Chord ring from the simulator, for 10 to 10,000 nodes: hops of lookups, messages
// of a quiet ring, and how it heals after a tenth of the nodes failed at once. Prints a table:
// `deno run -A tests/bench/ring_figures.ts`

import { chordQuietMs, chordSuccessors } from "../../shared/base/chord_limits.ts";
import { createPrng, type Prng } from "../../shared/base/prng.ts";
import {
  contactAt,
  idealRing,
  isIdeal,
  type LocalRing,
  lookUp,
  memoryOf,
  playRound,
} from "../../shared/cluster/chord/local_ring.ts";
import type { Member } from "../../shared/cluster/chord/member.ts";
import { fingerStart, noFingers } from "../../shared/cluster/chord/route.ts";

const circle = 2n ** 64n;
const lookups = 2_000;
const roundsMax = 100;

/** A ring whose pointers are right. Members remember the nodes in their finger tables. */
function createRing(size: number, prng: Prng): LocalRing {
  const positions = Array.from({ length: size }, () => positionFrom(prng));
  const ring = idealRing(positions, { circle, successors: chordSuccessors });
  const order = sorted(ring);
  for (const member of ring.members.values()) {
    const fingers = noFingers(circle).map((_, index) =>
      contactAt(ownerOf(order, fingerStart(member, index)))
    );
    ring.fingers.set(member.self.position, fingers);
    for (const contact of fingers) memoryOf(ring, member).hear(contact);
  }
  return ring;
}

function positionFrom(prng: Prng): bigint {
  return (BigInt(prng.int(2 ** 32)) << 32n) + BigInt(prng.int(2 ** 32));
}

function sorted({ members }: LocalRing): readonly bigint[] {
  return [...members.keys()].sort((left, right) => left < right ? -1 : 1);
}

/** The first node at or after a key. */
function ownerOf(order: readonly bigint[], key: bigint): bigint {
  let [low, high] = [0, order.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((order[middle] ?? 0n) < key) low = middle + 1;
    else high = middle;
  }
  return order[low] ?? order[0] ?? 0n;
}

/** Random lookups: the hops of each, and how many did not find the owner. */
function lookUpSome(ring: LocalRing, prng: Prng, key: (from: Member) => bigint) {
  const order = sorted(ring);
  const hops: number[] = [];
  let failed = 0;
  for (let count = 0; count < lookups; count++) {
    const from = ring.members.get(prng.pick(order) ?? 0n);
    if (from === undefined) continue;
    const wanted = key(from);
    const found = lookUp(ring, wanted, from);
    hops.push(found.hops.length - 1);
    if (found.owner?.position !== ownerOf(order, wanted)) failed += 1;
  }
  hops.sort((left, right) => left - right);
  const mean = hops.reduce((sum, one) => sum + one, 0) / hops.length;
  return { mean, p99: hops[Math.floor(hops.length * .99)] ?? 0, failed };
}

console.log(
  "| nodes | half of log2 n | hops: mean | p99 | messages a node and second |" +
    " rounds to heal | lookups that failed, by round |",
);
console.log("| ---: | ---: | ---: | ---: | ---: | ---: | :--- |");
for (const size of [10, 100, 1_000, 10_000]) {
  const prng = createPrng(size);
  const ring = createRing(size, prng);
  const { mean, p99 } = lookUpSome(ring, prng, () => positionFrom(prng));
  const finger = lookUpSome(ring, prng, (from) => fingerStart(from, 60 + prng.int(4)));
  // Question and answer of the successor and of an old acquaintance, a notification, and a finger.
  const messages = (5 + 2 * finger.mean) / (chordQuietMs / 1_000);
  for (const position of prng.shuffle(sorted(ring)).slice(0, size / 10)) {
    ring.members.delete(position);
  }
  const failures: string[] = [];
  let rounds = 0;
  for (; !isIdeal(ring) && rounds < roundsMax; rounds++) {
    const { failed } = lookUpSome(ring, prng, () => positionFrom(prng));
    failures.push(`${(100 * failed / lookups).toFixed(1)} %`);
    playRound(ring, "memory");
  }
  const cells = [
    size.toLocaleString("en"),
    (Math.log2(size) / 2).toFixed(1),
    mean.toFixed(1),
    p99,
    messages.toFixed(2),
    rounds,
    failures.join(", "),
  ];
  console.log(`| ${cells.join(" | ")} |`);
}
