// What the writers of REST, forms, S3 and WebDAV have in common.

import { Buffer } from "node:buffer";
import type { Example } from "./boundaries.ts";
import type { Call, Role } from "./office.ts";

/** The one field of a request that does not have its ordinary value. */
export interface Change {
  readonly field: string;
  readonly value: string;
}

/** A request that stores values. */
export interface Writer {
  /** Begins with its route, or with the name of its operation. */
  readonly name: string;
  readonly role: Role;
  /** The fields to vary, with their ordinary values. */
  readonly fields: ReadonlyMap<string, Example>;
  /** Without a change, the request must succeed. undefined: the field cannot carry the value. */
  call(change?: Change): Call | undefined;
}

/** The writers of one protocol, and the routes or operations that have none. */
export interface Writers {
  readonly writers: Writer[];
  readonly uncovered: string[];
}

/** Patterns of routes or operations that need no writer, by the reason. */
export type Exemptions = Readonly<Record<string, RegExp>>;

export function isExempt(name: string, exemptions: Exemptions): boolean {
  return Object.values(exemptions).some((pattern) => pattern.test(name));
}

/** A name as a URL path; undefined if it has no UTF-8 form. */
export function pathOf(name: string): string | undefined {
  return name.isWellFormed() ? encodeURIComponent(name).replaceAll("%2F", "/") : undefined;
}

/** A request of S3 or WebDAV, whose variable parts are written as `{field=example}`. */
export interface Template extends Call {
  readonly body?: string;
}

const slot = /\{([\w-]+)=([^}]*)\}/g;

/** The writer that fills in a template. Each value is escaped for the place that it goes to. */
export function templateWriter(name: string, role: Role, template: Template): Writer {
  const { target, headers = {}, body = "" } = template;
  const slots = [target, ...Object.values(headers), body].join("\n").matchAll(slot);
  return {
    name,
    role,
    fields: new Map(slots.map(([, field = "", example = ""]) => [field, example])),
    call(change) {
      let isCarried = true;
      const filled = (text: string, escape: (value: string) => string | undefined) =>
        text.replace(slot, (_, field, example) => {
          const escaped = escape(field === change?.field ? change.value : example);
          isCarried &&= escaped !== undefined;
          return escaped ?? "";
        });
      const fields = Object.entries(headers).map(([field, value]) => [
        field,
        filled(
          value,
          /^(destination|x-amz-(copy-source|tagging))$/.test(field) ? pathOf : inHeader,
        ),
      ]);
      const call = {
        ...template,
        target: filled(target, pathOf),
        headers: Object.fromEntries(fields),
        body: filled(body, escapeFor(body)) || undefined,
      };
      return isCarried ? call : undefined;
    },
  };
}

/** The headers and body of a form that uploads one file, after these text fields. */
export function uploadForm(
  fields: Readonly<Record<string, string>> = {},
  fileField = "file",
): Partial<Template> {
  const part = (name: string, rest: string) =>
    `--part\r\nContent-Disposition: form-data; name="${name}"${rest}\r\n`;
  const parts = Object.entries(fields).map(([name, value]) => part(name, `\r\n\r\n${value}`));
  return {
    headers: { "content-type": "multipart/form-data; boundary=part" },
    body: `${parts.join("")}${part(fileField, '; filename="{file=b.txt}"\r\n\r\nx')}--part--\r\n`,
  };
}

function escapeFor(body: string): (value: string) => string | undefined {
  if (body.startsWith("{")) return (value) => JSON.stringify(value).slice(1, -1);
  if (!body.startsWith("<")) return (value) => value.isWellFormed() ? value : undefined;
  // References can carry characters that XML forbids.
  return (value) => value.replace(/[^\w :.+/-]/gu, (one) => `&#${one.codePointAt(0)};`);
}

function inHeader(value: string): string | undefined {
  const isCarried = value.isWellFormed() && !/\p{Cc}/u.test(value);
  return isCarried ? Buffer.from(value).toString("latin1") : undefined;
}
