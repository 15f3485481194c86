// Downloads the pool's program, and proves that it comes from the pool.
//
// Over HTTP, an eavesdropper learns the user's key, so a MAC with that key would prove nothing.
// Instead, the login saves the pool's public key, and the pool signs the archive's digest.

import { createHash } from "node:crypto";
import { ed25519 } from "@noble/curves/ed25519.js";
import { pageApi } from "../../../../shared/api/endpoints/page_endpoints.ts";
import { packageClaim } from "../../../../shared/api/package_answers.ts";
import { fromString } from "uint8arrays/from-string";
import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import type { SkyringClient } from "../../../../web/client/skyring_client.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { packageKeyPath } from "../../../command/login_file.ts";
import { readPackageKey, retiredKey } from "../../../command/saved_package_key.ts";
import { writeAll, writeDurably } from "../../../platform/disk/durable_file.ts";
import { randomBytes } from "../../../platform/work/random.ts";

const archiveBytesMax = 256 * MiB;
const keyMsMax = 5_000;
const advice = (command: string) =>
  `use only https:// addresses, or run skyring ${command} on a network that you trust`;
const changedKey = `If the pool's secret has changed, ${advice("connect --force URL")}`;

/** A package whose description is known to come from the pool. */
export type PackageOffer = Readonly<Record<"version" | "path" | "sha256", string>>;

/**
 * Saves the public key of the client's pool. Anyone on the network can forge a response over HTTP,
 * so a saved key is replaced only if all the client's `urls` use HTTPS.
 */
export async function savePackageKey(
  home: string,
  { client, urls, warn }: {
    readonly client: SkyringClient;
    readonly urls: readonly string[];
    readonly warn: (text: string) => void;
  },
): Promise<void> {
  // The login works without the key, and `update` explains what to do if it is missing.
  const answer = await undefinedIf(
    isSkyringError,
    callApi(client, pageApi.describePackage, { patienceMs: 0, quietMs: keyMsMax }),
  );
  const saved = readPackageKey(home);
  if (answer === undefined || answer.publicKey === saved) return;
  if (saved === undefined || isEncrypted(urls)) {
    return await writeDurably(packageKeyPath(home), answer.publicKey);
  }
  warn(`the pool shows a new signing key, which this login does not trust. ${changedKey}`);
}

/** Asks the pool for its package. @throws {CliFailure} if the response could be forged */
export async function fetchOffer(
  home: string,
  { client, addresses }: Pick<Command, "client" | "addresses">,
): Promise<PackageOffer> {
  const nonce = randomBytes(16).toString("hex");
  const asked = { query: { nonce }, mayBeSlow: true };
  const { version, archive } = await callApi(client, pageApi.describePackage, asked);
  if (archive === undefined) throw refusal("the node described no package");
  // One forged response over HTTP can make the client learn the HTTPS address of a stranger.
  if (addresses && isEncrypted(addresses.urls)) return { version, ...archive };
  const key = readPackageKey(home);
  if (key === undefined) {
    const reason = "an address is not encrypted, and this login has no key to verify the package";
    throw refusal(`${reason}; ${advice("connect URL")}`);
  }
  if (key === retiredKey) {
    throw refusal(
      `the pool's signing key has changed since this login; ${advice("connect --force URL")}`,
    );
  }
  const claim = packageClaim({ version, sha256: archive.sha256, nonce });
  if (ed25519.verify(fromString(archive.signature, "hex"), claim, fromString(key, "hex"))) {
    return { version, ...archive };
  }
  throw refusal(`the package's signature is invalid. ${changedKey}`);
}

/** Saves the offered archive as a tar file. @throws {CliFailure} if it has another digest */
export async function downloadOffer(
  client: SkyringClient,
  { offer, file: path }: { readonly offer: PackageOffer; readonly file: string },
): Promise<void> {
  const { body } = await client.request("GET", offer.path);
  using file = await Deno.open(path, { write: true, createNew: true });
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const piece of body?.pipeThrough(new DecompressionStream("gzip")) ?? []) {
    if ((bytes += piece.length) > archiveBytesMax) throw refusal("the package is too large");
    hash.update(piece);
    await writeAll(file, piece);
  }
  if (hash.digest("hex") === offer.sha256) return;
  throw refusal("the package does not match its digest; try again once all nodes are upgraded");
}

function isEncrypted(urls: readonly string[]): boolean {
  return urls.every((url) => url.startsWith("https:"));
}

function refusal(reason: string): CliFailure {
  return new CliFailure(exitCodes.failed, `Cannot update: ${reason}. Nothing was changed`);
}
