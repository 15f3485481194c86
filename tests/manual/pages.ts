// The Markdown files of the project, and the parts of one that tests look at.

import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The root of the checkout. */
export const root: string = fileURLToPath(new URL("../..", import.meta.url));

/** A Markdown file. Its path begins at the root. */
export interface Page {
  readonly path: string;
  readonly text: string;
}

const fence = /^ *```(\w*)\n(.*?)^ *```$/gms;

/** The pages of the manual by name, and then the other documents. */
export function readPages(): Page[] {
  return ["docs", ".", "docs/internals", "shared/cluster/consensus"].flatMap((folder) =>
    [...Deno.readDirSync(join(root, folder))]
      .filter(({ name }) => name.endsWith(".md"))
      .map(({ name }) => join(folder, name))
      .toSorted()
      .map((path) => ({ path, text: Deno.readTextFileSync(join(root, path)) }))
  );
}

/** The commands in the code blocks of one language, one a line, without their comments. */
export function commandsOf(text: string, language: string): string[] {
  return [...text.matchAll(fence)]
    .flatMap(([, name, block = ""]) => name === language ? [block] : [])
    .join("").replaceAll("\\\n", " ").split("\n")
    .map((line) => line.replace(/(^|\s+)#\s.*$/, "").trim())
    .filter((line) => line !== "");
}

/** All pieces of inline code. */
export function codeSpansOf(text: string): string[] {
  return [...proseOf(text).matchAll(/`([^`]+)`/g)].map(([, code = ""]) =>
    code.replace(/\s+/g, " ")
  );
}

/** The targets of all links and pictures. */
export function linksOf(text: string): string[] {
  const prose = proseOf(text).replace(/`[^`]+`/g, "code");
  return [...prose.matchAll(/\]\(([^)\s]+)\)/g)].map(([, target = ""]) => target);
}

/** The anchors that GitHub gives to the headings. */
export function anchorsOf(text: string): string[] {
  return [...proseOf(text).matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-")
  );
}

function proseOf(text: string): string {
  return text.replace(fence, "");
}
