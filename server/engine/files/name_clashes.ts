// Finds names that a disk cannot hold side by side, although the pool can: a file and a folder of
// one name, and names that differ only in capitals or in their Unicode form. A restore must not
// create such a pair unasked, since `sync` and drives would then have to leave one of them out.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { RecentMap } from "../../../shared/base/recent_map.ts";
import { kindOf } from "../../../shared/files/file_attributes.ts";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { foldCase } from "../../../shared/sync/name_clashes.ts";
import type { Catalog } from "../names/catalog.ts";

type Names = Pick<Catalog, "namesOnly" | "get">;

/**
 * The file or folder with which a new name would clash. Clashes of its folders are not new.
 * `known` saves searches while many names are checked, and nothing changes.
 */
export function findClash(
  catalog: Names,
  name: string,
  known?: RecentMap<string, boolean>,
): string | undefined {
  const isUsed = (prefix: string): boolean => {
    const answer = known?.get(prefix) ??
      catalog.namesOnly("file", { prefix, after: undefined, limit: 1 }).length > 0;
    known?.set(prefix, answer);
    return answer;
  };
  const parts = partsOf(name);
  let [folder, part] = ["", parts.shift()];
  while (part?.endsWith("/") && isUsed(folder + part)) {
    [folder, part] = [folder + part, parts.shift()];
  }
  if (part === undefined) return undefined;
  // Each letter narrows the search in the index, so the size of the folder does not matter.
  let spellings = [folder];
  for (const letter of part.replace(/\/$/, "").normalize("NFC")) {
    const cases = [letter, letter.toLowerCase(), letter.toUpperCase()];
    const forms = new Set(cases.flatMap((one) => [one, one.normalize("NFD")]));
    spellings = spellings.flatMap((start) => [...forms].map((form) => start + form))
      .filter((start) => forms.size === 1 || isUsed(start));
  }
  const isFile = (one: string) => {
    const body = catalog.get(fileKey(one))?.value.body;
    return body !== undefined && kindOf(decodeCurrent(body) ?? {}) !== "folder";
  };
  return spellings.flatMap((
    one,
  ) => [...isFile(one) ? [one] : [], ...isUsed(`${one}/`) ? [`${one}/`] : []])
    .find((other) => clash(name, other));
}

/** Lets restores of deleted files run, unless one clashes with a file or with another of them. */
export function clashGuard(
  catalog: Names,
): <Result>(name: string, restore: () => Promise<Result>) => Promise<Result> {
  const running = new Set<string>();
  return async (name, restore) => {
    if (catalog.get(fileKey(name)) !== undefined) return await restore();
    const other = [...running].find((one) => clash(name, one)) ?? findClash(catalog, name);
    if (other !== undefined) {
      const text = `Cannot restore ${name}: ${clashWords(other)}. Rename that first`;
      throw new SkyringError("exists", text, { data: { name, clash: other } });
    }
    running.add(name);
    return await restore().finally(() => running.delete(name));
  };
}

/** Why a name cannot be used beside another one. */
export function clashWords(other: string): string {
  return `on some file systems its name would conflict with ${other}`;
}

function clash(name: string, other: string): boolean {
  const [own, others] = [partsOf(name), partsOf(other)];
  const at = own.findIndex((part, place) => part !== others[place]);
  const [one, another] = [own[at], others[at]].map((part) =>
    part && foldCase(part.replace(/\/$/, ""))
  );
  return one !== undefined && one === another;
}

/** Folders keep their slashes. */
function partsOf(name: string): string[] {
  return name.split(/(?<=\/)/);
}
