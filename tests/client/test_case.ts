// What the client's tests need on every platform: a comparison, and bytes that anybody can make
// again. Nothing here belongs to Deno, Node.js or a browser alone.

import type * as Library from "../../web/library/skyring.ts";

/** The library as the platform loaded it: from its sources, its package or a bundle. */
export type Lib = typeof Library;

/** What a test gets. */
export interface Bench {
  readonly lib: Lib;
  /** A server whose first path segment chooses a fault; see client_server.ts. */
  readonly url: string;
  readonly token: string;
}

/** One test, which throws when it fails. */
export interface ClientTest {
  readonly name: string;
  readonly run: (bench: Bench) => Promise<void>;
}

/** Throws when two values differ. They are compared as JSON, and bytes one by one. */
export function same(actual: unknown, expected: unknown, what = "value"): void {
  const [one, other] = [textOf(actual), textOf(expected)];
  if (one !== other) throw new Error(`${what} is ${one.slice(0, 300)}, not ${other.slice(0, 300)}`);
}

function textOf(value: unknown): string {
  return JSON.stringify(
    value,
    (_, each) => each instanceof Uint8Array ? `${each.length} bytes ${checksum(each)}` : each,
  ) ?? "undefined";
}

function checksum(bytes: Uint8Array): number {
  return bytes.reduce((sum, byte) => (sum * 31 + byte) % 4_294_967_291, 7);
}

/** The code of the error that `work` ends with. */
export async function codeOf(work: Promise<unknown>): Promise<unknown> {
  try {
    await work;
  } catch (error) {
    return (error as { code?: unknown }).code ?? String(error);
  }
  return "no error";
}

/** Bytes that look random but are always the same. */
export function madeBytes(length: number, seed = 1): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(length);
  let state = seed;
  for (let at = 0; at < length; at++) {
    state = (state * 48_271) % 2_147_483_647;
    bytes[at] = state;
  }
  return bytes;
}
