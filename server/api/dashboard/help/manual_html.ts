// Renders a page of the manual. It is part of the program, so its HTML is trusted, unlike that of
// a stored Markdown file.

import type { Token } from "markdown-it";
import { headingPrefix, helpPath } from "../../../../web/pages/base/help_topics.ts";
import { isManualPath } from "../../../platform/program/manual_files.ts";
import { alignCells, nameAt, nameHeadings } from "../../app/markdown.ts";

/** Returns the title and the HTML of the page at `path`, whose links then stay in the dashboard. */
export async function renderManualPage(
  text: string,
  path: string,
): Promise<{ readonly title: string; readonly html: string }> {
  // Loading the parser with this module would lengthen every node's start.
  const { default: markdownIt } = await import("markdown-it");
  const { alert } = await import("@mdit/plugin-alert");
  const parser = markdownIt({ html: true }).use(alert);
  // A wide table scrolls in its own area, which the keyboard must reach.
  parser.renderer.rules["table_open"] = () => '<div class="wrap" tabindex="0"><table>';
  parser.renderer.rules["table_close"] = () => "</table></div>";
  const blocks = parser.parse(text, {});
  await nameHeadings(blocks, headingPrefix);
  alignCells(blocks);
  for (const { children } of blocks) resolveLinks(children ?? [], path);
  const title = /^# (.+)/m.exec(text)?.[1] ?? path;
  return { title, html: parser.renderer.render(blocks, parser.options, {}) };
}

function resolveLinks(tokens: readonly Token[], from: string): void {
  for (const [index, token] of tokens.entries()) {
    const attribute = token.type === "image" ? "src" : "href";
    const address = token.attrGet(attribute);
    if (address === null) continue;
    const path = nameAt(String(address), from);
    if (path === undefined) token.attrSet("rel", "noreferrer");
    else if (isManualPath(path)) {
      const heading = /#(.+)/.exec(String(address))?.[1];
      token.attrSet(
        attribute,
        `${helpPath}/${path}${heading ? `#${headingPrefix}${heading}` : ""}`,
      );
    } else if (token.type === "link_open") {
      // Packages have no source files, so only the link's text remains.
      const close = tokens.slice(index).find(({ type }) => type === "link_close");
      for (const tag of [token, close ?? token]) tag.hidden = true;
    }
  }
}
