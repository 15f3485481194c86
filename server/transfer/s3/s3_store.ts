// A small client of an S3 store, for `import` and `backup`. It uses node:http, since fetch() would
// unpack objects that have a Content-Encoding, and would change keys with `..` in them.

import { Buffer } from "node:buffer";
import {
  type Agent,
  type ClientRequest,
  type IncomingMessage,
  request as plainRequest,
} from "node:http";
import { request as tlsRequest } from "node:https";
import { poolMarkHeader } from "../../../shared/api/pool_mark.ts";
import { backoffMs } from "../../../shared/base/backoff.ts";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { childrenOf, type Element, parseXml, textOf } from "../../api/http/xml.ts";
import { type S3Login, signedHeaders } from "./signed_headers.ts";
import { refusalError } from "./store_errors.ts";
import { agentFor, type Environment } from "./store_proxy.ts";
import { addBackpressure } from "../../platform/net/sockets/tls_backpressure.ts";

/** One request. Without a bucket it goes to the store itself. */
export interface S3Ask {
  readonly method?: "GET" | "HEAD" | "PUT" | "DELETE";
  readonly bucket?: string;
  readonly key?: string;
  /** Names without a value are left out. */
  readonly query?: Readonly<Record<string, string | undefined>>;
  /** With names in lower case. They are signed. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Bytes are not hashed for the signature, so they should come with a Content-MD5. */
  readonly body?: string | Uint8Array;
  /** Waits until so many more bytes may be sent or read. */
  readonly pace?: (bytes: number) => Promise<void>;
}

/** A successful answer, read to its end. */
export interface S3Answer {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly bytes: Uint8Array;
}

/** An object on its way. The caller calls `close`, whether it read the bytes or not. */
export interface Download {
  readonly headers: IncomingMessage["headers"];
  readonly bytes: AsyncIterable<Uint8Array>;
  readonly close: () => void;
}

/** Where the requests for a bucket go. */
type Site = Pick<S3Login, "origin" | "region">;

/** How long a store may be silent. */
const quietMs = 120_000;
const documentBytesMax = 16 * 2 ** 20;
/** A body with a pace goes in small pieces, so that it never fills the line for long. */
const pacedBytes = 32 * 1024;
const pieceBytes = 2 ** 20;
/** Each pause is about twice as long as the one before. Together they take half a minute. */
const triesMax = 10;
const backoff = { firstMs: 60, maxMs: Infinity };
const redirectsMax = 3;
/** The element of a page that continues a list, and the parameter that takes its value. */
const markers = {
  NextContinuationToken: "continuation-token",
  NextKeyMarker: "key-marker",
  NextVersionIdMarker: "version-id-marker",
  // Google lists versions in a form of its own, in which they are called generations.
  NextMarker: "marker",
  NextGenerationMarker: "generation-marker",
} as const;
/** Errors of the network that mean a wrong address, as long as the store has never answered. */
const wrongAddress = /ECONNREFUSED|ENOTFOUND|refused|lookup|certificate/i;

/**
 * Every request is repeated while the store is busy or the line drops it, so it must be safe to
 * send twice. Methods throw SkyringError: `unreachable`, or as refusalError().
 */
export class S3Store {
  readonly #login: S3Login;
  readonly #signal: AbortSignal;
  readonly #environment: Environment;
  readonly #sites = new Map<string | undefined, Site>();
  readonly #agents = new Map<string, Agent | undefined>();
  #hasAnswered = false;
  #hasGenerations = false;
  #poolMark: string | undefined;

  constructor(login: S3Login, signal: AbortSignal, environment: Environment = Deno.env.get) {
    this.#environment = environment;
    this.#login = login;
    this.#signal = signal;
  }

  /** The mark of the Skyring pool that has answered a request for a bucket, even with an error. */
  get poolMark(): string | undefined {
    return this.#poolMark;
  }

  /** The ID of the access key that signs the requests. */
  get keyId(): string {
    return this.#login.id;
  }

  /** The text of a successful answer. */
  text(ask: S3Ask): Promise<string> {
    return this.#retry(async () => await this.#textOf(await this.#open(ask)));
  }

  /** A successful answer. @throws {SkyringError} also too_large, above `bytesMax` */
  exchange(ask: S3Ask, bytesMax = documentBytesMax): Promise<S3Answer> {
    return this.#retry(async () => {
      const answer = await this.#open(ask);
      const bytes = await this.#allOf(answer, { bytesMax, pace: ask.pace });
      return { status: answer.statusCode ?? 0, headers: answer.headers, bytes };
    });
  }

  /** The XML of a successful answer. */
  async document(ask: S3Ask): Promise<Element> {
    const root = parseXml(await this.text(ask));
    if (root !== undefined) return root;
    throw new SkyringError(
      "bad_message",
      `Cannot read ${this.#login.origin}: it is not an S3 endpoint`,
    );
  }

  /** The pages of a list of objects or versions. @throws {SkyringError} also bad_message */
  async *pages(ask: S3Ask): AsyncGenerator<Element> {
    for (let query = ask.query ?? {};;) {
      const page = await this.document({ ...ask, query });
      this.#hasGenerations ||= childrenOf(page, "Version")
        .some((item) => textOf(item, "Generation") && !textOf(item, "VersionId"));
      yield page;
      if (textOf(page, "IsTruncated") !== "true") return;
      const next = Object.entries(markers).flatMap(([name, parameter]) => {
        const value = childrenOf(page, name)[0]?.text;
        const isKey = name === "NextKeyMarker" || name === "NextMarker";
        return value ? [[parameter, isKey ? keyIn(page, value) : value] as const] : [];
      });
      // A prune would take what the list lacks for unused.
      if (next.every(([parameter, value]) => query[parameter] === value)) {
        const text =
          `Cannot list ${ask.bucket}: the S3 store did not return the next page of results`;
        throw new SkyringError("bad_message", text);
      }
      // A store may give both, and accepts only the token.
      const isByToken = next[0]?.[0] === "continuation-token";
      query = { ...ask.query, ...Object.fromEntries(isByToken ? next.slice(0, 1) : next) };
    }
  }

  /** Reads a whole object. After a break, its bytes go on where they ended. */
  async download(ask: S3Ask): Promise<Download> {
    let answer = await this.#retry(() => this.#open(ask));
    const { headers } = answer;
    const resume = async (at: number) => {
      const rest = { range: `bytes=${at}-`, ...(headers.etag && { "if-match": headers.etag }) };
      const again = { ...ask, headers: { ...ask.headers, ...rest } };
      return answer = await this.#retry(() => this.#open(again));
    };
    return { headers, bytes: this.#resumed(answer, resume), close: () => answer.destroy() };
  }

  async *#resumed(
    first: IncomingMessage,
    resume: (at: number) => Promise<IncomingMessage>,
  ): AsyncGenerator<Uint8Array> {
    const length = Number(first.headers["content-length"]);
    for (let [answer, given, tries] = [first, 0, 1];; answer = await resume(given)) {
      // A store may ignore the range, and send all again.
      let at = answer.statusCode === 206 ? given : 0;
      try {
        for await (const piece of this.#bytesOf(answer)) {
          const fresh = piece.subarray(Math.max(0, given - at));
          at += piece.length;
          if (fresh.length === 0) continue;
          [given, tries] = [at, 1];
          yield fresh;
        }
        return;
      } catch (error) {
        if (given === length) return;
        await this.#pauseAfter(error, tries++);
      }
    }
  }

  async #retry<T>(work: () => Promise<T>): Promise<T> {
    for (let tries = 1;; tries++) {
      try {
        return await work();
      } catch (error) {
        await this.#pauseAfter(error, tries);
      }
    }
  }

  /** Waits before the next try. @throws the error, if there is to be none */
  async #pauseAfter(error: unknown, tries: number): Promise<void> {
    if (!(error instanceof SkyringError && error.retriable) || tries >= triesMax) throw error;
    if (!this.#hasAnswered && wrongAddress.test(messageOf(error.cause))) throw error;
    const pauseMs = backoffMs(tries - 1, backoff) * (0.5 + Math.random());
    await waitFor(pauseMs, this.#signal);
    this.#signal.throwIfAborted();
  }

  /** One try, in the region of the bucket. The caller reads or destroys the answer. */
  async #open(ask: S3Ask): Promise<IncomingMessage> {
    for (let redirects = 0;; redirects++) {
      const site = this.#sites.get(ask.bucket) ?? this.#sites.get(undefined) ?? this.#login;
      const answer = await this.#send(ask, site);
      this.#hasAnswered = true;
      this.#poolMark = answer.headers[poolMarkHeader]?.toString() ?? this.#poolMark;
      const status = answer.statusCode ?? 0;
      if (status < 300) return answer;
      const error = parseXml(await this.#textOf(answer));
      const next = siteNamedIn(answer, { error, site, bucket: ask.bucket });
      if (
        redirects < redirectsMax && (next.origin !== site.origin || next.region !== site.region)
      ) {
        this.#sites.set(ask.bucket, next);
        continue;
      }
      throw refusalError({
        origin: site.origin,
        server: answer.headers["server"]?.toString(),
        status,
        code: error && textOf(error, "Code"),
        message: error && textOf(error, "Message"),
        skewMs: Date.parse(answer.headers.date ?? "") - Date.now(),
        isOfBucket: ask.bucket !== undefined && ask.key === undefined,
        permission: permissionFor(ask),
      });
    }
  }

  async *#bytesOf(answer: IncomingMessage): AsyncGenerator<Uint8Array> {
    try {
      yield* answer;
    } catch (cause) {
      throw this.#unreachable(cause);
    }
  }

  async #textOf(answer: IncomingMessage): Promise<string> {
    return (await this.#allOf(answer, { bytesMax: documentBytesMax, pace: undefined })).toString();
  }

  async #allOf(
    answer: IncomingMessage,
    { bytesMax, pace }: { readonly bytesMax: number; readonly pace: S3Ask["pace"] },
  ): Promise<Buffer> {
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    for await (const piece of this.#bytesOf(answer)) {
      pieces.push(piece);
      await pace?.(piece.length);
      if ((bytes += piece.length) <= bytesMax) continue;
      throw new SkyringError(
        "too_large",
        `Cannot read ${this.#login.origin}: its response is too long`,
      );
    }
    return Buffer.concat(pieces);
  }

  #send(ask: S3Ask, { origin, region }: Site): Promise<IncomingMessage> {
    const { method = "GET", bucket, key, body = "" } = ask;
    const { versionId, ...others } = ask.query ?? {};
    const query = { ...others, [this.#hasGenerations ? "generation" : "versionId"]: versionId };
    const url = new URL(origin);
    if (!this.#agents.has(origin)) this.#agents.set(origin, agentFor(url, this.#environment));
    const agent = this.#agents.get(origin);
    const path = `/${[bucket, key].filter((part) => part !== undefined).join("/")}`
      .split("/").map(escaped).join("/");
    const search = Object.entries(query).sort(([one], [other]) => one < other ? -1 : 1)
      .flatMap(([name, value]) => value === undefined ? [] : `${name}=${escaped(value)}`).join("&");
    const login = { ...this.#login, origin, region };
    const request = { method, path, search, body, more: ask.headers, now: Date.now() };
    const headers = signedHeaders(login, request);
    const send = url.protocol === "https:" ? tlsRequest : plainRequest;
    const target = search === "" ? path : `${path}?${search}`;
    return new Promise((resolve, reject) => {
      const options = { method, path: target, headers, agent, signal: this.#signal };
      const sent = send(url, options, (answer) => {
        addBackpressure(answer.socket);
        resolve(answer);
      });
      sent.setTimeout(quietMs, () => sent.destroy(new Error("it stopped responding")));
      sent.on("error", (cause) => reject(this.#unreachable(cause)));
      if (method !== "PUT") sent.end();
      else if (typeof body === "string") sent.end(body);
      else sendInPieces(sent, { body, pace: ask.pace }).catch((error) => sent.destroy(error));
    });
  }

  #unreachable(cause: unknown): unknown {
    if (this.#signal.aborted) return this.#signal.reason;
    const lacksTls = /InvalidContentType/.test(messageOf(cause));
    const why = lacksTls ? "it does not support TLS; try http://" : messageOf(cause);
    const text = `Cannot reach ${this.#login.origin}: ${why}`;
    return new SkyringError("unreachable", text, {
      cause,
      retriable: !lacksTls || this.#hasAnswered,
    });
  }
}

/** One write would copy the whole body. It stops at an early answer, which is a refusal. */
async function sendInPieces(
  sent: ClientRequest,
  { body, pace }: { readonly body: Uint8Array; readonly pace: S3Ask["pace"] },
): Promise<void> {
  const step = pace === undefined ? pieceBytes : pacedBytes;
  const closed = new Promise((resolve) => sent.once("close", resolve));
  let isAnswered = false;
  sent.once("response", (answer) => {
    isAnswered = true;
    answer.once("close", () => sent.writableEnded || sent.destroy());
  });
  for (let at = 0; at < body.length; at += step) {
    const piece = body.subarray(at, at + step);
    await pace?.(piece.length);
    if (isAnswered || sent.destroyed) return;
    await Promise.race([new Promise((resolve) => sent.write(piece, resolve)), closed]);
  }
  sent.end();
}

/** A key as a page of a list gives it, without the page's encoding. */
export function keyIn(page: Element, text: string): string {
  const isEncoded = textOf(page, "EncodingType") === "url";
  return isEncoded ? decodeURIComponent(text.replaceAll("+", " ")) : text;
}

/** The ID of an item in a list of versions. */
export function versionIn(item: Element): string | undefined {
  return textOf(item, "VersionId") || (item.name === "Version" && textOf(item, "Generation")) ||
    undefined;
}

/** Where a refusal says that a bucket is. It is `site` again if the refusal has another reason. */
function siteNamedIn(
  { statusCode = 0, headers }: IncomingMessage,
  { error, site, bucket }: {
    readonly error: Element | undefined;
    readonly site: Site;
    readonly bucket: string | undefined;
  },
): Site {
  if (statusCode > 400) return site;
  const [named, endpoint] = ["Region", "Endpoint"].map((name) => error && textOf(error, name));
  const told = String(headers["x-amz-bucket-region"] ?? named ?? "");
  const region = /^[\w-]+$/.test(told) ? told : site.region;
  const { protocol, hostname } = new URL(site.origin);
  if (region !== site.region && hostname.endsWith(".amazonaws.com")) {
    return { origin: `${protocol}//s3.${region}.amazonaws.com`, region };
  }
  const host = statusCode === 400 ? undefined : endpoint ?? URL.parse(headers.location ?? "")?.host;
  // The bucket stays in the path, and a redirect never leaves TLS.
  const bare = host?.startsWith(`${bucket}.`) ? host.slice(`${bucket}.`.length) : host;
  return { origin: (bare && URL.parse(`${protocol}//${bare}`)?.origin) || site.origin, region };
}

/** The action that a policy must allow. Source: Amazon S3 User Guide, "Required permissions" */
function permissionFor({ method = "GET", bucket, key, query = {} }: S3Ask): string {
  const has = (name: string) => query[name] !== undefined;
  const verb = { GET: "Get", HEAD: "Get", PUT: "Put", DELETE: "Delete" }[method];
  if (key !== undefined) {
    // To delete a version, Amazon requires DeleteObjectVersion, and MinIO DeleteObject.
    if (method === "DELETE" && has("versionId")) return "s3:DeleteObject or s3:DeleteObjectVersion";
    const version = has("versionId") ? "Version" : "";
    const label = has("tagging") ? "Tagging" : has("acl") ? "Acl" : "";
    const lock = has("retention") ? "Retention" : has("legal-hold") ? "LegalHold" : undefined;
    return `s3:${verb}Object${lock ?? version + label}`;
  }
  if (bucket === undefined) return "s3:ListAllMyBuckets";
  if (has("versions") || has("list-type")) {
    return `s3:ListBucket${has("versions") ? "Versions" : ""}`;
  }
  const [setting] = Object.keys(query);
  return setting === undefined ? "s3:CreateBucket" : `for the bucket's ${setting} setting`;
}

function escaped(text: string): string {
  return encodeURIComponent(text)
    .replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
}
