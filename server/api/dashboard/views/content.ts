// What the page of a file shows of its content: rendered Markdown, whether it can be edited, and
// the pictures before and after it. The page also serves to find out why a file cannot be read, so
// none of this may keep it from opening.

import { joined } from "../../../../shared/base/bytes.ts";
import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { isShownPicture } from "../../../../shared/files/file_kind.ts";
import type { ContentView } from "../../../../web/pages/base/file_view.ts";
import type { FileInfo } from "../../../engine/files/read_results.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { mayBeText, readTextStart, textBytesMax } from "../../http/previews.ts";
import { markdownBytesMax, renderMarkdown } from "../../app/markdown.ts";

const ageHeader = "age-encryption.org/v1\n";
const waitMs = 3_000;

interface Source {
  readonly pool: Pool;
  /** The visitor's choice for a text. */
  readonly encoding: string | undefined;
}

/** The view; without the parts that the pool cannot give soon. */
export async function contentView(
  file: FileInfo,
  { pool, encoding }: Source,
): Promise<ContentView> {
  const [parts, encryption] = await Promise.all(
    [partsOf(file, { pool, encoding }), encryptionOf(file, pool)].map(ifSoon),
  );
  return encryption?.isEncrypted ? encryption : { ...parts, ...encryption };
}

async function encryptionOf({ name, size }: FileInfo, pool: Pool): Promise<ContentView> {
  if (size < ageHeader.length) return {};
  const start = (await pool.open(name)).read({ start: 0, end: ageHeader.length });
  return {
    isEncrypted: new TextDecoder().decode(joined(await Array.fromAsync(start))) === ageHeader,
  };
}

async function ifSoon(part: Promise<ContentView>): Promise<ContentView> {
  return await undefinedIf(isSkyringError, within(part, waitMs)) ?? {};
}

async function partsOf(
  { name, size, stale }: FileInfo,
  { pool, encoding }: Source,
): Promise<ContentView> {
  if (isShownPicture({ name, size })) return await pool.adjacentPictures(name);
  if (!mayBeText(name)) return {};
  const stored = await readTextStart(await pool.open(name), { encoding });
  if (stored === undefined) return {};
  const text = stored.text.replace(/^\ufeff/, "");
  const isRendered = /\.(md|markdown)$/i.test(name) && size <= markdownBytesMax;
  return {
    isText: size > 0,
    assumedEncoding: stored.isAssumed ? stored.encoding : undefined,
    isEditable: size <= textBytesMax,
    markdown: isRendered ? await renderMarkdown(text, name, { stale }) : undefined,
  };
}
