// The rights of keys in words, for lists and for the command line.

import type { NewKey } from "../api/people_answers.ts";
import { SkyringError } from "../base/errors.ts";
import { appendOnly, type KeyGrant } from "../access/people/key_grants.ts";
import { type Action, actions, actionsOf, type Grant } from "../access/people/rights.ts";

const namedSets: Readonly<Record<string, readonly Action[]>> = {
  "read only": ["list", "read"],
  "append-only": appendOnly,
  "read and write": actions,
};

/** Such as "append-only", or "list, delete". */
function actionsText(grant: Grant): string {
  const text = actionsOf(grant).join(", ");
  return Object.keys(namedSets).find((name) => namedSets[name]?.join(", ") === text) ?? text;
}

/** Such as "append-only in backups/; delete in backups/locks/". */
export function keyRightsText(grants: readonly Grant[]): string {
  return Array.from(Map.groupBy(grants, actionsText), ([text, alike]) => {
    const places = alike.map(({ folder }) => folder);
    return places.includes("") ? text : `${text} in ${places.join(", ")}`;
  }).join("; ");
}

/** What follows the rights of a key whose folders were deleted; "" for any other key. */
export function pausedText(
  { pausedIn }: { readonly pausedIn?: readonly string[] | undefined },
): string {
  return pausedIn ? ` (paused in the deleted ${pausedIn.join(", ")})` : "";
}

/** Reads grants such as `list,read:media/`. @throws {SkyringError} bad_setting */
function parseGrant(text: string): KeyGrant {
  const [, list = "", prefix] = /^([^:]*):(.*)$/s.exec(text.trim()) ?? [];
  const asked = list.split(",").map((word) => word.trim());
  const known = actions.filter((action) => asked.includes(action));
  if (prefix !== undefined && known.length === new Set(asked).size) {
    return { prefix, actions: known };
  }
  const form = `ACTIONS:PREFIX, such as delete:backups/locks/. Actions: ${actions.join(",")}`;
  throw new SkyringError("bad_setting", `Cannot use the grant ${text}: expected ${form}`);
}

/** What somebody has chosen for a key, in a form or on the command line. */
export interface KeyChoice {
  /** `read`, `append-only`, `none` for `allowed` alone, or anything else for all actions. */
  readonly level: string | undefined;
  /** Buckets, patterns of them, or prefixes. Without any, `level` holds everywhere. */
  readonly places: readonly string[];
  /** Further grants for parseGrant(), one in each line. Alone, they are all that the key may do. */
  readonly allowed: string;
}

/** The grants for a choice. @throws {SkyringError} bad_setting */
function grantsOfChoice({ level, places, allowed }: KeyChoice): KeyGrant[] {
  const set = namedSets[level === "read" ? "read only" : level ?? ""] ?? actions;
  const further = allowed.split("\n").filter((line) => line.trim() !== "").map(parseGrant);
  if (level === "none") return further;
  const isEverywhere = places.length === 0 && (level !== undefined || further.length === 0);
  const prefixes = isEverywhere ? [""] : places;
  return [...prefixes.map((prefix) => ({ prefix, actions: [...set] })), ...further];
}

/** The same for an access key; undefined if it only reads or writes whole buckets. */
export function grantsOfAccessChoice(choice: KeyChoice): KeyGrant[] | undefined {
  const isPlain = !["append-only", "none"].includes(choice.level ?? "") && choice.allowed === "" &&
    !choice.places.some((place) => /[/*]/.test(place));
  return isPlain ? undefined : grantsOfChoice(choice);
}

/** The limits for the key of a user, which needs grants only to do less than read or write. */
export function limitsOfChoice(choice: KeyChoice): Pick<NewKey, "access" | "folder" | "grants"> {
  const { level, places, allowed } = choice;
  if (
    level === "append-only" || level === "none" || allowed !== "" ||
    places.some((one) => /^[^/]*\*/.test(one))
  ) {
    const folders = places.map((place) => place.replace(/(?<=[^/])$/, "/"));
    return { grants: grantsOfChoice({ ...choice, places: folders }) };
  }
  return { access: level === "read" ? "read" : "write", ...places[0] && { folder: places[0] } };
}
