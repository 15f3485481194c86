// Codes that log in once. A node prints its dashboard's address with one, and the command line asks
// for more. A code ends after one use or one hour, so a copy in a log or a history is worthless.
// It also ends with the token under which it was made, or a stolen token would outlive its change.

import { toHex } from "../../../shared/base/hash.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";

const codeMs = 3_600_000;
/** Most unused codes at a time; a new one replaces the oldest. */
const codesMax = 100;
const codeBytes = 16;

/** The codes of one process; they end with it. */
export class LoginCodes {
  readonly #now: () => number;
  readonly #codes = new RecentMap<string, { readonly expiry: number; readonly token: string }>(
    codesMax,
  );

  /** `now` in milliseconds of any steady clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** A new code, which stands for this admin token. */
  make(token: string): string {
    const code = toHex(crypto.getRandomValues(new Uint8Array(codeBytes)));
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
