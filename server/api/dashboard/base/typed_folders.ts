// Folders that people type into forms. A mistyped name must not silently create a folder, or get a
// link, a key or a permission.

import { homeOf, sees } from "../../../../shared/access/people/rights.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import { hasTopFolder } from "../../../engine/files/buckets/buckets.ts";
import { assertNoTwin } from "../../../engine/files/twin_names.ts";
import { hasFolder } from "../../../engine/jobs/bulk/work.ts";
import type { Services } from "../../app/services.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { atField, fieldError } from "./form_values.ts";
import { unlessRefused } from "./page_routes.ts";

type FolderServices = Pick<Services, "caller" | "pool" | "accounts" | "own">;

/** What pages call a member's home folder. */
const homeLabel = /^My files(\/|$)/i;
const suggestionsMax = 30;

/**
 * The full name of a typed file or folder. A member may write "My files/Trip" or only "Trip" for
 * "anna/Trip".
 */
export async function fullNameOf({ caller, pool }: FolderServices, typed: string): Promise<string> {
  const [name, home] = [typed.trim().replace(/^\/+/, ""), homeOf(caller)];
  if (home === undefined || name === "" || sees(caller, name.replace(/\/?$/, "/"))) return name;
  if (homeLabel.test(name)) return name.replace(homeLabel, home);
  const inHome = home + name;
  // A plain name may be a new folder. A path that is not in the home folder is someone else's.
  if (!typed.includes("/")) return inHome;
  const exists = await unlessRefused(hasFolder(pool, inHome.replace(/\/?$/, "/"))) ||
    (await unlessRefused(pool.find([inHome])))?.items.length;
  return exists ? inHome : name;
}

/**
 * A typed folder, with its last slash. One that does not exist is refused, or with `confirm` needs
 * the user's consent. @throws {SkyringError} bad_name, forbidden, not_found, conflict
 */
export async function typedFolder(
  services: FolderServices,
  { field, typed, confirm }: {
    readonly field: string;
    readonly typed: string;
    readonly confirm?: (warning: string) => void;
  },
): Promise<string> {
  const name = (await fullNameOf(services, typed)).replace(/\/?$/, "/");
  const folder = await atField(field, Promise.try(checkedFolder, name));
  // The engine explains a missing permission, and a pool that cannot list must not block the form.
  if (!sees(services.caller, folder)) return folder;
  if (await unlessRefused(folderExists(services, folder)) ?? true) return folder;
  if (confirm === undefined) throw fieldError(field, `Cannot find folder ${folder}`, "not_found");
  await atField(field, assertNoTwin(services, folder));
  confirm(`The folder ${folder} does not exist yet. Check its spelling, or use this name anyway.`);
  return folder;
}

/** The folders that a folder field offers: the top ones, and those in a member's home folder. */
export async function folderSuggestions({ caller, pool }: FolderServices): Promise<string[]> {
  const home = homeOf(caller);
  const query = { prefix: home ?? "", delimiter: "/", limit: suggestionsMax };
  const listed = (await unlessRefused(pool.entries(query)))?.items ?? [];
  const folders = [
    ...caller.grants.map(({ folder }) => folder),
    ...listed.flatMap((item) => item.kind === "file" ? [] : item.prefix),
  ];
  return [...new Set(folders)].filter((folder) => folder !== "" && !isOwnName(folder))
    .slice(0, suggestionsMax).sort();
}

/** A home folder or a bucket exists even while it is empty. */
export async function folderExists(services: FolderServices, folder: string): Promise<boolean> {
  const name = folder.slice(0, -1);
  return (await services.accounts.directory()).users.has(name) ||
    await hasTopFolder(services, { bucket: name }) || await hasFolder(services.pool, folder);
}
