// /ui/edit: changes a small text. Saving replaces only the version that the page showed, and keeps
// the file's encoding, line ends, mode and headers. A refusal never loses what the visitor has
// typed. If their login has expired, the text stays in their browser.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { formatBinarySize } from "../../../../shared/base/units.ts";
import { textEncodings } from "../../../../shared/files/text_encodings.ts";
import { EditPage, type EditView } from "../../../../web/pages/files/edit.tsx";
import { baseOf, folderOf } from "../../../../shared/base/paths.ts";
import { fileHref } from "../../../../web/pages/base/words.ts";
import { openIfThere } from "../../../engine/files/pool_reads.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { editFormBytesMax, readText, textBytesMax } from "../../http/previews.ts";
import { chosenEncoding, encodeStored, type StoredText, typedOf } from "../../http/stored_text.ts";
import { parseCid } from "../../http/requests.ts";
import { type App, openTo } from "../../app/routes.ts";
import { sumHeadersOf } from "../../s3/object_sums.ts";
import { nameIn } from "../../app/form_fields.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { currentFolder, redirectIfRenamed } from "./file_pages.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { type RefusedForm } from "../../../../web/pages/base/form_spec.ts";
import { saveTextForm } from "../../../../web/pages/files/file_forms.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { formsOf } from "../views/page_forms.ts";

const newText: StoredText = {
  text: "",
  encoding: "UTF-8",
  isAssumed: false,
  bytes: Uint8Array.of(),
};

/** Adds the page and its form. */
export function routeEdit(app: App, ui: Ui): void {
  openTo(app, "member").get("/ui/edit", async ({ req: { raw: request } }) => {
    const name = nameIn(new URL(request.url).searchParams, "name");
    const { refused } = formsOf(request);
    const isOld = refused === undefined && !new URL(request.url).searchParams.has("new");
    const moved = isOld ? await redirectIfRenamed(ui, request) : undefined;
    if (moved !== undefined) return moved;
    const view = refused?.action === saveTextForm.action
      ? await afterRefusal(ui, { name, refused })
      : await editView(ui.services.pool, { name, request });
    return await page(ui, request, (frame) => EditPage({ view, frame }));
  });
  const spec = { ...saveTextForm, bytesMax: editFormBytesMax };
  serveForm(app, { ui, spec, access: "member", run: (input) => saveText(ui, input) });
}

async function editView(
  pool: Pool,
  { name, request }: { readonly name: string; readonly request: Request },
): Promise<EditView> {
  const query = new URL(request.url).searchParams;
  // The browser may have a draft of a file that has been deleted.
  const file = await openIfThere(name, pool);
  if (file === undefined) return { name, cid: "", text: "", isGone: !query.has("new") };
  const chosen = chosenEncoding(query.get("encoding"));
  const stored = await readText(file, { signal: request.signal, encoding: chosen });
  if (stored !== undefined) {
    const encoding = stored.isAssumed ? stored.encoding : undefined;
    return { name, id: file.info.id, cid: file.info.cid, text: typedOf(stored.text), encoding };
  }
  const limit = formatBinarySize(textBytesMax);
  const why = `Cannot edit ${name}: only text files of up to ${limit} can be edited`;
  throw new SkyringError("bad_request", why);
}

async function saveText(
  ui: Ui,
  { subject, values: { cid, text, encoding, utf8 }, request: { signal } }: FormInput<
    typeof saveTextForm
  >,
): Promise<{ told: string; next: string }> {
  const { pool, caller } = ui.services;
  if (cid === undefined || text === undefined) {
    throw new SkyringError("bad_request", "Cannot save: the form is incomplete; reload the page");
  }
  const name = await currentName(ui, { name: allowed(checkOldName(subject.name)), cid });
  assertMay(caller, cid === "" ? "create" : "write", name);
  const edit = { name, cid: cid === "" ? cid : parseCid(cid), text: typedOf(text) } as const;
  try {
    await save(edit, { pool, signal, isUtf8: utf8, shownAs: chosenEncoding(encoding) });
  } catch (error) {
    if (!hasCode(error, "precondition_failed", "exists", "not_found")) throw error;
    const why = await openIfThere(name, pool) === undefined
      ? "somebody has deleted or renamed this file. Saving again recreates it"
      : "somebody has changed this file. Compare both texts. Saving again replaces the other " +
        "version with yours";
    throw new SkyringError(error.code, `Not saved: ${why}`, { data: { changed: name } });
  }
  return { told: `${baseOf(name)} was saved.`, next: fileHref(name) };
}

/** A save follows a rename of the file or its folder, instead of recreating the old name. */
async function currentName(ui: Ui, { name, cid }: Record<"name" | "cid", string>): Promise<string> {
  const { undoFor, caller } = ui.services;
  const renamed = cid === "" ? undefined : await undoFor(caller).findNewName(name);
  if (renamed !== undefined) return renamed;
  const folder = folderOf(name);
  return await currentFolder(ui, folder) + name.slice(folder.length);
}

interface Edit {
  readonly name: string;
  readonly cid: Cid | "";
  readonly text: string;
}

async function save(
  { name, cid, text }: Edit,
  { pool, signal, isUtf8, shownAs }: {
    readonly pool: Pool;
    readonly signal: AbortSignal;
    /** Whether the visitor has agreed to give up the file's encoding. */
    readonly isUtf8: boolean;
    readonly shownAs: string | undefined;
  },
): Promise<void> {
  const file = await openIfThere(name, pool);
  const stored = (file && await readText(file, { signal, encoding: shownAs })) ?? newText;
  const isConverted = isUtf8 && stored.encoding !== "UTF-8";
  const isSame = stored.text !== "" && typedOf(stored.text) === text && !isConverted;
  // Also after a try whose answer was lost.
  if (file !== undefined && !file.info.stale && isSame) return;
  const bytes = await encodeStored({ ...stored, text }, { isUtf8: isConverted });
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

/** It never fails, because the page has the only copy of the text, which the form fills in. */
async function afterRefusal(
  { services: { pool } }: Ui,
  { name, refused: { typed, data } }: { readonly name: string; readonly refused: RefusedForm },
): Promise<EditView> {
  const encoding = Object.keys(textEncodings).find((one) => one === typed["encoding"]);
  const kept = { name, cid: String(typed["cid"] ?? ""), text: "", encoding };
  const changed = data["changed"];
  if (typeof changed !== "string") return kept;
  try {
    const file = await openIfThere(changed, pool);
    const theirs = file && (await readText(file, { encoding }))?.text;
    return { ...kept, cid: file?.info.cid ?? "", theirs: theirs && typedOf(theirs) };
  } catch {
    return kept; // the next try asks again
  }
}
