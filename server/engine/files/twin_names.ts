// The pool can have a file and a folder of one name, as S3 requires, but a disk cannot. So the
// names that people choose in a browser must not create such a pair.

import { type Caller, may } from "../../../shared/access/people/rights.ts";
import { SkyringError } from "../../../shared/base/errors.ts";

/** Who creates a name, and the catalog in which to look. */
export interface TwinPorts {
  readonly own: {
    readonly facts: {
      findTwin(name: string): Promise<string | undefined>;
      findMergedTwin(folders: Record<"from" | "to", string>): Promise<string | undefined>;
    };
  };
  readonly caller: Caller;
}

/**
 * Refuses a new file, or with a last slash a new folder, that would create a pair. If a folder is
 * moved there `from` elsewhere, its content must not create one either.
 * @throws {SkyringError} conflict
 */
export async function assertNoTwin(
  { own, caller }: TwinPorts,
  name: string,
  { from = "" } = {},
): Promise<void> {
  // A caller without permission gets the usual refusal, and learns nothing about the folder.
  if (!may(caller, "create", name)) return;
  const to = name.normalize("NFC");
  const isMerged = from.endsWith("/") && may(caller, "list", from);
  const twin = await own.facts.findTwin(to) ??
    (isMerged ? await own.facts.findMergedTwin({ from, to }) : undefined);
  if (twin === undefined) return;
  const [kind, bare] = twin.endsWith("/") ? ["folder", twin.slice(0, -1)] : ["file", twin];
  const text = `Cannot use the name ${bare}: a ${kind} with that name already exists`;
  throw new SkyringError("conflict", text, { data: { name, twin } });
}
