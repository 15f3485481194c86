// The IDs of file jobs and operations. A finished job has no record, so the ID itself identifies
// the user and the key that started the job.

import type { JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { countedOf } from "../../../../shared/base/words.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";

const [randomDigits, tagDigits] = [8, 4];

/** A random ID that an operation records in the history of each file that it changes. */
export function newOperationId(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(randomDigits / 2)));
}

/** A job ID: random digits, followed by salted hashes of the caller's user and key. */
export function jobIdFor({ id, keyId }: Caller, salt: string = newOperationId()): string {
  const tagOf = (text = "") => toHex(sha256Text(salt + text)).slice(0, tagDigits);
  return salt + tagOf(id) + tagOf(keyId);
}

/** Whether a job's ID matches both the caller's user and their key. */
export function isStartedWithKey({ id }: JobSnapshot, caller: Caller): boolean {
  return id === jobIdFor(caller, id.slice(0, randomDigits));
}

/**
 * Removes all file names from a job's status, unless the caller is an admin or the job ID shows
 * that the caller started it. Progress stays visible: not every ID identifies a user
 * (shared/formats/README.md), and whoever started it must still be able to poll it.
 */
export function redactJob(job: JobSnapshot, caller: Caller): JobSnapshot {
  const expected = jobIdFor(caller, job.id.slice(0, randomDigits));
  const isOwn = job.id.startsWith(caller.isLimited ? expected : expected.slice(0, -tagDigits));
  if (isOwn || caller.role === "admin") return job;
  const { kind, blocks, error } = job;
  return {
    ...job,
    what: kind,
    note: countedOf(blocks, "file"),
    error: error && { ...error, detail: "The job has failed; an admin can see the details" },
  };
}
