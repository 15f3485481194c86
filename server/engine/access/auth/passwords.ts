// Passwords as they are stored: scrypt with a salt of their own. The hash names its cost, so a
// later release can raise it. Source: RFC 7914

import { Buffer } from "node:buffer";
import nodeCrypto, { timingSafeEqual } from "node:crypto";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { type Attempt, Attempts } from "../../../../shared/access/people/attempts.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import { randomBytes } from "../../../platform/work/random.ts";

/** 32 MiB and about 0.2 s. OWASP's Password Storage Cheat Sheet rates it as N = 2^17 with p = 1. */
export const passwordCost = { N: 2 ** 15, r: 8, p: 3 };
const hashBytes = 32;
/** Checks that wait for their turn. More would wait longer than a person does. */
const waitingMax = 32;

/** A password as it is stored. */
export async function hashPassword(password: string): Promise<string> {
  const { N, r, p } = passwordCost;
  const salt = randomBytes(16).toString("base64url");
  const hash = await derive(password, { salt, N, r, p });
  return ["scrypt", N, r, p, salt, hash.toString("base64url")].join("$");
}

/** Checks the passwords that visitors give: one at a time, and few wrong ones from each visitor. */
export class PasswordChecks {
  readonly #attempts = new Attempts();
  readonly #now: () => number;
  readonly #turns = new Semaphore(() => 1);

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Whether a password is the stored one. Without a stored one it takes as long, so that nobody
   * learns which users exist. @throws {SkyringError} busy
   */
  async check(
    password: string,
    { stored, ...attempt }: Attempt & { readonly stored: string | undefined },
  ): Promise<boolean> {
    if (this.#turns.held + this.#turns.waiting >= waitingMax) {
      throw new SkyringError("busy", "Cannot check the password: too many logins at once");
    }
    this.#attempts.begin(attempt, this.#now());
    const isRight = await this.#turns.run(() => matches(password, stored));
    if (isRight) this.#attempts.succeeded(attempt);
    return isRight;
  }
}

async function matches(password: string, stored: string | undefined): Promise<boolean> {
  const [, N = passwordCost.N, r = passwordCost.r, p = passwordCost.p, salt = "", hash = ""] =
    stored?.split("$") ?? [];
  const given = await derive(password, { salt, N: Number(N), r: Number(r), p: Number(p) });
  const wanted = Buffer.from(hash, "base64url");
  return wanted.length === hashBytes && timingSafeEqual(given, wanted);
}

function derive(
  password: string,
  { salt, ...options }: typeof passwordCost & { readonly salt: string },
): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const maxmem = 256 * options.N * options.r;
  const text = password.normalize("NFKC");
  nodeCrypto.scrypt(text, salt, hashBytes, { ...options, maxmem }, (error, key) => {
    if (error) reject(error);
    else resolve(key);
  });
  return promise;
}
