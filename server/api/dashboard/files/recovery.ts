// The page of one mass change, and its forms that revoke a key and release the hold. They work
// without script.

import { jobEnded } from "../../../../shared/admin/job.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { may, owns } from "../../../../shared/people/rights.ts";
import { tokenAuthor } from "../../../../shared/undo/authors.ts";
import { type Hold, keyIdsOf } from "../../../../shared/undo/hold.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { type Cause, RecoveryPage } from "../../../../web/pages/files/recovery.tsx";
import { sharingHref } from "../../../../web/pages/files/share_mark.tsx";
import { recoveryHref } from "../../../../web/pages/files/times.tsx";
import { revokeKey } from "../../../engine/auth/access_keys.ts";
import { findAuthor } from "../../../engine/people/authors.ts";
import { forAdmins } from "../../../engine/people/guarded_pool.ts";
import { revokeUserKey } from "../../../engine/people/user_keys.ts";
import { readForm } from "../../app/form_fields.ts";
import { seeOther } from "../../app/page_answer.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { keyPortsOf } from "../../rest/access.ts";
import { shownHold } from "../views/file_views.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { planForForm } from "./restore_plan.ts";

const refreshSeconds = 2;

/** Adds the forms. The page shares its address with the plan of a restore. */
export function routeRecoveryForms(app: App, { services }: Ui): void {
  const members = openTo(app, "member");
  members.post("/ui/undo/accept", async ({ req }) => {
    const fields = await readForm(req.raw);
    const [folder, id] = [fields.get("folder") ?? "", fields.get("change") ?? undefined];
    await services.undoFor(services.caller).accept(folder, { id, always: fields.has("always") });
    return seeOther(filesHref({ prefix: folder }));
  });
  members.post("/ui/undo/revoke", async ({ req }) => {
    const fields = await readForm(req.raw);
    const hold = findChange(services, fields);
    if (hold === undefined || hold.id !== fields.get("change")) {
      const text = "Cannot find that change: it may have been accepted, or flagged as possible " +
        "ransomware. Reload the page";
      throw new SkyringError("not_found", text);
    }
    const { keys, isRevoked } = await causeOf(services, hold);
    if (keys.length === 0 && !isRevoked) throw forAdmins("revoke someone else's key");
    for (const key of keys.filter(({ id }) => id === (fields.get("key") ?? id))) {
      if (keyIdsOf(hold).includes(key.id)) {
        await revokeUserKey(services, { ...key, name: hold.by ?? "" });
      } else await revokeKey(keyPortsOf(services), key.id);
    }
    return seeOther(recoveryHref(hold));
  });
}

/** The change that a query names, or else the most urgent one in its folder. */
export function findChange(services: Services, query: URLSearchParams): Hold | undefined {
  const holds = services.undoFor(services.caller).holds()
    .filter(({ folder }) => `${query.get("folder")}/`.startsWith(folder));
  return holds.find(({ id }) => id === query.get("change")) ?? holds[0];
}

/** The page of a change. It reloads itself while the restore in the query's `job` is running. */
export async function recoveryPage(ui: Ui, request: Request, hold: Hold): Promise<Response> {
  const { services } = ui;
  const { caller } = services;
  const undo = services.undoFor(caller);
  const jobId = new URL(request.url).searchParams.get("job");
  const job = jobId === null ? undefined : await undefinedIf("not_found", undo.job(jobId));
  const isRunning = job !== undefined && !jobEnded(job);
  // The job may have marked the change as undone just now.
  hold = undo.holds().find(({ id, folder }) => id === hold.id && folder === hold.folder) ?? hold;
  const asked = { folder: hold.folder, at: hold.since - 1, by: hold.by ?? tokenAuthor };
  const view = {
    hold: shownHold(caller, hold),
    job: job ?? null,
    plan: isRunning || hold.undoneAt !== null
      ? null
      : await planForForm(undo, asked, request.signal),
    cause: await causeOf(services, hold),
    mayRestore: may(caller, "write", hold.folder),
    isAdmin: caller.role === "admin",
    others: undo.holds().filter(({ id, folder, by, undoneAt }) =>
      undoneAt === null && (folder === hold.folder ? id !== hold.id : by === hold.by)
    ),
  };
  const response = await page(ui, request, (frame) => RecoveryPage({ view, frame }));
  if (isRunning) response.headers.set("refresh", String(refreshSeconds));
  return response;
}

async function causeOf(services: Services, hold: Hold): Promise<Cause> {
  const { caller, accounts, rootKey } = services;
  const { by, folder } = hold;
  const [ports, keyIds] = [{ ...keyPortsOf(services), accounts }, keyIdsOf(hold)];
  const authors = await Promise.all(
    (keyIds.length > 0 ? keyIds : [undefined]).map((keyId) => findAuthor(ports, { by, keyId })),
  );
  const [author] = authors;
  const liveKeys = authors.flatMap((one) => one?.key ?? []).map(({ id, label }) => ({ id, label }));
  const isAccessKey = by?.startsWith("key ") === true;
  // The root key is a setting of the nodes, so no list has it.
  const isRootKey = isAccessKey && rootKey?.id.startsWith(by.slice("key ".length)) === true;
  const isRevoked = (isAccessKey || keyIds.length > 0) && !isRootKey && liveKeys.length === 0;
  const [isAdmin, isOwn] = [caller.role === "admin", by === caller.name];
  const more = author?.caller.name === undefined
    ? undefined
    : isOwn
    ? { href: "/ui/account", text: "Your other keys and logins…" }
    : isAdmin
    ? { href: `/ui/person?name=${by}`, text: `All keys and logins of ${by}…` }
    : owns(caller, folder)
    ? { href: sharingHref(folder), text: `Revoke access for ${by}…` }
    : undefined;
  return { keys: isAdmin || isOwn ? liveKeys : [], isRevoked, more };
}
