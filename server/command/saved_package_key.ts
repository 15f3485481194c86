// The pool's public signing key, with which `skyring update` verifies a package over HTTP.
//
// A lost disk can sign with the old key for ever. So the key is retired as soon as a response shows
// another one. That response could be forged, so the new key is not trusted in its place.

import { readTextFile } from "../platform/disk/text_file.ts";
import { packageKeyPath } from "./login_file.ts";

/** Stands for a key that is not trusted. Unlike a missing one, no login over HTTP replaces it. */
export const retiredKey = "retired";

/** The saved key as hex, or `retiredKey`. */
export function readPackageKey(home: string): string | undefined {
  const text = readTextFile(packageKeyPath(home))?.trim() ?? "";
  return text === retiredKey || /^[0-9a-f]{64}$/.test(text) ? text : undefined;
}

/** Retires the saved key if the pool shows another. It is synchronous, as saveLearned() is. */
export function retireIfReplaced(home: string, shown: string | undefined): void {
  const saved = readPackageKey(home);
  if (shown === undefined || saved === undefined || saved === retiredKey || saved === shown) return;
  using file = Deno.openSync(packageKeyPath(home), { write: true, truncate: true });
  file.writeSync(new TextEncoder().encode(retiredKey));
  file.syncSync();
}
