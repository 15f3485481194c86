// Turns a passphrase into age recipients and identities, in two ways:
//
//   -> scrypt SALT 18     Standard. Each file has its own salt, and so its own slow derivation.
//
//   -> X25519 SHARE       A key pair, which many files share, and which is unlocked only once.
//   -> skyring/key        Its private key, as an age file with a scrypt stanza.
//
// Every file contains its protected key, so the passphrase alone opens any copy of it. Other age
// programs skip the unknown stanza. A salt is never reused, because age has a fixed nonce.
//
// Invariant: a key pair from a file is reused for new files only if its salt is the hash of its
// private key. Otherwise someone could choose a key, have the user encrypt it as an ordinary file
// with the passphrase, and plant that file as a protected key. Ordinary files have random salts.
// Source: C2SP, age-encryption.org/v1, "The scrypt recipient type"

import { chacha20poly1305 } from "@noble/ciphers/chacha.js";
import { sha256 } from "@noble/hashes/sha2.js";
import {
  Decrypter,
  Encrypter,
  generateX25519Identity,
  type Identity,
  identityToRecipient,
  type Recipient,
  Stanza,
} from "age-encryption";
import { concat } from "uint8arrays/concat";
import { fromString } from "uint8arrays/from-string";
import { toString } from "uint8arrays/to-string";
import { RecentMap } from "../../shared/base/recent_map.ts";
import { portablePrimitives, type Primitives } from "./primitives.ts";

const keyStanza = "skyring/key";
/** With this line, the stanza's base64 needs no padding, so `base64 -d` reads it. */
const keyComment = "# skyring\n";
/** The logarithm of scrypt's N. The highest needs 1 GiB. */
const workFactor = { usual: 18, highest: 20 } as const;
const [saltBytes, wrappedKeyBytes] = [16, 32];
const unlockedMax = 1_000;

interface KeyPair {
  readonly recipient: string;
  readonly protectedKey: Uint8Array;
}

/** The passphrases' key pairs that one client has created or unlocked. */
export class Keyring {
  readonly primitives: Primitives;
  /** The key pair for new files, by passphrase. */
  readonly #current = new Map<string, Promise<KeyPair>>();
  /** Identities by protected key and passphrase; undefined for a wrong passphrase. */
  readonly #unlocked = new RecentMap<string, Promise<string | undefined>>(unlockedMax);
  #lastDerivation: Promise<unknown> = Promise.resolve();
  #last: { identities: readonly (Identity | string)[]; decrypter: Decrypter } | undefined;

  constructor(primitives: Primitives = portablePrimitives) {
    this.primitives = primitives;
  }

  /**
   * The recipient that protects one file directly. It must be the file's only one.
   * @internal
   */
  recipientOf(passphrase: string): Recipient {
    return this.#recipientOf(passphrase, () => crypto.getRandomValues(new Uint8Array(saltBytes)));
  }

  /**
   * The recipient for a passphrase's key pair: the first one unlocked, or else a new one.
   * @internal
   */
  async keyPairOf(passphrase: string): Promise<Recipient> {
    const create = () => this.#create(passphrase);
    const { recipient, protectedKey } = await remembered(this.#current, passphrase, create);
    // age-encryption refuses a separate recipient with an unknown stanza, as if it were
    // post-quantum, so one recipient gives both stanzas.
    const x25519 = parseRecipient(recipient);
    const carrier = new Stanza([keyStanza], protectedKey);
    return { wrapFileKey: async (fileKey) => [...await x25519.wrapFileKey(fileKey), carrier] };
  }

  /**
   * The identities with which a passphrase may open the file that has this header.
   * @internal
   */
  async identitiesOf(passphrase: string, header: Uint8Array): Promise<(Identity | string)[]> {
    const body = new RegExp(`\n-> ${keyStanza}\n([^-]*)`).exec(toString(header, "ascii"))?.[1];
    if (body === undefined) return [this.#identityOf(passphrase)];
    const unlock = () => this.#unlock(fromString(body.replaceAll("\n", ""), "base64"), passphrase);
    const identity = await remembered(this.#unlocked, `${body}-${passphrase}`, unlock);
    return identity === undefined ? [] : [identity];
  }

  /**
   * A decrypter with these identities. It is reused, because adding a private key computes the
   * public one, which is a third of the work of opening a file.
   * @internal
   */
  decrypterOf(identities: readonly (Identity | string)[]): Decrypter {
    const last = this.#last;
    const isSame = last?.identities.length === identities.length &&
      last.identities.every((one, at) => one === identities[at]);
    if (isSame) return last.decrypter;
    const decrypter = new Decrypter();
    for (const identity of identities) decrypter.addIdentity(identity);
    this.#last = { identities, decrypter };
    return decrypter;
  }

  async #create(passphrase: string): Promise<KeyPair> {
    const identity = await generateX25519Identity();
    const encrypter = new Encrypter();
    encrypter.addRecipient(this.#recipientOf(passphrase, () => saltOf(identity)));
    return await pairOf(identity, await encrypter.encrypt(`${keyComment}${identity}\n`));
  }

  async #unlock(protectedKey: Uint8Array, passphrase: string): Promise<string | undefined> {
    const decrypter = new Decrypter();
    decrypter.addIdentity(this.#identityOf(passphrase));
    try {
      const identity = (await decrypter.decrypt(protectedKey, "text")).replace(keyComment, "")
        .trim();
      if (!this.#current.has(passphrase) && hasOwnSalt(identity, protectedKey)) {
        this.#current.set(passphrase, pairOf(identity, protectedKey));
      }
      return identity;
    } catch (error) {
      if (isUnmatched(error)) return undefined;
      throw error;
    }
  }

  #recipientOf(passphrase: string, newSalt: () => Uint8Array): Recipient {
    return {
      wrapFileKey: async (fileKey) => {
        const salt = newSalt();
        const key = await this.#derive(passphrase, { salt, logN: workFactor.usual });
        const body = chacha20poly1305(key, new Uint8Array(12)).encrypt(fileKey);
        return [new Stanza(["scrypt", toString(salt, "base64"), `${workFactor.usual}`], body)];
      },
    };
  }

  #identityOf(passphrase: string): Identity {
    return {
      unwrapFileKey: async (stanzas) => {
        const stanza = stanzas.find(({ args }) => args[0] === "scrypt");
        if (stanza === undefined) return null;
        if (stanzas.length > 1) throw new Error("a passphrase is not the file's only recipient");
        const key = await this.#derive(passphrase, costOf(stanza));
        try {
          return chacha20poly1305(key, new Uint8Array(12)).decrypt(stanza.body);
        } catch {
          return null; // A wrong tag means a wrong passphrase.
        }
      },
    };
  }

  /** Derivations run one at a time, because each needs 256 MiB. */
  #derive(passphrase: string, { salt, logN }: Cost): Promise<Uint8Array> {
    const labelled = concat([fromString("age-encryption.org/v1/scrypt"), salt]);
    const derivation = { salt: labelled, N: 2 ** logN, keyBytes: 32 };
    const derive = () => this.primitives.scrypt(passphrase, derivation);
    return this.#lastDerivation = this.#lastDerivation.then(derive, derive);
  }
}

async function pairOf(identity: string, protectedKey: Uint8Array): Promise<KeyPair> {
  return { recipient: await identityToRecipient(identity), protectedKey };
}

/** The library does not export its class for a public key, so an Encrypter creates the object. */
function parseRecipient(publicKey: string): Recipient {
  const encrypter = new Encrypter();
  encrypter.addRecipient(publicKey);
  return Reflect.get(encrypter, "recipients")[0];
}

function saltOf(identity: string): Uint8Array {
  return sha256(fromString(`${keyStanza}\n${identity}`)).subarray(0, saltBytes);
}

function hasOwnSalt(identity: string, protectedKey: Uint8Array): boolean {
  const [, stanza] = toString(protectedKey, "ascii").split("\n", 2);
  return stanza === `-> scrypt ${toString(saltOf(identity), "base64")} ${workFactor.usual}`;
}

/** Shares a result between callers. A failure is forgotten, since it may be a lack of memory. */
async function remembered<Result>(
  results: Pick<RecentMap<string, Promise<Result>>, "get" | "set" | "delete">,
  id: string,
  compute: () => Promise<Result>,
): Promise<Result> {
  const known = results.get(id);
  if (known !== undefined) return await known;
  const result = compute();
  results.set(id, result);
  try {
    return await result;
  } catch (error) {
    results.delete(id);
    throw error;
  }
}

/** Whether the age library found no key for a file. It has no error codes. */
export function isUnmatched(error: unknown): boolean {
  return error instanceof Error && error.message.startsWith("no identity matched");
}

interface Cost {
  readonly salt: Uint8Array;
  readonly logN: number;
}

function costOf({ args, body }: Stanza): Cost {
  const [, salt = "", logN = ""] = args;
  const isValid = args.length === 3 && /^[A-Za-z0-9+/]{21}[AQgw]$/.test(salt) &&
    /^[1-9]\d*$/.test(logN) && body.length === wrappedKeyBytes;
  if (!isValid) throw new Error("its scrypt stanza is invalid");
  if (Number(logN) > workFactor.highest) throw new Error("its scrypt work factor is too high");
  return { salt: fromString(salt, "base64"), logN: Number(logN) };
}
