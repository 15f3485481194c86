// Random values from the world's seed.

import type { Overrides } from "./overrides.ts";
import type { Process } from "./world.ts";

/** Larger arrays, such as those of a disk reserve, are filled a word at a time. */
const streamBytesMin = 1_024;

export function simulateRandomness(overrides: Overrides): void {
  overrides.methods(Math, { random: ({ world }) => world.prng.next() });
  overrides.methods(crypto, {
    getRandomValues: fill,
    randomUUID: (process) =>
      fill(process, new Uint8Array(16)).toHex()
        .replace(/(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-8$4-"),
  });
}

function fill<View extends ArrayBufferView>(process: Process, view: View): View {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  if (bytes.length >= streamBytesMin) {
    expand(fill(process, new Int32Array(4)), bytes);
  } else {
    for (let at = 0; at < bytes.length; at++) bytes[at] = process.world.prng.int(256);
  }
  return view;
}

/** Fills `bytes` from a seed of four words. Source: Marsaglia, Xorshift RNGs, 2003 */
function expand([x, y, z, w]: Int32Array, bytes: Uint8Array): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at < bytes.length; at += 4) {
    const mixed = x ^ x << 11;
    x = y;
    y = z;
    z = w;
    w ^= w >>> 19 ^ mixed ^ mixed >>> 8;
    view.setInt32(Math.min(at, bytes.length - 4), w, true);
  }
}
