// The objects of an encrypted backup in a bucket of any S3 store. No object is ever written twice.
// So with versioning, the oldest version is the true one, and a later version or a delete marker
// hides nothing. Objects are deleted by their versions, since a marker frees no space.

import { createHash } from "node:crypto";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { type Element, element, parseXml, text, textOf } from "../../../api/http/xml.ts";
import { childrenOf, type S3Ask, type S3Store, statusOf } from "../import/s3_store.ts";
import { lockBucket } from "./bucket_lock.ts";
import {
  type ByteRange,
  goneError,
  type LockWish,
  type ObjectStore,
  type Pace,
  type StoredObject,
  type StoreLock,
} from "./object_store.ts";

/** A place in a store. `prefix` is empty or ends with a slash. */
export interface BucketPlace {
  readonly name: string;
  readonly bucket: string;
  readonly prefix: string;
  readonly pace: Pace | undefined;
}

const dayMs = 86_400_000;
/** The codes that stores have for a quota or a disk that is full. */
const fullCodes = /Quota|StorageFull|InsufficientStorage|cap_exceeded/i;

/** The store below a prefix of a bucket. */
export class BucketStore implements ObjectStore {
  readonly name: string;
  readonly #s3: S3Store;
  readonly #place: BucketPlace;
  readonly #settings = new Map<string, Promise<Element | undefined>>();

  constructor(s3: S3Store, place: BucketPlace) {
    this.name = place.name;
    this.#s3 = s3;
    this.#place = place;
  }

  async list(prefix: string): Promise<readonly StoredObject[]> {
    const { bucket, prefix: top } = this.#place;
    const versioning = await this.#setting("versioning");
    const hasVersions = Boolean(versioning && textOf(versioning, "Status"));
    const objects = new Map<string, StoredObject>();
    let query: S3Ask["query"] = hasVersions ? { versions: "" } : { "list-type": "2" };
    for (;;) {
      const page: Element | undefined = await this.#s3.document({
        bucket,
        query: { ...query, prefix: top + prefix },
      })
        .catch((error) => {
          if (statusOf(error) !== 404) throw this.#failure(error);
          return undefined;
        });
      for (const item of childrenOf(page, "Contents", "Version", "DeleteMarker")) {
        const name = textOf(item, "Key")?.slice(top.length) ?? "";
        objects.set(name, withItem(objects.get(name) ?? { name, bytes: -1, writtenAt: 0 }, item));
      }
      if (page === undefined || textOf(page, "IsTruncated") !== "true") break;
      const next: S3Ask["query"] = {
        "continuation-token": textOf(page, "NextContinuationToken"),
        "key-marker": textOf(page, "NextKeyMarker"),
        "version-id-marker": textOf(page, "NextVersionIdMarker") || undefined,
      };
      // A prune would take what the list lacks for unused.
      if (JSON.stringify({ ...query, ...next }) === JSON.stringify(query)) {
        throw new SkyringError(
          "bad_message",
          `Cannot list ${this.name}: the store does not return the next page`,
        );
      }
      query = { ...query, ...next };
    }
    return [...objects.values()].filter(({ bytes }) => bytes >= 0);
  }

  async read(object: StoredObject, range?: ByteRange): ReturnType<ObjectStore["read"]> {
    const { start, end } = range ?? { start: 0, end: object.bytes };
    const { pace } = this.#place;
    const headers = range && { range: `bytes=${start}-${end - 1}` };
    try {
      const ask = { ...this.#askFor(object), ...headers && { headers }, ...pace && { pace } };
      const answer = await this.#s3.exchange(ask, Math.max(end, object.bytes));
      // A store may ignore the range.
      const bytes = answer.status === 206 ? answer.bytes : answer.bytes.subarray(start, end);
      return { bytes, lockedUntil: lockedUntilIn(answer.headers) };
    } catch (error) {
      if (statusOf(error) === 404) throw goneError(object.name);
      if (statusOf(error) !== 416 && !hasCode(error, "too_large")) throw this.#failure(error);
      throw new SkyringError("unavailable", `${object.name} was changed`);
    }
  }

  async write(name: string, body: Uint8Array): Promise<StoredObject> {
    const { pace } = this.#place;
    const ask = { ...this.#askFor({ name }), ...pace && { pace } };
    const { headers } = await this.#put(ask, body);
    const version = headers["x-amz-version-id"]?.toString();
    const writtenAt = Date.parse(headers.date ?? "") || Date.now();
    const versions = version === undefined ? undefined : [version];
    return { name, bytes: body.length, writtenAt, version, versions };
  }

  async remove({ name, versions }: StoredObject): Promise<boolean> {
    for (const version of versions ?? [undefined]) {
      const ask = this.#askFor({ name, version });
      try {
        await this.#s3.exchange({ ...ask, method: "DELETE" });
      } catch (error) {
        if (statusOf(error) === 404) continue;
        // Stores refuse a locked object with the same words as a key without the right.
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

  async prepare(): Promise<void> {
    const { bucket, prefix } = this.#place;
    try {
      await this.#s3.text({ bucket, query: { "list-type": "2", "max-keys": "1", prefix } });
    } catch (error) {
      if (statusOf(error) !== 404) throw this.#failure(error);
      await this.#s3.text({ method: "PUT", bucket }).catch((cause) => {
        const message = `Cannot use ${this.name}: there is no bucket ${bucket}; create it first`;
        throw new SkyringError("bad_setting", message, { cause });
      });
    }
  }

  lock(wish: LockWish): Promise<StoreLock> {
    return lockBucket(this, wish);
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
    const [rule] = childrenOf(await this.#setting("object-lock"), "Rule");
    return childrenOf(rule, "DefaultRetention")[0];
  }

  /** Undefined if the bucket or the store has none, or the key may not read it. */
  #setting(name: string): Promise<Element | undefined> {
    const read = () =>
      this.#s3.text({ bucket: this.#place.bucket, query: { [name]: "" } }).then(
        parseXml,
        (error) => {
          if ([400, 403, 404, 405, 501].includes(statusOf(error) ?? 0)) return undefined;
          throw this.#failure(error);
        },
      );
    const known = this.#settings.get(name) ?? read();
    this.#settings.set(name, known);
    return known;
  }

  #failure(cause: unknown): unknown {
    const status = statusOf(cause);
    if (status === undefined || !(cause instanceof SkyringError)) return cause;
    const isFull = status === 507 || fullCodes.test(String(cause.data["code"]));
    const code = isFull ? "full" : [401, 403].includes(status) ? "forbidden" : "conflict";
    return new SkyringError(code, cause.message, { cause });
  }
}

/** The versions of a key are listed from the newest to the oldest. */
function withItem(object: StoredObject, item: Element): StoredObject {
  const version = textOf(item, "VersionId");
  const versions = version === undefined ? undefined : [...object.versions ?? [], version];
  if (item.name === "DeleteMarker") return { ...object, versions };
  const writtenAt = Date.parse(textOf(item, "LastModified") ?? "") || 0;
  return { name: object.name, bytes: Number(textOf(item, "Size")), writtenAt, version, versions };
}

function lockedUntilIn(headers: Readonly<Record<string, unknown>>): number {
  if (headers["x-amz-object-lock-legal-hold"] === "ON") return Infinity;
  return Date.parse(String(headers["x-amz-object-lock-retain-until-date"])) || 0;
}
