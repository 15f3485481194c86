// Checks a WebDAV request against its HTTP preconditions, its If header, and the locks.
//
// A file's entity tag is compared within the write, since it can change during an upload. A folder
// has no entity tag and changes in many writes, so its conditions are checked once, beforehand.
// Source: RFC 4918, 10.4 and 12.1

import { SkyringError } from "../../../shared/base/errors.ts";
import { dateOf } from "../../../shared/files/file_attributes.ts";
import { conditionHolds } from "../../engine/files/file_info.ts";
import type { KnownFile } from "../../engine/files/read_results.ts";
import type { WriteCondition } from "../../engine/files/write_options.ts";
import { openIfThere } from "../../engine/files/pool_reads.ts";
import {
  assertPreconditions,
  etagOf,
  type Validators,
  writeCondition,
} from "../http/conditions.ts";
import { type DavPorts, type DavRequest, pathOf } from "./dav_request.ts";
import { listHolds, parseIf, tokensIn } from "./if_header.ts";
import { type Keyring, lockedBy, locksOver, opensAll, type Touched, unlocksWith } from "./locks.ts";
import type { Resource } from "./resources.ts";

/** The checks that a request's write must repeat. */
interface Access extends Keyring {
  /** The preconditions on the file at the request's URL. Locks are checked by `unlocks`. */
  readonly condition: WriteCondition | undefined;
}

/** Whether the If header is still true now that `name` has this file, or none. */
type IfCheck = (name: string, file: KnownFile | undefined) => boolean;

/**
 * Evaluates the If header, and checks that the client has the lock tokens for these names.
 * @throws {DavError} 423 with what is locked; {SkyringError} precondition_failed
 */
export async function requireAccess(
  request: DavRequest,
  touched: readonly Touched[],
  ports: DavPorts,
): Promise<Access> {
  const { raw: { headers }, path } = request;
  const stillHolds = await evaluateIf(request, ports);
  const tokens = tokensIn(parseIf(headers.get("if")));
  const over = await Promise.all(touched.map((each) => locksOver(each.name, ports, each)));
  const locks = over.find((each) => !opensAll(tokens, each));
  if (locks !== undefined) throw lockedBy(locks);
  const [unlocks, condition] = [unlocksWith(tokens, ports.now), writeCondition(headers, dateOf)];
  if (stillHolds === undefined) return { tokens, unlocks, condition };
  return {
    tokens,
    // The If header can also name the destination of a COPY or MOVE.
    unlocks: (file) => unlocks(file) && stillHolds(file.name, file),
    condition: {
      kind: "judged",
      allows: (file) => conditionHolds(condition, file) && stillHolds(path.name, file),
    },
  };
}

/** Evaluates the If header, if any. @throws {SkyringError} bad_request, precondition_failed */
export async function evaluateIf(
  { raw, path }: DavRequest,
  ports: DavPorts,
): Promise<IfCheck | undefined> {
  const checks: IfCheck[] = [];
  for (const list of parseIf(raw.headers.get("if"))) {
    const url = URL.parse(list.resource ?? "", raw.url);
    if (url === null) {
      throw new SkyringError("bad_request", "Cannot read the If header: expected URLs");
    }
    const { name } = list.resource === undefined ? path : pathOf(url.href);
    const [locks, opened] = await Promise.all([
      locksOver(name, ports),
      name === "" ? undefined : openIfThere(name, ports.pool),
    ]);
    const tokens = locks.map(({ token }) => token);
    const holds = (file: KnownFile | undefined): boolean =>
      listHolds(list, { tokens, tag: file && etagOf(file.cid) });
    checks.push((changed, file) => holds(changed === name ? file : opened?.info));
    if (holds(opened?.info)) return (changed, file) => checks.some((check) => check(changed, file));
  }
  if (checks.length === 0) return undefined;
  const text = "Precondition failed: no condition list in the If header matches";
  throw new SkyringError("precondition_failed", text);
}

/** Evaluates the HTTP preconditions now. @throws {SkyringError} precondition_failed */
export function assertMatches({ raw }: DavRequest, resource: Resource | undefined): void {
  assertPreconditions(raw.headers, resource && validatorsOf(resource));
}

/** The entity tag and date that PROPFIND reports for a resource. */
export function validatorsOf({ kind, info, changedAt: shown }: Resource): Validators {
  return {
    etag: kind === "file" && info ? etagOf(info.cid) : undefined,
    dates: shown === undefined ? undefined : { shown, storedAt: info?.modifiedAt ?? shown },
  };
}
