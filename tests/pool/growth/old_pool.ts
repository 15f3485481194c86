// Data folders as a pool of 0.10.0 left them if it had no secret: its links and keys follow from
// its lineage. tests/release/frozen/ has such a pool of the real program.

import { CredentialUpkeep } from "../../../server/engine/access/revocation/credential_upkeep.ts";
import { Keyring } from "../../../server/engine/cluster/membership/keyring.ts";
import { credentialKeysOf } from "../../../server/platform/net/admission/group_keys.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { LocalPool } from "../local_pool.ts";

/** Forms such a pool, lets `use` fill it, and stops it. A node's next start is its upgrade. */
export async function poolWithoutSecret<Made>(
  nodes: number,
  use: (pool: LocalPool) => Promise<Made>,
): Promise<{ readonly pool: LocalPool; readonly made: Made }> {
  const { keys } = Keyring.prototype;
  const resume = pauseCarryOver();
  Keyring.prototype.keys = function () {
    const current = keys.call(this);
    const { share, access } = credentialKeysOf(current.lineage);
    return Object.assign(current, { share, access: [access] });
  };
  try {
    const pool = await LocalPool.form({ nodes });
    const made = await use(pool);
    await Promise.all(pool.nodes.map((node) => node.stop()));
    for (const { folder } of pool.nodes) {
      for (const name of ["secret", "seen-secrets"]) await Deno.remove(`${folder}/${name}`);
    }
    return { pool, made };
  } finally {
    Keyring.prototype.keys = keys;
    resume();
  }
}

/** Keeps all nodes from storing links and keys under a new secret. @returns what ends that */
export function pauseCarryOver(): () => void {
  const { run } = CredentialUpkeep.prototype;
  CredentialUpkeep.prototype.run = () => waitFor(500);
  return () => void (CredentialUpkeep.prototype.run = run);
}
