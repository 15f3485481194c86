// Renders the details that a data set's link page shows besides its files.

import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { encodeName } from "../../../shared/base/name.ts";
import { baseOf } from "../../../shared/base/paths.ts";
import type { DataSetView } from "../../../web/pages/files/data_set_parts.tsx";
import { type LinkedPath, openLinkedFile } from "../../engine/access/links/linked_folder.ts";
import { within } from "../../platform/work/until_aborted.ts";
import { visitedOrigin } from "../app/gateway_word.ts";
import { markdownBytesMax, renderMarkdown } from "../app/markdown.ts";
import { readText } from "../http/previews.ts";
import type { LinkVisit } from "./link_visit.ts";

/** In the order of preference. */
const readmeNames = ["README.md", "readme.md", "Readme.md", "README.txt", "README"];
/** The page must appear even if the README's blocks are offline. */
const readmeMsMax = 3_000;

/** The view for the folder at `path`; undefined unless the link opens a data set. */
export async function dataSetView(
  visit: LinkVisit,
  path: LinkedPath,
): Promise<DataSetView | undefined> {
  const { request, services, root, link: { record } } = visit;
  if (record?.dataSet === undefined) return undefined;
  const { dataSet: cid, files, bytes, publisher, createdAt, folder } = record;
  const reading = undefinedIf(isSkyringError, readmeOf(visit, path));
  return {
    cid,
    files,
    bytes,
    publisher,
    createdAt,
    name: baseOf(folder),
    url: visitedOrigin(request, services.config) + root,
    hasPassword: record.password !== undefined,
    isRoot: path.name === "",
    readme: await within(reading, readmeMsMax),
  };
}

async function readmeOf({ root }: LinkVisit, path: LinkedPath): Promise<DataSetView["readme"]> {
  for (const name of readmeNames.map((one) => path.name + one)) {
    if (await path.maker.pool.peek(path.top + name) === undefined) continue;
    const file = await openLinkedFile({ ...path, name });
    if (file === undefined || file.info.size > markdownBytesMax) return undefined;
    const text = (await readText(file))?.text.replace(/^\ufeff/, "");
    if (text === undefined) return undefined;
    const href = (name: string): string => root + encodeName(name);
    const hrefs = { page: href, picture: (name: string) => `${href(name)}?raw=1` };
    const html = name.endsWith(".md") ? await renderMarkdown(text, name, { hrefs }) : undefined;
    return { name: baseOf(name), text, html };
  }
  return undefined;
}
