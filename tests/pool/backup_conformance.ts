// What an encrypted backup must do at every S3 store. The gate runs it against Skyring and against
// mocks of cloud providers, and the long tests against MinIO, Garage and SeaweedFS.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { destroy, type Operator, problemsOf } from "./backup_fixture.ts";

/** An access key. */
export interface StoreKey {
  readonly id: string;
  readonly secret: string;
}

/** An empty bucket without object lock. */
export interface TestedBucket {
  /** https://HOST/BUCKET */
  readonly url: string;
  readonly key: StoreKey;
  /** A key with fewer permissions, and the outcome of a run with `--keep` that uses it. */
  readonly restricted: StoreKey & {
    readonly code: number;
    readonly says: RegExp;
    /** Whether the health report is expected to warn even though the backup run succeeds. */
    readonly warns?: boolean;
    /** It may do everything but delete, so only the prune fails. */
    readonly onlyAdds?: true;
  };
  /** The bytes of all objects and versions. */
  storedBytes(): Promise<number>;
  /** Makes the bucket refuse all new bytes, or accept them again. */
  setFull(isFull: boolean): Promise<unknown>;
  /** The error at a store that does not say that it is full. No prune is possible then. */
  readonly whenFull?: RegExp;
}

const fileBytes = 400_000;
const randomText = () => randomBytes(fileBytes / 2).toString("hex");

/** The flags for a backup below a bucket's URL. It writes the secret into `folder`. */
export function targetAt(url: string, { key, folder }: { key: StoreKey; folder: string }): string {
  Deno.writeTextFileSync(join(folder, `${key.id}.secret`), key.secret);
  return `--key-file key --id ${key.id} --secret-file ${key.id}.secret ${url}/pool`;
}

/** Runs the suite. `folder` is the operator's, and has a backup key in the file `key`. */
export async function assertConforms(
  bucket: TestedBucket,
  { ours, folder }: { readonly ours: Operator; readonly folder: string },
): Promise<void> {
  const { run, send, read } = ours;
  const target = targetAt(bucket.url, { key: bucket.key, folder });
  const [kept, dropped] = [randomText(), randomText()];
  await send("PUT /api/files/kept", kept);
  assert.match(await run(`backup ${target}`), /started a new backup/);
  assert.match(await run(`backup ${target}`), /: 0 new blocks/);

  await send("PUT /api/files/dropped", dropped);
  await run(`backup ${target}`);
  await destroy(ours, "dropped");
  const before = await bucket.storedBytes();
  assert.match(await run(`backup --keep 1 ${target}`), /pruned 3 runs/);
  assert.ok(await bucket.storedBytes() <= before - fileBytes, "the prune frees space");
  assert.match(await run(`backup --check ${target}`), /without damage/);

  await send("PUT /api/files/kept", "overwritten");
  await run(`backup --restore --replace ${target}`);
  assert.equal(await read("kept"), kept);

  await bucket.setFull(true);
  await send("PUT /api/files/dropped", randomText());
  if (bucket.whenFull) assert.match(await run(`backup ${target}`, 1), bucket.whenFull);
  else {
    assert.match(await run(`backup ${target}`, 4), /it is full.*Earlier runs are intact/);
    assert.match(await run(`backup --prune --keep 1 ${target}`), /pruned 1 run/);
  }
  await bucket.setFull(false);
  await run(`backup ${target}`);
  assert.deepEqual(await problemsOf(ours), []);

  const { code, says, warns, onlyAdds, ...key } = bucket.restricted;
  assert.match(await run(`backup --keep 1y ${targetAt(bucket.url, { key, folder })}`, code), says);
  assert.deepEqual(await problemsOf(ours), code === 0 && !warns ? [] : ["backup_failed"]);
  if (onlyAdds) {
    assert.match(await run(`backup --prune --keep 1y ${target}`), /another access key/);
    assert.deepEqual(await problemsOf(ours), [], "a prune clears the warning about a failed one");
  }
  const wrong = targetAt(bucket.url, { key: { ...key, secret: "0".repeat(64) }, folder });
  assert.match(await run(`backup --list ${wrong}`, 5), /Check the access key and its secret/);

  await run(`backup --forget ${bucket.url}/pool`);
  for (const name of ["kept", "dropped"]) await destroy(ours, name);
}
