// The page for undoing the changes of a key or session, and the forms that revoke the credential
// and release the holds on earlier versions. The forms work without JavaScript.

import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import type { UndoPlan } from "../../../../shared/api/undo_answers.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { owns } from "../../../../shared/access/people/rights.ts";
import { keyAuthor, sessionIdOf } from "../../../../shared/jobs/undo/authors.ts";
import { culpritOf, involves, isAlarm, isUrgent } from "../../../../shared/jobs/undo/hold.ts";
import type { DeviceNames } from "../../../../shared/words/restore_words.ts";
import { changesHref } from "../../../../web/pages/base/words.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import {
  type Cause,
  RecoveryPage,
  RecoveryProgressPage,
} from "../../../../web/pages/files/recovery.tsx";
import { sharingHref } from "../../../../web/pages/files/share_mark.tsx";
import { revokeKey } from "../../../engine/access/auth/access_keys.ts";
import { findAuthor } from "../../../engine/access/people/authors.ts";
import { forAdmins } from "../../../engine/access/people/guarded_pool.ts";
import { revokeUserKey } from "../../../engine/access/people/user_keys.ts";
import { endLogin } from "../../../engine/access/people/user_logins.ts";
import type { RecoveryQuery } from "../../../engine/jobs/undo/recovery_plan.ts";
import { readForm } from "../../app/form_fields.ts";
import { seeOther } from "../../app/page_answer.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { keyPortsOf } from "../../rest/people/access.ts";
import { readAt } from "../../rest/files/asked_pool.ts";
import { shownHold } from "../views/file_views.ts";
import { page, type Ui } from "../base/page_routes.ts";

/** What to undo: the mass changes made by one key or session, with an optional start time. */
type Incident = Omit<RecoveryQuery, "signal">;

const refreshSeconds = 2;

/** Adds the forms. The page shares its address with the plan of a restore. */
export function routeRecoveryForms(app: App, { services }: Ui): void {
  const members = openTo(app, "member");
  const undo = services.undoFor(services.caller);
  members.post("/ui/undo/accept", async ({ req }) => {
    const fields = await readForm(req.raw);
    const [[first = "", ...others], ids] = [fields.getAll("folder"), fields.getAll("change")];
    for (const [index, folder] of [first, ...others].entries()) {
      await undo.accept(folder, { id: ids[index], always: fields.has("always") });
    }
    const query = { prefix: others.length === 0 ? first : "", released: String(services.now()) };
    return seeOther(`/ui/files?${new URLSearchParams(query)}`);
  });
  members.post("/ui/undo/dismiss", async ({ req }) => {
    const fields = await readForm(req.raw);
    const hold = undo.holds().find(({ id, folder }) =>
      id === fields.get("change") && folder === fields.get("folder")
    );
    if (hold !== undefined) await undo.dismiss(hold);
    return seeOther(filesHref({ prefix: fields.get("prefix") ?? "" }));
  });
  members.post("/ui/undo/revoke", async ({ req }) => {
    const fields = await readForm(req.raw);
    const incident = findIncident(services, fields);
    if (
      incident === undefined ||
      fields.has("change") && incident.holds[0]?.id !== fields.get("change")
    ) {
      const text = "Cannot find that change: it may have been accepted, or flagged as possible " +
        "ransomware. Reload the page";
      throw new SkyringError("not_found", text);
    }
    const { author, at, holds } = incident;
    const name = holds[0]?.by ?? fields.get("user") ?? "";
    const { keys, isRevoked } = await causeOf(services, { ...incident, by: name });
    if (keys.length === 0 && !isRevoked) throw forAdmins("revoke someone else's key");
    for (const { id } of keys.filter(({ id }) => id === (fields.get("key") ?? id))) {
      const session = sessionIdOf(id);
      if (session !== undefined) await endLogin(services, { name, id: session });
      else if (name.startsWith(keyAuthor(""))) await revokeKey(keyPortsOf(services), id);
      else await revokeUserKey(services, { name, id });
    }
    return seeOther(changesHref(author, at));
  });
}

/** Finds the mass changes to undo, from a URL query with an author, a change ID or a folder. */
export function findIncident(services: Services, query: URLSearchParams): Incident | undefined {
  const all = services.undoFor(services.caller).holds();
  const [folder, by, utc] = [query.get("folder"), query.get("by"), query.get("utc")];
  const time = utc === null ? query.get("at") : `${utc}Z`;
  if (folder === null && by) {
    const at = time === null ? undefined : readAt(time);
    const own = all.filter((hold) => involves(hold, by));
    const holds = own.filter((hold) => isUrgent(hold) || hold.lastAt > (at ?? Infinity));
    return { author: by, at, holds };
  }
  const held = time === null ? all.filter((hold) => `${folder}/`.startsWith(hold.folder)) : [];
  const main = held.find(({ id }) => id === query.get("change")) ?? held[0];
  if (main === undefined) return undefined;
  const author = culpritOf(main);
  const others = all.filter((hold) =>
    hold !== main && involves(hold, author) &&
    (hold.since >= main.since ||
      isAlarm(hold) && isAlarm(main) && isUrgent(hold) === isUrgent(main))
  );
  return { author, holds: [main, ...others] };
}

/** Renders the recovery page, or a self-refreshing progress page while a restore job runs. */
export async function recoveryPage(
  ui: Ui,
  request: Request,
  incident: Incident,
): Promise<Response> {
  const { services } = ui;
  const { caller } = services;
  const undo = services.undoFor(caller);
  const jobId = new URL(request.url).searchParams.get("job");
  const job = jobId === null ? undefined : await undefinedIf("not_found", undo.job(jobId));
  if (job !== undefined && !jobEnded(job)) {
    const response = await page(ui, request, (frame) => RecoveryProgressPage({ view: job, frame }));
    response.headers.set("refresh", String(refreshSeconds));
    return response;
  }
  const plan = await undo.planRecovery({ ...incident, signal: request.signal });
  // Reload the mass changes, since the restore job may have just marked them as undone.
  const { own = [], others = [] } = Object.groupBy(
    undo.holds(),
    (hold) =>
      incident.holds.some(({ id, folder }) => id === hold.id && folder === hold.folder)
        ? "own"
        : "others",
  );
  const view = {
    plan,
    job,
    holds: own.toSorted((one, other) => other.files - one.files).map((hold) =>
      shownHold(caller, hold)
    ),
    devices: await deviceNames(services, plan.folders),
    cause: await causeOf(services, { ...incident, by: plan.by }),
    isAdmin: caller.role === "admin",
    seesAll: caller.role === "admin" || plan.by === caller.name && !caller.isLimited,
    others: others.filter(({ folder, by, undoneAt }) =>
      undoneAt === null && (by === plan.by || own.some((hold) => hold.folder === folder))
    ),
  };
  return await page(ui, request, (frame) => RecoveryPage({ view, frame }));
}

/**
 * Names the keys in `plans`. An admin sees the labels of all users' keys. A member sees their own
 * labels, and a number for any other key.
 */
export async function deviceNames(
  { caller, accounts }: Services,
  plans: readonly UndoPlan[],
): Promise<DeviceNames> {
  const keys = [...(await accounts.directory()).users.values()]
    .filter(({ name }) => caller.role === "admin" || name === caller.name && !caller.isLimited)
    .flatMap(({ stored }) => [...stored.keys, ...stored.revokedKeys ?? []]);
  const names = new Map(keys.flatMap(({ id, label }) => label ? [[id, label] as const] : []));
  if (caller.role === "admin") return names;
  const ids = plans.flatMap(({ authors = [] }) => authors)
    .flatMap(({ by, keyIds }) =>
      by.startsWith(keyAuthor("")) ? [by.replace(keyAuthor(""), "")] : keyIds
    )
    .filter((id) => !names.has(id) && sessionIdOf(id) === undefined);
  for (const [index, id] of [...new Set(ids)].sort().entries()) {
    for (const author of [id, keyAuthor(id)]) names.set(author, `device ${index + 1}`);
  }
  return names;
}

async function causeOf(
  services: Services,
  { author, by, holds }: Incident & { readonly by: string | undefined },
): Promise<Cause> {
  const { caller, accounts, rootKey } = services;
  if (by === undefined) return { keys: [], isRevoked: false };
  const ports = { ...keyPortsOf(services), accounts };
  const [isAdmin, isOwn] = [caller.role === "admin", by === caller.name];
  const user = (await accounts.directory()).users.get(by);
  const logins = user === undefined ? [] : await accounts.logins.of(user);
  const credentials = author.split(",").filter((one) => one !== user?.name);
  const keys = (await Promise.all(credentials.map(async (id) => {
    const login = logins.find((one) => one.id === sessionIdOf(id));
    if (login !== undefined) return { id, label: `${login.browser} at ${login.address}` };
    return (await findAuthor(ports, { by, keyId: id }))?.key ?? [];
  }))).flat();
  // The root key is a setting of the nodes, so no list has it.
  const isRootKey = rootKey !== undefined && keyAuthor(rootKey.id) === by;
  const isRevoked = author !== by && !isRootKey && keys.length === 0;
  const owned = holds.find(({ folder }) => owns(caller, folder));
  const more = user === undefined
    ? undefined
    : isOwn
    ? { href: "/ui/account", text: "Your other keys and sessions…" }
    : isAdmin
    ? { href: `/ui/person?name=${by}`, text: `All keys and sessions of ${by}…` }
    : owned && { href: `${sharingHref(owned.folder)}#reach`, text: `Revoke access for ${by}…` };
  if (!isAdmin && !isOwn) return { keys: [], isRevoked, more };
  const known = [...keys, ...user?.stored.revokedKeys ?? []];
  return { keys, isRevoked, more, label: known.find(({ id }) => id === credentials[0])?.label };
}
