// /ui/edit: changes a small text. Saving replaces only the version that the page showed, and keeps
// the file's encoding, line ends, mode and headers. A refusal never loses what the visitor has
// typed. If their login has expired, the text stays in their browser.

import { hasCode, isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { formatBinarySize } from "../../../../shared/base/units.ts";
import {
  editHref,
  EditPage,
  type EditView,
  newTextName,
} from "../../../../web/pages/files/edit.tsx";
import { fileHref } from "../../../../web/pages/base/words.ts";
import { openIfThere } from "../../../engine/files/pool_reads.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { editFormBytesMax, readText, textBytesMax } from "../../http/previews.ts";
import { encodeStored } from "../../http/stored_text.ts";
import { statusOf } from "../../http/problems.ts";
import { parseCid } from "../../http/requests.ts";
import { type App, openTo } from "../../app/routes.ts";
import { sumHeadersOf } from "../../s3/object_sums.ts";
import { seeOther, uiResponse } from "../../app/page_answer.ts";
import { nameIn, newNameIn, readForm, requireNoSlash } from "../../app/form_fields.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { currentFolder } from "./file_pages.ts";

const byteOrderMark = "\ufeff";

/** Adds the page and its form. */
export function routeEdit(app: App, ui: Ui): void {
  const { pool } = ui.services;
  openTo(app, "member").get("/ui/edit", async ({ req: { raw: request } }) => {
    const query = new URL(request.url).searchParams;
    const name = nameIn(query, "name");
    const file = query.has("new") ? await openIfThere(name, pool) : await pool.open(name);
    const text = file === undefined ? "" : (await readText(file, request.signal))?.text;
    if (text === undefined) {
      const limit = formatBinarySize(textBytesMax);
      throw new SkyringError(
        "bad_request",
        `Cannot edit ${name}: only text files of up to ${limit} can be edited`,
      );
    }
    const view = { name, cid: file?.info.cid ?? "", text: typedOf(text) };
    return await page(ui, request, (frame) => EditPage({ view, frame }));
  });
  // The file exists only once its text is saved.
  openTo(app, "member").post("/ui/files/text", async ({ req }) => {
    const fields = await readForm(req.raw);
    const folder = await currentFolder(ui, fields.get("folder"));
    fields.set("name", folder + requireNoSlash(fields.get("name")?.trim() || newTextName));
    const name = newNameIn(fields, "name");
    assertMay(ui.services.caller, "create", name);
    if (await openIfThere(name, pool) === undefined) return seeOther(`${editHref(name)}&new=1`);
    throw new SkyringError("exists", `Cannot create ${name}: a file with that name already exists`);
  });
  openTo(app, "member").post("/ui/edit", async ({ req: { raw: request } }) => {
    const fields = await readForm(request, editFormBytesMax);
    const name = nameIn(fields, "name");
    const [cid, text] = [fields.get("cid"), fields.get("text")];
    if (cid === null || text === null) {
      throw new SkyringError("bad_request", "Cannot save: the form is incomplete; reload the page");
    }
    const edit = { name, cid: cid === "" ? cid : parseCid(cid), text: typedOf(text) } as const;
    try {
      assertMay(ui.services.caller, cid === "" ? "create" : "write", name);
      await save(edit, { pool, signal: request.signal, isUtf8: fields.has("utf8") });
      return seeOther(fileHref(name));
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const view = await afterRefusal(edit, { pool, error });
      const frame = { ...ui.views.frame(request), here: editHref(name) };
      const status = statusOf(error.code);
      return uiResponse(String(await EditPage({ view, frame })), { request, status });
    }
  });
}

interface Edit {
  readonly name: string;
  readonly cid: Cid | "";
  readonly text: string;
}

/** A text as an editor shows it. */
function typedOf(text: string): string {
  return text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n");
}

/** Browsers make all line ends alike. Old lines get their own back, new ones the usual. */
function withLineEnds(typed: string, before: string): string {
  const ends = new Map<string, string[]>();
  const parts = before.replace(/^\ufeff/, "").split(/(\r\n?|\n)/);
  for (let at = parts.length - 2; at > 0; at -= 2) {
    const [line = "", end = ""] = parts.slice(at - 1, at + 1);
    if (ends.get(line)?.push(end) === undefined) ends.set(line, [end]);
  }
  const usual = /\r?\n/.exec(before)?.[0] ?? parts[1] ?? "\n";
  const lines = typed.split("\n");
  const last = lines.pop() ?? "";
  return lines.map((line) => line + (ends.get(line)?.pop() ?? usual)).join("") + last;
}

async function save(
  { name, cid, text }: Edit,
  { pool, signal, isUtf8 }: {
    readonly pool: Pool;
    readonly signal: AbortSignal;
    /** Whether the visitor has agreed to give up the file's encoding. */
    readonly isUtf8: boolean;
  },
): Promise<void> {
  const file = await openIfThere(name, pool);
  const { text: before = "", encoding = "utf-8" } = (file && await readText(file, signal)) ?? {};
  // Also after a second click, or a try whose answer was lost.
  if (file !== undefined && !file.info.stale && before !== "" && typedOf(before) === text) return;
  const lines = withLineEnds(text, before);
  // Without the mark, Excel and Notepad would go on reading the file as Windows-1252.
  const mark = isUtf8 || before.startsWith(byteOrderMark) ? byteOrderMark : "";
  const bytes = encodeStored({ text: mark + lines, encoding: isUtf8 ? "utf-8" : encoding });
  if (typeof bytes === "string") {
    const why = `Cannot save: this file is in Windows-1252, which cannot encode “${bytes}”`;
    throw new SkyringError("bad_request", why, { data: { needsUtf8: true } });
  }
  if (bytes.length > textBytesMax) {
    const limit = formatBinarySize(textBytesMax);
    throw new SkyringError("too_large", `Cannot save: the text is longer than ${limit}`);
  }
  const ofOldBytes = sumHeadersOf(file?.info ?? {});
  await pool.push(ReadableStream.from([bytes]), {
    name,
    signal,
    contentLength: bytes.length,
    condition: cid === "" ? { kind: "absent" } : { kind: "matches", cids: [cid] },
    mode: file?.info.mode,
    inherits: Object.keys(file?.info.headers ?? {}).filter((header) => !(header in ofOldBytes)),
  });
}

async function afterRefusal(
  edit: Edit,
  { pool, error }: { readonly pool: Pool; readonly error: SkyringError },
): Promise<EditView> {
  const kept = { ...edit, refusal: { why: `${error.message}.`, advice: "Your text is below." } };
  if ("needsUtf8" in error.data) return { ...kept, offersUtf8: true };
  if (!hasCode(error, "precondition_failed", "exists", "not_found")) return kept;
  try {
    const file = await openIfThere(edit.name, pool);
    const theirs = file && (await readText(file))?.text;
    const refusal = file === undefined
      ? {
        why: "Not saved: somebody has deleted or renamed this file.",
        advice: "Saving again recreates it.",
      }
      : {
        why: "Not saved: somebody has changed this file.",
        advice: "Compare both texts. Saving again replaces the other version with yours.",
      };
    return { ...edit, cid: file?.info.cid ?? "", theirs: theirs && typedOf(theirs), refusal };
  } catch {
    return kept; // the next try asks again
  }
}
