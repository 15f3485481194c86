// A derived key works without a record, but only a key with a record can be paused. The earliest
// releases stored none, and a restored backup may lack one. Such a key is known only by its use.

import { type KeyPorts, madeKeys, revokedKeys } from "../../access/auth/access_keys.ts";
import { keyUseRecords } from "../../access/people/account_records.ts";
import { unrecordedKey, upgradeDerivedKey } from "../../../../shared/formats/v0_11/derived_key.ts";

const usesByBucket = {
  ...keyUseRecords,
  keysOf: (_: unknown, id: string): string[] =>
    upgradeDerivedKey(id).grants.flatMap(({ folder }) => folder || []),
};

/** Gives a record to each derived key for exactly this folder that was used, but has none. */
export async function recordUsedKeys(
  { own }: Pick<KeyPorts, "own">,
  folder: string,
): Promise<void> {
  const index = await own.index(usesByBucket, { tolerate: true });
  for (const { id } of [...index.at(folder)]) {
    if (await own.peek(madeKeys, id, { tolerate: true }) !== undefined) continue;
    if (await own.peek(revokedKeys, id, { tolerate: true }) !== undefined) continue;
    await own.change(madeKeys, { id, edit: (key) => key ?? unrecordedKey });
  }
}
