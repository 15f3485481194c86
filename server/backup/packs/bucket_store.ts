// The objects of an encrypted backup in a bucket of any S3 store. No object is ever written twice.
// So with versioning, the oldest version is the true one, and a later version or a delete marker
// hides nothing. Objects are deleted by their versions, since a marker frees no space.
//
// An ID in the answer to a PUT does not prove versioning: Cloudflare R2 sends one, and then rejects
// every request that uses it. Google numbers generations even in a bucket without versioning.

import { createHash } from "node:crypto";
import { type ErrorCode, hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { childrenOf, type Element, element, parseXml, text, textOf } from "../../api/http/xml.ts";
import { type S3Ask, type S3Store, versionIn } from "../../transfer/s3/s3_store.ts";
import { type RefusalCause, refusalCauseOf, statusOf } from "../../transfer/s3/store_errors.ts";
import { lockBucket } from "./bucket_lock.ts";
import {
  type BlindSpots,
  type ByteRange,
  goneError,
  type LockWish,
  type ObjectStore,
  type StoredObject,
  type StoreLock,
  type WriteOptions,
} from "./object_store.ts";
import type { Pace } from "../../platform/work/pace.ts";

/** A place in a store. `prefix` is empty or ends with a slash. */
export interface BucketPlace {
  readonly name: string;
  readonly bucket: string;
  readonly prefix: string;
  readonly pace: Pace | undefined;
  /** The folder for the local lock file, if the system's temporary folder cannot be used. */
  readonly lockFolder?: string | undefined;
}

const dayMs = 86_400_000;
const errorCodes: Readonly<Partial<Record<RefusalCause, ErrorCode>>> = {
  full: "full",
  denied: "forbidden",
  credentials: "forbidden",
  token: "forbidden",
  account: "forbidden",
  bucket_in_host: "bad_setting",
};

/** A setting of a bucket; undefined if the bucket or the store has none. */
type Setting = Element | "denied" | undefined;

/** `hidden`: the key may not list versions, and the bucket has some or does not tell. */
type Versioning = "listed" | "hidden" | "none";

/** An item of a listing. It needs far less memory than its XML element. */
interface ListedVersion extends Omit<StoredObject, "name" | "versions"> {
  readonly key: string;
  readonly generation: number;
  readonly isMarker: boolean;
  readonly isLatest: boolean;
}

/** The store below a prefix of a bucket. */
export class BucketStore implements ObjectStore {
  readonly name: string;
  readonly #s3: S3Store;
  readonly #place: BucketPlace;
  readonly #settings = new Map<string, Promise<Setting>>();
  #versioning: Promise<Versioning> | undefined;
  #takesVersionIds: Promise<boolean> | undefined;
  /** The last object to which the store gave a version ID. */
  #versioned: Pick<StoredObject, "name" | "version"> | undefined;

  constructor(s3: S3Store, place: BucketPlace) {
    this.name = place.name;
    this.#s3 = s3;
    this.#place = place;
  }

  get poolMark(): string | undefined {
    return this.#s3.poolMark;
  }

  get keyId(): string {
    return this.#s3.keyId;
  }

  async *list(prefix: string): AsyncGenerator<readonly StoredObject[]> {
    const { bucket, prefix: top } = this.#place;
    const kind = await this.#versions() === "listed" ? { versions: "" } : { "list-type": "2" };
    const pages = this.#s3.pages({ bucket, query: { ...kind, prefix: top + prefix } });
    // The versions of a name can continue on the next page, so each page waits for that one.
    let held = new Map<string, ListedVersion[]>();
    try {
      for await (const page of pages) {
        const listed = childrenOf(page, "Contents", "Version", "DeleteMarker").map(versionOf);
        const next = Map.groupBy(listed, ({ key }) => key.slice(top.length));
        if (next.size === 0) continue;
        held.forEach((items, name) => {
          if (!next.has(name)) return;
          next.set(name, items.concat(next.get(name) ?? []));
          held.delete(name);
        });
        yield objectsOf(held);
        held = next;
      }
    } catch (error) {
      if (held.size > 0 || !isNoBucket(error)) throw this.#failure(error);
    }
    yield objectsOf(held);
  }

  async read(object: StoredObject, range?: ByteRange): ReturnType<ObjectStore["read"]> {
    const { start, end } = range ?? { start: 0, end: object.bytes };
    const { pace } = this.#place;
    const headers = range && { range: `bytes=${start}-${end - 1}` };
    try {
      const ask = { ...this.#askFor(object), ...headers && { headers }, ...pace && { pace } };
      const answer = await this.#s3.exchange(ask, Math.max(end, object.bytes));
      // A full bucket accepts no write that would reveal its versioning.
      this.#noteVersion(object.name, answer.headers);
      // A store may ignore the range.
      const bytes = answer.status === 206 ? answer.bytes : answer.bytes.subarray(start, end);
      return { bytes, lockedUntil: lockedUntilIn(answer.headers) };
    } catch (error) {
      if (statusOf(error) === 404) throw goneError(object.name);
      if (statusOf(error) !== 416 && !hasCode(error, "too_large")) throw this.#failure(error);
      throw new SkyringError("unavailable", `${object.name} was modified`);
    }
  }

  async write(
    name: string,
    body: Uint8Array,
    { onSent }: WriteOptions = {},
  ): Promise<StoredObject> {
    const limit = this.#place.pace;
    const pace = limit && ((bytes: number) => limit(bytes).then(() => onSent?.(bytes)));
    const ask = { ...this.#askFor({ name }), ...pace && { pace } };
    const { headers } = await this.#put(ask, body);
    const version = (headers["x-goog-generation"] ?? headers["x-amz-version-id"])?.toString();
    const writtenAt = Date.parse(headers.date ?? "") || Date.now();
    const object = { name, bytes: body.length, writtenAt, tag: tagOf(headers.etag) };
    if (version === undefined || version === "null") return object;
    this.#noteVersion(name, headers);
    return await this.#versions() === "listed" ? { ...object, versions: [version] } : object;
  }

  async remove({ name, versions }: StoredObject): Promise<boolean> {
    // Without versioning, the only version is called "null", and needs no further permission.
    const isPlain = versions === undefined ||
      versions.join() === "null" && await this.#setting("versioning") === "denied" &&
        this.#versioned === undefined;
    for (const version of isPlain ? [undefined] : versions) {
      const ask = this.#askFor({ name, version });
      try {
        const { headers } = await this.#s3.exchange({ ...ask, method: "DELETE" });
        if (headers["x-amz-delete-marker"] === "true") this.#noteVersion(name, headers);
      } catch (error) {
        if (statusOf(error) === 404) continue;
        if (refusalCauseOf(error) === "locked") return false;
        // Some stores refuse a locked object with the same words as a key without permission.
        const head = await this.#s3.exchange({ ...ask, method: "HEAD" }).catch(() => undefined);
        if (head !== undefined && lockedUntilIn(head.headers) > Date.now() - 60_000) return false;
        throw this.#failure(error);
      }
    }
    return true;
  }

  async retentionMs(): Promise<number> {
    const rule = await this.#retention();
    const count = (unit: string) => Number(rule && textOf(rule, unit)) || 0;
    return (count("Days") + 365 * count("Years")) * dayMs;
  }

  async retain(object: StoredObject, until: number): Promise<void> {
    const rule = await this.#retention();
    const mode = text("Mode", (rule && textOf(rule, "Mode")) ?? "");
    const date = text("RetainUntilDate", new Date(until).toISOString().replace(/\.\d+/, ""));
    const ask = this.#askFor(object);
    const query = { ...ask.query, retention: "" };
    await this.#put({ ...ask, query }, element("Retention", mode + date));
  }

  async blindSpots(): Promise<BlindSpots> {
    const versions = await this.#versions();
    const objectLock = versions !== "none" && await this.#setting("object-lock") === "denied";
    const isBlind = (versions === "hidden" || objectLock) && await this.#hasVersioning();
    return { versions: isBlind && versions === "hidden", objectLock: isBlind && objectLock };
  }

  async prepare(): Promise<void> {
    const { bucket, prefix } = this.#place;
    try {
      await this.#s3.text({ bucket, query: { "list-type": "2", "max-keys": "1", prefix } });
    } catch (error) {
      if (!isNoBucket(error)) throw this.#failure(error);
      await this.#s3.text({ method: "PUT", bucket }).catch((cause) => {
        const message = `Cannot use ${this.name}: there is no bucket ${bucket}; create it first`;
        throw new SkyringError("bad_setting", message, { cause });
      });
    }
  }

  lock(wish: LockWish): Promise<StoreLock> {
    return lockBucket(this, { ...wish, folder: this.#place.lockFolder });
  }

  #noteVersion(name: string, headers: Readonly<Record<string, unknown>>): void {
    const version = headers["x-amz-version-id"];
    if (typeof version !== "string" || version === "null" || "x-goog-generation" in headers) return;
    this.#versioned = { name, version };
  }

  #askFor({ name, version }: Pick<StoredObject, "name" | "version">): S3Ask {
    const { bucket, prefix } = this.#place;
    return { bucket, key: prefix + name, query: { versionId: version } };
  }

  /** A bucket with object lock takes nothing without a checksum. */
  #put(ask: S3Ask, body: string | Uint8Array): ReturnType<S3Store["exchange"]> {
    const headers = { "content-md5": createHash("md5").update(body).digest("base64") };
    return this.#s3.exchange({ ...ask, method: "PUT", headers, body }).catch((error) => {
      throw this.#failure(error);
    });
  }

  async #retention(): Promise<Element | undefined> {
    const setting = await this.#setting("object-lock");
    const [rule] = childrenOf(setting === "denied" ? undefined : setting, "Rule");
    return childrenOf(rule, "DefaultRetention")[0];
  }

  #versions(): Promise<Versioning> {
    const { bucket, prefix } = this.#place;
    return this.#versioning ??= this.#setting("versioning").then(async (setting) => {
      if (setting !== "denied" && !(setting && textOf(setting, "Status"))) return "none";
      const query = { versions: "", "max-keys": "1", prefix };
      const page = await this.#optional(this.#s3.document({ bucket, query }));
      return page === "denied" ? "hidden" : page === undefined ? "none" : "listed";
    });
  }

  /** If the key may not read the setting, only a version ID that works reveals it. */
  async #hasVersioning(): Promise<boolean> {
    const setting = await this.#setting("versioning");
    if (setting !== "denied") return await this.#versions() !== "none";
    if (this.#versioned === undefined) return false;
    const ask = { ...this.#askFor(this.#versioned), method: "HEAD" } as const;
    return await (this.#takesVersionIds ??= this.#s3.exchange(ask)
      .then(() => true, (error) => refusalCauseOf(error) !== "unsupported"));
  }

  #setting(name: string): Promise<Setting> {
    const ask = { bucket: this.#place.bucket, query: { [name]: "" } };
    const known = this.#settings.get(name) ?? this.#optional(this.#s3.text(ask).then(parseXml));
    this.#settings.set(name, known);
    return known;
  }

  /** The answer to a request that a store need not know, and a key need not be allowed. */
  #optional(asked: Promise<Element | undefined>): Promise<Setting> {
    return asked.catch((error) => {
      const [cause, status] = [refusalCauseOf(error), statusOf(error)];
      // Backblaze answers 401 to a valid key that lacks a capability. A wrong key fails later.
      if (cause === "denied" || status === 401) return "denied";
      if (cause === "unsupported" || status === 400 || status === 404) return undefined;
      throw this.#failure(error);
    });
  }

  #failure(cause: unknown): unknown {
    if (statusOf(cause) === undefined || !(cause instanceof SkyringError)) return cause;
    const code = errorCodes[refusalCauseOf(cause) ?? "other"] ?? "conflict";
    return new SkyringError(code, cause.message, { cause });
  }
}

function isNoBucket(error: unknown): boolean {
  return statusOf(error) === 404 && refusalCauseOf(error) !== "bucket_in_host";
}

function tagOf(etag: string | undefined): string | undefined {
  return etag?.replaceAll('"', "") || undefined;
}

function versionOf(item: Element): ListedVersion {
  return {
    key: textOf(item, "Key") ?? "",
    bytes: Number(textOf(item, "Size")),
    writtenAt: Date.parse(textOf(item, "LastModified") ?? "") || 0,
    tag: tagOf(textOf(item, "ETag")),
    version: versionIn(item),
    generation: Number(textOf(item, "Generation") ?? 0),
    isMarker: item.name === "DeleteMarker",
    isLatest: textOf(item, "IsLatest") !== "false",
  };
}

function objectsOf(itemsByName: ReadonlyMap<string, readonly ListedVersion[]>): StoredObject[] {
  return Array.from(itemsByName, ([name, items]) => objectOf(name, items))
    .filter((object) => object !== undefined);
}

/** An object from its items in a list; undefined if it has only delete markers. */
function objectOf(name: string, listed: readonly ListedVersion[]): StoredObject | undefined {
  // S3 lists the newest version first. Google's generations grow with time.
  const items = listed.toSorted((one, other) => other.generation - one.generation);
  const oldest = items.findLast(({ isMarker }) => !isMarker);
  if (oldest === undefined) return undefined;
  const object = { name, bytes: oldest.bytes, writtenAt: oldest.writtenAt, tag: oldest.tag };
  const versions = items.map(({ version }) => version).filter((id) => id !== undefined);
  if (versions.length === 0) return object;
  // Naming a version takes a further permission, so a read does that only if it must.
  const isCurrent = items.length === 1 && oldest.isLatest;
  return { ...object, versions, version: isCurrent ? undefined : oldest.version };
}

function lockedUntilIn(headers: Readonly<Record<string, unknown>>): number {
  if (headers["x-amz-object-lock-legal-hold"] === "ON") return Infinity;
  return Date.parse(String(headers["x-amz-object-lock-retain-until-date"])) || 0;
}
