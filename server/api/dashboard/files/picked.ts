// The orders for a selection that need no target: delete, share and download. Also the forms for
// the access that a deleted folder leaves behind.

import { baseOf, isFolder, parentOf } from "../../../../shared/base/paths.ts";
import { holderLine } from "../../../../shared/jobs/folders/attachment.ts";
import { counted } from "../../../../web/pages/base/words.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import {
  archiveForm,
  deleteForm,
  detachForm,
  pausedForm,
  shareForm,
} from "../../../../web/pages/files/list_forms.ts";
import { archiveFilesMax, filesUnder, titleOf } from "../../../engine/access/links/picked_files.ts";
import { hasFolder } from "../../../engine/jobs/bulk/work.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import { revokePaused, shareAsBefore } from "../../../engine/jobs/folders/paused_access.ts";
import { assertNotSplit } from "../../../engine/jobs/folders/split_folders.ts";
import type { App } from "../../app/routes.ts";
import { archiveOf } from "../../rest/files/archive.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { linkByForm, linksToDeleted } from "../access/links.ts";
import { type Ui, unlessRefused } from "../base/page_routes.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { mayBeOutdated } from "../views/file_views.ts";
import { runOrShowJob } from "./jobs.ts";
import { keepParents } from "./kept_parents.ts";
import { changeWords, sentence } from "./outcome_words.ts";
import { listAfter, type OrderDone, picksOf } from "./selections.ts";
import { exactUndo } from "./undo_offers.ts";

/** Adds the forms. */
export function routePicked(app: App, ui: Ui): void {
  const { services, services: { pool } } = ui;
  const common = { ui, access: "member" } as const;
  serveForm(app, {
    ...common,
    spec: deleteForm,
    async run({ subject: { folder }, values, page }) {
      const names = await picksOf(values, pool);
      return await remove(ui, { names, folder, next: listAfter(page, folder), offersUndo: true });
    },
  });
  serveForm(app, { ...common, spec: archiveForm, run: (input) => archive(ui, input) });
  serveForm(app, { ...common, spec: shareForm, run: (input) => share(ui, input) });
  serveForm(app, {
    ...common,
    spec: detachForm,
    async run({ subject }) {
      const name = checkedFolder(subject.folder);
      const [names, folder] = [[name], parentOf(name)];
      const detachment = { kind: "delete", names, detaches: "all", keepsNames: true } as const;
      await services.operations.run(services.caller, detachment);
      // Revoked permissions and links cannot be restored.
      const next = filesHref({ prefix: folder });
      return await remove(ui, { names, folder, next, offersUndo: false });
    },
  });
  serveForm(app, {
    ...common,
    spec: pausedForm,
    async run({ subject, values: { choice } }) {
      const [change, label] = choice === "resume"
        ? [shareAsBefore, "Resumed"] as const
        : [revokePaused, "Revoked"] as const;
      const lines = (await change(services, checkedFolder(subject.folder))).map(({ text }) => text);
      return { told: sentence(label, lines).trim() || "No access was paused." };
    },
  });
}

async function remove(ui: Ui, { names, folder, next, offersUndo }: {
  readonly names: readonly string[];
  readonly folder: string;
  readonly next: string;
  readonly offersUndo: boolean;
}): Promise<OrderDone> {
  const [first = ""] = names;
  const hadFolder = !offersUndo || await hasAnyFolder(ui, names);
  const answer = async (change: Outcome): Promise<OrderDone> => {
    const { attached = [], hasHidden = false, files, failed } = change;
    const isOne = names.length === 1 && !isFolder(first) && files === 1;
    const done = files + failed === 0 && !hadFolder
      ? "Nothing was deleted: the selection had already been deleted or renamed."
      : isOne
      ? `${baseOf(first)} was deleted.`
      : changeWords(change, "deleted", names);
    const hasChanged = files > 0 || failed === 0 && hadFolder;
    const result = {
      row: first,
      left: { attached, hasHidden },
      links: files > 0 ? await linksToDeleted(ui, names) : [],
      told: done +
        sentence("No access until the folder is restored", change.paused?.map(holderLine)),
      isIncomplete: failed > 0 || !hasChanged,
      undo: offersUndo && hasChanged ? exactUndo(change, folder) : undefined,
    };
    return { next, result };
  };
  await keepParents(ui.services, names);
  return await runOrShowJob(ui, { kind: "delete", names }, { folder, answer });
}

/** The outcome of a deletion does not tell an empty folder from one that had already gone. */
async function hasAnyFolder(
  { services: { pool } }: Ui,
  names: readonly string[],
): Promise<boolean> {
  for (const name of names.filter(isFolder)) {
    if (await unlessRefused(hasFolder(pool, name)) ?? true) return true;
  }
  return false;
}

async function archive(
  { services, services: { pool } }: Ui,
  { subject: { folder }, values, request }: FormInput<typeof archiveForm>,
): Promise<Response> {
  const order = { picks: await picksOf(values, pool), folder };
  for (const name of [values.all ?? "", ...order.picks].filter(isFolder)) {
    await assertNotSplit(services, name);
  }
  // The page warns on the same condition.
  const stale = mayBeOutdated(services) || undefined;
  const files = await filesUnder(pool, { ...order, limit: archiveFilesMax, stale });
  return archiveOf(files, { pool, name: titleOf(order) ?? "files", request });
}

async function share(
  ui: Ui,
  { subject: { folder }, values, page, request }: FormInput<typeof shareForm>,
): Promise<OrderDone> {
  const names = await picksOf(values, ui.services.pool);
  const follow = names.length === 1 && !names.some(isFolder);
  const wish = { request, days: values.days, names, kind: "files", follow } as const;
  const { share, files } = await linkByForm(ui, wish);
  const title = `A link to ${counted(files, "file")}`;
  return { next: listAfter(page, folder), result: { share: { ...share, title } } };
}
