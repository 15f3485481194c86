// Chooses a data folder's pool secret: that of --secret, else that of a new invitation, else the
// stored one.
//
// Services and scripts repeat their invitation at every start, and it must not undo a rotation.
// The folder therefore keeps the hashes of the secrets that it has seen, and an invitation is new
// only if its secret is not among them. A secret that `revoke` has retired is ignored even in
// --secret, so that existing services and Compose files keep working.

import { join } from "node:path";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { readIfThere, writeDurably } from "./durable_file.ts";
import { readSecret, writeSecret } from "./secret_file.ts";

const seenFile = "seen-secrets";
const retiredFile = "retired-secrets";

interface GivenSecrets {
  /** From --secret or --secret-file, newest first. */
  readonly secrets: readonly string[] | undefined;
  readonly invitedSecret: string | undefined;
}

/** Stores and returns the secret to use, if there is any. @throws {SkyringError} disk_failed */
export async function choosePoolSecret(
  folder: string,
  { secrets: given = [], invitedSecret }: GivenSecrets,
): Promise<string | undefined> {
  const secrets = await withoutRetired(folder, given);
  const stored = await readSecret(folder, "secret");
  const isNewInvitation = invitedSecret !== undefined &&
    (stored === undefined ||
      !(await readHashes(join(folder, seenFile))).has(hashOf(invitedSecret)));
  const chosen = secrets[0] ?? (isNewInvitation ? invitedSecret : stored);
  if (chosen === undefined) return undefined;
  // In this order, a crash neither forgets a replaced secret nor uses up a new invitation.
  await addSeen(folder, [stored, invitedSecret, ...secrets].filter((secret) => secret !== chosen));
  if (chosen !== stored) await writeSecret(folder, "secret", chosen);
  await addSeen(folder, [invitedSecret]);
  return chosen;
}

/** Returns `secrets` or, if a revocation has retired one of them, the stored secret. */
export async function withoutRetired(
  folder: string,
  secrets: readonly string[],
): Promise<readonly string[]> {
  if (secrets.length === 0) return secrets;
  const retired = await readHashes(join(folder, retiredFile));
  if (!secrets.some((secret) => retired.has(hashOf(secret)))) return secrets;
  const stored = await readSecret(folder, "secret");
  return stored === undefined ? secrets : [stored];
}

/** Whether a folder's node has been revoked, or was offline during a revocation of its siblings. */
export async function hasRetiredSecret(
  folder: string,
  siblings: readonly string[],
): Promise<boolean> {
  const stored = await readSecret(folder, "secret");
  if (stored === undefined) return false;
  const retired = await Promise.all(siblings.map((one) => readHashes(join(one, retiredFile))));
  return retired.some((hashes) => hashes.has(hashOf(stored)));
}

/** Stores the secret of a revocation. @throws {SkyringError} disk_failed */
export async function retireSecrets(
  folder: string,
  { retired, current }: { readonly retired: readonly string[]; readonly current: string },
): Promise<void> {
  // The secret is written last. Until then, a restarted node repeats these steps from its roster.
  await addSeen(folder, retired);
  await addHashes(join(folder, retiredFile), retired);
  await writeSecret(folder, "secret", current);
}

/** Returns a warning if choosePoolSecret() preferred the stored secret to an invitation. */
export function outdatedInvitationWarning(
  { secrets, invitedSecret }: GivenSecrets,
  { folder, chosen }: { readonly folder: string; readonly chosen: string | undefined },
): { readonly why: string; readonly help: string } | undefined {
  if (secrets !== undefined || invitedSecret === undefined || invitedSecret === chosen) return;
  return {
    why: "the invitation contains an earlier pool secret, so this node keeps its current one",
    help: `remove --join; to return to the earlier secret, delete ${join(folder, "secret")}`,
  };
}

async function readHashes(path: string): Promise<Set<string>> {
  const bytes = await readIfThere(path);
  return new Set(new TextDecoder().decode(bytes).match(/\S+/g));
}

function addSeen(folder: string, secrets: readonly (string | undefined)[]): Promise<void> {
  return addHashes(join(folder, seenFile), secrets);
}

async function addHashes(path: string, secrets: readonly (string | undefined)[]): Promise<void> {
  const hashes = new Set(secrets.filter((secret) => secret !== undefined).map(hashOf));
  const seen = await readHashes(path);
  if (hashes.isSubsetOf(seen)) return;
  await writeDurably(path, `${[...seen.union(hashes)].join("\n")}\n`);
}

function hashOf(secret: string): string {
  return toHex(sha256Text(`skyring seen secret\n${secret}`));
}
