// Opens a browser's temporary copy of a crowd link's file, for the link's page and for openLink().

import { waitFor } from "../../shared/peer/wait.ts";
import { type KeyValues, openKeyValues } from "../tab/key_values.ts";
import { knownQuota } from "../tab/storage_quota.ts";
import { createTabHash } from "../tab/tab_hash.ts";
import { LeafStore, StorageFailure } from "./leaf_store.ts";
import type { LinkApi } from "./link_api.ts";

/** Some browsers never answer a request to open a database. */
const openMsMax = 8_000;

/** The database of all copies; undefined if the browser cannot store any. */
export async function openDatabase(): Promise<KeyValues | undefined> {
  const values = await Promise.race([openKeyValues("skyring-crowd"), waitFor(openMsMax)]);
  return values && values.kept === "indexeddb" ? values : undefined;
}

/**
 * The copy, with the valid leaves of an earlier visit, and with space for the rest.
 * @throws {StorageFailure} and as LinkApi.leaves()
 */
export async function openCopy(
  api: LinkApi,
  { values, signal }: { readonly values: KeyValues | undefined; readonly signal: AbortSignal },
): Promise<LeafStore> {
  if (values === undefined) throw new StorageFailure("Cannot open IndexedDB");
  const [list, hash] = await Promise.all([api.leaves(signal), createTabHash(crypto.subtle)]);
  const store = new LeafStore(list, { values, hash: hash.whole });
  await store.resume();
  await requireSpace(store.size - store.haveBytes);
  return store;
}

/** Fails before the download instead of during it. Browsers report their quota only over HTTPS. */
async function requireSpace(bytes: number): Promise<void> {
  const estimate = await navigator.storage?.estimate?.() ?? {};
  const freeBytes = (knownQuota(estimate) ?? Infinity) - (estimate.usage ?? 0);
  if (freeBytes < bytes) throw new StorageFailure("Cannot store the file: it is too large");
}
