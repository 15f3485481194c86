// The errors of file sets, each with its code and data, and the checks that lead to them.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { toHex } from "../../../../shared/base/hash.ts";
import { setMembersMax } from "../../../../shared/base/limits.ts";
import { allowed } from "../../../../shared/base/name.ts";
import { counted } from "../../../../shared/base/words.ts";
import { checkSetId } from "../../../../shared/files/sets/set_record.ts";

/** An id in NFC. @throws {SkyringError} bad_name */
export function setIdOf(text: string): string {
  return allowed(checkSetId(text));
}

/** @throws {SkyringError} bad_setting */
export function assertCount(count: number): void {
  if (isWithin(count, { from: 1, to: setMembersMax })) return;
  const text = `Cannot use setCount ${count}: expected 1 to ${setMembersMax}`;
  throw new SkyringError("bad_setting", text, { data: { limit: setMembersMax } });
}

/** @throws {SkyringError} set_index_out_of_range */
export function assertIndex(id: string, index: number, count: number): void {
  if (isWithin(index, { from: 0, to: count - 1 })) return;
  const text = `Cannot use index ${index} of set ${id}: expected 0 to ${count - 1}`;
  throw new SkyringError("set_index_out_of_range", text, { data: { id, setCount: count } });
}

/** @throws {SkyringError} set_count_mismatch: `given` is not the number of members of the set */
export function assertSameCount(id: string, count: number, given: number): void {
  if (count === given) return;
  const text = `Cannot add to set ${id}: it has ${counted(count, "member")}, not ${given}`;
  throw new SkyringError("set_count_mismatch", text, { data: { id, setCount: count } });
}

/** @throws {SkyringError} set_index_taken: the member `there` has another leaf hash */
export function assertSameLeaf(
  id: string,
  index: number,
  { there, leaf }: { readonly there: Uint8Array; readonly leaf: Uint8Array },
): void {
  if (leaf.every((byte, at) => byte === there[at])) return;
  const text = `Cannot add member ${index} of set ${id}: this index already has different content`;
  const data = { id, index, hash: `0x${toHex(there)}` };
  throw new SkyringError("set_index_taken", text, { data });
}

/** No set has this id. */
export function unknownSet(id: string): SkyringError {
  return new SkyringError("set_unknown", `Cannot find set ${id}: it does not exist`, {
    data: { id },
  });
}

function isWithin(
  number: number,
  { from, to }: { readonly from: number; readonly to: number },
): boolean {
  return Number.isSafeInteger(number) && from <= number && number <= to;
}
