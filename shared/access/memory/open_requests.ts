// Counts the requests that stay open by design: long polls and event streams. They need hardly any
// memory, but each occupies a connection. They never wait, and are never evicted, since every idle
// `sync` has one. As with memory, an owner may hold as many as it leaves free.

import { eventListenersMax } from "../../base/limits.ts";

export type OpenKind = "poll" | "stream";

export interface OpenRequest {
  readonly kind: OpenKind;
  readonly owner: string;
}

/** The limit for both kinds together. */
export const openRequestsMax = 640;

/** The open requests of one server. A key names a request. */
export class OpenRequests<Key> {
  readonly #max: number;
  readonly #requests = new Map<Key, OpenRequest>();
  readonly #owners: Record<OpenKind, Map<string, number>> = { poll: new Map(), stream: new Map() };
  readonly #counts: Record<OpenKind, number> = { poll: 0, stream: 0 };

  constructor(max: number) {
    this.#max = max;
  }

  get size(): number {
    return this.#requests.size;
  }

  countOf(kind: OpenKind): number {
    return this.#counts[kind];
  }

  /**
   * @param spare the places that transfers leave for this and further requests
   * @returns false if the owner has too many already
   */
  add(key: Key, request: OpenRequest, spare: number): boolean {
    const { kind, owner } = request;
    const freeOfKind = kind === "stream" ? eventListenersMax - this.#counts.stream : Infinity;
    const held = this.#owners[kind].get(owner) ?? 0;
    if (held >= Math.min(this.#max - this.size, freeOfKind, spare)) return false;
    this.#requests.set(key, request);
    this.#owners[kind].set(owner, held + 1);
    this.#counts[kind]++;
    return true;
  }

  /** Ignores an unknown key. */
  remove(key: Key): void {
    const request = this.#requests.get(key);
    if (request === undefined) return;
    const { kind, owner } = request;
    const left = (this.#owners[kind].get(owner) ?? 0) - 1;
    if (left > 0) this.#owners[kind].set(owner, left);
    else this.#owners[kind].delete(owner);
    this.#requests.delete(key);
    this.#counts[kind]--;
  }
}
