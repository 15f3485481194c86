// Reads from the catalog which subfolders of renamed folders have records, including tombstones.

import { compareAsListed } from "../../../shared/access/people/rights.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { firstMatch, type Lineage } from "../../../shared/files/lineage.ts";
import type { Subfolders } from "../../../shared/files/past/former_names.ts";
import type { Catalog } from "../names/catalog.ts";

/** Finds the subfolders that FormerNames needs for these renames, or for any subset of them. */
export async function readSubfolders(
  catalog: Pick<Catalog, "getAny" | "page" | "whenCached">,
  { moves }: Lineage,
): Promise<Subfolders> {
  const subfolders = new Map(moves.map(({ from }) => [from, new Array<string>()]));
  // A subfolder can leave its parent only through a rename whose source contains its base name.
  const baseNames = new Set(subfolders.keys().flatMap((from) => from.split(/(?<=\/)/).slice(1)));
  const sorted = [...baseNames].sort(compareAsListed);
  for (const [folder, children] of subfolders) {
    // Skip ahead in both sorted lists, so that the shorter one limits the number of reads.
    for (let wanted = sorted[0]; wanted !== undefined;) {
      const [after, within] = [fileKey(folder + wanted), { kind: "file", prefix: folder } as const];
      const record = await catalog.whenCached(() =>
        catalog.getAny(after) ?? catalog.page({ after, within, limit: 1 })[0]
      );
      if (!record?.key.name.startsWith(folder)) break;
      const path = record.key.name.slice(folder.length);
      const baseName = path.slice(0, path.indexOf("/") + 1);
      if (baseNames.has(baseName)) children.push(folder + baseName);
      wanted = firstMatch(sorted, (one) => compareAsListed(one, path) > 0);
    }
    for (const child of children) if (!subfolders.has(child)) subfolders.set(child, []);
  }
  return subfolders;
}
