// An S3 store in memory that imitates how cloud providers differ. It follows their documentation
// and their users' reports; none of this was recorded from a real provider.

import { Buffer } from "node:buffer";
import { signedHeaders } from "../../server/transfer/s3/signed_headers.ts";
import type { TestedBucket } from "./backup_conformance.ts";

export type Provider =
  | "Amazon S3"
  | "Backblaze B2"
  | "Cloudflare R2"
  | "Google Cloud Storage"
  | "Google Cloud Storage without versioning";

/** A mock, and the conditions that a test can switch on. */
export interface CloudMock extends TestedBucket, AsyncDisposable {
  readonly state: {
    isFull: boolean;
    /** Packs are in Glacier. */
    isArchived: boolean;
    /** The host name is the bucket, so each path is a key. */
    isBucketHost: boolean;
    /** The session token that each request needs. */
    token: string | null;
    /** Refuses every request with this code. */
    refusal: string | undefined;
  };
}

interface Version {
  readonly key: string;
  readonly id: number;
  readonly at: string;
  /** Undefined for a delete marker. */
  readonly bytes: Uint8Array<ArrayBuffer> | undefined;
}

const pageItems = 2;
const secret = "the-secret";
const xml = (name: string, ...inner: unknown[]) => `<${name}>${inner.join("")}</${name}>`;
const refuse = (status: number, code: string, message = "") =>
  new Response(xml("Error", xml("Code", code), xml("Message", message)), { status });

/** Starts a mock on loopback. Its restricted key may only get, put, delete and list. */
export function startCloudMock(provider: Provider): CloudMock {
  const bucket = new Bucket(provider);
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => undefined };
  const server = Deno.serve(
    options,
    async (request) => bucket.answer(request, await request.bytes()),
  );
  const outcome = provider === "Cloudflare R2" || provider.startsWith("Google")
    ? { code: 0, says: /pruned 1 run.*kept 1 more run.*another access key/s }
    : {
      code: 0,
      warns: true,
      says: /lacks s3:GetBucketObjectLockConf.*s3:ListBucketVersions.*pruned/s,
    };
  return {
    url: `http://127.0.0.1:${server.addr.port}/bucket`,
    key: { id: "full", secret },
    restricted: { id: "plain", secret, ...outcome },
    state: bucket.state,
    storedBytes: () =>
      Promise.resolve(bucket.versions.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)),
    setFull: (isFull) => Promise.resolve(bucket.state.isFull = isFull),
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

class Bucket {
  readonly state: CloudMock["state"] = {
    isFull: false,
    isArchived: false,
    isBucketHost: false,
    token: null,
    refusal: undefined,
  };
  /** The oldest first. */
  versions: Version[] = [];
  readonly #provider: Provider;
  readonly #isR2: boolean;
  readonly #isGoogle: boolean;
  readonly #hasVersioning: boolean;
  #lastId = 0;

  constructor(provider: Provider) {
    this.#provider = provider;
    this.#isR2 = provider === "Cloudflare R2";
    this.#isGoogle = provider.startsWith("Google");
    this.#hasVersioning = !this.#isR2 && !provider.endsWith("without versioning");
  }

  answer(request: Request, body: Uint8Array<ArrayBuffer>): Response {
    const { pathname, searchParams: query } = new URL(request.url);
    const { refusal, token, isBucketHost } = this.state;
    const asks = (...names: string[]) => names.some((name) => query.has(name));
    if (refusal !== undefined) return refuse(403, refusal);
    if (!isSigned(request)) return refuse(403, "SignatureDoesNotMatch");
    if (request.headers.get("x-amz-security-token") !== token) return refuse(400, "ExpiredToken");
    if (this.#isR2 && asks("versions", "versionId")) return refuse(501, "NotImplemented");
    const isPlain = request.headers.get("authorization")?.includes("Credential=plain/");
    // Google has no separate permissions for the versions of objects.
    const asksVersions = !this.#isGoogle && asks("versions", "versionId");
    if (isPlain && (asksVersions || asks("versioning", "object-lock"))) {
      return refuse(403, "AccessDenied", "Access Denied");
    }
    const key = pathname.split("/").slice(isBucketHost ? 1 : 2).join("/");
    if (key !== "") return this.#answerObject(request, { key, query, body });
    if (asks("object-lock")) return refuse(404, "ObjectLockConfigurationNotFoundError");
    if (!asks("versioning")) return new Response(this.#list(query));
    const status = this.#hasVersioning ? xml("Status", "Enabled") : "";
    return new Response(xml("VersioningConfiguration", status));
  }

  #answerObject(
    { method, headers }: Request,
    { key, query, body }: { key: string; query: URLSearchParams; body: Uint8Array<ArrayBuffer> },
  ): Response {
    const id = query.get(this.#isGoogle ? "generation" : "versionId");
    const isNamed = (one: Version) => one.key === key && (id === null || `${one.id}` === id);
    if (method === "PUT" && this.state.isFull) {
      return this.#provider === "Backblaze B2"
        ? refuse(403, "AccessDenied", "Cannot upload files, storage cap exceeded.")
        : refuse(403, "QuotaExceeded");
    }
    const header = this.#isGoogle ? "x-goog-generation" : "x-amz-version-id";
    if (method === "PUT" || method === "DELETE") {
      const removes = !this.#hasVersioning || id !== null;
      if (removes) this.versions = this.versions.filter((one) => !isNamed(one));
      if (method === "PUT" || !removes) {
        const bytes = method === "PUT" ? body : undefined;
        this.versions.push({ key, id: ++this.#lastId, at: new Date().toISOString(), bytes });
      }
      return new Response(null, { headers: { [header]: `${this.#lastId}` } });
    }
    const { bytes, id: found } = this.versions.findLast(isNamed) ?? {};
    if (bytes === undefined) return refuse(404, "NoSuchKey");
    if (this.state.isArchived && key.includes("packs/")) return refuse(403, "InvalidObjectState");
    const [, from, to] = /(\d+)-(\d+)/.exec(headers.get("range") ?? "") ?? [];
    if (from === undefined) return new Response(bytes, { headers: { [header]: `${found}` } });
    return new Response(bytes.slice(Number(from), Number(to) + 1), { status: 206 });
  }

  /** Its markers are positions in the list. */
  #list(query: URLSearchParams): string {
    const isCurrent = (one: Version) =>
      this.versions.findLast(({ key }) => key === one.key) === one;
    const hasVersions = query.has("versions");
    const [parameter, marker] = !hasVersions
      ? ["continuation-token", "NextContinuationToken"]
      : this.#isGoogle
      ? ["marker", "NextMarker"]
      : ["key-marker", "NextKeyMarker"];
    const all = (this.#isGoogle ? this.versions : this.versions.toReversed())
      .filter((one) => one.key.startsWith(query.get("prefix") ?? ""))
      .filter((one) => hasVersions || (isCurrent(one) && one.bytes !== undefined))
      .toSorted((one, other) => one.key.localeCompare(other.key));
    const start = Number(query.get(parameter));
    const items = all.slice(start, start + pageItems).map((one) =>
      xml(
        !hasVersions ? "Contents" : one.bytes ? "Version" : "DeleteMarker",
        xml("Key", one.key) + xml("LastModified", one.at) + xml("Size", one.bytes?.length),
        hasVersions ? xml(this.#isGoogle ? "Generation" : "VersionId", one.id) : "",
        hasVersions ? xml("IsLatest", isCurrent(one)) : "",
      )
    );
    const isMore = start + pageItems < all.length;
    const next = isMore ? xml(marker, start + pageItems) : "";
    return xml("ListBucketResult", xml("IsTruncated", isMore), next, ...items);
  }
}

/** Whether the request was signed with the secret. Real stores check the signer itself. */
function isSigned({ url, method, headers }: Request): boolean {
  const { origin, pathname: path, search } = new URL(url);
  const given = headers.get("authorization") ?? "";
  const [, id = "", names = ""] = /Credential=(\w+).*SignedHeaders=([^,]+)/.exec(given) ?? [];
  const more = Object.fromEntries(names.split(";").map((name) => [name, headers.get(name) ?? ""]));
  const body = more["x-amz-content-sha256"] === "UNSIGNED-PAYLOAD" ? Buffer.alloc(0) : "";
  const now = Date.parse(
    (more["x-amz-date"] ?? "").replace(/(....)(..)(..T..)(..)/, "$1-$2-$3:$4:"),
  );
  const request = { method, path, search: search.slice(1), body, more, now };
  return signedHeaders({ origin, id, secret, region: "us-east-1" }, request).authorization ===
    given;
}
