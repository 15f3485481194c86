// The `If` header: conditions on locks and versions, of the resource that the request names or of
// others. Source: RFC 4918, 10.4

import { SkyringError } from "../../../shared/base/errors.ts";
import { conditionListsMax } from "../../../shared/base/request_limits.ts";
import { withoutCodingSuffix } from "../http/conditions.ts";

/** What one resource must be like. */
interface Condition {
  readonly isNegated: boolean;
  /** A lock token, or an entity tag with its quotes. */
  readonly kind: "token" | "tag";
  readonly value: string;
}

/** Conditions that must all hold for the same resource. */
interface ConditionList {
  /** The address of the resource; undefined for that of the request. */
  readonly resource: string | undefined;
  readonly conditions: readonly Condition[];
}

/** What is known of a resource. */
interface ResourceState {
  readonly tokens: readonly string[];
  readonly tag: string | undefined;
}

const part = /\s*(?:<([^<>]*)>|\[(?:W\/)?("[^"]*")\]|([()])|(not)(?=[\s<[]))/giy;

/** Reads the header; it is empty without one. @throws {SkyringError} bad_request */
export function parseIf(header: string | null): readonly ConditionList[] {
  const lists: ConditionList[] = [];
  let resource: string | undefined;
  let open: Condition[] | undefined;
  let [isNegated, read] = [false, 0];
  const text = (header ?? "").trim();
  for (const [whole, address, tag, bracket, not] of text.matchAll(part)) {
    read += whole.length;
    const value = address ?? tag;
    if (open === undefined) {
      if (address !== undefined) resource = address;
      else if (bracket === "(") open = [];
      else throw malformed();
    } else if (value !== undefined) {
      open.push({ isNegated, kind: address === undefined ? "tag" : "token", value });
      isNegated = false;
    } else if (not !== undefined && !isNegated) {
      isNegated = true;
    } else {
      if (bracket !== ")" || open.length === 0 || isNegated) throw malformed();
      lists.push({ resource, conditions: open });
      open = undefined;
    }
  }
  if (read < text.length || open !== undefined || (lists.length === 0) !== (text === "")) {
    throw malformed();
  }
  if (lists.length <= conditionListsMax) return lists;
  throw new SkyringError(
    "bad_request",
    `Cannot read the If header: it has over ${conditionListsMax} condition lists`,
  );
}

/** The lock tokens that a client shows with the header. @throws never */
export function tokensIn(lists: readonly ConditionList[]): readonly string[] {
  return lists.flatMap(({ conditions }) =>
    conditions.flatMap(({ kind, value }) => kind === "token" ? [value] : [])
  );
}

/** Whether a resource meets all conditions of a list. @throws never */
export function listHolds({ conditions }: ConditionList, { tokens, tag }: ResourceState): boolean {
  return conditions.every(({ isNegated, kind, value }) =>
    isNegated !== (kind === "tag" ? withoutCodingSuffix(value) === tag : tokens.includes(value))
  );
}

function malformed(): SkyringError {
  return new SkyringError("bad_request", "Cannot read the If header: expected lists of conditions");
}
