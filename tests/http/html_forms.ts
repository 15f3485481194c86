// Submits the forms of a dashboard page as a browser without scripts would.

import assert from "node:assert/strict";
import type { Ask } from "./team.ts";

/** New values by field: text, the ticked values of a group, or whether a box is ticked. */
export type Edits = Readonly<
  Record<string, string | number | boolean | readonly string[] | undefined>
>;

/** A field or a named button. */
export interface Control {
  readonly name: string;
  /** That of an input, or "select", "textarea" or "submit". */
  readonly type: string;
  readonly value: string;
  /** Whether a browser sends it, if the user changes nothing. */
  readonly isSent: boolean;
  readonly options: readonly string[];
  /** The `formaction` of a button. */
  readonly action: string | undefined;
  readonly tag: string;
}

/** A form that posts. */
export interface PageForm {
  readonly action: string;
  /** What a browser sends, if the user changes nothing. */
  readonly fields: URLSearchParams;
  readonly controls: readonly Control[];
  readonly html: string;
}

/** The page on which a form ends: the one after its redirect, or the one that refuses it. */
export type Landing = Awaited<ReturnType<Ask>> & { readonly location: string | null };

interface Sending {
  /** Whether to tick "Do it anyway" for each warning. */
  readonly accepts?: boolean;
}

const html = { accept: "text/html" };

/** The forms of a page that post. */
export function formsIn(page: string): PageForm[] {
  return (page.match(/<form\b[^>]*method="post".*?<\/form>/gs) ?? []).map((form) => {
    const id = attributeOf(form, "id");
    const outside = id && page.match(RegExp(`<input\\b[^>]* form="${id}"[^>]*>`, "g")) || [];
    const tags = (form + outside.join(""))
      .matchAll(/<(?:input|button)\b[^>]*>|<(select|textarea)\b.*?<\/\1>/gs);
    const controls = [...tags].flatMap(([tag, kind]) => controlOf(tag, kind) ?? []);
    const sent = controls.filter(({ isSent }) => isSent).map(({ name, value }) => [name, value]);
    const action = attributeOf(form, "action") ?? "";
    return { action, fields: new URLSearchParams(sent), controls, html: form };
  });
}

/** The default fields of the first form for `action` that has the hidden values of `subject`. */
export function fieldsOfForm(page: string, action: string, subject: Edits = {}): URLSearchParams {
  const form = formsIn(page).find((one) =>
    (one.action === action || one.html.includes(` formaction="${action}"`)) &&
    Object.entries(subject).every(([name, value]) => {
      const hidden = one.controls.filter((each) => each.name === name && each.type === "hidden");
      return hidden.length === 0 || hidden.some((each) => [value].flat().includes(each.value));
    })
  );
  return form?.fields ?? assert.fail(`no form for ${action}: ${page.replace(/<[^>]*>/g, " ")}`);
}

/** Submits a form of a page. An edit of a hidden field chooses the form. It follows no redirect. */
export function submit(ask: Ask, page: string, action: string, edits: Edits = {}): ReturnType<Ask> {
  return ask(`POST ${action}`, { body: edited(fieldsOfForm(page, action, edits), edits) });
}

/** Opens a page, or takes its HTML, then fills in a form, submits it, and follows the redirect. */
export async function sendForm(
  ask: Ask,
  { page, action, edits = {}, ...sending }: Sending & {
    readonly page: string;
    readonly action: string;
    readonly edits?: Edits;
  },
): Promise<Landing> {
  const text = page.startsWith("/") ? (await ask(`GET ${page}`, { headers: html })).text : page;
  const body = edited(fieldsOfForm(text, action, edits), edits);
  return await land(ask, { action, body, ...sending });
}

/** Posts a declared form without opening its page, and follows the redirect. */
export function postForm(
  ask: Ask,
  action: string,
  fields: Edits | URLSearchParams = {},
  sending: Sending = {},
): Promise<Landing> {
  return land(ask, { action, body: stamped(fields), ...sending });
}

/** The body of a declared form. Each given field counts as edited. `_page` names its page. */
export function stamped(fields: Edits | URLSearchParams = {}): URLSearchParams {
  const stamp = { _page: "/ui/files", _once: crypto.randomUUID(), _shown: "{}" };
  const edits = fields instanceof URLSearchParams
    ? Object.fromEntries([...fields.keys()].map((name) => [name, fields.getAll(name)]))
    : fields;
  return edited(new URLSearchParams(stamp), edits);
}

/** The body of the upload without scripts. */
export function uploadBody(folder: string, file: File): FormData {
  const body = new FormData();
  for (const [name, value] of stamped({ folder })) body.append(name, value);
  body.append("file", file);
  return body;
}

/** Makes an Ask of a node's or a fixture's fetch function. */
export function askBy(send: (path: string, init: RequestInit) => Promise<Response>): Ask {
  return async (request, { headers = {}, body } = {}) => {
    const [method = "", path = ""] = request.split(" ");
    const init = { method, headers, body: body as BodyInit, redirect: "manual" } as const;
    const answer = await send(path, init);
    const { status } = answer;
    return { status, text: await answer.text(), json: undefined, headers: answer.headers };
  };
}

/** The value of a refused form's "Do it anyway". */
export function consentIn(page: string): string | undefined {
  return /name="_consent" value="([^"]+)"/.exec(page)?.[1];
}

/** An attribute of the first tag in some HTML; "" if it has no value. */
export function attributeOf(markup: string, name: string): string | undefined {
  const tag = markup.slice(0, markup.indexOf(">") + 1);
  const found = [...tag.matchAll(/\s([\w:-]+)(?:="([^"]*)")?/g)].find(([, one]) => one === name);
  return found && unescaped(found[2] ?? "");
}

async function land(
  ask: Ask,
  { action, body, accepts }: Sending & { readonly action: string; readonly body: URLSearchParams },
): Promise<Landing> {
  const answer = await ask(`POST ${action}`, { body, headers: html });
  const [location, consent] = [answer.headers.get("location"), consentIn(answer.text)];
  if (accepts && consent !== undefined && consent !== body.get("_consent")) {
    return await land(ask, { action, body: edited(body, { _consent: consent }), accepts });
  }
  if (location === null) return { ...answer, location };
  return { ...await ask(`GET ${location.replace(/#.*/, "")}`, { headers: html }), location };
}

function edited(fields: URLSearchParams, edits: Edits): URLSearchParams {
  const body = new URLSearchParams(fields);
  for (const [name, given] of Object.entries(edits)) {
    body.delete(name);
    if (given === undefined || given === false) continue;
    for (const value of [given].flat()) body.append(name, value === true ? "on" : String(value));
  }
  return body;
}

function controlOf(tag: string, kind: string | undefined): Control | undefined {
  const [name, action] = [attributeOf(tag, "name"), attributeOf(tag, "formaction")];
  if (name === undefined) return undefined;
  const type = kind ?? attributeOf(tag, "type") ?? (tag.startsWith("<button") ? "submit" : "text");
  const choices = [...tag.matchAll(/<option\b[^>]*>([^<]*)/g)].map(([option, text = ""]) => ({
    value: attributeOf(option, "value") ?? unescaped(text),
    isChosen: attributeOf(option, "selected") !== undefined,
  }));
  const isBox = type === "checkbox" || type === "radio";
  const value = type === "textarea"
    ? unescaped(tag.replace(/^<[^>]*>\n?|<\/textarea>$/g, ""))
    : (choices.find(({ isChosen }) => isChosen) ?? choices[0])?.value ??
      attributeOf(tag, "value") ?? (isBox ? "on" : "");
  const isSent = attributeOf(tag, "disabled") === undefined && !/^(submit|file)$/.test(type) &&
    (!isBox || attributeOf(tag, "checked") !== undefined);
  return { name, type, value, isSent, options: choices.map((one) => one.value), action, tag };
}

function unescaped(text: string): string {
  const plain: Record<string, string> = { quot: '"', "#39": "'", lt: "<", gt: ">", amp: "&" };
  return text.replace(/&(quot|#39|lt|gt|amp);/g, (_, name) => plain[name] ?? "");
}
