// The browser keeps the tab's settings here, and its identity in the pool, which is an Ed25519 key.

import * as v from "valibot";
import { undefinedIf } from "../../shared/base/errors.ts";
import { GiB, MiB } from "../../shared/base/limits.ts";
import { isStorageFull, type KeyValues } from "./key_values.ts";
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from "@libp2p/crypto/keys";
import type { PrivateKey } from "@libp2p/interface";

/** The smallest limit for stored bytes. */
export const quotaMin: number = 16 * MiB;
const settingsKey = "settings";
const settingsShape = v.object({
  mode: v.picklist(["off", "running", "paused"]),
  help: v.boolean(),
  quota: v.pipe(v.number(), v.minValue(quotaMin)),
  /** The blocks that this peer has sent. Nodes lose their own counts when they restart. */
  sent: v.optional(v.number(), 0),
});

/** `quota` in bytes. */
export type Settings = v.InferOutput<typeof settingsShape>;

/** The settings before the user has changed any. */
export const settingsDefault: Settings = { mode: "off", help: true, quota: 1 * GiB, sent: 0 };

/** The saved settings; the default when there are none or they cannot be read. */
export async function readSettings(values: KeyValues): Promise<Settings> {
  const settings = v.safeParse(settingsShape, await values.get(settingsKey));
  return settings.success ? settings.output : settingsDefault;
}

/**
 * Saves the settings. A full browser must not keep the user from pausing or lowering the limit.
 * @returns false if it is full @throws other errors of KeyValues.setMany()
 */
export async function writeSettings(values: KeyValues, settings: Settings): Promise<boolean> {
  const saving = values.setMany([[settingsKey, settings]]).then(() => true);
  return await undefinedIf(isStorageFull, saving) ?? false;
}

/** The stored key; a new one if there is none. */
export async function identityOf(values: KeyValues): Promise<PrivateKey> {
  const saved = await values.get("identity");
  if (saved instanceof Uint8Array) return privateKeyFromProtobuf(saved);
  const key = await generateKeyPair("Ed25519");
  await writeIdentity(values, key);
  return key;
}

/** Saves the key. In a full browser, the peer gets a new identity at its next start. */
export async function writeIdentity(values: KeyValues, key: PrivateKey): Promise<void> {
  await undefinedIf(isStorageFull, values.setMany([["identity", privateKeyToProtobuf(key)]]));
}
