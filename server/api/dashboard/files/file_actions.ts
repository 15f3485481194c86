// The forms on the page of one file: rename, copy, copies, delete and share.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { baseOf, folderOf } from "../../../../shared/base/paths.ts";
import { allowed, checkName, checkOldName } from "../../../../shared/base/name.ts";
import { parseForm } from "../../../../shared/upkeep/policies/form.ts";
import { fileHref } from "../../../../web/pages/base/words.ts";
import {
  copiesForm,
  copyFileForm,
  deleteFileForm,
  renameFileForm,
} from "../../../../web/pages/files/file_forms.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { copiesShown } from "../../../../web/pages/files/file_sheets.tsx";
import { shareFileForm } from "../../../../web/pages/files/share_box.tsx";
import { assertNoTwin } from "../../../engine/files/twin_names.ts";
import { transferFile } from "../../../engine/jobs/bulk/file_transfer.ts";
import { newOperationId } from "../../../engine/jobs/bulk/job_ids.ts";
import { requireNoSlash } from "../../app/form_fields.ts";
import type { App } from "../../app/routes.ts";
import { parseCid } from "../../http/requests.ts";
import { linkByForm, linksToDeleted } from "../access/links.ts";
import { atField } from "../base/form_values.ts";
import type { Ui } from "../base/page_routes.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { keepParents } from "./kept_parents.ts";
import { undoFields } from "./undo_offers.ts";

/** What all forms of a file share. If the file has gone, its folder shows the refusal. */
export const ofFile = {
  access: "member",
  fallbackPage: ({ name }: { readonly name: string }) => filesHref({ prefix: folderOf(name) }),
} as const;

/** Adds the forms. */
export function routeFileActions(app: App, ui: Ui): void {
  const { pool } = ui.services;
  for (const [spec, kind] of [[renameFileForm, "move"], [copyFileForm, "copy"]] as const) {
    serveForm(app, {
      ...ofFile,
      ui,
      spec,
      async run(input) {
        const next = fileHref(await atField("as", transfer(ui, { ...input, kind })));
        const verb = kind === "move" ? "renamed" : "copied";
        return { told: `${baseOf(input.subject.name)} was ${verb} to ${input.values.as}.`, next };
      },
    });
  }
  serveForm(app, {
    ...ofFile,
    ui,
    spec: copiesForm,
    stored: async ({ name }) => copiesShown(await pool.stat(name, { copies: "estimate" })),
    async run({ subject: { name }, values, request: { signal } }) {
      const change = async () => {
        const { need, replicas } = parseForm(values.replicas ?? "");
        await pool.setReplicas(allowed(checkOldName(name)), replicas, { need, signal });
      };
      await atField("replicas", change());
      return { told: "The change was saved." };
    },
  });
  serveForm(app, { ...ofFile, ui, spec: deleteFileForm, run: (input) => remove(ui, input) });
  serveForm(app, {
    ...ofFile,
    ui,
    spec: shareFileForm,
    async run({ subject: { name }, values, request }) {
      // A folder of that name must not get the link.
      await pool.stat(allowed(checkOldName(name)), { copies: "estimate" });
      const { share } = await linkByForm(ui, { request, ...values, names: [name], kind: "files" });
      return { result: share, next: "#share" };
    },
  });
}

/** @returns the new name */
async function transfer(
  { services, services: { pool } }: Ui,
  { kind, subject, values, request: { signal } }: FormInput<typeof renameFileForm> & {
    readonly kind: "move" | "copy";
  },
): Promise<string> {
  const from = allowed(checkOldName(subject.name));
  // A folder takes its attachments along, and has a form of its own (transfers.ts).
  if (from.endsWith("/")) throw new SkyringError("bad_name", `Cannot ${kind} a folder here`);
  const to = allowed(checkName(folderOf(from) + requireNoSlash(values.as)));
  if (to === from) {
    throw new SkyringError("bad_name", "Cannot use that name: it is the file's current name");
  }
  await assertNoTwin(services, to);
  const condition = { kind: "matches", cids: [parseCid(values.cid)] } as const;
  await transferFile(pool, { kind, from, to, replaces: false, condition, signal });
  return to;
}

async function remove(ui: Ui, { subject, request: { signal } }: FormInput<typeof deleteFileForm>) {
  const name = allowed(checkOldName(subject.name));
  const [since, operation] = [ui.services.now(), newOperationId()];
  const condition = { kind: "matches", cids: [parseCid(subject.cid)] } as const;
  await keepParents(ui.services, [name]);
  await ui.services.pool.remove(name, { condition, operation, signal });
  const offer = { operation, since, deleted: [name], isExact: true };
  const result = {
    told: `${baseOf(name)} was deleted.`,
    undo: undoFields(offer, { folder: folderOf(name), files: 1 }),
    links: await linksToDeleted(ui, [name]),
  };
  return { result, next: ofFile.fallbackPage({ name }) };
}
