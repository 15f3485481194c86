// COPY and MOVE: what WebDAV adds to the engine's moves, such as locks and Overwrite.
// Source: RFC 4918, 9.8 and 9.9

import { SkyringError } from "../../../shared/base/errors.ts";
import { allowed, checkName } from "../../../shared/base/name.ts";
import { keepFolder } from "../../engine/files/folder_marks.ts";
import { transferFile } from "../../engine/jobs/bulk/file_transfer.ts";
import { isMoveUnfinished } from "../../engine/jobs/bulk/move_marks.ts";
import { hasOtherNames } from "../../engine/jobs/folders/upward_moves.ts";
import { targetReader } from "../http/target.ts";
import { DavError, type Outcome } from "./dav_answers.ts";
import {
  type DavPath,
  type DavPorts,
  type DavRequest,
  lastingCaller,
  pathOf,
} from "./dav_request.ts";
import { lockedBelow } from "./locks.ts";
import { assertMatches, requireAccess } from "./preconditions.ts";
import { prefetch } from "./prefetch.ts";
import { propertiesHeader } from "./properties.ts";
import { keepParent, runOperation } from "./removals.ts";
import { existing, findResource, requireParent, type Resource } from "./resources.ts";

/** COPY. @throws {DavError}, {SkyringError} */
export function copyResource(request: DavRequest, ports: DavPorts): Promise<Outcome> {
  return transfer(request, ports, "copy");
}

/** MOVE. @throws {DavError}, {SkyringError} */
export function moveResource(request: DavRequest, ports: DavPorts): Promise<Outcome> {
  return transfer(request, ports, "move");
}

async function transfer(
  request: DavRequest,
  ports: DavPorts,
  kind: "copy" | "move",
): Promise<Outcome> {
  const { headers } = request.raw;
  const path = destinationOf(request.raw);
  const checks = prefetch(ports, { names: [request.path.name, path.name], newName: path.name });
  const [source, before] = await Promise.all([
    existing(request.path, checks),
    findResource(path, checks),
  ]);
  const name = before?.name ?? allowed(checkName(path.name));
  const isFolder = source.kind === "folder";
  // Depth is ignored for a file. Source: RFC 4918, 10.2
  const isShallow = isFolder && depthOf(headers, kind) === "0";
  const pair = isFolder
    ? { from: `${source.name}/`, to: `${name}/` }
    : { from: source.name, to: name };
  const hasBegun = kind === "move" && isFolder && before !== undefined &&
    await isMoveUnfinished(ports.pool, pair);
  // Allow moving `a/b/` onto `a/` only if `a/` has no other content, which MOVE would delete.
  const isUpward = kind === "move" && isFolder && source.name.startsWith(`${name}/`) &&
    (hasBegun || !await hasOtherNames(ports.pool, pair));
  if (!isUpward && (isWithin(source.name, name) || isWithin(name, source.name))) {
    const text = `Cannot ${kind} ${source.name} to ${name}: one path contains the other`;
    throw new SkyringError("forbidden", text);
  }
  const replaces = headers.get("overwrite")?.toUpperCase() !== "F";
  if (before !== undefined && !hasBegun && !replaces) {
    throw new SkyringError("exists", `Cannot ${kind} to ${name}: the name is taken`);
  }
  if (before === undefined) await requireParent(name, checks);
  const access = await requireAccess(request, [
    { name, isMember: before === undefined },
    ...(kind === "move" ? [{ name: source.name, isMember: true }] : []),
  ], checks);
  const status = before === undefined ? 201 : 204;
  // A file that replaces a file becomes its next version.
  const doomed = !hasBegun && !isUpward && (isFolder || before?.kind === "folder")
    ? before
    : undefined;
  const locked = [
    ...kind === "move" && isFolder ? await lockedBelow(source.name, access, ports) : [],
    ...doomed?.kind === "folder" ? await lockedBelow(doomed.name, access, ports) : [],
  ];
  if (locked.length > 0) return { status, failures: locked };
  if (isFolder || doomed) assertMatches(request, source);
  const clears = doomed && (doomed.kind === "folder" ? `${doomed.name}/` : doomed.name);
  const { tokens: lockTokens, unlocks, condition } = access;
  if (isShallow) {
    // Like any other copy, it replaces the folder's content, and leaves its access.
    const deletion = clears &&
      { kind: "delete", names: [clears], keepsAccess: true, lockTokens } as const;
    const failures = deletion ? await runOperation(ports, deletion) : [];
    if (failures.length === 0) await copyFolderAlone(source, name, ports);
    return { status, failures };
  }
  const keep = async () =>
    void (kind === "move" && !isUpward && await keepParent(source.name, ports));
  if (!isFolder && !doomed) {
    await keep();
    const change = { ...lastingCaller(request), unlocks, condition };
    await transferFile(ports.pool, { ...change, ...pair, kind, replaces });
    return { status, failures: [] };
  }
  const onTaken = doomed ? "remove" : replaces ? "replace" : "keep";
  const operation = { kind, pairs: [pair], onTaken, clears, lockTokens } as const;
  return { status, failures: await runOperation(ports, operation, keep) };
}

function depthOf(headers: Headers, kind: "copy" | "move"): "0" | "infinity" {
  const depth = headers.get("depth")?.toLowerCase() ?? "infinity";
  if (depth === "infinity" || (depth === "0" && kind === "copy")) return depth;
  throw new SkyringError("bad_request", `Cannot ${kind} with this Depth header: expected infinity`);
}

/** COPY of a folder without what is in it: it keeps its properties. */
async function copyFolderAlone(
  { info }: Resource,
  name: string,
  { pool }: DavPorts,
): Promise<void> {
  await keepFolder(name, pool);
  const properties = info?.headers?.[propertiesHeader];
  if (properties === undefined) return;
  await pool.setHeaders(`${name}/`, (headers) => ({ ...headers, [propertiesHeader]: properties }));
}

/** Where the result goes: a path of this server. @throws {DavError}, {SkyringError} */
function destinationOf({ headers, url }: Request): DavPath {
  const { host, protocol } = new URL(url);
  const readTarget = targetReader({ encrypted: protocol === "https:" });
  // Joplin and Keepass2Android send the URL as it was typed. Each character here is one byte.
  const destination = (headers.get("destination") ?? "")
    .replace(/[ \x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  const target = readTarget(destination, headers.get("host") ?? host);
  if (!target.ok) throw new SkyringError(target.code, `${target.detail} (Destination)`);
  if (/^\/dav(\/|$)/.test(target.url.pathname)) return pathOf(target.url.href);
  throw new DavError(502, "Cannot copy or move: the destination is outside /dav/");
}

function isWithin(folder: string, name: string): boolean {
  return folder === "" || name === folder || name.startsWith(`${folder}/`);
}
