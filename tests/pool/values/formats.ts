// Strict checks of the formats that a node responds with. They share no code with the product,
// whose own XML parser is deliberately lenient.

import assert from "node:assert/strict";

/** Source: XML 1.0 (fifth edition), 2.2 and 2.3 */
const xmlCharacters = /^[\t\n\r\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]*$/u;
const nameStart = String.raw`A-Z_a-z\xc0-\xd6\xd8-\xf6\xf8-\u02ff\u0370-\u037d\u037f-\u1fff` +
  String.raw`\u2070-\u218f\u2c00-\u2fef\u3001-\ud7ff\uf900-\ufdcf\ufdf0-\ufffd\u{10000}-\u{effff}`;
const localName = String.raw`[${nameStart}][\u0300-\u036f${nameStart}\-.0-9\xb7]*`;
const name = `(?:${localName}:)?${localName}`;
const reference = String.raw`&(?:amp|lt|gt|quot|apos|#\d+);`;
const attribute = String.raw`\s+(${name})="((?:[^"<&]|${reference})*)"`;
const attributes = new RegExp(attribute, "gu");
const tokens = new RegExp(
  String.raw`<\?xml[^>]*>|<(?<end>/?)(?<tag>${name})(?<rest>(?:${attribute})*)\s*(?<empty>/?)>` +
    String.raw`|(?:(?!\]\]>)[^<&]|${reference})+`,
  "guy",
);
const reservedSpace = /^http:\/\/www\.w3\.org\/(XML\/1998\/namespace|2000\/xmlns\/)$/;
/** The elements that clients parse as dates. One that they cannot parse fails the whole list. */
const dateElements = /<(LastModified|\w*Date|Initiated|D:creationdate|D:getlastmodified)>([^<]*)/g;
const date = /^(\d{4}-\d\d-\d\dT[\d:.]+Z|\w{3}, \d\d \w{3} \d{4} [\d:]+ GMT)$/;

/** Source: RFC 4180 */
const csvCell = /"(?:[^"\p{Cc}]|""|[\t\r\n\x7f-\x9f])*"|[^",\p{Cc}]+/gu;

/** Asserts that a body is well-formed in the format that its content type names. */
export function assertWellFormed(type: string, text: string): void {
  if (/[/+]json\b/.test(type)) checkJson(text);
  else if (/[/+]xml\b/.test(type)) checkXml(text);
  else if (type.startsWith("text/csv")) checkCsv(text);
  else if (type.startsWith("text/html")) checkHtml(text);
}

function checkJson(text: string): void {
  JSON.parse(text, (key, value) => {
    const isUnicode = key.isWellFormed() && (typeof value !== "string" || value.isWellFormed());
    assert.ok(isUnicode, `JSON has an unpaired surrogate in ${key}`);
    return value;
  });
}

function checkXml(text: string): void {
  const referenced = text.replace(/&#(\d+);/g, (_, code) => String.fromCodePoint(Number(code)));
  assert.ok(xmlCharacters.test(referenced), "XML has a forbidden character");
  const open: string[] = [];
  let read = 0;
  for (const { 0: token, groups: { end, tag, rest = "", empty } = {} } of text.matchAll(tokens)) {
    read += token.length;
    if (tag === undefined) continue;
    if (end) assert.equal(tag, open.pop(), "XML has a mismatched tag");
    else if (!empty) open.push(tag);
    checkAttributes(rest);
  }
  assert.ok(read === text.length, `XML is malformed at ${text.slice(read, read + 80)}`);
  assert.deepEqual(open, [], "XML is incomplete");
  for (const [, tag, value = ""] of text.matchAll(dateElements)) {
    assert.ok(date.test(value), `${tag} is not a date: ${value}`);
  }
}

function checkAttributes(text: string): void {
  const pairs = [...text.matchAll(attributes)].map(([, key = "", value = ""]) => ({ key, value }));
  const declarations = pairs.filter(({ key }) => /^xmlns\b/.test(key));
  const spaceOf = (prefix: string) =>
    declarations.find(({ key }) => key === `xmlns:${prefix}`)?.value ?? prefix;
  const names = pairs.map(({ key }) => key.replace(/^[^:]+(?=:)/, spaceOf));
  assert.ok(new Set(names).size === names.length, `XML repeats an attribute:${text}`);
  const isReserved = declarations.some(({ value }) => reservedSpace.test(value));
  assert.ok(!isReserved, `XML declares a reserved namespace:${text}`);
}

function checkCsv(text: string): void {
  const rows = text.replace(csvCell, "").split("\r\n");
  assert.ok(rows.pop() === "" && /^,+$/.test(rows[0] ?? ""), "CSV is incomplete");
  assert.equal(new Set(rows).size, 1, "CSV has a malformed row");
}

function checkHtml(text: string): void {
  assert.ok(!/^<!doctype/i.test(text) || /<\/html>\s*$/.test(text), "the page is incomplete");
  const shown = /NaN|Invalid Date/.test(text) ? text.replace(/<script\b.*?<\/script>/gs, "") : "";
  const [found] = /.{0,60}(\bNaN\b|Invalid Date).{0,20}/.exec(shown) ?? [];
  assert.ok(found === undefined, `the page shows ${found}`);
}
