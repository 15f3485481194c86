// The pool in which boundary values are tried: one simulated node with a member, anna, and one of
// everything that a page can list. Every response passes through send(), which checks it.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { StatementSync } from "node:sqlite";
import { Catalog } from "../../../server/engine/names/catalog.ts";
import { waitingSync } from "../../http/computer_bench.ts";
import { testToken } from "../../http/token_fetch.ts";
import { type LocalNode, LocalPool, type SavedPool } from "../local_pool.ts";
import { signS3 } from "../stories/visitor.ts";
import { assertWellFormed } from "./formats.ts";

export const password = "seven quiet herons fishing";
/** anna's file, and a file in a bucket that has versions and object lock. */
export const [file, keptFile] = ["anna/docs/a.txt", "kept/docs/a.txt"];

/** No response in this small pool comes near these limits, unless it is endless. */
const limits = { bytes: 8_000_000, queries: 20_000, catalogReads: 500, virtualMs: 120_000 };

export type Role = "admin" | "member";

/** A request. An object is sent as JSON. */
export interface Call {
  readonly method: string;
  readonly target: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | object | undefined;
  readonly isS3?: boolean;
}

export interface Reply {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
}

/** The values of `$name` in examples. */
export type Variables = Record<string, string>;

/** What the office was set up with. */
export interface Facts {
  readonly keys: Record<Role, { readonly id: string; readonly secret: string }>;
  readonly variables: Variables;
}

export class Office {
  readonly pool: LocalPool;
  readonly node: LocalNode;
  readonly facts: Facts;

  constructor(pool: LocalPool, facts: Facts) {
    [this.pool, this.node, this.facts] = [pool, pool.node(0), facts];
  }

  /** Sends a request, and asserts that its response ends and parses. */
  async send(role: Role, call: Call): Promise<Reply> {
    using _queries = limitCalls(StatementSync.prototype, { name: "all", max: limits.queries });
    using _reads = limitCalls(Catalog.prototype, { name: "whenCached", max: limits.catalogReads });
    try {
      const response = await this.#fetch(role, call);
      const { status, headers } = response;
      const type = headers.get("content-type") ?? "";
      const text = await readBounded(response);
      // Stored content may claim any type.
      if (text !== "" && !headers.has("accept-ranges")) assertWellFormed(type, text);
      return { status, headers, text };
    } catch (cause) {
      throw new Error(`${describe(role, call)}: ${cause}`, { cause });
    }
  }

  /** Sends a request that must succeed. @returns its JSON, if any */
  async require(role: Role, request: string, body?: Call["body"]) {
    const [method = "", target = ""] = request.split(" ");
    const { status, headers, text } = await this.send(role, { method, target, body });
    assert.ok(status < 400, `${request}: ${status} ${text}`);
    return headers.get("content-type") === "application/json" ? JSON.parse(text) : undefined;
  }

  #fetch(role: Role, { method, target, headers: given, body, isS3 }: Call): Promise<Response> {
    const [url, key] = [new URL(this.node.url + target), this.facts.keys[role]];
    const isJson = body?.constructor === Object || Array.isArray(body);
    const headers = { ...isJson && { "content-type": "application/json" }, ...given };
    if (!isS3) headers["authorization"] = `Bearer ${role === "admin" ? testToken : key.secret}`;
    // A form has its signature in its body.
    else if (!headers["content-type"]?.startsWith("multipart/")) {
      headers["x-amz-content-sha256"] = "UNSIGNED-PAYLOAD";
      Object.assign(headers, signS3(url, { method, headers, key }));
    }
    if (/^\/(ui\/|s\/|$)/.test(target) && !isS3) headers["accept"] = "text/html";
    return fetch(url, {
      method,
      headers,
      body: isJson ? JSON.stringify(body) : body,
      redirect: "manual",
      signal: AbortSignal.timeout(limits.virtualMs),
    });
  }
}

/** Replaces each `$name` in a text. */
export function fill(text: string, variables: Variables): string {
  return text.replace(/\$(\w+)/g, (_, name) => variables[name] ?? assert.fail(`no $${name}`));
}

/** A request, for the message of a failure. */
export function describe(role: Role, { method, target, isS3 }: Call): string {
  return `${isS3 ? "S3 " : ""}${method} ${target.slice(0, 120)} as ${role}`;
}

async function readBounded(response: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    assert.ok((bytes += chunk.length) <= limits.bytes, "the response does not end");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/** A loop that never waits stops all timers, so only an error in one of its steps can end it. */
function limitCalls<Target>(
  target: Target,
  { name, max }: { name: keyof Target; max: number },
): Disposable {
  const original = target[name];
  let calls = 0;
  target[name] = function (this: unknown, ...parameters: unknown[]) {
    assert.ok(++calls <= max, "the request does not end");
    return Reflect.apply(original as () => unknown, this, parameters);
  } as Target[keyof Target];
  return { [Symbol.dispose]: () => void (target[name] = original) };
}

/** Sets the office up, and saves it. */
export async function saveOffice(): Promise<{ saved: SavedPool; facts: Facts }> {
  await using pool = await LocalPool.form({ nodes: 1, flags: ["--allow-despite-lock"] });
  const facts = { keys: {}, variables: {} } as Facts;
  const office = new Office(pool, facts);
  const admin = (request: string, body?: Call["body"]) => office.require("admin", request, body);
  const anna = (request: string, body?: Call["body"]) => office.require("member", request, body);
  await admin("PUT /api/buckets/kept", { versioning: "Enabled", lock: {} });
  const grants = [{ folder: "kept", access: "write" }];
  await admin("POST /api/users", { name: "anna", password, grants });
  await admin("POST /api/users", { name: "carl" });
  const invitation = await admin("POST /api/users/carl/invitation");
  await admin("PATCH /api/groups/staff", { add: ["anna"] });
  facts.keys.member = await admin("POST /api/users/anna/keys", { label: "laptop" });
  facts.keys.admin = await admin("POST /api/access", { rights: "admin" });
  await admin("PUT /api/kv/key", "x");
  await admin("POST /api/sets/set/files/0", { content: "0x", setCount: 2 });
  await anna("POST /api/syncs", waitingSync);
  for (const name of [file, keptFile, "anna/old.txt"]) await anna(`PUT /api/files/${name}`, "old");
  await anna("DELETE /api/files/anna/old.txt");
  const { cid } = await anna(`PUT /api/files/${file}`, "x");
  const tomorrow = Date.now() + 86_400_000;
  const link = (kind: string, more = {}) =>
    anna("POST /api/links", { kind, names: ["anna/docs/"], expires: tomorrow, ...more });
  const [folder, upload] = [await link("folder"), await link("upload", { bytesMax: 10_000 })];
  const begun = await office.send("admin", {
    method: "POST",
    target: `/${keptFile}?uploads`,
    isS3: true,
  });
  Object.assign(facts.variables, {
    upload: /<UploadId>(.*?)</.exec(begun.text)?.[1],
    cid,
    invitation: invitation.url.split("/invitation/")[1],
    link: folder.id,
    folderUrl: folder.url,
    grant: upload.url.split("/")[2],
    node: office.node.running.id,
    computer: `${(await anna("GET /api/me")).id}.${waitingSync.id}`,
    version: (await anna(`GET /api/versions?name=${keptFile}`)).items[0].id,
    now: String(Date.now()),
    tomorrow: String(tomorrow),
    tomorrowIso: new Date(tomorrow).toISOString(),
  });
  return { saved: await pool.save(), facts };
}
