// Turns a stored Markdown file into a part of its page, with what GitHub adds to Markdown. The text
// is a stranger's: its HTML is shown as text, its pictures come only from the pool, and its links
// lead to the web or to other files.

import type { MarkdownIt, Token } from "markdown-it";
import { bytesHref, filesHref } from "../../../web/pages/files/file_list.tsx";
import { fileHref } from "../../../web/pages/base/words.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";

/** Rendering holds up the node, so a longer file is not rendered. */
export const markdownBytesMax: number = 128 * 1_024;
/** Short rows of a table are filled up, so a text of 128 KiB can have five million cells. */
const tokensMax = 100_000;
/** Each `[^` may be searched to the end of its line, so many of them would take seconds. */
const footnotesMax = 500;
/** No heading can take the id of a part of the page. */
const idPrefix = "user-content-";
/** Its first line is a field, or it is a rule and a heading like any other. */
const frontMatter = /^---[ \t]*\r?\n(?=[\w"'#-].*:)([^]*?)\r?\n(?:---|\.\.\.)[ \t]*(?:\r?\n|$)/;

/** The addresses of the files that a text refers to, by their names. */
interface Hrefs {
  readonly page: (name: string) => string;
  readonly picture: (name: string) => string;
}

/** Safe HTML for the file with this name; undefined if it would be too large. */
export async function renderMarkdown(
  text: string,
  name: string,
  { stale = false, hrefs = dashboardHrefs(stale) }: {
    readonly stale?: boolean;
    readonly hrefs?: Hrefs;
  } = {},
): Promise<string | undefined> {
  const parser = await newParser(text);
  // The parser asks the rules of "blockquote" before each row whether the table ends there.
  parser.block.ruler.before("table", "limit", (state, _line, endLine, isAsked) => {
    if (state.tokens.length <= tokensMax) return false;
    if (!isAsked) state.line = endLine;
    return true;
  }, { alt: ["blockquote"] });
  const [head = "", fields] = frontMatter.exec(text) ?? [];
  const notes = {};
  const blocks = parser.parse(text.slice(head.length), notes);
  if (blocks.length > tokensMax) return undefined;
  const inner = blocks.flatMap(({ children }) => children ?? []);
  lowerHeadings(blocks);
  await nameHeadings(blocks, idPrefix);
  alignCells(blocks);
  for (const token of inner) {
    if (token.type === "link_open") pointLink(token, { from: name, hrefs });
    if (token.type === "image") pointPicture(token, { from: name, hrefs });
  }
  const table = fields === undefined ? "" : fieldTable(fields, parser);
  return table + parser.renderer.render(blocks, parser.options, notes);
}

/** Few nodes ever need these packages, and they would lengthen each start. */
async function newParser(text: string): Promise<MarkdownIt> {
  const { default: markdownIt } = await import("markdown-it");
  const { alert } = await import("@mdit/plugin-alert");
  const { footnote } = await import("@mdit/plugin-footnote");
  const { tasklist } = await import("@mdit/plugin-tasklist");
  const parser = markdownIt({ html: false, linkify: true }).use(alert).use(tasklist);
  if (text.split("[^").length <= footnotesMax) parser.use(footnote);
  // A cell of a table has no other way to break a line.
  parser.inline.ruler.push("break", (state, isAsked) => {
    const [tag] = /^<br ?\/?>/i.exec(state.src.slice(state.pos, state.pos + 6)) ?? [];
    if (tag === undefined) return false;
    if (!isAsked) state.push("hardbreak", "br", 0);
    state.pos += tag.length;
    return true;
  });
  return parser;
}

/** Front matter as a table. Values stay as they are written, also lists and nested fields. */
function fieldTable(fields: string, { utils: { escapeHtml } }: MarkdownIt): string {
  const rows = fields.split(/\r?\n(?=[^\s#-])/).map((field) => {
    const [name = "", ...rest] = field.split(":");
    const value = rest.join(":").replace(/^[ \t]*\r?\n|^[ \t]+/, "").trimEnd()
      .replace(/^(["'])(.*)\1$/, "$2");
    return `<tr><th scope="row">${escapeHtml(name)}</th><td>${escapeHtml(value)}</td></tr>`;
  });
  return `<table class="front-matter">${rows.join("")}</table>\n`;
}

/** Replaces the style attributes of table cells, which the pages' policy forbids, by classes. */
export function alignCells(blocks: readonly Token[]): void {
  for (const token of blocks) {
    const side = /^text-align:(\w+)$/.exec(String(token.attrGet("style")))?.[1];
    if (side !== undefined) token.attrs = [["class", `to-${side}`]];
  }
}

/** Gives each heading the ID that it has on GitHub, after `prefix`. */
export async function nameHeadings(blocks: readonly Token[], prefix: string): Promise<void> {
  const { default: Slugger } = await import("github-slugger");
  const names = new Slugger();
  for (const [at, token] of blocks.entries()) {
    if (token.type !== "heading_open") continue;
    const words = blocks[at + 1]?.children?.filter(({ type }) => /^(text|code_inline)$/.test(type));
    token.attrSet("id", prefix + names.slug(words?.map(({ content }) => content).join("") ?? ""));
  }
}

/** The page has the first heading. The others follow it without a gap, for screen readers. */
function lowerHeadings(blocks: readonly Token[]): void {
  const above: string[] = [];
  for (const token of blocks) {
    if (token.type === "heading_open") {
      while ((above.at(-1) ?? "") >= token.tag) above.pop();
      above.push(token.tag);
    } else if (token.type !== "heading_close") continue;
    token.tag = `h${Math.min(6, above.length + 1)}`;
  }
}

function dashboardHrefs(stale: boolean): Hrefs {
  return {
    page: (name) =>
      name === "" || name.endsWith("/") ? filesHref({ prefix: name }) : fileHref(name),
    picture: (name) => bytesHref(name) + (stale ? "?stale=1" : ""),
  };
}

function pointLink(
  token: Token,
  { from, hrefs }: { readonly from: string; readonly hrefs: Hrefs },
): void {
  const address = String(token.attrGet("href"));
  const name = nameAt(address, from);
  const heading = /#(.+)/.exec(address)?.[1]?.toLowerCase();
  const place = heading === undefined ? "" : `#${idPrefix}${heading}`;
  if (address.startsWith("#")) token.attrSet("href", place || "#main");
  else if (name !== undefined) {
    const isFolder = name === "" || name.endsWith("/");
    token.attrSet("href", hrefs.page(name) + (isFolder ? "" : place));
  } else if (/^(https?:\/\/|mailto:)/i.test(address)) token.attrSet("rel", "noreferrer");
  else token.attrs = null;
}

/** A picture from elsewhere would tell its server who reads the file, so its words stand for it. */
function pointPicture(
  token: Token,
  { from, hrefs }: { readonly from: string; readonly hrefs: Hrefs },
): void {
  const name = nameAt(String(token.attrGet("src")), from);
  if (name === undefined || /(^|\/)\.{0,2}(\/|$)/.test(name)) token.type = "text";
  else {
    token.attrSet("src", hrefs.picture(name));
    token.attrSet("loading", "lazy");
  }
}

/** The path that an address in the file `from` refers to; undefined unless it is relative. */
export function nameAt(address: string, from: string): string | undefined {
  const base = `https://pool.invalid/${from.split("/").map(urlComponent).join("/")}`;
  const url = URL.parse(address, base);
  if (url?.origin !== "https://pool.invalid") return undefined;
  try {
    return decodeURIComponent(url.pathname.slice(1));
  } catch {
    return undefined; // its escapes are no UTF-8
  }
}
