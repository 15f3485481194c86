// Somebody with one credential at one node, and the ways in. Each request is also written down
// as the command that a person would type for it.

import { Buffer } from "node:buffer";
import { createHash, createHmac } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { consentIn, stamped } from "../../http/html_forms.ts";
import { type Folders, SkyringClient, SkyringError } from "../../../web/client/skyring_client.ts";
import { until } from "../../e2e/until.ts";
import { runVerb } from "../local_verbs.ts";
import { type Content, type Credential, token } from "./model.ts";
import type { Stage } from "./stage.ts";

export interface Answer {
  readonly ok: boolean;
  /** Of HTTP, or the exit code. */
  readonly status: number;
  readonly text: string;
  readonly headers: Headers;
}

interface Sent {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Content | undefined;
  /** A node that is not ready answers 503. Otherwise the request is repeated until it is. */
  readonly isOnce?: boolean;
}

export type Fields = Readonly<Record<string, string | number | Content | undefined>>;

export function textOf({ id, size }: Content): string {
  return id.padEnd(size);
}

/** The contents of all files in a local folder; none if it does not exist. */
export function textsIn(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !join(entry.parentPath, entry.name).includes("/.skyring"))
    .map(({ parentPath, name }) => Deno.readTextFileSync(join(parentPath, name)));
}

/** The status and the first words of an answer, without markup. */
export function wordsOf({ status, text }: Answer): string {
  const words = text.replace(/<(script|style|nav|head)\b.*?<\/\1>|<[^>]*>/gs, " ");
  return `${status} ${words.replace(/\s+/g, " ").slice(0, 600)}`;
}

export class Visitor {
  readonly stage: Stage;
  readonly who: Credential;
  readonly url: string;
  /** The commands of its requests. */
  readonly lines: string[];
  /** The text of each answer that it has received. */
  readonly heard: string[];
  /** Once it aborts, requests fail and are not repeated. */
  readonly signal: AbortSignal | undefined;
  /** The last answer, for the message of a failure. */
  last: Answer | undefined;

  constructor(
    stage: Stage,
    given: Pick<Visitor, "who" | "url"> & Partial<Pick<Visitor, "lines" | "heard" | "signal">>,
  ) {
    this.stage = stage;
    this.who = given.who;
    this.url = given.url;
    this.lines = given.lines ?? [];
    this.heard = given.heard ?? [];
    this.signal = given.signal;
  }

  /** The admin at the same node, who only looks and so is left out of the script. */
  get admin(): Visitor {
    return new Visitor(this.stage, { who: token, url: this.url, signal: this.signal });
  }

  get #secret(): string {
    return this.stage.value(this.who.id);
  }

  api(method: string, path: string, sent: Sent = {}): Promise<Answer> {
    const { kind } = this.who;
    const proof = kind === "login"
      ? { cookie: this.#secret, origin: this.url }
      : kind === "token" || kind === "key"
      ? { authorization: `Bearer ${this.#secret}` }
      : {};
    return this.#send(method, path, { ...sent, headers: { ...proof, ...sent.headers } });
  }

  json(method: string, path: string, value: unknown): Promise<Answer> {
    const headers = { "content-type": "application/json" };
    return this.api(method, path, { headers, body: JSON.stringify(value) });
  }

  /** The JSON of a GET; undefined if there is no such thing. */
  async get(path: string) {
    const { ok, status, text } = await this.api("GET", path);
    if (!ok && status !== 404) throw new Error(`Cannot get ${path}: ${status} ${text}`);
    return ok ? JSON.parse(text) : undefined;
  }

  dav(method: string, name: string, sent: Sent = {}): Promise<Answer> {
    const login = `me:${this.#secret}`;
    const sign = () => ({ authorization: `Basic ${btoa(login)}` });
    return this.#send(method, `/dav/${encodeURI(name)}`, { ...sent, sign, flags: ["-u", login] });
  }

  s3(method: string, name: string, sent: Sent = {}): Promise<Answer> {
    // A signature needs the parentheses of a conflict copy encoded, which URL does not do.
    const target = name.replaceAll("(", "%28").replaceAll(")", "%29");
    if (this.who.kind === "none") return this.#send(method, `/${target}`, sent);
    const key = { id: this.stage.value(`${this.who.id}_ID`), secret: this.#secret };
    const headers = { ...sent.headers, "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
    return this.#send(method, `/${target}`, {
      ...sent,
      headers,
      sign: () => signS3(new URL(`${this.url}/${target}`), { method, headers, key }),
      flags: ["--aws-sigv4", "aws:amz:us-east-1:s3", "-u", `${key.id}:${key.secret}`],
    });
  }

  /**
   * Sends a form. It was taken if it leads to another page, or if its page matches `done`. With
   * `done`, a declared form's redirect is followed. `_consent: "yes"` accepts its warnings.
   */
  async form(path: string, fields: Fields, done?: RegExp): Promise<Answer> {
    if (!path.startsWith("/ui/forms/")) return await this.#post(path, fields, done);
    const stamp = Object.fromEntries(stamped());
    let answer = await this.#post(path, { ...stamp, ...fields, _consent: undefined });
    // A story that moves a folder onto another one means to merge them, whatever else it declines.
    const accepts = () => fields["_consent"] || answer.text.includes("Merge the folders?");
    for (let _consent; accepts() && (_consent = consentIn(answer.text));) {
      answer = await this.#post(path, { ...stamp, ...fields, _consent });
    }
    const next = answer.headers.get("location")?.replace(/#.*/, "");
    if (done === undefined || next === undefined) return answer;
    const page = await this.api("GET", next);
    return { ...page, ok: page.ok && done.test(page.text) };
  }

  async #post(path: string, fields: Fields, done?: RegExp): Promise<Answer> {
    const body = new URLSearchParams();
    const flags = Object.entries(fields).flatMap(([name, value]) => {
      if (value === undefined) return [];
      const isContent = typeof value === "object";
      body.set(name, isContent ? textOf(value) : String(value));
      return ["--data-urlencode", isContent ? `${name}@${this.file(value)}` : `${name}=${value}`];
    });
    const headers = {
      ...this.who.kind === "login" && { cookie: this.#secret },
      ...this.who.kind === "token" && { authorization: `Bearer ${this.#secret}` },
      origin: this.url,
    };
    const answer = await this.#send("POST", path, { headers, form: body, flags });
    return { ...answer, ok: answer.status === 303 || answer.ok && !!done?.test(answer.text) };
  }

  async cli(...given: (string | false | undefined)[]): Promise<Answer> {
    const words = given.filter((word) => typeof word === "string");
    const [url, token] = [this.url, this.#secret];
    this.lines.push(this.stage.quoted(["skyring", ...words, "--node", url, "--token", token]));
    const stop = new AbortController();
    this.signal?.throwIfAborted();
    this.signal?.addEventListener("abort", () => stop.abort(), { signal: stop.signal });
    const { code, text } = await runVerb(words, { url, token, folder: this.stage.folder, stop });
    this.heard.push(text);
    return this.last = { ok: code === 0, status: code, text, headers: new Headers() };
  }

  /** Calls a method of `folders` in the client library. The answer has its result as JSON. */
  async folders<Method extends keyof Folders>(
    method: Method,
    ...args: Parameters<Folders[Method]>
  ): Promise<Answer> {
    const { url, signal, who } = this;
    const call = `folders.${method}(${JSON.stringify(args).slice(1, -1)})`;
    this.lines.push(`# In a program, with $${who.id}: ${call}`);
    const options = { ...this.#secret && { token: this.#secret }, ...signal && { signal } };
    const { folders } = new SkyringClient(url, { ...options, patienceMs: 30_000 });
    const answer = await Promise.resolve(Reflect.apply(folders[method], folders, args)).then(
      (result) => ({ ok: true, status: 0, text: JSON.stringify(result) }),
      (error) => {
        if (!(error instanceof SkyringError)) throw error;
        return { ok: false, status: 1, text: error.message };
      },
    );
    this.heard.push(answer.text);
    return this.last = { ...answer, headers: new Headers() };
  }

  /** Writes a content into a local file. @returns its path */
  file(content: Content, path = content.id): string {
    const whole = join(this.stage.folder, path);
    Deno.mkdirSync(dirname(whole), { recursive: true });
    Deno.writeTextFileSync(whole, textOf(content));
    const folder = path.includes("/") ? `mkdir -p ${dirname(path)}; ` : "";
    this.lines.push(`${folder}printf %-${content.size}s ${content.id} > ${path}`);
    return path;
  }

  /** Keeps what `pattern` finds in the last answer, with its headers, in a shell variable. */
  keep(patterns: Readonly<Record<string, RegExp>>): void {
    const { headers = [], text = "" } = this.last ?? {};
    const whole = [...headers].map(([name, value]) => `${name}: ${value}\n`).join("") + text;
    this.lines.push(`${this.lines.pop()?.replace(/^curl/, "curl -i")} > answer`);
    for (const [variable, pattern] of Object.entries(patterns)) {
      const [value] = pattern.exec(whole) ?? [];
      if (value === undefined) throw new Error(`Cannot find ${pattern} in ${whole}`);
      const source = `grep -oP '${pattern.source}' answer | head -1`;
      this.stage.remember(variable, { value, source });
    }
  }

  async #send(
    method: string,
    path: string,
    { headers = {}, body, form, sign, flags = [], isOnce }: Sent & {
      readonly form?: URLSearchParams;
      readonly sign?: () => Record<string, string>;
      readonly flags?: readonly string[];
    },
  ): Promise<Answer> {
    const data = typeof body === "object" ? `@${this.file(body)}` : body;
    this.lines.push(this.stage.quoted([
      ...method === "GET" ? ["curl"] : method === "HEAD" ? ["curl", "-I"] : ["curl", "-X", method],
      this.url + path,
      ...Object.entries(headers).flatMap(([name, value]) => ["-H", `${name}: ${value}`]),
      ...flags,
      ...data === undefined ? [] : ["--data-binary", data],
    ]));
    const bytes = body === undefined
      ? null
      : new TextEncoder().encode(typeof body === "string" ? body : textOf(body));
    const signal = this.signal ?? null;
    let text = "";
    return this.last = await until(`an answer to ${method} ${path}`, async () => {
      const init = { method, headers: { ...headers, ...sign?.() }, body: form ?? bytes };
      const answer = await fetch(this.url + path, { ...init, redirect: "manual", signal });
      text = await answer.text();
      this.heard.push(text);
      const { status } = answer;
      // WebDAV names the files that it could not change in a 207.
      const ok = answer.ok && (status !== 207 || method === "PROPFIND");
      return (status !== 503 || isOnce) && { ok, status, text, headers: answer.headers };
    }, { withinMs: 90_000, detail: () => text });
  }
}

/** Source: AWS Signature Version 4 */
export function signS3(
  url: URL,
  { method, headers, key }: {
    readonly method: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly key: { readonly id: string; readonly secret: string };
  },
): Record<string, string> {
  const date = new Date().toISOString().replace(/[-:]|\.\d{3}/g, "");
  const signed = [...new Headers({ ...headers, host: url.host, "x-amz-date": date })];
  const names = signed.map(([name]) => name).join(";");
  const query = [...url.searchParams].map((pair) => pair.map(encodeURIComponent).join("=")).sort();
  const lines = signed.map(([name, value]) => `${name}:${value}\n`).join("");
  const request = [method, url.pathname, query.join("&"), lines, names, "UNSIGNED-PAYLOAD"];
  const scope = `${date.slice(0, 8)}/us-east-1/s3/aws4_request`;
  const hash = createHash("sha256").update(request.join("\n")).digest("hex");
  const signature = [...scope.split("/"), ["AWS4-HMAC-SHA256", date, scope, hash].join("\n")]
    .reduce(
      (secret, text) => createHmac("sha256", secret).update(text).digest(),
      Buffer.from(`AWS4${key.secret}`),
    ).toString("hex");
  const claim = `Credential=${key.id}/${scope},SignedHeaders=${names},Signature=${signature}`;
  return { "x-amz-date": date, authorization: `AWS4-HMAC-SHA256 ${claim}` };
}
