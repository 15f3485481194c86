// Refuses a job in its plan if a data set would stop it. The rules of single records (see
// frozen_rules.ts) would protect the files too, but leave the job half done.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { isFolder, movedName } from "../../../../shared/base/paths.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { labelOf, markerLabelOf } from "../../../../shared/files/frozen.ts";
import { assertMayLeave, frozenError } from "../../../../shared/files/frozen_rules.ts";
import { entryOf } from "../../files/file_records.ts";
import { frozenAbove } from "../../files/frozen_folders.ts";
import type { OnTaken } from "../bulk/transfer_check.ts";
import { entriesAt, hasFolder, type NamePorts, type Pair } from "../bulk/work.ts";
import type { CheckPorts } from "./operation_kind.ts";

/** The files and folders that a job would change. */
interface Changed {
  /** They move or go to the trash, and take the data sets in them along. */
  readonly removed?: readonly string[];
  readonly added?: readonly string[];
  /** It would go to the trash to make way for another. */
  readonly replaced?: string | undefined;
}

/** Refuses to change a part of a data set, or to replace one. @throws {SkyringError} forbidden */
export async function assertNoFrozenChange(
  { ports: { pool, caller }, names }: CheckPorts,
  { removed = [], added = [], replaced }: Changed,
): Promise<void> {
  if (!names.frozen?.isOn()) return;
  for (const name of removed) {
    const above = await frozenAbove(names, name);
    if (above === undefined || !may(caller, "delete", name)) continue;
    // A file without a label does not belong to the data set, and may leave it.
    for await (const [inner, { current }] of entriesAt(names, name)) {
      if (labelOf(current) !== undefined) {
        throw frozenError(isFolder(name) ? name : inner, above.root);
      }
    }
  }
  for (const name of added) {
    const above = await frozenAbove(names, name);
    if (above !== undefined) throw frozenError(name, above.root);
  }
  if (replaced === undefined) return;
  if (!isFolder(replaced)) return assertMayLeave(await pool.peek(replaced), { name: replaced });
  for await (const root of frozenWithin(names, replaced)) throw frozenError(root, root);
}

/** Refuses to merge two folders if that would mix a data set with other files. */
export async function assertNoFrozenMerge(
  { ports: { pool }, names }: CheckPorts,
  { from, to, kind, onTaken }: Pair & { readonly kind: "move" | "copy"; readonly onTaken: OnTaken },
): Promise<void> {
  if (!names.frozen?.isOn() || onTaken === "remove" || !await hasFolder(pool, to)) return;
  for await (const root of frozenWithin(names, to)) {
    const source = movedName(root, { from: to, to: from });
    if (await hasFolder(pool, source)) throw frozenError(root, root);
  }
  // The copy of a data set is an ordinary folder.
  for await (const root of kind === "move" ? frozenWithin(names, from) : []) {
    const name = movedName(root, { from, to });
    if (!await hasFolder(pool, name)) continue;
    const text = `Cannot move the data set ${root} to ${name}: it needs a name that is not in use`;
    throw new SkyringError("conflict", text, { data: { name } });
  }
}

/** The data sets at or below a folder. */
async function* frozenWithin(names: NamePorts, folder: string): AsyncGenerator<string> {
  const { catalog } = names;
  const near = await catalog.index.readComplete(
    [folder],
    (call) => call("readFrozenRoots", folder),
  );
  for (const root of near.filter((one) => one.startsWith(folder))) {
    await catalog.preload([fileKey(root)]);
    if (markerLabelOf(entryOf(names, root).current) !== undefined) yield root;
  }
}
