// Gives a data folder its pool secret: from the settings, from the folder itself, from a running
// node of the same home, or a generated one. A used folder without a secret is from a release in
// which pools on loopback had none. Its secret then reaches the other members by the hand-over.

import { markIfFirstSecret } from "../../../platform/disk/first_secret.ts";
import {
  readGeneratedSecret,
  storeGeneratedSecret,
} from "../../../platform/disk/generated_secret.ts";
import { choosePoolSecret } from "../../../platform/disk/pool_secret.ts";
import { randomSecret, readSecret, writeSecret } from "../../../platform/disk/secret_file.ts";
import type { Config } from "../../launch/config.ts";
import { describeStart } from "./neighbours.ts";

/**
 * Stores the secret of `folder`. `source` is the folder of a running node of its pool.
 * @returns the secrets to use, newest first @throws {SkyringError} disk_failed
 */
export async function takePoolSecret(
  config: Pick<Config, "secrets" | "invitedSecret" | "token">,
  { folder, source }: { readonly folder: string; readonly source: string | undefined },
): Promise<readonly string[]> {
  const { secrets: own } = await describeStart(config, folder);
  await markIfFirstSecret(folder, Date.now());
  const inherited = own.length === 0 && source ? await copySecret(source, folder) : undefined;
  const secret = inherited ?? await choosePoolSecret(folder, config) ??
    await generateSecret(folder);
  return config.secrets ?? [secret];
}

/** A generated secret is recorded as such, so that this node hands it over too. */
async function copySecret(source: string, folder: string): Promise<string | undefined> {
  const generated = await readGeneratedSecret(source);
  const secret = generated?.secret ?? await readSecret(source, "secret");
  if (generated) await storeGeneratedSecret(folder, { ...generated, members: undefined });
  else if (secret !== undefined) await writeSecret(folder, "secret", secret);
  return secret;
}

async function generateSecret(folder: string): Promise<string> {
  const secret = randomSecret();
  await storeGeneratedSecret(folder, { secret, madeAt: Date.now(), isSettled: false });
  return secret;
}
