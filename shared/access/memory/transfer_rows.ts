// Turns a node's running requests into the transfers that people see. A large file travels in
// several requests at once, which make one transfer.

import type { Caller } from "../people/rights.ts";
import type { Transfer } from "./transfer.ts";

/** So many fit into one message between nodes, even with the longest names. */
const transfersMax = 100;
const nameCharactersMax = 1_024;
/** A younger request without a name is most likely a listing or a lookup. */
const unnamedMsMin = 1_000;
const namedPath = /^\/(?:api\/files|dav|ui\/preview|s\/(?!parts\/)[^/]+)\/(.*[^/])$/;

/** One request that holds a share or waits for one. */
export interface RunningRequest
  extends Pick<Transfer, "direction" | "bytes" | "waitedMs" | "ageMs" | "waitsFor"> {
  /** Undefined for a visitor. */
  readonly caller: Pick<Caller, "id" | "name"> | undefined;
  readonly name: string | undefined;
}

/** The file that a URL path names, if it has a valid one. It never has a link's secret. */
export function fileNameIn(path: string): string | undefined {
  const [, name] = namedPath.exec(path) ?? [];
  try {
    return name && decodeURIComponent(name);
  } catch {
    return undefined; // its route refuses it
  }
}

/** The oldest transfers. With `userId`, only those of that user. */
export function transfersOf(
  requests: readonly RunningRequest[],
  userId?: string,
): { readonly items: Transfer[]; readonly omitted: number } {
  const shown = requests.filter(({ caller, name, ageMs }) =>
    (userId === undefined || caller?.id === userId) && (name !== undefined || ageMs >= unnamedMsMin)
  );
  const groups = Map.groupBy(
    shown.sort((one, other) => other.ageMs - one.ageMs),
    ({ caller, name, direction }) => JSON.stringify([caller && [caller.id], name, direction]),
  );
  const items = [...groups.values()].slice(0, transfersMax).flatMap((all): Transfer | [] => {
    const [oldest] = all;
    if (oldest === undefined) return [];
    const sum = (of: (one: RunningRequest) => number): number =>
      Math.round(all.reduce((total, one) => total + of(one), 0));
    return {
      user: oldest.caller?.name ?? null,
      isVisitor: oldest.caller === undefined,
      name: oldest.name?.slice(0, nameCharactersMax) ?? null,
      direction: oldest.direction,
      requests: all.length,
      bytes: sum(({ bytes }) => bytes),
      // A request's first bytes only fill buffers, which says nothing about its rate.
      bytesPerSecond: sum((one) => 1_000 * one.bytes / Math.max(1_000, one.ageMs - one.waitedMs)),
      waitedMs: Math.round(Math.max(...all.map(({ waitedMs }) => waitedMs))),
      ageMs: Math.round(oldest.ageMs),
      waitsFor: oldest.waitsFor,
    };
  });
  return { items, omitted: groups.size - items.length };
}
