// Random values from the world's seed.

import { createCipheriv } from "node:crypto";
import type { Overrides } from "./overrides.ts";
import type { Process } from "./world.ts";

/** From this size on, a key stream is faster than the generator. */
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
    const key = fill(process, new Uint8Array(16));
    bytes.set(createCipheriv("aes-128-ctr", key, key).update(bytes.fill(0)));
  } else {
    for (let at = 0; at < bytes.length; at++) bytes[at] = process.world.prng.int(256);
  }
  return view;
}
