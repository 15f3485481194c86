// Inputs for the property tests of parsers: good bytes with a few faults, cut into any pieces. The
// seed is fixed, so the gate always runs the same cases. SKYRING_SEED and SKYRING_RUNS try others.

import { fc } from "./property.ts";
import { testSeed } from "./seed.ts";

/** Parameters for fc.assert(). */
export function seeded(runs: number): { readonly seed: number; readonly numRuns: number } {
  return { seed: testSeed(), numRuns: Number(Deno.env.get("SKYRING_RUNS")) || runs };
}

const fault = fc.record({
  kind: fc.constantFrom("replace", "insert", "remove", "repeat", "end"),
  at: fc.nat(),
  bytes: fc.oneof(
    fc.uint8Array({ minLength: 1, maxLength: 8 }),
    fc.constantFrom("\r\n", "--", '"', "<", "&", "]]>", "{", "\\", "ffffffff", "\0")
      .map((text) => new TextEncoder().encode(text)),
    fc.constant(Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0x7f)),
  ),
});

/** The same bytes with one to three faults. */
export function damaged(good: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array<ArrayBuffer>> {
  return fc.tuple(good, fc.array(fault, { minLength: 1, maxLength: 3 })).map(([whole, faults]) => {
    const all = [...whole];
    for (const { kind, at: anywhere, bytes } of faults) {
      const at = anywhere % (all.length + 1);
      if (kind === "replace") all.splice(at, bytes.length, ...bytes);
      if (kind === "insert") all.splice(at, 0, ...bytes);
      if (kind === "remove") all.splice(at, bytes.length);
      if (kind === "repeat") all.splice(at, 0, ...all.slice(at, at + 16 * bytes.length));
      if (kind === "end") all.length = at;
    }
    return Uint8Array.from(all);
  });
}

/** Lengths of pieces, for inPieces(). */
export const cuts = fc.array(fc.integer({ min: 1, max: 300 }), { minLength: 1, maxLength: 6 });

/** A body that arrives in pieces of these lengths, in turn. */
export function inPieces(
  bytes: Uint8Array,
  lengths: readonly number[],
): ReadableStream<Uint8Array> {
  return ReadableStream.from((function* () {
    for (let [at, turn] = [0, 0]; at < bytes.length; turn++) {
      const piece = bytes.slice(at, at + (lengths[turn % lengths.length] ?? 1));
      at += piece.length;
      yield piece;
    }
  })());
}
