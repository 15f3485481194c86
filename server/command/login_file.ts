// What `skyring login` stores: the addresses of one pool, and their tokens. Only its user reads it.

import { dirname, join } from "node:path";
import * as v from "valibot";
import { removeIfThere, writeDurably } from "../platform/disk/durable_file.ts";
import { readTextFile } from "../platform/disk/text_file.ts";
import { parseJsonAs } from "../platform/work/json.ts";
import { misuse } from "./cli_failure.ts";
import { flushNames } from "../platform/disk/flush.ts";

const loginShape = v.object({
  urls: v.pipe(v.array(v.pipe(v.string(), v.url())), v.minLength(1)),
  tokens: v.record(v.string(), v.optional(v.string())),
});

/** Origins of nodes or gateways, and the token of each: a node that was given none made its own. */
export type Login = v.InferOutput<typeof loginShape>;

/** The file, in the folder that also holds `data/`. */
export function loginPath(home: string): string {
  return join(home, "login.json");
}

/** The pool CA that `skyring connect` has verified. Commands trust it until `skyring logout`. */
export function savedCaPath(home: string): string {
  return join(home, "pool-ca.pem");
}

/** The public key with which `skyring update` verifies a package that it gets over HTTP. */
export function packageKeyPath(home: string): string {
  return join(home, "package-key");
}

/** The stored login, if there is one. @throws {SkyringError} bad_setting */
export function readLogin(home: string): Login | undefined {
  const path = loginPath(home);
  const text = readTextFile(path);
  if (text === undefined) return undefined;
  const login = parseJsonAs(loginShape, text);
  if (login) return login;
  throw misuse(`Cannot read ${path}: it is damaged; run skyring login URL or skyring logout`);
}

/** Replaces the stored login. @throws {SkyringError} disk_failed */
export async function writeLogin(home: string, login: Login): Promise<void> {
  const path = loginPath(home);
  await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeDurably(path, `${JSON.stringify(login, undefined, 2)}\n`);
  await flushNames([path]);
}

/** Deletes the stored login, if there is one. */
export async function removeLogin(home: string): Promise<void> {
  await removeIfThere(savedCaPath(home));
  await removeIfThere(packageKeyPath(home));
  if (await removeIfThere(loginPath(home))) await flushNames([loginPath(home)]);
}
