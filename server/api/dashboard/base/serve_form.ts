// Serves a declared form (web/pages/base/form_spec.ts). It acts once, and redirects to its page. A
// refusal renders that page again, through the page's own route, with the user's input.

import type * as v from "valibot";
import { visitHeader } from "../../../../shared/access/people/session_rules.ts";
import type { RouteAccess } from "../../../../shared/api/endpoint.ts";
import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import {
  type FormSpec,
  type ListEdit,
  refusalId,
  type RefusedForm,
  type ResultOf,
  type Shown,
  type Subject,
} from "../../../../web/pages/base/form_spec.ts";
import { pageAddressOf, sentParameters } from "../../app/form_stamps.ts";
import { compressed, seeOther } from "../../app/page_answer.ts";
import { type App, mayUse, openTo } from "../../app/routes.ts";
import type { Connection } from "../../http/http_sockets.ts";
import { statusOf } from "../../http/problems.ts";
import { credentialsIn, withCookies } from "../../http/session.ts";
import { carriedReceipt, receiptCookies, receiptKey, refusals } from "../views/page_forms.ts";
import {
  readSubmission,
  refuseConflict,
  refuseStrayFields,
  type Submission,
  valuesOf,
} from "./form_values.ts";
import type { Ui } from "./page_routes.ts";
import { reportProgress, watchProgress } from "../../../platform/work/work_progress.ts";
import { type FormBody, readFormBody } from "./form_body.ts";

/** A copy that arrives later than this was no double click, so its page calls it a repeat. */
const doubleClickMs = 30_000;

type Values<Spec extends FormSpec, Fields extends FormSpec["fields"] = Spec["fields"]> =
  Spec extends { edits: true } ? {
      readonly [Name in keyof Fields]?: Fields[Name]["type"] extends "array" ? ListEdit
        : v.InferOutput<Fields[Name]>;
    }
    : AllValues<Spec>;
type AllValues<Spec extends FormSpec> = {
  readonly [Name in keyof Spec["fields"]]: v.InferOutput<Spec["fields"][Name]>;
};

/** What a handler gets. */
export interface FormInput<Spec extends FormSpec> extends FormContext {
  readonly subject: Subject<Spec>;
  /** The checked values. If the form edits, only those that the user has changed. */
  readonly values: Values<Spec>;
  /** The checked values of all fields, edited or not. */
  allValues(): AllValues<Spec>;
  /** All fields as they were sent, for values that only make sense together. */
  readonly typed: Partial<Shown<Spec>>;
  /** If the form edits, the stored values in which no conflict was found. */
  readonly stored: Shown<Spec>;
}

/** What the handlers of all forms get. */
export interface FormContext {
  /** Whether the user has accepted the warning that the handler gives without it. */
  readonly force: boolean;
  /** Throws a warning of the form's own, unless the user has accepted it. */
  readonly confirm: (warning: string) => void;
  /** The address of the form's page. */
  readonly page: URL;
  /** If the form writes, its signal never aborts: a double click disconnects the first request. */
  readonly request: Request;
  readonly connection: Connection;
  /** If the form takes files. */
  readonly files: FormBody["files"];
}

/** What a form has done. */
export interface FormDone<Spec extends FormSpec = FormSpec> {
  /** The notice on the next page. */
  readonly told?: string | undefined;
  /** For resultOf() on the next page, in this session only. It is never stored readably. */
  readonly result?: ResultOf<Spec> | undefined;
  /** The next page, if it is not the form's own. It may be only a `#fragment`. */
  readonly next?: string | undefined;
  /** Parameters to set in the next page's address, or with null to remove. */
  readonly query?: Readonly<Record<string, string | null>>;
  /** Set-Cookie values. */
  readonly cookies?: readonly string[];
}

type Handlers<Spec extends FormSpec> =
  & {
    /** By default, admins. */
    readonly access?: RouteAccess;
    /** The page that shows a refusal if the subject of the form's own page has gone. */
    fallbackPage?(subject: Subject<Spec>): string;
    /** Without `force`, it must ask for consent before it changes anything. */
    run(
      input: FormInput<Spec>,
    ): Promise<FormDone<Spec> | (Spec extends { onlyReads: true } ? Response : never)>;
  }
  & (Spec extends { edits: true } ? {
      /** What the form would show now, to detect conflicts. */
      stored(subject: Subject<Spec>, request: Request): Promise<Shown<Spec>> | Shown<Spec>;
    }
    : unknown);

interface Served {
  readonly app: App;
  readonly ui: Ui;
  readonly spec: FormSpec;
  fallbackPage?(subject: Subject<FormSpec>): string;
  run(input: FormInput<FormSpec>): Promise<FormDone | Response>;
  stored?(subject: Subject<FormSpec>, request: Request): Promise<Submission["typed"]>;
}

interface Post extends Pick<FormBody, "fields" | "files" | "filesMark"> {
  readonly submission: Submission;
  readonly page: URL;
  readonly request: Request;
  readonly connection: Connection;
}

/** Adds the route of a form. */
export function serveForm<const Spec extends FormSpec>(
  app: App,
  options: { readonly ui: Ui; readonly spec: Spec } & NoInfer<Handlers<Spec>>,
): void {
  const served = { app, ...options } as unknown as Served;
  const { spec, access = "admin" } = options;
  openTo(app, access).post(spec.action, async ({ req: { raw }, env: connection }) => {
    await using body = await readFormBody(raw, spec);
    const { fields, files, filesMark } = body;
    const post = {
      fields,
      files,
      filesMark,
      submission: readSubmission(spec, fields),
      page: ownUrl(fields.get("_page") ?? "", new URL(raw.url)),
      request: spec.onlyReads ? raw : lasting(raw),
      connection,
    };
    try {
      refuseStrayFields(spec, fields);
      const values = valuesOf(spec, post.submission);
      const act = () => runHandler(served, { ...post, values });
      if (!spec.onlyReads) return await actOnce(served, { ...post, act });
      const done = await act();
      return "headers" in done ? done : redirectAfter(done, post);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return await showRefusal(served, { ...post, error });
    }
  });
}

/** Adds the route of a form without fields, which does one thing and then says so. */
export function serveButton<
  const Spec extends FormSpec & { readonly fields: Record<string, never> },
>(
  app: App,
  { act, told, ...options }: {
    readonly ui: Ui;
    readonly spec: Spec;
    readonly access?: RouteAccess;
    readonly told: string;
    act(subject: Subject<Spec>): Promise<unknown>;
  },
): void {
  const run = async ({ subject }: FormInput<FormSpec>) => {
    await act(subject);
    return { told };
  };
  serveForm<FormSpec>(app, { ...options, run });
}

/** The same request with a signal that never aborts. Long work still reports its progress. */
function lasting(raw: Request): Request {
  const request = new Request(raw.url, { method: "POST", headers: [...raw.headers] });
  watchProgress(request.signal, () => reportProgress(raw.signal));
  return request;
}

async function actOnce(
  { ui: { services }, spec }: Served,
  { fields, filesMark, page, request, act }: Post & { readonly act: () => Promise<unknown> },
): Promise<Response> {
  const { headers } = request;
  // With the credentials in it, an address in the history cannot be used to guess a password.
  const sent = digest(`${spec.action}\n${fields}\n${filesMark}\n${credentialsIn(headers)}`);
  const key = receiptKey(services, { sent, headers });
  const receipt = carriedReceipt(headers, key) ?? await services.accounts.receipts.once(key, {
    act: async () => ({ action: spec.action, ...await act() as FormDone }),
    storage: services.ready().ready ? "write" : "none",
  });
  const done = (receipt.result ?? {}) as FormDone;
  const isLate = services.now() - receipt.at > doubleClickMs;
  const query = {
    ...done.query,
    [sentParameters.receipt]: sent,
    [sentParameters.repeat]: isLate ? "1" : null,
  };
  // The next page cannot derive the stored receipt's key if the form has replaced the session.
  const { cookies = [] } = done;
  const nextKey = receiptKey(services, { sent, headers: withCookies(headers, cookies) });
  const isFound = receipt.isStored && nextKey.secret === key.secret;
  const carrier = isFound ? [] : receiptCookies(receipt, nextKey);
  return redirectAfter({ ...done, query, cookies: [...cookies, ...carrier] }, { page, request });
}

async function runHandler(
  served: Served,
  { fields, submission, values, ...post }: Post & { readonly values: Record<string, unknown> },
): Promise<FormDone | Response> {
  const { subject, typed } = submission;
  let stored = {};
  if (served.stored !== undefined) {
    if (Object.keys(values).length === 0) return { told: "Nothing was changed." };
    stored = await served.stored(subject, post.request);
    refuseConflict(served.spec, { ...submission, stored });
  }
  const isAccepted = (error: SkyringError) => acceptedIn(fields).includes(consentTo(error) ?? "");
  const confirm = (warning: string) => {
    const error = new SkyringError("conflict", warning, { data: { needs: "confirmation" } });
    if (!isAccepted(error)) throw error;
  };
  const allValues = () => valuesOf(served.spec, { ...submission, shown: undefined });
  const input = { ...post, subject, values, allValues, typed, stored, confirm } as Omit<
    FormInput<FormSpec>,
    "force"
  >;
  try {
    return await served.run({ ...input, force: false });
  } catch (error) {
    if (!isRefusal(error) || !isAccepted(error)) throw error;
    return await served.run({ ...input, force: true });
  }
}

function redirectAfter(
  { next, query = {}, cookies = [] }: FormDone,
  { page, request }: Pick<Post, "page" | "request">,
): Response {
  const url = next === undefined ? new URL(page) : ownUrl(next, page);
  for (const [name, value] of Object.entries(query)) {
    if (value === null) url.searchParams.delete(name);
    else url.searchParams.set(name, value);
  }
  const response = seeOther(url.pathname + url.search + url.hash);
  for (const cookie of cookies) response.headers.append("set-cookie", cookie);
  // fetch() would follow the redirect, and hide its fragment from the script.
  if (!request.headers.has(visitHeader)) return response;
  return new Response(null, { status: 204, headers: response.headers });
}

/** @throws the error, for the page of errors, if the form's own page cannot be shown */
async function showRefusal(
  served: Served,
  post: Post & { readonly error: SkyringError },
): Promise<Response> {
  const { page, request, submission, error } = post;
  const refused = refusalOf(served.spec, post);
  const fallback = served.fallbackPage?.(submission.subject);
  const shown = await pageWith(refused, { served, post }) ??
    (fallback &&
      await pageWith(refused, { served, post: { ...post, page: ownUrl(fallback, page) } }));
  if (!shown) throw error;
  const kept = [...shown.headers].filter(([name]) => !["etag", "content-length"].includes(name));
  const answer = { request, status: statusOf(error.code), headers: Object.fromEntries(kept) };
  return compressed(new TextEncoder().encode(shown.html), answer);
}

/** Renders a page with a refusal: in its form if possible, or else at its top. */
async function pageWith(
  refused: Omit<RefusedForm, "page" | "isAtTop">,
  { served, post, isRedirected = false }: { served: Served; post: Post; isRedirected?: boolean },
): Promise<{ html: string; headers: Headers } | undefined> {
  const [{ app, ui, spec }, { page, request, connection }] = [served, post];
  // `app` has the routes of all roles, and the browser has chosen the page.
  if (!mayUse(ui.services.caller, app.access.get(`GET ${page.pathname}`))) return undefined;
  const dropped = ["accept-encoding", "if-none-match", "content-length", "content-type"];
  const headers = [...request.headers].filter(([name]) => !dropped.includes(name));
  for (const isAtTop of Object.keys(spec.fields).length === 0 ? [true] : [false, true]) {
    const again = new Request(new URL(pageAddressOf(page), page), { headers });
    refusals.set(again, { ...refused, page: pageAddressOf(page), isAtTop });
    const shown = await app.fetch(again, connection);
    if (shown.status !== 200 || !shown.headers.get("content-type")?.startsWith("text/html")) {
      await shown.body?.cancel();
      // The page of a renamed file or folder leads to its new name.
      const onward = shown.headers.get("location");
      if (onward === null || isRedirected) return undefined;
      const moved = { ...post, page: ownUrl(onward, page) };
      return await pageWith(refused, { served, post: moved, isRedirected: true });
    }
    const html = await shown.text();
    if (html.includes(` id="${refusalId}"`)) return { html, headers: shown.headers };
  }
  return undefined;
}

function refusalOf(
  spec: FormSpec,
  { error, submission, fields }: Post & { readonly error: SkyringError },
): Omit<RefusedForm, "page" | "isAtTop"> {
  const [{ data }, consent] = [error, consentTo(error)];
  const field = typeof data["field"] === "string" ? data["field"] : undefined;
  const typed = Object.entries(submission.typed)
    .filter(([name]) => !spec.neverShown?.includes(name));
  const seen = typeof data["seen"] === "string" && JSON.parse(data["seen"]);
  const omitted = spec.neverShown?.filter((name) => submission.typed[name]) ?? [];
  return {
    ...submission,
    typed: Object.fromEntries(typed),
    omitted,
    maySendAgain: error.code === "outcome_unknown" && omitted.length === 0 && !spec.takesFiles,
    shown: submission.shown && { ...submission.shown, ...seen },
    message: textOf(error),
    field,
    consent: consent && [...acceptedIn(fields), consent].join(" "),
    data,
  };
}

function textOf({ message, data }: SkyringError): string {
  const text = typeof data["warning"] === "string" ? data["warning"] : message;
  return text.replaceAll("`", "").replace(/[^.?]$/, "$&.");
}

/** Consent covers one warning. If an edit changes the warning, the form asks again. */
function consentTo(error: SkyringError): string | undefined {
  return error.data["needs"] === "confirmation" ? digest(textOf(error)) : undefined;
}

/** A form may give several warnings in turn, so each box carries the earlier consents too. */
function acceptedIn(fields: URLSearchParams): string[] {
  return fields.get("_consent")?.split(" ").filter(Boolean) ?? [];
}

/** An address on this node. One that leads elsewhere becomes the first page. */
function ownUrl(address: string, base: URL): URL {
  const url = /^[/#?]/.test(address) ? URL.parse(address, base) : null;
  // "/.//host" has this origin, but its path is used as an address again.
  return url?.origin === base.origin && !url.pathname.startsWith("//") ? url : new URL("/", base);
}

function digest(text: string): string {
  return toHex(sha256Text(text)).slice(0, 32);
}
