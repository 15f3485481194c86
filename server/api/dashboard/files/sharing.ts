// The page on which a folder is shared, and "Shared with me". The engine checks who may do what.

import { baseOf, topOf } from "../../../../shared/base/paths.ts";
import { isRight, opensFolder } from "../../../../shared/jobs/folders/attachment.ts";
import {
  type Access,
  may,
  mayRevokeLink,
  owns,
  sees,
  whyNotShare,
} from "../../../../shared/access/people/rights.ts";
import { compareNames } from "../../../../shared/names/folder_level.ts";
import { SharedPage, type SharedView } from "../../../../web/pages/files/shared_folders.tsx";
import {
  accessRowsMax,
  shareFolderForm,
  SharingPage,
  type SharingView,
  unshareForm,
} from "../../../../web/pages/files/sharing.tsx";
import { accessPortsOf } from "../../links/link_ports.ts";
import { knownAttachments } from "../../../engine/jobs/folders/folder_view.ts";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { changeRight, remainingAccess, viewSharing } from "../../../engine/team/shares/sharing.ts";
import {
  markSharesSeen,
  sharedFolders,
  unseenShares,
} from "../../../engine/access/people/user_activity.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { page, type Ui, unlessRefused } from "../base/page_routes.ts";
import { currentFolder } from "../files/file_pages.ts";
import { visitorOf } from "../views/file_views.ts";
import { permissionWarning } from "../../../../shared/access/people/access_losses.ts";
import { type FormContext, serveForm } from "../base/serve_form.ts";
import { markerLabelOf } from "../../../../shared/files/frozen.ts";

const revocationNotices = {
  own: {
    wholly: "You have left that folder.",
    partly:
      "That share has ended, but you still have access through a group or another permission.",
  },
  other: {
    wholly: "The access was revoked.",
    partly: "That permission was revoked, but they still have access: through a group, through " +
      "a permission on another folder, or as an admin.",
  },
};

/** Adds both pages. */
export function routeSharingPages(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "member").get("/ui/shared", ({ req }) =>
    // The frame counts the new shares before the view marks them as seen.
    page(ui, req.raw, async (frame) => SharedPage({ frame, view: await sharedView(services) })));
  openTo(app, "member").get("/ui/sharing", async ({ req }) => {
    const folder = await currentFolder(ui, checkedFolder(req.query("name")));
    const view = await sharingView(services, folder);
    return await page(ui, req.raw, (frame) => SharingPage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: shareFolderForm,
    access: "member",
    async run({ subject, values: { holder, access }, confirm }) {
      await changeShare(services, {
        folder: checkedFolder(subject.folder),
        holder,
        access,
        confirm,
      });
      return {
        told: "The folder is now shared. It appears under “Shared with me” for the recipient.",
      };
    },
  });
  serveForm(app, {
    ui,
    spec: unshareForm,
    access: "member",
    async run({ subject, confirm }) {
      const order = await changeShare(services, { ...subject, access: "none", confirm });
      const remains = (await remainingAccess(services, order)).length > 0;
      const isOwn = subject.holder === `user:${services.caller.name}`;
      const told = revocationNotices[isOwn ? "own" : "other"][remains ? "partly" : "wholly"];
      return { told, next: isOwn ? "/ui/shared" : undefined };
    },
  });
}

/** @returns the folder and its holder, as the engine names them */
async function changeShare(
  services: Services,
  { folder, holder, access, confirm }: Pick<FormContext, "confirm"> & {
    readonly folder: string;
    readonly holder: string;
    readonly access: Access | "none";
  },
): Promise<Parameters<typeof remainingAccess>[1]> {
  const [word, name = ""] = holder.split(":");
  const kind = word === "group" ? "group" : "user";
  const warning = permissionWarning({ kind, name }, { folder, access });
  if (warning !== undefined) confirm(warning);
  const order = { folder, [kind]: name };
  await changeRight(services, { ...order, access });
  return order;
}

async function sharingView(
  services: Services,
  folder: string,
): Promise<SharingView> {
  const { caller } = services;
  if (!sees(caller, folder)) assertMay(caller, "read", folder);
  const { isOn: membersShare, users, groups } = await viewSharing(services);
  const { attached } = await knownAttachments(accessPortsOf(services), folder, {
    linksMax: accessRowsMax + 1,
  });
  const ways = attached.filter((item) => opensFolder(item) || item.kind === "file-link").map(
    (item) => {
      const isOfCaller = item.kind !== "group-right" && item.user !== undefined &&
        item.user === caller.name;
      const end = {
        folder: item.folder,
        access: "none",
        present: item,
        isOfCaller,
        membersShare,
      } as const;
      const mayEnd = isRight(item)
        ? item.folder !== "" && whyNotShare(caller, end) === undefined
        : item.kind.endsWith("link") && mayRevokeLink(caller, { ...item, isOwn: isOfCaller });
      return { ...item, mayEnd };
    },
  );
  const whyNot = whyNotShare(caller, { folder, access: "read", membersShare });
  return {
    folder,
    whyNot,
    mayWrite: may(caller, "write", folder),
    isDataSet: may(caller, "read", folder) &&
      markerLabelOf(await services.pool.peek(folder))?.content !== undefined,
    users: users.filter((user) => !owns(user, folder)),
    groups,
    ways,
    people: (await visitorOf(services)).people,
  };
}

async function sharedView(services: Services): Promise<SharedView> {
  const { caller, accounts, pool } = services;
  const { users, groups } = await accounts.directory();
  const user = users.get(caller.name ?? "")?.stored;
  const grants = [user, ...groups.values().filter(({ id }) => user?.groups.includes(id))]
    .flatMap((holder) => holder?.grants ?? []);
  const unseen = await unseenShares(services);
  await unlessRefused(markSharesSeen(services));
  const folders: SharedView["folders"][number][] = [];
  for (const totals of await Promise.all(sharedFolders(caller).map((one) => pool.totals(one)))) {
    const { prefix, changedAt, isPartial } = totals;
    // Hide a shared folder that no longer exists, even in the trash. Keep a folder that an admin
    // granted access to, since admins can grant access before the folder is created.
    const isShare = grants.every(({ folder, isShared }) => folder !== prefix || isShared);
    const isMissing = isShare && changedAt === 0 && totals.files === 0 && !isPartial;
    if (isMissing && (await pool.trashSize(prefix)).files === 0) continue;
    folders.push({
      ...totals,
      access: may(caller, "write", prefix) ? "write" : "read",
      owner: owns(caller, prefix) ? caller.name : users.get(topOf(prefix))?.name,
    });
  }
  folders.sort((one, other) => compareNames(baseOf(one.prefix), baseOf(other.prefix)));
  const paused = grants.filter(({ folder, pause }) => pause && !may(caller, "read", folder));
  return {
    now: services.now(),
    folders,
    paused: [...new Set(paused.map(({ folder }) => folder))],
    unseen,
    people: (await visitorOf(services)).people,
  };
}
