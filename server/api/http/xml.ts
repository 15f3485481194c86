// The little XML that S3 and WebDAV need: elements with text out, and small documents in. A
// document with a DTD is refused, so there are no entities but the five of XML itself.
//
// These libraries load in under 10 ms and 0.5 MiB, but reject references to control characters,
// such as `&#1;`, which Skyring accepts. Each has another obstacle (CPU time on a 2 GHz Xeon):
//
//   sax 1.6.1                 20,000 attributes on one element, in 190 kB, take 1.3 s
//   @rgrove/parse-xml 5.0.0   builds the whole tree before any limit: 2.9 s and 217 MiB for 4 MB
//   saxes 6.0.0               is fast and can enforce limits, but has had no release since 2021
//
// Source: XML 1.0; Namespaces in XML 1.0

import { Buffer } from "node:buffer";
import {
  xmlAttributesMax,
  xmlDepthMax,
  xmlElementsMax,
} from "../../../shared/base/request_limits.ts";
import { xmlCharacters } from "../../../shared/base/well_formed.ts";

const malformed = "it is malformed, or has a DTD";
/** Answers repeat the namespace of each element. */
const spaceCharactersMax = 256;
const xmlSpace = "http://www.w3.org/XML/1998/namespace";
const xmlnsSpace = "http://www.w3.org/2000/xmlns/";
/** The letters, marks and digits that parseXml() accepts in a name, but XML does not. */
const notInName = /[\xaa\xb2\xb3\xb5\xb9\xba\xbc-\xbe\u2190-\u2bff]/g;
const entities = Object.entries({ amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" });

/** An element with text; nothing when the value is undefined. @throws never */
export function text(name: string, value: string | number | boolean | undefined): string {
  return value === undefined ? "" : `<${name}>${escaped(String(value))}</${name}>`;
}

/** An element around others. @throws never */
export function element(name: string, ...inner: readonly string[]): string {
  return `<${name}>${inner.join("")}</${name}>`;
}

/** A whole document; `namespace` is that of its root. @throws never */
export function documentOf(name: string, inner: string, namespace?: string): Uint8Array {
  const space = namespace === undefined ? "" : ` xmlns="${namespace}"`;
  const root = `<${name}${space}>${inner}</${name}>`;
  return new TextEncoder().encode(`<?xml version="1.0" encoding="UTF-8"?>\n${root}`);
}

function escaped(value: string): string {
  // Most values are dates, numbers and plain names, for which one test is far cheaper.
  if (/^[\w ./:-]*$/.test(value)) return value;
  return xmlCharacters(value).replace(
    /[&<>"\r]/g,
    (character) => `&#${character.charCodeAt(0)};`,
  );
}

/** The name of an element or attribute. */
export interface XmlName {
  /** The URI of its namespace; "" without one. */
  readonly space: string;
  readonly name: string;
}

/** An element as it was read. */
export interface Element extends XmlName {
  readonly attributes: readonly (XmlName & { readonly value: string })[];
  /** Elements and text in their order. */
  readonly nodes: readonly (Element | string)[];
  readonly children: readonly Element[];
  readonly text: string;
}

/** Namespaces by prefix. An element has only its own: a copy for each would multiply a document. */
interface Spaces {
  readonly own: ReadonlyMap<string, string>;
  readonly outer: Spaces | undefined;
  /** Different prefixes here and outside. */
  readonly size: number;
  readonly sizeMax: number;
}

interface OpenElement extends Element {
  readonly tag: string;
  readonly spaces: Spaces;
  readonly nodes: (Element | string)[];
  readonly children: Element[];
  text: string;
}

const nameStart = String.raw`[\p{L}_]`;
const localName = String.raw`${nameStart}[\p{L}\p{M}\p{N}_.\-]*`;
const tagName = `(?:${localName}:)?${localName}`;
const quoted = `"[^"<]*"|'[^'<]*'`;
/** Declarations and comments; sections of text; tags with their attributes; text. No DTD. */
const tokens = (attributesMax: number): string =>
  [
    String.raw`<\?[^]*?\?>|<!--[^]*?-->`,
    String.raw`<!\[CDATA\[([^]*?)\]\]>`,
    String
      .raw`<(\/?)(${tagName})((?:\s+${tagName}\s*=\s*(?:${quoted})){0,${attributesMax}})\s*(\/?)>`,
    "[^<]+",
  ].join("|");
/** An element that has only text. A listing of a large bucket consists of millions of these. */
const leafToken = /<([A-Za-z]+)>([^<]+)<\/\1>/y;
const none: readonly never[] = [];
const invalidEntity = /&(?!(?:amp|lt|gt|quot|apos|#\d{1,7}|#[xX][\da-fA-F]{1,6});)/;
const quotedText = /^&(?:quot|#34);([^&]*)&(?:quot|#34);$/;
const attributeToken = new RegExp(String.raw`(${tagName})\s*=\s*(${quoted})`, "gu");

/** Reads a document. @returns its root; undefined if readXml() refuses it @throws never */
export function parseXml(source: string, attributesMax = xmlAttributesMax): Element | undefined {
  const root = readXml(source, attributesMax);
  return typeof root === "string" ? undefined : root;
}

/** Reads a document. @returns its root, or the reason for refusing it @throws never */
export function readXml(source: string, attributesMax = xmlAttributesMax): Element | string {
  const own = new Map([["", ""], ["xml", xmlSpace]]);
  const spaces = { own, outer: undefined, size: own.size, sizeMax: attributesMax };
  const top = emptyElement({ tag: "", spaces });
  const open = [top];
  const token = new RegExp(tokens(attributesMax), "gyu");
  let read = 0;
  let count = 0;
  const append = (inside: OpenElement, child: Element): string | undefined => {
    inside.children.push(child);
    inside.nodes.push(child);
    if (++count > xmlElementsMax) return `it has over ${xmlElementsMax} elements`;
    return open.length > xmlDepthMax ? `it has over ${xmlDepthMax} levels` : undefined;
  };
  while (read < source.length) {
    const inside = open.at(-1) ?? top;
    leafToken.lastIndex = read;
    const leafMatch = leafToken.exec(source);
    if (leafMatch !== null) {
      read = leafToken.lastIndex;
      const leaf = leafOf(leafMatch, inside.spaces);
      const refusal = leaf === undefined ? malformed : append(inside, leaf);
      if (refusal !== undefined) return refusal;
      continue;
    }
    token.lastIndex = read;
    const match = token.exec(source);
    if (match === null) return explainToken(source.slice(read), attributesMax);
    read = token.lastIndex;
    const [whole, section, closing, tag, attributes = "", empty] = match;
    if (tag === undefined) {
      const piece = section ?? (whole.startsWith("<") ? "" : unescaped(whole));
      if (piece === undefined) return malformed;
      inside.text += piece;
      if (piece !== "") inside.nodes.push(piece);
      continue;
    }
    if (closing === "/") {
      if (open.length === 1 || inside.tag !== tag || attributes !== "") return malformed;
      open.pop();
      continue;
    }
    const made = openTag(tag, attributes, inside.spaces);
    if (typeof made === "string") return made;
    const refusal = append(inside, made);
    if (refusal !== undefined) return refusal;
    if (empty !== "/") open.push(made);
  }
  const isWhole = open.length === 1 && top.children.length === 1;
  return isWhole && top.text.replace("\ufeff", "").trim() === "" && top.children[0] || malformed;
}

/** Why the rest of a document begins with no token. */
function explainToken(rest: string, attributesMax: number): string {
  const attribute = String.raw`\s+${tagName}\s*=\s*(?:${quoted})`;
  const isCrowded = new RegExp(`^<${tagName}(?:${attribute}){${attributesMax + 1}}`, "u").test(
    rest,
  );
  return isCrowded ? `an element has over ${attributesMax} attributes` : malformed;
}

/** The element that `leafToken` has matched; undefined if its text has an invalid entity. */
function leafOf(match: RegExpExecArray, spaces: Spaces): Element | undefined {
  const text = unescaped(match[2] ?? "");
  if (text === undefined) return undefined;
  const space = spaceOf("", spaces) ?? "";
  return { space, name: match[1] ?? "", attributes: none, nodes: [text], children: none, text };
}

function emptyElement(of: Pick<OpenElement, "tag" | "spaces"> & Partial<Element>): OpenElement {
  const { tag, spaces, space = "", name = "", attributes = none } = of;
  return { tag, spaces, space, name, attributes, nodes: [], children: [], text: "" };
}

/** An element with its names resolved, or the reason for refusing it. */
function openTag(
  tag: string,
  attributes: string,
  outer: Spaces,
): OpenElement | string {
  // A listing of a large bucket has millions of such tags.
  if (attributes === "" && !tag.includes(":")) {
    return emptyElement({ tag, spaces: outer, space: spaceOf("", outer) ?? "", name: tag });
  }
  const matches = [...attributes.matchAll(attributeToken)];
  const pairs = matches.map(([, name = "", value = ""]) => ({
    name,
    value: unescaped(value.slice(1, -1).replace(/[\t\n\r]/g, " ")),
  }));
  const declared = pairs.filter(({ name }) => /^xmlns(:|$)/.test(name));
  const spaces = declared.length === 0 ? outer : spacesWith(outer, declared);
  if (typeof spaces === "string") return spaces;
  const named = resolved(tag, spaces);
  const others = pairs.filter((pair) => !declared.includes(pair)).map(({ name, value }) => {
    const known = name.includes(":") ? resolved(name, spaces) : { space: "", name };
    return known === undefined || value === undefined ? undefined : { ...known, value };
  });
  const found = others.filter((attribute) => attribute !== undefined);
  if (named === undefined || found.length < others.length) return malformed;
  return emptyElement({ tag, spaces, ...named, attributes: found });
}

/** Adds an element's declarations. @returns the reason if they are refused */
function spacesWith(
  outer: Spaces,
  declared: readonly { readonly name: string; readonly value: string | undefined }[],
): Spaces | string {
  const own = new Map<string, string>();
  for (const { name, value } of declared) {
    const prefix = name.slice("xmlns:".length);
    if (value === undefined || (value === "" && prefix !== "")) return malformed;
    if (value.length > spaceCharactersMax) {
      return `a namespace has over ${spaceCharactersMax} characters`;
    }
    own.set(prefix, value);
  }
  const added = [...own.keys()].filter((prefix) => spaceOf(prefix, outer) === undefined);
  const size = outer.size + added.length;
  if (size > outer.sizeMax) return `over ${outer.sizeMax} namespaces apply to an element`;
  return { own, outer, size, sizeMax: outer.sizeMax };
}

function spaceOf(prefix: string, { own, outer }: Spaces): string | undefined {
  return own.get(prefix) ?? (outer === undefined ? undefined : spaceOf(prefix, outer));
}

function resolved(name: string, spaces: Spaces): XmlName | undefined {
  const colon = name.indexOf(":");
  const space = spaceOf(name.slice(0, Math.max(0, colon)), spaces);
  return space === undefined ? undefined : { space, name: name.slice(colon + 1) };
}

/**
 * Decodes entities; undefined if one is invalid. A request can contain a million, so this creates
 * no string for each, as String.replace() would.
 */
function unescaped(value: string): string | undefined {
  if (!value.includes("&")) return value;
  // Each object in a listing has a quoted ETag.
  const inQuotes = quotedText.exec(value)?.[1];
  if (inQuotes !== undefined) return `"${inQuotes}"`;
  if (invalidEntity.test(value)) return undefined;
  const units = new Uint16Array(value.length);
  let length = 0;
  for (let at = 0; at < value.length; at++) {
    let code = value.charCodeAt(at);
    if (value[at] === "&") {
      code = entityCodeAt(value, at + 1);
      while (value[at] !== ";") at++;
    }
    if (code > 0x10ffff) return undefined;
    // UTF-16 needs a surrogate pair for these code points.
    if (code > 0xffff) units[length++] = 0xd7c0 + (code >> 10);
    units[length++] = code > 0xffff ? 0xdc00 + (code & 0x3ff) : code;
  }
  return Buffer.from(units.buffer, 0, 2 * length).toString("utf16le");
}

/** The code point of the well-formed entity whose name begins at `at`. */
function entityCodeAt(value: string, at: number): number {
  if (value[at] !== "#") {
    return entities.find((entity) => value.startsWith(entity[0], at))?.[1].charCodeAt(0) ?? 0;
  }
  const radix = value[at + 1] === "x" || value[at + 1] === "X" ? 16 : 10;
  let code = 0;
  for (at += radix === 16 ? 2 : 1; value[at] !== ";"; at++) {
    code = code * radix + parseInt(value.charAt(at), radix);
  }
  return code;
}

/** An element as text that is well-formed inside any document. @throws never */
export function xmlOf(
  { space, name, attributes, nodes }: Omit<Element, "children" | "text">,
): string {
  const inner = nodes.map((node) => typeof node === "string" ? escaped(node) : xmlOf(node));
  // The two reserved namespaces must not be declared.
  const tag = (space === xmlSpace ? "xml:" : "") + validName(name);
  const declared = space === xmlSpace || space === xmlnsSpace ? "" : space;
  const open = `${tag} xmlns="${escaped(declared)}"${attributesXml(attributes)}`;
  return `<${open}>${inner.join("")}</${tag}>`;
}

/** Of several attributes with one name, only the last is written. */
function attributesXml(attributes: Element["attributes"]): string {
  const written = new Map<string, string>();
  for (const [index, { space, name, value }] of attributes.entries()) {
    if (space === xmlnsSpace) continue;
    const [uri, local] = [escaped(space), validName(name)];
    const prefix = space === xmlSpace ? "xml:" : space && `xmlns:a${index}="${uri}" a${index}:`;
    written.set(`${uri} ${local}`, ` ${prefix}${local}="${escaped(value)}"`);
  }
  return [...written.values()].join("");
}

function validName(name: string): string {
  return name.replace(notInName, "_");
}

/**
 * A stored result of xmlOf(), made well-formed: it may have invalid names and repeated
 * attributes (shared/formats/README.md). @returns "" if it is not an element @throws never
 */
export function repairedXml(stored: string): string {
  // xmlOf() adds a declaration for the element, and one for each attribute.
  const root = parseXml(stored, 2 * xmlAttributesMax + 2);
  return root === undefined ? "" : xmlOf(root);
}

/** The children that have one of these names; none without a parent. @throws never */
export function childrenOf(parent: Element | undefined, ...names: readonly string[]): Element[] {
  return parent?.children.filter(({ name }) => names.includes(name)) ?? [];
}

/** The text of a child without outer white space; undefined without such a child. @throws never */
export function textOf(parent: Element, name: string): string | undefined {
  return parent.children.find((child) => child.name === name)?.text.trim();
}
