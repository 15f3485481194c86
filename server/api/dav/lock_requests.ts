// LOCK and UNLOCK. A lock is first written and then compared with those above and below it. So of
// two that exclude each other, at least one sees the other and is taken back, whichever nodes made
// them. Source: RFC 4918, 9.10 and 9.11

import { allowed, checkName } from "../../../shared/base/name.ts";
import { nothing } from "../../../shared/base/bytes.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { WriteCondition } from "../../engine/files/write_options.ts";
import { guarded } from "../../engine/jobs/bulk/work.ts";
import { filePages } from "../../engine/files/pool_reads.ts";
import { placeholderLabels } from "../../../shared/files/file_labels.ts";
import { keepFolder } from "../../engine/files/folder_marks.ts";
import { callerOf } from "../http/requests.ts";
import { element, xmlOf } from "../http/xml.ts";
import { davDocument, DavError } from "./dav_answers.ts";
import { type DavPorts, type DavRequest, documentIn } from "./dav_request.ts";
import { parseIf, tokensIn } from "./if_header.ts";
import { type Lock, locksIn } from "../../../shared/files/drive_locks.ts";
import { lockedBy, locksOver, lockXml, mayShare, withLocks } from "./locks.ts";
import { assertMatches, evaluateIf, requireAccess } from "./preconditions.ts";
import { prefetch } from "./prefetch.ts";
import { davSpace } from "./properties.ts";
import { findResource, requireParent, type Resource } from "./resources.ts";

/** How long a lock holds when the client does not say, and at most, in seconds. */
const lockSecondsDefault = 600;
const lockSecondsMax = 3_600;
const ownerCharactersMax = 1_000;

type Wish = Pick<Lock, "scope" | "isDeep" | "owner">;

/** LOCK: a new lock, or more time for one. @throws {DavError} 423; {SkyringError} */
export async function lockResource(request: DavRequest, ports: DavPorts): Promise<Response> {
  const wish = await wishIn(request);
  const until = ports.now() + 1_000 * secondsOf(request.raw.headers.get("timeout"));
  if (wish === undefined) return await renew(request, until, ports);
  const checks = prefetch(ports, { names: [request.path.name] });
  const found = await findResource(request.path, checks);
  if (found?.name === "") {
    throw new SkyringError("forbidden", "Cannot lock the root folder");
  }
  assertMatches(request, found);
  const access = await requireAccess(request, [], checks);
  const resource = found ?? await makeEmpty(request, checks);
  const record = resource.kind === "folder" ? `${resource.name}/` : resource.name;
  if (resource.kind === "folder") await keepFolder(resource.name, ports.pool);
  const lock = { ...wish, until, record, token: `urn:uuid:${crypto.randomUUID()}` };
  await edit(record, (locks) => {
    const others = locks.filter((each) => !mayShare(each, lock));
    if (others.length > 0) throw lockedBy(others);
    return [...locks, lock];
  }, { ...ports, condition: found?.kind === "file" ? access.condition : undefined });
  const { signal } = request.raw;
  const others = await conflictsOf(lock, resource, { ...ports, signal }).catch(async (error) => {
    await edit(record, (locks) => without(locks, lock), ports);
    throw error;
  });
  if (others.length > 0) {
    await edit(record, (locks) => without(locks, lock), ports);
    throw lockedBy(others);
  }
  return answerOf(lock, { status: found === undefined ? 201 : 200, ports });
}

/** What a client wants to lock how; undefined without a body. */
async function wishIn(request: DavRequest): Promise<Wish | undefined> {
  const root = await documentIn(request);
  if (root === undefined) return undefined;
  const part = (name: string) =>
    root.children.find((each) => each.space === davSpace && each.name === name);
  const scope = part("lockscope")?.children[0]?.name;
  const owner = part("owner");
  const depth = request.raw.headers.get("depth")?.toLowerCase() ?? "infinity";
  const isKnown = root.name === "lockinfo" && ["0", "infinity"].includes(depth) &&
    part("locktype")?.children[0]?.name === "write";
  if (!isKnown || (scope !== "exclusive" && scope !== "shared")) {
    throw new SkyringError(
      "bad_request",
      "Cannot read body: expected a lockinfo element for a write lock",
    );
  }
  const text = owner === undefined ? "" : xmlOf(owner);
  if (text.length <= ownerCharactersMax) return { scope, isDeep: depth !== "0", owner: text };
  throw new SkyringError(
    "too_large",
    `Cannot lock: the owner element has over ${ownerCharactersMax} characters`,
  );
}

/** Seconds in a header such as `Second-600, Infinite`. */
function secondsOf(header: string | null): number {
  const [, seconds] = /second-(\d{1,10})/i.exec(header ?? "") ?? [];
  if (seconds !== undefined) return Math.min(lockSecondsMax, Math.max(1, Number(seconds)));
  return /infinite/i.test(header ?? "") ? lockSecondsMax : lockSecondsDefault;
}

/** A lock on a free name makes an empty file there. */
async function makeEmpty(request: DavRequest, ports: DavPorts): Promise<Resource> {
  const name = allowed(checkName(request.path.name));
  await requireParent(name, ports);
  const keyring = await requireAccess(request, [{ name, isMember: true }], ports);
  const condition = guarded(keyring, { kind: "absent" });
  const { info } = await ports.pool.push(nothing(), {
    name,
    condition,
    contentLength: 0,
    labels: () => placeholderLabels,
    skipsEarlyRead: true,
    skipsRetention: true,
    ...callerOf(request.raw),
  });
  return { kind: "file", name, info, changedAt: info.modifiedAt };
}

/** Changes the locks of a record. @throws what `change` throws; {SkyringError} */
async function edit(
  record: string,
  change: (locks: readonly Lock[]) => readonly Lock[],
  { pool, now, condition }: DavPorts & { readonly condition?: WriteCondition | undefined },
): Promise<void> {
  let refusal: unknown;
  try {
    await pool.setHeaders(record, (headers) => {
      try {
        refusal = undefined;
        return withLocks(headers, change(locksIn({ name: record, headers }, now())));
      } catch (error) {
        refusal = error;
        return undefined;
      }
    }, { isDriveLock: true, condition });
  } catch (error) {
    throw refusal ?? error;
  }
}

function without(locks: readonly Lock[], { token }: Pick<Lock, "token">): readonly Lock[] {
  return locks.filter((each) => each.token !== token);
}

/** Locks above and below that exclude a new one. */
async function conflictsOf(
  lock: Lock,
  { kind, name }: Resource,
  { signal, ...ports }: DavPorts & { readonly signal: AbortSignal },
): Promise<readonly Lock[]> {
  const excludes = (other: Lock) => other.token !== lock.token && !mayShare(other, lock);
  const above = (await locksOver(name, ports)).filter(excludes);
  if (above.length > 0 || kind === "file" || !lock.isDeep) return above;
  for await (const files of filePages(ports.pool, { prefix: `${name}/`, fresh: true, signal })) {
    const below = files.flatMap((file) => locksIn(file, ports.now())).filter(excludes);
    if (below.length > 0) return below;
  }
  return [];
}

/** Gives a lock more time, by its token in `If`. */
async function renew(request: DavRequest, until: number, ports: DavPorts): Promise<Response> {
  const tokens = tokensIn(parseIf(request.raw.headers.get("if")));
  const lock = await findLock(request, tokens, ports);
  if (lock === undefined) throw noLock();
  const renewed = { ...lock, until };
  await edit(lock.record, (present) => {
    const others = without(present, lock);
    if (others.length === present.length) throw noLock();
    return [...others, renewed];
  }, ports);
  return answerOf(renewed, { status: 200, ports });
}

/** Finds the lock to refresh or release, and evaluates the request's preconditions. */
async function findLock(
  request: DavRequest,
  tokens: readonly string[],
  ports: DavPorts,
): Promise<Lock | undefined> {
  const { path } = request;
  const checks = prefetch(ports, { names: [path.name] });
  const lock = (await locksOver(path.name, checks)).find(({ token }) => tokens.includes(token));
  if (lock === undefined) return undefined;
  assertMatches(request, await findResource(path, checks, { isQuick: true }));
  await evaluateIf(request, checks);
  return lock;
}

function noLock(): SkyringError {
  return new SkyringError(
    "precondition_failed",
    "Cannot refresh the lock: the lock token matches no lock on this file or folder",
  );
}

function answerOf(
  lock: Lock,
  { status, ports }: { readonly status: number; readonly ports: DavPorts },
): Response {
  const inner = element("D:lockdiscovery", lockXml(lock, ports.now()));
  return davDocument("prop", inner, { status, headers: { "lock-token": `<${lock.token}>` } });
}

/** UNLOCK. @throws {DavError} 409 when no lock here has that token; {SkyringError} */
export async function unlockResource(request: DavRequest, ports: DavPorts): Promise<Response> {
  const [, token] = /^<([^<>]+)>$/.exec(request.raw.headers.get("lock-token")?.trim() ?? "") ?? [];
  if (token === undefined) {
    throw new SkyringError("bad_request", "Cannot unlock: expected Lock-Token with one token");
  }
  const lock = await findLock(request, [token], ports);
  if (lock === undefined) {
    const condition = "<D:lock-token-matches-request-uri/>";
    throw new DavError(
      409,
      "Cannot unlock: the lock token matches no lock on this file or folder",
      condition,
    );
  }
  await edit(lock.record, (locks) => without(locks, lock), ports);
  return new Response(null, { status: 204 });
}
