// One version of a file, and how its fields are stored. It points to the root of a UnixFS DAG. It
// also has what lists and the placement of blocks need, so they need not read the DAG. A name's
// whole record is in file_entry.ts.

import * as v from "valibot";
import { isText, isWhole } from "../base/cbor.ts";
import type { Mutable } from "../base/mutable.ts";
import { needMax, needMin } from "../base/code_limits.ts";
import { asCid, type Cid } from "../base/ids.ts";
import { blockBytesMax, replicasMax } from "../base/limits.ts";
import { isCid } from "../blocks/cid.ts";
import type { RecordKey } from "../cluster/consensus/value.ts";
import { type FileAttributes, knownAttributes, modeMax } from "./file_attributes.ts";
import { timeMax } from "../base/times.ts";
import type { Audience } from "../access/people/past_rights.ts";
import { retentionModes } from "./version_values.ts";

/** What a version of a file consists of. Sizes in bytes. */
export interface FileContent extends FileAttributes {
  readonly cid: Cid;
  readonly size: number;
  /** Number of leaves. An empty file has one. */
  readonly blocks: number;
  readonly chunkBytes: number;
  /** Copies wanted of each block. With a code k+m it is m+1, and inner blocks have that many. */
  readonly replicas: number;
  /** The k of the code in which its leaves are stored. Without it, they are stored as copies. */
  readonly need?: number | undefined;
  /** The user who stored it, or `key ID` for an access key. Tokens leave no name. */
  readonly by?: string | undefined;
}

/** What S3 clients gave with a file's content, or computed from it. */
export interface FileLabels {
  /** The tag under which S3 clients know this content, without quotes. */
  readonly etag?: string | undefined;
  /** Headers that a client gave with the content, by their names in lower case. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** What can happen to a file to leave an earlier version: an overwrite, a deletion or a move. */
export const fates = ["replaced", "deleted", "moved"] as const;

/** Whether an earlier version's file was overwritten, deleted or moved. */
export type Fate = typeof fates[number];

/** A replaced or deleted version, kept for a limited time. Times in ms since the epoch. */
export interface ExpiringVersion extends FileContent, FileLabels {
  readonly writtenAt: number;
  /** When another version or a delete took its place. */
  readonly replacedAt: number;
  /** When it stopped being current, if a bucket then kept it until `replacedAt`. */
  readonly endedAt?: number | undefined;
  /** The user who deleted it. */
  readonly deletedBy?: string | undefined;
  /** Whether this version's file was overwritten, deleted or moved. See upgradeEntry(). */
  readonly fate?: Fate | undefined;
  /** For a trace, the depth of the enclosing folder that a viewer must read (scopes.ts). */
  readonly scope?: number | undefined;
  readonly audience?: Audience | undefined;
  /** The ID of its deleted file, if another file has taken the name (displaced_files.ts). */
  readonly displacedId?: string | undefined;
  /** When the last link to this version expires (linked_versions.ts). */
  readonly linkedUntil?: number | undefined;
}

/** Until when a version cannot be removed, in ms since the epoch. */
export interface Retention {
  readonly mode: typeof retentionModes[number];
  readonly until: number;
}

/** What keeps a version from being removed (object_lock.ts). */
export interface VersionLock {
  readonly retention?: Retention | undefined;
  /** Locks it without a date. */
  readonly legalHold?: boolean | undefined;
}

/** A request chose another form than that of the policy, or than was stored (policy.ts). */
export interface FormChoice {
  /** The `setAt` of the policy that held then, or 0 without one. The choice ends with it. */
  readonly despite: number;
  readonly need: number;
}

/** A file as its record describes it. */
export interface FileRecord extends FileContent, FileLabels, VersionLock {
  /** Identifies the file across renames. Older records lack it, so read it with fileIdOf(). */
  readonly fileId?: string | undefined;
  /** Its id in a bucket with versions. Without one, it is the version `null`. */
  readonly versionId?: string | undefined;
  readonly choice?: FormChoice | undefined;
  /** True at both names of a rename, so that a quota counts their content once (quota.ts). */
  readonly isRenamed?: boolean | undefined;
  /** Set on the copy that a rename has left under the old name. `name` is the new name. */
  readonly copyOf?: {
    readonly name: string;
    /** The ID that this name had before its first such rename. */
    readonly fileId: string;
    /** The ID that the latest such rename left at `name`. */
    readonly targetId: string;
  } | undefined;
  /**
   * Who stored the content, if `by` has only renamed it; "" for a token. It is only displayed.
   * Read it with contentAuthorOf().
   */
  readonly author?: string | undefined;
  /** The content's original write time, set when a folder rename moves the file. Display only. */
  readonly storedAt?: number | undefined;
  /** Name of the node that took the write. */
  readonly writer: string;
  /** SHA-256 of the whole content as hex, if the push knew it (RFC 9530 Repr-Digest). */
  readonly sha256?: string;
  /** When the pool got this version, in ms since the epoch. By default, the record's stamp. */
  readonly writtenAt?: number | undefined;
}

/** The header that stores a version's scope. */
const scopeHeader = "skyring-move";
const audienceHeader = "skyring-audience";
const displacedHeader = "skyring-displaced";
/** Stores `endedAt`. It means nothing on a current file. */
export const currentUntilHeader = "skyring-current-until";

const mtime = v.pipe(v.number(), v.integer(), v.minValue(-timeMax), v.maxValue(timeMax));
const mode = v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(modeMax));
const headers = v.record(v.string(), v.string());

/** A record as it is stored. */
interface WireFile {
  readonly c: Cid;
  readonly s: number;
  readonly b: number;
  readonly k: number;
  readonly r: number;
  readonly n?: number;
  readonly w: string;
  readonly d?: string;
  readonly t?: number;
  readonly m?: number;
  readonly e?: string;
  readonly h?: unknown;
  readonly a?: number;
  readonly i?: string;
  readonly j?: unknown;
  readonly l?: unknown;
  readonly g?: boolean;
  readonly u?: string;
  readonly f?: unknown;
  readonly x?: unknown;
  readonly y?: unknown;
  readonly sa?: unknown;
  readonly co?: unknown;
}

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const retention = v.tuple([v.picklist(retentionModes), whole]);
const choice = v.tuple([whole, v.pipe(whole, v.minValue(1), v.maxValue(needMax))]);
// deno-fmt-ignore
const versionSchema = v.tuple([
  v.string(), whole, whole, whole, whole, whole, whole,
  v.nullable(mtime), v.nullable(mode), v.nullish(v.string()), v.nullish(headers),
  v.nullish(v.string()), v.nullish(v.string()),
  v.optional(v.pipe(whole, v.minValue(needMin), v.maxValue(needMax))),
]);

/** The register key of a file name. The name was checked by shared/base/name.ts. */
export function fileKey(name: string): RecordKey {
  return { kind: "file", name };
}

/** Who stored a file's content, whoever has renamed it since. */
export function contentAuthorOf(file: Pick<FileRecord, "by" | "author">): string | undefined {
  return (file.author ?? file.by) || undefined;
}

/** The fields of one version as they are stored. */
export function wireOfFile(file: FileRecord): WireFile {
  const wire: Mutable<WireFile> = {
    c: file.cid,
    s: file.size,
    b: file.blocks,
    k: file.chunkBytes,
    r: file.replicas,
    w: file.writer,
  };
  if (file.need !== undefined) wire.n = file.need;
  if (file.sha256 !== undefined) wire.d = file.sha256;
  if (file.mtime !== undefined) wire.t = file.mtime;
  if (file.mode !== undefined) wire.m = file.mode;
  if (file.etag !== undefined) wire.e = file.etag;
  if (file.headers !== undefined) wire.h = file.headers;
  if (file.writtenAt !== undefined) wire.a = file.writtenAt;
  if (file.versionId !== undefined) wire.i = file.versionId;
  if (file.fileId !== undefined) wire.j = file.fileId;
  if (file.retention) wire.l = [file.retention.mode, file.retention.until];
  if (file.legalHold !== undefined) wire.g = file.legalHold;
  if (file.by !== undefined) wire.u = file.by;
  if (file.author !== undefined) wire.f = file.author;
  if (file.choice) wire.x = [file.choice.despite, file.choice.need];
  if (file.isRenamed) wire.y = true;
  if (file.storedAt !== undefined) wire.sa = file.storedAt;
  if (file.copyOf) wire.co = [file.copyOf.name, file.copyOf.fileId, file.copyOf.targetId];
  return wire;
}

/** The version in stored fields; undefined when they are none. */
export function fileOfWire(read: unknown): FileRecord | undefined {
  if (!isFile(read)) return undefined;
  const { c, s, b, k, r, n, w, d, t, m, e, h, a, i, j, l, g, u, f, x, y, sa, co } = read;
  const file: Mutable<FileRecord> = {
    cid: c,
    size: s,
    blocks: b,
    chunkBytes: k,
    replicas: r,
    writer: w,
  };
  const lock = l === undefined ? undefined : v.parse(retention, l);
  if (n !== undefined) file.need = n;
  if (d !== undefined) file.sha256 = d;
  if (t !== undefined) file.mtime = t;
  if (m !== undefined) file.mode = m;
  if (e !== undefined) file.etag = e;
  if (h !== undefined) file.headers = v.parse(headers, h);
  if (a !== undefined) file.writtenAt = a;
  if (i !== undefined) file.versionId = i;
  if (isText(j, 64)) file.fileId = j;
  if (lock) file.retention = { mode: lock[0], until: lock[1] };
  if (g !== undefined) file.legalHold = g;
  if (isText(u, 64)) file.by = u;
  if (typeof f === "string") file.author = f;
  if (x !== undefined && v.is(choice, x)) file.choice = { despite: x[0], need: x[1] };
  if (y === true) file.isRenamed = true;
  if (isWhole(sa, 0)) file.storedAt = sa;
  if (Array.isArray(co)) {
    file.copyOf = { name: String(co[0]), fileId: String(co[1]), targetId: String(co[2]) };
  }
  return file;
}

/** A list checks a thousand records at once. A schema would take longer than all else. */
function isFile(read: unknown): read is WireFile {
  if (typeof read !== "object" || read === null) return false;
  const { c, s, b, k, r, n, w, d, t, m, e, h, a, i, l, g }: Partial<
    Record<keyof WireFile, unknown>
  > = read;
  return isText(c, 128) && isCid(c) && isWhole(s, 0) && isWhole(b, 1) &&
    isWhole(k, 1, blockBytesMax) && isWhole(r, 1, replicasMax) && isText(w, 256) &&
    (n === undefined || isWhole(n, needMin, needMax)) &&
    (d === undefined || isText(d, 64) && /^[0-9a-f]{64}$/.test(d)) &&
    (t === undefined || isWhole(t, -timeMax, timeMax)) &&
    (m === undefined || isWhole(m, 0, modeMax)) &&
    (e === undefined || isText(e, 64)) && (h === undefined || v.is(headers, h)) &&
    (a === undefined || isWhole(a, 0, timeMax)) && (i === undefined || isText(i, 256)) &&
    (l === undefined || v.is(retention, l)) && (g === undefined || typeof g === "boolean");
}

/** An earlier version as it is stored. */
export function wireOfExpiring(version: ExpiringVersion): readonly unknown[] {
  const { cid, size, blocks, chunkBytes, replicas, writtenAt, replacedAt, mtime, mode } = version;
  const attributes = [mtime ?? null, mode ?? null];
  const { etag = null, by = null, deletedBy = null } = version;
  const { scope, audience, displacedId, endedAt } = version;
  const isPlain = (scope ?? audience ?? displacedId ?? endedAt) === undefined;
  const headers = isPlain ? version.headers ?? null : {
    ...version.headers,
    ...scope !== undefined && { [scopeHeader]: String(scope) },
    ...audience && { [audienceHeader]: [audience.movedAt, ...audience.holders].join(" ") },
    ...displacedId && { [displacedHeader]: displacedId },
    ...endedAt !== undefined && { [currentUntilHeader]: String(endedAt) },
  };
  const users = by === null && deletedBy === null ? [] : [by, deletedBy];
  const labels = version.need !== undefined
    ? [etag, headers, by, deletedBy, version.need]
    : (etag ?? headers ?? by ?? deletedBy) === null
    ? []
    : [etag, headers, ...users];
  return [cid, size, blocks, chunkBytes, replicas, writtenAt, replacedAt, ...attributes, ...labels];
}

/** The earlier version in a stored list; none if the list is damaged. */
export function expiringOfWire(wire: unknown): ExpiringVersion[] {
  const parsed = v.safeParse(versionSchema, wire);
  if (!parsed.success || !isCid(parsed.output[0])) return [];
  const [
    cid,
    size,
    blocks,
    chunkBytes,
    replicas,
    writtenAt,
    replacedAt,
    mtime,
    mode,
    etag,
    headers,
    by,
    deletedBy,
    need,
  ] = parsed.output;
  const {
    [scopeHeader]: scope = "",
    [audienceHeader]: audience,
    [displacedHeader]: displacedId,
    [currentUntilHeader]: endedAt,
    ...labels
  } = headers ?? {};
  return [{
    cid: asCid(cid),
    size,
    blocks,
    chunkBytes,
    replicas,
    writtenAt,
    replacedAt,
    ...knownAttributes({ mtime: mtime ?? undefined, mode: mode ?? undefined }),
    ...(typeof etag === "string" && { etag }),
    ...(headers && { headers: labels }),
    ...(/^\d+$/.test(scope) && { scope: Number(scope) }),
    ...(audience !== undefined && { audience: audienceOfWire(audience) }),
    ...(displacedId && { displacedId }),
    ...(endedAt !== undefined && { endedAt: Number(endedAt) || 0 }),
    ...(by && { by }),
    ...(deletedBy && { deletedBy }),
    ...(need !== undefined && { need }),
  }];
}

function audienceOfWire(text: string): Audience {
  const [movedAt, ...holders] = text.split(" ");
  return { movedAt: Number(movedAt) || 0, holders };
}
