// "Help": the manual of this release, served by the node itself.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { HelpPage } from "../../../../web/pages/base/help.tsx";
import { helpPath } from "../../../../web/pages/base/help_topics.ts";
import { readManualFile } from "../../../platform/program/manual_files.ts";
import { type App, openTo } from "../../app/routes.ts";
import { bytesResponse } from "../../http/responses.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { renderManualPage } from "./manual_html.ts";

/** Adds the manual's contents, and its pages, pictures and example files. */
export function routeHelp(app: App, ui: Ui): void {
  openTo(app, "member").get(helpPath, async ({ req }) => {
    const readme = new TextDecoder().decode(await read("README.md"));
    // The README's section of this name links to every page.
    const contents = /^#(# Manual\n.*?)(?=^## |(?!.))/ms.exec(readme)?.[1] ?? readme;
    const view = { ...await renderManualPage(contents, "README.md"), isContents: true };
    return await page(ui, req.raw, (frame) => HelpPage({ view, frame }));
  });
  openTo(app, "member").get(`${helpPath}/*`, async ({ req }) => {
    const path = req.path.slice(helpPath.length + 1);
    const bytes = await read(path);
    if (!path.endsWith(".md")) {
      const picture = /\.(webp|png|gif)$/.exec(path)?.[1];
      const type = picture === undefined ? "text/plain; charset=utf-8" : `image/${picture}`;
      return bytesResponse(bytes, { status: 200, headers: { "content-type": type } });
    }
    const rendered = await renderManualPage(new TextDecoder().decode(bytes), path);
    const view = { ...rendered, isContents: false };
    return await page(ui, req.raw, (frame) => HelpPage({ view, frame }));
  });
}

async function read(path: string): Promise<Uint8Array> {
  const bytes = await readManualFile(path);
  if (bytes !== undefined) return bytes;
  const advice = "Select “Help” to see the manual's contents.";
  throw new SkyringError("not_found", "Cannot find that page of the manual", { data: { advice } });
}
