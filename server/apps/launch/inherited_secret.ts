// A node that is added to a machine shares the settings of the others, whose --secret a revocation
// may have retired. It needs their files to ignore that secret too. Node.js runs this file, too.

import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The hashes of the secrets that revocations have replaced. */
const retiredSecretsFile = "retired-secrets";

/** Copies the result of a revocation into an unused data folder. @throws the system's error */
export function inheritSecret(folder: string, siblings: readonly string[]): void {
  // A node that the last revocation excluded has retired fewer secrets than the others.
  const sizeIn = (sibling: string) => statSync(join(sibling, retiredSecretsFile)).size;
  const [source] = siblings.filter((sibling) => existsSync(join(sibling, retiredSecretsFile)))
    .sort((one, other) => sizeIn(other) - sizeIn(one));
  const isUsed = ["secret", "left"].some((name) => existsSync(join(folder, name)));
  if (source === undefined || isUsed) return;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const name of [retiredSecretsFile, "secret"]) {
    const path = join(folder, name);
    writeFileSync(`${path}.new`, readFileSync(join(source, name)), { mode: 0o600, flush: true });
    renameSync(`${path}.new`, path);
  }
}
