// The password of a link. The pool's key goes into its hash, so a copy of the record is no help in
// guessing it. A browser that knew the password gets a pass, which all nodes accept.

import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { hashPassword, PasswordChecks } from "../auth/passwords.ts";
import { sign } from "../auth/signing.ts";

interface Keyed {
  readonly id: string;
  readonly key: Uint8Array;
}

const rememberedMax = 10_000;

/** What the record of a link keeps of its password. */
export function hashLinkPassword(password: string, keyed: Keyed): Promise<string> {
  return hashPassword(sealedPassword(password, keyed));
}

/** What proves that a browser has known the password of a link. */
export function passOf(keyed: Keyed): string {
  return sealOf("pass", keyed);
}

/** Checks the passwords of links at one node, within the limits of logins. */
export class LinkPasswords {
  readonly #checks: PasswordChecks;
  /** Programs send the password with each request, and a hash is slow on purpose. */
  readonly #known = new RecentMap<string, Promise<boolean>>(rememberedMax);

  constructor(checks: PasswordChecks) {
    this.#checks = checks;
  }

  /** Whether it is the password with this hash. @throws {SkyringError} busy after too many tries */
  async isRight(
    password: string,
    { hash, client, ...keyed }: Keyed & { readonly hash: string; readonly client: string },
  ): Promise<boolean> {
    const sealed = sealedPassword(password, keyed);
    // By client: else one who has used up their tries could go on guessing here.
    const known = `${client} ${sealed}`;
    const attempt = { client, target: `link ${keyed.id}`, stored: hash };
    const check = this.#known.getOrCreate(known, () => this.#checks.check(sealed, attempt));
    let isRight = false;
    try {
      return isRight = await check;
    } finally {
      if (!isRight) this.#known.delete(known);
    }
  }
}

function sealedPassword(password: string, keyed: Keyed): string {
  return sealOf(`password\n${password.normalize("NFKC")}`, keyed);
}

function sealOf(text: string, { id, key }: Keyed): string {
  return sign(`skyring link\n${id}\n${text}`, key);
}
