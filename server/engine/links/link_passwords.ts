// The password of a link. The pool's key goes into its hash, so a copy of the record is no help in
// guessing it. A browser that knew the password gets a pass, which all nodes accept.

import { Buffer } from "node:buffer";
import { createHmac, scrypt } from "node:crypto";
import { SkyringError } from "../../../shared/base/errors.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { equalInConstantTime } from "../../platform/net/group_keys.ts";

interface Keyed {
  readonly id: string;
  readonly key: Uint8Array;
}

const rememberedMax = 10_000;
/** Wrong passwords that one client may try in a minute, and all clients together. */
const triesMax = { client: 10, all: 100 } as const;
const minuteMs = 60_000;

/** What the record of a link keeps of its password. */
export function hashLinkPassword(password: string, keyed: Keyed): Promise<string> {
  return new Promise((resolve, reject) =>
    scrypt(sealOf(`password\n${password.normalize("NFC")}`, keyed), keyed.id, 32, (error, hash) => {
      if (error === null) resolve(hash.toString("base64url"));
      else reject(error);
    })
  );
}

/** What proves that a browser has known the password of a link. */
export function passOf(keyed: Keyed): string {
  return sealOf("pass", keyed);
}

/** Checks passwords at one node, at a limited rate. */
export class LinkPasswords {
  readonly #now: () => number;
  /** Programs send the password with each request, and a hash takes 50 ms. */
  readonly #right = new RecentMap<string, true>(rememberedMax);
  readonly #tries = new RecentMap<string, { count: number; until: number }>(rememberedMax);

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Whether it is the password with this hash. @throws {SkyringError} busy after too many tries */
  async isRight(
    password: string,
    { hash, client, ...keyed }: Keyed & { readonly hash: string; readonly client: string },
  ): Promise<boolean> {
    const [own, all] = [this.#triesOf(`${keyed.id} ${client}`), this.#triesOf(keyed.id)];
    if (own.count >= triesMax.client || all.count >= triesMax.all) {
      const text = "Cannot check the password: there were too many tries. Wait for a minute";
      throw new SkyringError("busy", text, { retriable: true });
    }
    const seal = sealOf(`known\n${password}`, keyed);
    if (this.#right.get(seal)) return true;
    for (const tries of [own, all]) tries.count++;
    const given = await hashLinkPassword(password, keyed);
    if (!equalInConstantTime(Buffer.from(given), Buffer.from(hash))) return false;
    for (const tries of [own, all]) tries.count--;
    this.#right.set(seal, true);
    return true;
  }

  #triesOf(who: string): { count: number; until: number } {
    const known = this.#tries.get(who);
    if (known !== undefined && this.#now() < known.until) return known;
    const tries = { count: 0, until: this.#now() + minuteMs };
    this.#tries.set(who, tries);
    return tries;
  }
}

function sealOf(text: string, { id, key }: Keyed): string {
  return createHmac("sha256", key).update(`skyring link\n${id}\n${text}`).digest("base64url");
}
