// Stores the node addresses that commands have learned for the saved login. They have their own
// file, so that an update never overwrites a new login, or looks like one to a running `sync`.

import { join } from "node:path";
import * as v from "valibot";
import { isPoolAddresses, type PoolAddresses } from "../../shared/api/pool_addresses.ts";
import { sha256Text, toHex } from "../../shared/base/hash.ts";
import { type FollowState, NodeList } from "../../web/client/node_list.ts";
import { ifExists } from "../platform/disk/disk_errors.ts";
import { parseJsonAs } from "../platform/work/json.ts";
import { type Login, readLogin } from "./login_file.ts";
import { retireIfReplaced } from "./saved_package_key.ts";

const fileShape = v.object({
  /** Ties the addresses to one login, so that the key for another pool is never sent to them. */
  login: v.string(),
  state: v.intersect([
    v.custom<PoolAddresses>(isPoolAddresses),
    v.object({
      source: v.string(),
      first: v.custom<PoolAddresses>(isPoolAddresses),
      retired: v.array(v.string()),
      pinned: v.optional(v.array(v.string())),
      fallback: v.optional(v.object({ url: v.string(), since: v.number() })),
    }),
  ]),
});

/** The file, next to that of the login. */
export function learnedPath(home: string): string {
  return join(home, "addresses.json");
}

/** The addresses that were learned with this login. @throws never */
export function readLearned(home: string, login: Login): FollowState | undefined {
  try {
    const saved = parseJsonAs(fileShape, Deno.readTextFileSync(learnedPath(home)));
    return saved?.login === fingerprintOf(login) ? saved.state : undefined;
  } catch {
    return undefined; // The next response lists them again.
  }
}

/** The login's own addresses, then the learned ones, as a client uses them. */
export function addressesOf(login: Login, saved: FollowState | undefined): readonly string[] {
  return new NodeList(login.urls, { follow: { saved } }).all;
}

/**
 * Saves the addresses, unless the login has been replaced. It is synchronous, because a command
 * exits right after its last response. @throws never
 */
export function saveLearned(
  home: string,
  { login, state }: { readonly login: Login; readonly state: FollowState | undefined },
): void {
  const [path, fingerprint] = [learnedPath(home), fingerprintOf(login)];
  // Several commands may save at the same time.
  const temporary = `${path}.${Deno.pid}`;
  try {
    const current = readLogin(home);
    if (!state || !current || fingerprintOf(current) !== fingerprint) return;
    // This comes first, because the pool sends a saved list only once.
    retireIfReplaced(home, state.packageKey);
    const text = `${JSON.stringify({ login: fingerprint, state }, undefined, 2)}\n`;
    try {
      Deno.writeTextFileSync(temporary, text, { mode: 0o600 });
      using file = Deno.openSync(temporary, { write: true });
      file.syncSync();
      Deno.renameSync(temporary, path);
    } finally {
      ifExists(() => Deno.removeSync(temporary));
    }
  } catch {
    // With a read-only or full disk, the command keeps the addresses in memory.
  }
}

function fingerprintOf({ urls, tokens }: Login): string {
  return toHex(sha256Text(JSON.stringify(urls.map((url) => [url, tokens[url]]))));
}
