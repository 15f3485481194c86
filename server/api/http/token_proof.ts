// How a node proves to a gateway that it has the admin token. Any member can put any address into
// the netmap, so the gateway sends neither token nor requests before the proof. With each poll
// (/ready) the gateway sends a challenge, and the proof covers it and the host that was asked. A
// node makes proofs only for its own hosts, so nobody can pass a challenge on to it.
//
// Strangers may use the route, and a token chosen by a user may be weak, so the key is stretched.

import { toHex } from "../../../shared/base/hash.ts";
import { stretch } from "../../platform/net/admission/group_keys.ts";
import { isSame, sign } from "../../engine/access/auth/signing.ts";

/** Header of a request: random text. */
export const challengeHeader = "skyring-challenge";
/** Header of the answer: a proof for each of the node's tokens, separated by commas. */
export const proofHeader = "skyring-proof";

const challengePattern = /^[0-9a-f]{32}$/;

/** The claim to prove: the node at `host` (as in a URL) knows the token. */
export interface Challenge {
  readonly text: string;
  readonly host: string;
}

/** Makes and checks proofs with one token. */
export class TokenProver {
  readonly #token: string;
  #key: Promise<Uint8Array> | undefined;

  constructor(token: string) {
    this.#token = token;
  }

  /** The proof, hex; undefined when the text is no challenge. @throws never */
  async prove({ text, host }: Challenge): Promise<string | undefined> {
    if (!isChallenge(text)) return undefined;
    const key = await (this.#key ??= stretch(this.#token, "skyring token"));
    return sign(`${text}\n${host.toLowerCase()}`, key, "hex");
  }

  /** Whether one of an answer's proofs is good. */
  async isProven(challenge: Challenge, ...given: readonly string[]): Promise<boolean> {
    const wanted = given.length === 0 ? undefined : await this.prove(challenge);
    return wanted !== undefined && given.some((proof) => isSame(proof, wanted));
  }
}

/** Proves all tokens of a node, which may change. It keeps their keys, which are slow to make. */
export function createProver(
  tokens: () => readonly string[],
): (challenge: Challenge) => Promise<Record<string, string>> {
  let provers = new Map<string, TokenProver>();
  return async (challenge) => {
    provers = new Map(tokens().map((one) => [one, provers.get(one) ?? new TokenProver(one)]));
    const proofs = await Promise.all(
      [...provers.values()].map((prover) => prover.prove(challenge)),
    );
    return proofs[0] === undefined ? {} : { [proofHeader]: proofs.join() };
  };
}

/** Random text for one question. @throws never */
export function newChallenge(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(16)));
}

/** Whether a text has the form of newChallenge(). */
export function isChallenge(text: string): boolean {
  return challengePattern.test(text);
}
