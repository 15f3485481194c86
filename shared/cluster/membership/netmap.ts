// The rows of the netmap, as the API, the pages and the command line show them. A row joins the
// roster (who belongs), liveness (who answers) and the member's own profile. If a member has not
// sent a profile yet, its row shows only the roster's facts.
// server/engine/cluster/membership/netmap.ts keeps the live view.

import { idEnding } from "../../base/ids.ts";
import type { NodeSnapshot } from "./status.ts";
import type { Profile } from "./profile.ts";
import type { Member } from "../ring/roster.ts";

/** What others know of a member, and what it says of itself. */
export interface MemberFacts
  extends Pick<NodeSnapshot, "state" | "tokens" | "share" | "roundTripMs" | "lastSeenAt" | "via"> {
  readonly member: Member;
  readonly profile: Profile | undefined;
  /** Its name from before this start, for as long as it has sent no profile. */
  readonly keptName?: string | undefined;
  readonly clash?: NodeSnapshot["refused"];
}

/** One row of the netmap. Capacity and zone come from the roster. @throws never */
export function netmapRow(
  { member, profile, clash, keptName, ...seen }: MemberFacts,
): NodeSnapshot {
  const { id, zone, capacity } = member;
  const { bootId: _boot, ready: _ready, report: _report, ...told } = profile ??
    unheard(keptName ?? idEnding(id));
  const row = { ...told, ...seen, id, zone, capacity };
  if (clash === undefined) return row;
  // Its last profile is from the program that it ran before.
  const { version, mustUpgrade } = clash;
  return { ...row, version, features: [], refused: { version, mustUpgrade } };
}

/**
 * The same rows, where members with one name have the end of their id after it: machines may have
 * the same host name. @throws never
 */
export function withOwnNames(rows: readonly NodeSnapshot[]): NodeSnapshot[] {
  const named = Map.groupBy(rows, ({ name }) => name);
  return rows.map((row) => {
    const isShared = (named.get(row.name)?.length ?? 0) > 1;
    return isShared ? { ...row, name: longName(row.name, row.id) } : row;
  });
}

/** Whether a member has this name, by its own word or in these rows. @throws never */
export function isNamed({ id, name }: Pick<NodeSnapshot, "id" | "name">, text: string): boolean {
  return name === text || name === longName(text, id);
}

/**
 * Whether a member that joined before `self` has its name, and how many of those must still rename
 * themselves. `members` are in the roster's order, and lack a name until they have been heard from.
 */
export function judgeName(
  self: string,
  members: readonly { readonly id: string; readonly name: string | undefined }[],
): { readonly verdict: "free" | "taken" | "unknown"; readonly renaming: number } {
  const index = members.findIndex(({ id }) => id === self);
  const earlier = members.slice(0, index).flatMap(({ name }) => name ?? []);
  const renaming = earlier.length - new Set(earlier).size;
  // A pool of one may still merge into another.
  if (index < 0 || members.length === 1) return { verdict: "unknown", renaming };
  if (earlier.some((name) => name === members[index]?.name)) return { verdict: "taken", renaming };
  return { verdict: renaming > 0 || earlier.length < index ? "unknown" : "free", renaming };
}

function longName(name: string, id: string): string {
  return `${name}-${idEnding(id)}`;
}

function unheard(name: string): Omit<Profile, "zone" | "capacity"> {
  return {
    name,
    phase: { phase: "looking for peers", since: 0, because: "not heard from yet" },
    bootId: "",
    ready: false,
    version: "",
    http: null,
    line: null,
    addresses: [],
    used: 0,
    metadata: 0,
    blocks: { held: 0, wanted: 0, surplus: 0 },
    epoch: 0,
    arriving: 0,
  };
}
