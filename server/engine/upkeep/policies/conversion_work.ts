// Walks over names and converts each, for the job of a policy and the loop for later changes.

import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import type { Conversion } from "../../../../shared/upkeep/policies/conversion.ts";
import {
  type Form,
  formWords,
  isThinner,
  nodesOfForm,
} from "../../../../shared/upkeep/policies/form.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { Batches } from "./batches.ts";
import type { Converter } from "./converter.ts";
import { scanCatalog, type ScanPorts } from "../../names/catalog_scan.ts";

export interface WorkPorts {
  readonly catalog: Pick<Catalog, "page" | "whenCached" | "cleared" | "getAny" | "onChange">;
  readonly converter: Pick<Converter, "pending" | "convert" | "finish" | "ruleFor">;
  readonly batches: Pick<Batches, "run" | "collect">;
  /** The members of the roster, and how many of them answer. */
  readonly members: () => { readonly all: number; readonly usable: number };
  readonly clock: Clock;
}

/** Names that are converted at the same time. Each sends many blocks at once. */
export const namesAtOnce = 4;

/** The records of all files below a folder, deleted ones too, with pauses for other work. */
export async function* pagesBelow(
  ports: ScanPorts,
  { folder, signal }: { readonly folder: string; readonly signal: AbortSignal },
): AsyncGenerator<readonly CatalogEntry[]> {
  for await (const page of scanCatalog(ports, { kind: "file", prefix: folder, signal })) {
    yield page.filter(({ key }) => !isOwnName(key.name));
  }
}

/** Why no content can get a form now; undefined if enough members answer. */
export function lackOfNodes(
  { members }: Pick<WorkPorts, "members">,
  form: Form,
): SkyringError | undefined {
  const { all, usable } = members();
  const needed = form.need === 1 ? Math.min(form.replicas, all) : nodesOfForm(form);
  if (usable >= needed) return undefined;
  const text = `Cannot convert to ${formWords(form)} now: that needs ${needed} nodes, but only ` +
    `${usable} ${usable === 1 ? "is" : "are"} online`;
  return new SkyringError("too_few_copies", text, { retriable: true });
}

/**
 * Converts all contents of a name that can be converted now.
 * @returns why one of them could not @throws the signal's reason
 */
export async function convertName(
  ports: WorkPorts,
  { name, signal, onDone, onProgress }: {
    readonly name: string;
    readonly signal: AbortSignal;
    readonly onDone: (conversion: Conversion) => void;
    /** Receives the converted share of the current content, from 0 to 1. */
    readonly onProgress?: (conversion: Conversion, share: number) => void;
  },
): Promise<SkyringError | undefined> {
  const { converter, batches } = ports;
  let refusal: SkyringError | undefined;
  const tried = async (work: () => Promise<void>): Promise<void> => {
    try {
      await work();
    } catch (error) {
      signal.throwIfAborted();
      if (!isRefusal(error)) throw error;
      refusal ??= error;
    }
  };
  await tried(async () => {
    const pending = await converter.pending(name);
    for (const one of pending) {
      await tried(async () => {
        const lack = lackOfNodes(ports, one.to);
        if (lack !== undefined) throw lack;
        const work = () =>
          converter.convert(
            name,
            { ...one, onProgress: (share) => onProgress?.(one, share) },
            signal,
          );
        await (isThinner(one.from, one.to) ? work() : batches.run(one, { work, signal }));
        onDone(one);
      });
    }
    if (pending.length > 0) await converter.finish(name);
  });
  return refusal;
}
