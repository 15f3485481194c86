// The page for undoing the changes of a key or session, and the forms that revoke the credential
// and release the holds on earlier versions. The forms work without JavaScript.

import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import type { UndoPlan } from "../../../../shared/api/undo_answers.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { owns } from "../../../../shared/access/people/rights.ts";
import { keyAuthor, sessionIdOf } from "../../../../shared/jobs/undo/authors.ts";
import {
  culpritOf,
  involves,
  isAlarm,
  isUrgent,
  whyNotAccept,
} from "../../../../shared/jobs/undo/hold.ts";
import type { DeviceNames } from "../../../../shared/words/restore_words.ts";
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
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { keyPortsOf } from "../../rest/people/access.ts";
import { readAt } from "../../rest/files/asked_pool.ts";
import { shownHold } from "../views/file_views.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { listed } from "../../../../shared/base/words.ts";
import {
  dismissHoldForm,
  releaseHoldsForm,
  revokeCauseForm,
} from "../../../../web/pages/files/past_forms.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";

/** What to undo: the mass changes made by one key or session, with an optional start time. */
type Incident = Omit<RecoveryQuery, "signal">;

const refreshSeconds = 2;

/** Adds the forms. The page shares its address with the plan of a restore. */
export function routeRecoveryForms(app: App, ui: Ui): void {
  const { services } = ui;
  const undo = services.undoFor(services.caller);
  const common = { ui, access: "member" } as const;
  serveForm(app, {
    ...common,
    spec: releaseHoldsForm,
    async run({ values: { folder: [first = "", ...others], change: ids, always } }) {
      for (const [index, folder] of [first, ...others].entries()) {
        await undo.accept(folder, { id: ids[index], always });
      }
      const next = filesHref({ prefix: others.length === 0 ? first : "" });
      return { told: `The hold was released.${stillHeldWords(services)}`, next };
    },
  });
  serveForm(app, {
    ...common,
    spec: dismissHoldForm,
    async run({ subject: { folder, change } }) {
      const hold = undo.holds().find((one) => one.id === change && one.folder === folder);
      if (hold !== undefined) await undo.dismiss(hold);
      return {};
    },
  });
  serveForm(app, { ...common, spec: revokeCauseForm, run: (input) => revoke(services, input) });
}

async function revoke(
  services: Services,
  { subject: { by, at, user, key } }: FormInput<typeof revokeCauseForm>,
): Promise<{ told: string }> {
  const incident = by ? findIncident(services, new URLSearchParams({ by, at })) : undefined;
  if (incident === undefined) throw new SkyringError("not_found", "Cannot find that change");
  const name = incident.holds[0]?.by ?? user;
  const { keys, isRevoked } = await causeOf(services, { ...incident, by: name });
  if (keys.length === 0 && !isRevoked) throw forAdmins("revoke someone else's key");
  if (!keys.some(({ id }) => id === key)) return { told: "It was already revoked." };
  const session = sessionIdOf(key);
  if (session !== undefined) await endLogin(services, { name, id: session });
  else if (name.startsWith(keyAuthor(""))) await revokeKey(keyPortsOf(services), key);
  else await revokeUserKey(services, { name, id: key });
  return { told: `The ${session === undefined ? "key" : "session"} was revoked.` };
}

function stillHeldWords({ undoFor, caller }: Services): string {
  const holds = undoFor(caller).holds();
  if (holds.length === 0) return "";
  const folders = listed([...new Set(holds.map(({ folder }) => folder))]);
  const needsAdmin = holds.every((hold) => whyNotAccept(caller, hold) !== undefined);
  const advice = needsAdmin ? " Only an admin can release the rest early." : "";
  return ` Still on hold: ${folders}.${advice}`;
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
