// The identity of a node: an Ed25519 key in the data folder, mode 0600, and a count of its starts.
// The count is on disk before the first message of a start (shared/cluster/consensus/CONSENSUS.md).
// If the database has counted fewer starts, it was restored from a backup, and the node must take a
// new identity.

import {
  privateKeyFromProtobuf,
  privateKeyFromRaw,
  privateKeyToProtobuf,
} from "@libp2p/crypto/keys";
import type { PrivateKey } from "@libp2p/interface";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { Buffer } from "node:buffer";
import { createPrivateKey } from "node:crypto";
import { join } from "node:path";
import { fromString } from "uint8arrays/from-string";
import { toString } from "uint8arrays/to-string";
import * as v from "valibot";
import { joined } from "../../../shared/base/bytes.ts";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { toHex } from "../../../shared/base/hash.ts";
import { asNodeId, type NodeId } from "../../../shared/base/ids.ts";
import { readIfThere, writeDurably } from "./durable_file.ts";
import { damageAdvice } from "./renewal.ts";
import { randomBytes } from "../work/random.ts";
import { flushNames } from "./flush.ts";

const identityFile = "identity";
const bootsMax = 2 ** 32 - 1;

/** What precedes the seed in an encoded Ed25519 private key. Source: RFC 8410, section 7 */
const pkcs8Prefix = "302e020100300506032b657004220420";

const schema = v.strictObject({
  version: v.literal(1),
  id: v.string(),
  /** Private key as libp2p protobuf, base64. */
  key: v.string(),
  boot: v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(bootsMax)),
});

/** A node's identity in one of its starts. */
export interface Identity {
  readonly id: NodeId;
  readonly privateKey: PrivateKey;
  /** The number of this start, from 1. The identity file has it on disk. */
  readonly boot: number;
  /** 16 random bytes as hex. They tell two processes with the same key apart. */
  readonly bootId: string;
}

/**
 * The identity of a locked data folder, made if there is none. Each call counts one more start.
 * @throws {SkyringError} corrupt, disk_failed
 */
export async function openIdentity(folder: string): Promise<Identity> {
  const path = join(folder, identityFile);
  const bytes = await readIfThere(path);
  if (!bytes) return await renewIdentity(folder);
  const { key, boot } = parseIdentity(bytes, path);
  if (boot >= bootsMax) return await renewIdentity(folder);
  const identity = identityOf(key, boot + 1);
  await save(folder, identity);
  return identity;
}

/**
 * The peer id and the number of starts in a folder's identity file; undefined when there is none.
 * @throws {SkyringError} corrupt, disk_failed
 */
export async function readStarts(
  folder: string,
): Promise<{ readonly id: NodeId; readonly starts: number } | undefined> {
  const path = join(folder, identityFile);
  const bytes = await readIfThere(path);
  if (!bytes) return undefined;
  const { key, boot } = parseIdentity(bytes, path);
  return { id: asNodeId(peerIdFromPrivateKey(key).toString()), starts: boot };
}

/**
 * Marks the database as one that lost votes, although its number of starts is right. The next start
 * takes a new identity. @throws {SkyringError} corrupt, disk_failed
 */
export async function disownDatabase(folder: string): Promise<void> {
  const path = join(folder, identityFile);
  const bytes = await readIfThere(path);
  if (!bytes) return;
  const { key, boot } = parseIdentity(bytes, path);
  await save(folder, identityOf(key, boot + 1));
}

/** Replaces the identity on disk; the old key is lost. @throws {SkyringError} disk_failed */
export async function renewIdentity(folder: string): Promise<Identity> {
  // A new data folder survives a power failure only if its parent is flushed too.
  await flushNames([folder]);
  const identity = identityOf(keyFromSeed(randomBytes(32)), 1);
  await save(folder, identity);
  return identity;
}

/** As libp2p's generateKeyPairFromSeed(), but without its 1 MiB table of curve points. */
export function keyFromSeed(seed: Uint8Array): PrivateKey {
  const key = Buffer.concat([Buffer.from(pkcs8Prefix, "hex"), seed]);
  const { x = "" } = createPrivateKey({ key, format: "der", type: "pkcs8" })
    .export({ format: "jwk" });
  return privateKeyFromRaw(joined([seed, fromString(x, "base64url")]));
}

function identityOf(privateKey: PrivateKey, boot: number): Identity {
  const bootId = toHex(crypto.getRandomValues(new Uint8Array(16)));
  return { id: asNodeId(peerIdFromPrivateKey(privateKey).toString()), privateKey, bootId, boot };
}

async function save(folder: string, identity: Identity): Promise<void> {
  const content: v.InferOutput<typeof schema> = {
    version: 1,
    id: identity.id,
    key: toString(privateKeyToProtobuf(identity.privateKey), "base64"),
    boot: identity.boot,
  };
  const text = JSON.stringify(content, undefined, 2) + "\n";
  await writeDurably(join(folder, identityFile), text);
}

function parseIdentity(bytes: Uint8Array, path: string): { key: PrivateKey; boot: number } {
  try {
    const content = v.parse(schema, JSON.parse(toString(bytes)));
    const key = privateKeyFromProtobuf(fromString(content.key, "base64"));
    if (peerIdFromPrivateKey(key).toString() !== content.id) {
      throw new Error("its private key does not match its node ID");
    }
    return { key, boot: content.boot };
  } catch (cause) {
    throw new SkyringError(
      "corrupt",
      `Cannot read identity ${path}: it is damaged (${messageOf(cause)}). ${damageAdvice}`,
      { cause, data: { path } },
    );
  }
}
