// Headers of small requests and answers. The platform's own class checks and converts each value
// several times, which took as long as the answer of a small request.

import type { IncomingHttpHeaders } from "node:http";

/** Values by name in lower case, as node:http takes and gives them. */
export type HeaderFields = IncomingHttpHeaders;

/** These fields as headers. They are not copied, and must be valid. @throws never */
export function plainHeaders(fields: HeaderFields): Headers {
  return new PlainHeaders(fields) as unknown as Headers;
}

/** Headers for node:http. Those of plainHeaders() are not copied. @throws never */
export function fieldsOf(headers: Headers): HeaderFields {
  if (headers instanceof PlainHeaders) return headers.fields;
  const fields: HeaderFields = {};
  for (const [name, value] of headers) if (name !== cookies) fields[name] = value;
  const set = headers.getSetCookie();
  if (set.length > 0) fields[cookies] = set;
  return fields;
}

const cookies = "set-cookie";

/** The methods that code of this project uses. */
type HeaderMethods = Pick<Headers, "append" | "delete" | "get" | "getSetCookie" | "has" | "set">;

class PlainHeaders implements HeaderMethods {
  readonly fields: HeaderFields;

  constructor(fields: HeaderFields) {
    this.fields = fields;
  }

  append(name: string, value: string): void {
    const key = name.toLowerCase();
    if (key === cookies) this.fields[cookies] = [...this.getSetCookie(), value];
    else this.fields[key] = Object.hasOwn(this.fields, key) ? `${this.get(key)}, ${value}` : value;
  }

  delete(name: string): void {
    delete this.fields[name.toLowerCase()];
  }

  get(name: string): string | null {
    const value = this.fields[name.toLowerCase()];
    if (typeof value === "string") return value;
    return Array.isArray(value) ? value.join(", ") : null;
  }

  getSetCookie(): string[] {
    return [...this.fields[cookies] ?? []];
  }

  has(name: string): boolean {
    return this.get(name) !== null;
  }

  set(name: string, value: string): void {
    const key = name.toLowerCase();
    if (key === cookies) this.fields[cookies] = [value];
    else this.fields[key] = value;
  }

  keys(): Iterable<string> {
    return Object.keys(this.fields);
  }

  *[Symbol.iterator](): Generator<[string, string]> {
    for (const [name, value = []] of Object.entries(this.fields)) {
      if (typeof value === "string") yield [name, value];
      else for (const each of value) yield [name, each];
    }
  }
}
