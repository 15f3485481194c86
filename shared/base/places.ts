// Shares a limited number of connections fairly among networks: at the HTTP port, for the line
// protocol and for p2p handshakes. One network may hold all places while no other needs them. Then
// a newcomer takes a place from the network that holds most, idle connections first. A client that
// opens endless connections therefore closes only its own.
//
// There is no limit for each address, since all clients behind a proxy share one. A connection that
// has shown a token keeps its place, unless it is idle and hardly any places are left for others.

import { assert } from "./assert.ts";

/** Idle connections with a token cannot keep this part of the places from newcomers. */
const newcomersPart = 1 / 32;

interface Entry {
  readonly network: string;
  busy: boolean;
}

/** The places of one listener. A key names a connection. The caller closes connections as told. */
export class Places<Key> {
  readonly #max: number;
  readonly #trusted = new Set<Key>();
  /** Those of them without work, the longest idle first. */
  readonly #idleTrusted = new Set<Key>();
  readonly #entries = new Map<Key, Entry>();
  /** Connections without a token, by network. In each set, the longest idle comes first. */
  readonly #networks = new Map<string, Set<Key>>();

  constructor(max: number) {
    assert(max >= 1, "there is a place");
    this.#max = max;
  }

  /** Connections that have a place. */
  get taken(): number {
    return this.#entries.size + this.#trusted.size;
  }

  /**
   * Gives a place to a connection from an IP address.
   * @returns the connection that the caller must close: another one, or the newcomer itself.
   * undefined when there was room
   */
  enter(key: Key, ip: string): Key | undefined {
    const network = networkOf(ip);
    this.#entries.set(key, { network, busy: false });
    const own = this.#networks.get(network) ?? new Set();
    this.#networks.set(network, own.add(key));
    if (this.taken <= this.#max) return undefined;
    const [idle] = this.#entries.size <= this.#max * newcomersPart ? this.#idleTrusted : [];
    const victim = idle ?? this.#whoYields(own) ?? key;
    this.leave(victim);
    return victim;
  }

  /** Says whether a connection has work under way. */
  setBusy(key: Key, busy: boolean): void {
    if (busy) this.#idleTrusted.delete(key);
    else if (this.#trusted.has(key)) this.#idleTrusted.add(key);
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    entry.busy = busy;
    const all = this.#networks.get(entry.network);
    if (all?.delete(key)) all.add(key);
  }

  /** Keeps a connection that has shown a token until it leaves. */
  trust(key: Key): void {
    if (!this.#entries.has(key)) return;
    this.leave(key);
    this.#trusted.add(key);
  }

  leave(key: Key): void {
    this.#trusted.delete(key);
    this.#idleTrusted.delete(key);
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    const all = this.#networks.get(entry.network);
    all?.delete(key);
    if (all?.size === 0) this.#networks.delete(entry.network);
  }

  /** Takes an idle place of the largest network. A busy one yields only to a smaller network. */
  #whoYields(newcomers: ReadonlySet<Key>): Key | undefined {
    const sizes = [...this.#networks.values()].map(({ size }) => size);
    const most = sizes.reduce((left, right) => Math.max(left, right), 0);
    const largest = [...this.#networks.values()].filter(({ size }) => size === most);
    for (const all of largest) {
      for (const key of all) if (this.#entries.get(key)?.busy === false) return key;
    }
    return most > newcomers.size ? largest[0]?.values().next().value : undefined;
  }
}

/** An IPv4 address, or the first 64 bits of an IPv6 one. @throws never */
export function networkOf(ip: string): string {
  const plain = ip.replace(/^::ffff:(?=\d+\.)/i, "");
  if (!plain.includes(":")) return plain;
  const [head = "", tail] = plain.replace(/%.*$/, "").split("::");
  const left = head.split(":").filter((group) => group !== "");
  const right = (tail ?? "").split(":").filter((group) => group !== "");
  const gap = tail === undefined ? 0 : Math.max(0, 8 - left.length - right.length);
  return [...left, ...Array<string>(gap).fill("0"), ...right].slice(0, 4)
    .map((group) => group.toLowerCase().replace(/^0+(?=.)/, "")).join(":");
}
