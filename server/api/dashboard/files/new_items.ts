// The forms that add to a folder: a new folder, text or data set, and the upload without scripts.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { lastSegment } from "../../../../shared/base/paths.ts";
import { allowed, assertNotBlank, checkName } from "../../../../shared/base/name.ts";
import { counted } from "../../../../web/pages/base/words.ts";
import { editHref, newTextName } from "../../../../web/pages/files/edit.tsx";
import { newFolderForm, newTextForm, uploadForm } from "../../../../web/pages/files/list_forms.ts";
import { pickerPath } from "../../../../web/pages/files/transfer.tsx";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { keepFolder } from "../../../engine/files/folder_marks.ts";
import { openIfThere } from "../../../engine/files/pool_reads.ts";
import { assertNoTwin } from "../../../engine/files/twin_names.ts";
import { requireNoSlash } from "../../app/form_fields.ts";
import type { App } from "../../app/routes.ts";
import { atField } from "../base/form_values.ts";
import { type Ui, unlessRefused } from "../base/page_routes.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { currentFolder } from "./file_pages.ts";
import { folderExists } from "../base/typed_folders.ts";
import { routeFreeze } from "./freeze.ts";

/** Adds the forms. */
export function routeNewItems(app: App, ui: Ui): void {
  const { pool, caller } = ui.services;
  const nameIn = async (folder: string, typed: string) =>
    allowed(checkName(await currentFolder(ui, folder) + requireNoSlash(typed)));
  serveForm(app, {
    ui,
    spec: newFolderForm,
    access: "member",
    async run({ subject: { folder }, values, page }) {
      const name = await atField("name", nameIn(folder, values.name.replace(/^\/|\/$/g, "")));
      await atField("name", assertNoTwin(ui.services, `${name}/`));
      const existed = await unlessRefused(folderExists(ui.services, `${name}/`));
      await atField("name", keepFolder(name, pool));
      // Both pages open the new folder. The list keeps its order and its view.
      const opened = page.pathname === pickerPath ? "open" : "prefix";
      const told = existed
        ? "This folder already existed, and keeps its files and sharing."
        : undefined;
      return { told, query: { [opened]: `${name}/`, from: null, q: null, cursor: null } };
    },
  });
  serveForm(app, {
    ui,
    spec: newTextForm,
    access: "member",
    run: ({ subject: { folder }, values }) =>
      atField("name", nameIn(folder, values.name || newTextName).then(openEditor)),
  });
  async function openEditor(name: string) {
    assertMay(caller, "create", name);
    await assertNoTwin(ui.services, name);
    if (await openIfThere(name, pool) === undefined) return { next: `${editHref(name)}&new=1` };
    throw new SkyringError("exists", `Cannot create ${name}: a file with that name already exists`);
  }
  serveForm(app, { ui, spec: uploadForm, access: "member", run: (input) => upload(ui, input) });
  routeFreeze(app, ui);
}

/** It cannot ask, so it replaces no file. */
async function upload(ui: Ui, { subject, files }: FormInput<typeof uploadForm>) {
  const folder = await currentFolder(ui, subject.folder);
  let stored = 0;
  for await (const { filename = "", bytes } of files) {
    if (filename === "") break;
    const name = allowed(checkName(folder + filename));
    assertNotBlank(lastSegment(name));
    await assertNoTwin(ui.services, name);
    const push = ui.services.pool.push(bytes, { name, condition: { kind: "absent" } });
    if (await undefinedIf("precondition_failed", push) === undefined) {
      const text = `Cannot upload ${name}: a file with that name already exists` +
        (stored === 0 ? "" : `. ${counted(stored, "file", "was")} uploaded before this error`);
      throw new SkyringError("conflict", text);
    }
    stored++;
  }
  if (stored === 0) throw new SkyringError("bad_request", "No file is selected");
  return { told: `${counted(stored, "file", "was")} uploaded.` };
}
