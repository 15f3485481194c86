// The trash and earlier versions on the dashboard: the page, and forms that restore or give up
// files. They work without script.

import { replicasMax } from "../../../../shared/base/limits.ts";
import { heldWords } from "../../../../shared/undo/hold.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted, fileHref, folderOf } from "../../../../web/pages/base/words.ts";
import { TrashPage, TrashPart, type TrashView } from "../../../../web/pages/files/trash.tsx";
import { assertNoFailure } from "../../../../shared/files/tally.ts";
import type { Outcome } from "../../../engine/folders/operations.ts";
import { parseCid, queryInteger } from "../../http/requests.ts";
import { type App, openTo } from "../../app/routes.ts";
import { seeOther } from "../../app/page_answer.ts";
import { nameIn, readForm } from "../../app/form_fields.ts";
import { page, routeLive, type Ui } from "../base/page_routes.ts";
import { runOrShowJob } from "./jobs.ts";

const shownMax = 200;

/** Adds the routes. @throws never */
export function routeTrashPages(app: App, ui: Ui): void {
  const { services } = ui;
  const { pool } = services;
  const view = async ({ url }: Request, told: string | null = null): Promise<TrashView> => {
    const prefix = (new URL(url).searchParams.get("prefix") ?? "").normalize("NFC");
    const [{ items }, total] = await Promise.all([
      pool.deleted({ prefix, limit: shownMax, fresh: true }),
      pool.trashSize(prefix),
    ]);
    return { now: services.now(), prefix, items, total, told };
  };
  routeLive(app, ui, {
    path: "trash",
    access: "member",
    read: view,
    Page: TrashPage,
    Part: TrashPart,
  });
  openTo(app, "member").post("/ui/trash/:verb{restore|empty}", async ({ req }) => {
    const prefix = (await readForm(req.raw)).get("prefix") ?? "";
    const isRestore = req.param("verb") === "restore";
    const operation = { kind: isRestore ? "restore" : "purge", prefix } as const;
    const answer = async (done: Outcome): Promise<Response> => {
      assertNoFailure(done.stayed.filter(({ code }) => code !== "exists"));
      if (!isRestore && services.caller.role === "admin") await services.nodeActions.collect();
      const told = `${isRestore ? "Restored" : "Deleted"} ${counted(done.files, "file")}, ${
        formatSize(done.bytes)
      }.${takenWords(done.failed)}${keptWords(done)}`;
      return await page(ui, req.raw, async (frame) => (
        TrashPage({ view: await view(req.raw, told), frame: { ...frame, here: "/ui/trash" } })
      ));
    };
    return await runOrShowJob(ui, operation, { folder: folderOf(prefix), answer });
  });
  routeRestoreForms(app, ui);
}

function keptWords({ held }: Outcome): string {
  return held === 0 ? "" : ` Kept ${counted(held, "file")}: ${heldWords}.`;
}

function takenWords(taken: number): string {
  if (taken === 0) return "";
  const one = taken === 1;
  return ` ${counted(taken, "file")} ${one ? "stays" : "stay"} here, because ${
    one ? "its name is" : "their names are"
  } in use.`;
}

/** One deleted file, which comes back only under a free name, and one earlier version. */
function routeRestoreForms(app: App, ui: Ui): void {
  const { pool } = ui.services;
  openTo(app, "member").post("/ui/file/:verb{undelete|restore}", async ({ req }) => {
    const fields = await readForm(req.raw);
    const isDeleted = req.param("verb") === "undelete";
    const name = nameIn(fields, "name");
    const text = fields.get("replicas") ?? "";
    const replicas = queryInteger(text, { name: "copies", min: 1, max: replicasMax });
    await pool.restore(name, { cid: parseCid(fields.get("cid") ?? "") }, {
      replicas,
      signal: req.raw.signal,
      ...(isDeleted ? { condition: { kind: "absent" } } : {}),
    });
    return seeOther(fileHref(name));
  });
}
