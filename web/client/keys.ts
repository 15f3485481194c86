// Keys with small values. Reads see every change that was answered before, and conditional writes
// are exact, so several programs can share counters, settings and locks.

import { backoffMs } from "../../shared/base/backoff.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { keyAnswer } from "../../shared/api/key_answers.ts";
import { fieldsOf } from "../../shared/api/fields.ts";
import { readShape } from "./answer_shape.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { pagesOf } from "./pages.ts";
import { bodyOf } from "./sent_body.ts";

const keyShape = fieldsOf(keyAnswer, ["key", "size", "type", "modifiedAt", "etag"]);
/** How often update() tries while others change the same key. */
const updatesMax = 100;
/** Longest pauses between these tries, in milliseconds: the first, and all. */
const [pauseMsFirst, pauseMsMax] = [10, 500];

/** A key without its value. */
export interface KeyInfo {
  readonly key: string;
  /** Bytes of the value. */
  readonly size: number;
  /** The value's media type. */
  readonly type: string;
  /** Milliseconds since the epoch. */
  readonly modifiedAt: number;
  /** The version for conditions; null when another write has followed already. */
  readonly etag: string | null;
}

/** A value and its version. */
export interface KeyValue {
  readonly bytes: Uint8Array;
  readonly text: string;
  readonly type: string;
  readonly etag: string;
  /** True when a newer value may exist; only with `stale`. */
  readonly stale: boolean;
}

/** Which version a change expects. */
export interface KeyCondition extends CallOptions {
  /** "absent": only if the key does not exist. An etag: only if this is the present version. */
  readonly onlyIf?: "absent" | { readonly etag: string } | undefined;
}

/** The keys of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Keys {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Reads a key; undefined when it does not exist. `stale` also takes an answer without quorum. */
  async get(
    key: string,
    call: CallOptions = {},
  ): Promise<KeyValue | undefined> {
    try {
      const path = pathOf(key);
      const { response: answer, bytes } = await this.#connection.askWhole("GET", path, call);
      return {
        bytes,
        text: new TextDecoder().decode(bytes),
        type: answer.headers.get("content-type") ?? "",
        etag: answer.headers.get("etag") ?? "",
        stale: answer.headers.get("skyring-stale") === "1",
      };
    } catch (error) {
      if (hasCode(error, "not_found")) return undefined;
      throw error;
    }
  }

  /** Sets a key to at most 1 MiB. @throws {SkyringError} precondition_failed, outcome_unknown */
  async set(
    key: string,
    value: string | Uint8Array,
    { onlyIf, type, ...call }: KeyCondition & { readonly type?: string | undefined } = {},
  ): Promise<KeyInfo> {
    const isText = typeof value === "string";
    const answer = await this.#connection.askJson("PUT", pathOf(key), {
      ...call,
      body: bodyOf(value),
      headers: {
        "content-type": type ?? (isText ? "text/plain; charset=utf-8" : "application/octet-stream"),
        ...conditionOf(onlyIf),
      },
    });
    return readShape(keyShape, answer.value);
  }

  /** Deletes a key. @throws {SkyringError} not_found, precondition_failed */
  async delete(key: string, { onlyIf, ...call }: KeyCondition = {}): Promise<void> {
    await this.#connection.ask("DELETE", pathOf(key), { ...call, headers: conditionOf(onlyIf) });
  }

  /**
   * Changes a value by what it was. `change` runs again when another program was faster.
   * @throws {SkyringError} busy, after a hundred tries
   */
  async update(
    key: string,
    change: (old: string | undefined) => string,
    call: CallOptions = {},
  ): Promise<string> {
    for (let tries = 0; tries < updatesMax; tries++) {
      const old = await this.get(key, { ...call, stale: false });
      const value = change(old?.text);
      try {
        const onlyIf = old === undefined ? "absent" : { etag: old.etag };
        await this.set(key, value, { ...call, onlyIf, type: old?.type });
        return value;
      } catch (error) {
        if (!hasCode(error, "precondition_failed", "exists")) throw error;
        // Without pauses of random length, a program far from the key's owners would never win.
        const longest = backoffMs(tries, { firstMs: pauseMsFirst, maxMs: pauseMsMax });
        await waitFor(Math.random() * longest, call.signal);
        call.signal?.throwIfAborted();
      }
    }
    throw new SkyringError("busy", `Cannot change key ${key}: too many concurrent changes`);
  }

  /** All keys that begin with `prefix`, in the order of their bytes. */
  async *list(prefix = "", call: CallOptions = {}): AsyncGenerator<KeyInfo> {
    const pages = pagesOf(this.#connection, "/api/kv", { ...call, query: { prefix } });
    for await (const { items } of pages) {
      for (const item of items) yield readShape(keyShape, item);
    }
  }
}

function pathOf(key: string): string {
  return `/api/kv/${encodeURIComponent(key)}`;
}

function conditionOf(onlyIf: KeyCondition["onlyIf"]): Record<string, string> {
  if (onlyIf === undefined) return {};
  return onlyIf === "absent" ? { "if-none-match": "*" } : { "if-match": onlyIf.etag };
}
