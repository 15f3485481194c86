// Accepts TLS connections from peers that were told to come. Each gets a token for one connection,
// and sends it first. All other connections are closed.

import { toString } from "uint8arrays/to-string";
import { handshakesMax } from "../../../../shared/base/connection_limits.ts";
import { makeCertificate } from "./certificate.ts";

/** Bytes of a token. */
export const tokenBytes = 32;
/** A connection that has not sent its token by then is closed. */
const greetMs = 5_000;

/** What a peer needs to dial this node once. */
export interface Invitation {
  readonly port: number;
  /** The only certificate to trust, as PEM. */
  readonly cert: string;
  readonly token: Uint8Array;
}

/** Where the listener is. With port 0 the system chooses one. */
export interface DoorPlace {
  readonly hostname: string;
  readonly port: number;
}

interface Open {
  readonly listener: Deno.TlsListener;
  readonly cert: string;
}

/** The listener of one node. It opens with the first invitation. */
export class TlsDoor {
  readonly #place: DoorPlace;
  /** Takes the connection that brings this token. */
  readonly #expected = new Map<string, (connection: Deno.Conn) => void>();
  #open: Promise<Open> | undefined;
  #greeting = 0;

  constructor(place: DoorPlace) {
    this.#place = place;
  }

  /**
   * Invites a peer until `signal` aborts. `arrived` is its connection.
   * @throws when this node cannot listen; `arrived` rejects with the signal's reason
   */
  async invite(
    signal: AbortSignal,
  ): Promise<{ readonly invitation: Invitation; readonly arrived: Promise<Deno.Conn> }> {
    const { listener, cert } = await (this.#open ??= this.#listen().catch((error) => {
      this.#open = undefined; // a port that is taken may become free
      throw error;
    }));
    const token = crypto.getRandomValues(new Uint8Array(tokenBytes));
    const key = toString(token, "hex");
    const { promise: arrived, resolve, reject } = Promise.withResolvers<Deno.Conn>();
    arrived.catch(() => undefined); // the caller may give up before it waits for this
    this.#expected.set(key, resolve);
    const giveUp = () => {
      this.#expected.delete(key);
      reject(signal.reason);
    };
    signal.addEventListener("abort", giveUp, { once: true });
    if (signal.aborted) giveUp();
    return { invitation: { port: listener.addr.port, cert, token }, arrived };
  }

  async close(): Promise<void> {
    const open = await this.#open?.catch(() => undefined); // then nothing listens
    open?.listener[Symbol.dispose]();
  }

  async #listen(): Promise<Open> {
    const certificate = await makeCertificate();
    const listener = Deno.listenTls({ ...this.#place, ...certificate });
    void this.#accept(listener);
    return { listener, cert: certificate.cert };
  }

  /** When it cannot accept any more, the next invitation opens another listener. */
  async #accept(listener: Deno.TlsListener): Promise<void> {
    try {
      for await (const connection of listener) void this.#greet(connection);
    } catch {
      listener[Symbol.dispose](); // there are too many open files
      this.#open = undefined;
    }
  }

  async #greet(connection: Deno.Conn): Promise<void> {
    const refuse = () => connection[Symbol.dispose]();
    const timer = setTimeout(refuse, greetMs);
    this.#greeting += 1;
    try {
      const token = this.#greeting > handshakesMax ? "" : await readToken(connection);
      const take = this.#expected.get(token) ?? refuse;
      this.#expected.delete(token);
      take(connection);
    } catch {
      refuse(); // it is no TLS, it does not trust us, or it was too slow
    } finally {
      clearTimeout(timer);
      this.#greeting -= 1;
    }
  }
}

async function readToken(connection: Deno.Conn): Promise<string> {
  const token = new Uint8Array(tokenBytes);
  for (let held = 0; held < tokenBytes;) {
    const bytes = await connection.read(token.subarray(held));
    if (bytes === null) return "";
    held += bytes;
  }
  return toString(token, "hex");
}
