// Keys with small values. Reads see every change that was answered before, and conditional writes
// are exact, so several programs can share counters, settings and locks.

import { kvApi } from "../../shared/api/endpoints/kv_endpoints.ts";
import { backoffMs } from "../../shared/base/backoff.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { keyAnswer } from "../../shared/api/key_answers.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import { callApi, itemsOf, requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { bodyOf } from "./sent_body.ts";

/** How often update() tries while others change the same key. */
const updatesMax = 100;
/** Longest pauses between these tries, in milliseconds: the first, and all. */
const [pauseMsFirst, pauseMsMax] = [10, 500];

/** A key without its value. `etag` is null if another write has followed already. */
export type KeyInfo = Shaped<typeof keyAnswer>;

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
      const request = requestFor(kvApi.getKey, { ...call, params: { key } });
      const { response: answer, bytes } = await this.#connection.askWhole(...request);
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
    return await callApi(this.#connection, kvApi.setKey, {
      ...call,
      params: { key },
      body: bodyOf(value),
      headers: {
        "content-type": type ?? (isText ? "text/plain; charset=utf-8" : "application/octet-stream"),
        ...conditionOf(onlyIf),
      },
    });
  }

  /** Deletes a key. @throws {SkyringError} not_found, precondition_failed */
  async delete(key: string, { onlyIf, ...call }: KeyCondition = {}): Promise<void> {
    const asked = { ...call, params: { key }, headers: conditionOf(onlyIf) };
    await this.#connection.ask(...requestFor(kvApi.deleteKey, asked));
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
    yield* itemsOf(this.#connection, kvApi.listKeys, { ...call, query: { prefix } });
  }
}

function conditionOf(onlyIf: KeyCondition["onlyIf"]): Record<string, string> {
  if (onlyIf === undefined) return {};
  return onlyIf === "absent" ? { "if-none-match": "*" } : { "if-match": onlyIf.etag };
}
