// Codes that log in once. A node prints its dashboard's address with one, and the command line asks
// for more. A code ends after one use or one hour, so a copy in a log or a history is worthless.
// It also ends with the token under which it was made, or a stolen token would outlive its change.
//
// Only the issuer stores a code, and the code's prefix identifies it. Other nodes ask the issuer to
// redeem the code, so it works exactly once in the pool and needs no quorum.

import { isRefusal, undefinedIf } from "../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import type { CallNode } from "../../../shared/upkeep/admin/node_calls.ts";

const codeMs = 3_600_000;
/** Most unused codes at a time; a new one replaces the oldest. */
const codesMax = 100;
const [prefixBytes, secretBytes] = [4, 12];
/** Anyone can submit codes, so they must not fill the control channel between nodes. */
const remoteCallsMax = 4;

/** The login codes of the whole pool, as a node or gateway reaches them. */
export interface PoolCodes {
  create(): Promise<string>;
  /** Uses up a code. Returns false if it is invalid, or if its issuer cannot be reached. */
  redeem(code: string): Promise<boolean>;
}

/** The codes of one process; they end with it. */
export class LoginCodes {
  readonly #now: () => number;
  readonly #prefix: string;
  readonly #codes = new RecentMap<string, { readonly expiry: number; readonly token: string }>(
    codesMax,
  );

  /** `now` is a monotonic clock in ms. `issuer` is this node's ID; a gateway has none. */
  constructor(now: () => number, issuer = "") {
    this.#prefix = prefixOf(issuer);
    this.#now = now;
  }

  /** A new code, which stands for this admin token. */
  make(token: string): string {
    const code = this.#prefix + toHex(crypto.getRandomValues(new Uint8Array(secretBytes)));
    this.#codes.set(code, { expiry: this.#now() + codeMs, token });
    return code;
  }

  /** Uses up a code. `tokens` are the present admin tokens. @returns whether it was valid */
  take(code: string, tokens: readonly string[]): boolean {
    const made = this.#codes.get(code);
    this.#codes.delete(code);
    return made !== undefined && this.#now() < made.expiry && tokens.includes(made.token);
  }
}

/** Creates codes on this node, and redeems those of any node. `tokens` lists its own one first. */
export function codesOfNode(own: LoginCodes, { tokens, nodes, callNode }: {
  readonly tokens: () => readonly [string, ...string[]];
  readonly nodes: () => readonly { readonly id: string }[];
  readonly callNode: CallNode;
}): PoolCodes {
  let remoteCalls = 0;
  return {
    create: () => Promise.resolve(own.make(tokens()[0])),
    async redeem(code) {
      if (own.take(code, tokens())) return true;
      if (!isLoginCode(code) || remoteCalls >= remoteCallsMax) return false;
      const issuer = nodes().find(({ id }) => code.startsWith(prefixOf(id)));
      if (issuer === undefined) return false;
      remoteCalls += 1;
      const call = callNode(issuer.id, "login.redeem", { code }).finally(() => remoteCalls -= 1);
      return await undefinedIf(isRefusal, call) === true;
    },
  };
}

/** Whether a text has the format of a login code. */
export function isLoginCode(text: string): boolean {
  return text.length === 2 * (prefixBytes + secretBytes) && /^[0-9a-f]+$/.test(text);
}

function prefixOf(issuer: string): string {
  return toHex(sha256Text(issuer)).slice(0, 2 * prefixBytes);
}
