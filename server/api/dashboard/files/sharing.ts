// The page on which a folder is shared, and "Shared with me". The engine checks who may do what.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { isRight, opensFolder, topOf } from "../../../../shared/jobs/folders/attachment.ts";
import {
  accessLevels,
  may,
  mayRevokeLink,
  owns,
  sees,
  whyNotShare,
} from "../../../../shared/access/people/rights.ts";
import { compareNames } from "../../../../shared/names/folder_level.ts";
import { baseOf } from "../../../../web/pages/base/words.ts";
import { sharingHref } from "../../../../web/pages/files/share_mark.tsx";
import { SharedPage, type SharedView } from "../../../../web/pages/files/shared_folders.tsx";
import {
  accessRowsMax,
  SharingPage,
  type SharingView,
} from "../../../../web/pages/files/sharing.tsx";
import { knownAttachments } from "../../../engine/jobs/folders/folder_view.ts";
import { endLink } from "../../../engine/access/links/link_list.ts";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { changeRight, remainingAccess, viewSharing } from "../../../engine/team/shares/sharing.ts";
import {
  markSharesSeen,
  sharedFolders,
  unseenShares,
} from "../../../engine/access/people/user_activity.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { linkPortsOf, ownerOf } from "../../links/link_ports.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { fieldOf, formPage } from "../base/form_page.ts";
import { type Ui, unlessRefused } from "../base/page_routes.ts";
import { currentFolder } from "../files/file_pages.ts";
import { visitorOf } from "../views/file_views.ts";

/** Adds both pages. */
export function routeSharingPages(app: App, ui: Ui): void {
  const { services } = ui;
  formPage(app, {
    ui,
    path: "/ui/shared",
    access: "member",
    done: {
      left: "You have left that folder.",
      leftOne:
        "That share has ended, but you still have access through a group or another permission.",
    },
    render: async ({ frame, outcome }) =>
      SharedPage({ frame, view: { ...outcome, ...await sharedView(services) } }),
  });
  const { form } = formPage(app, {
    ui,
    path: "/ui/sharing",
    access: "member",
    done: {
      shared: "The folder is now shared. It appears under “Shared with me” for the recipient.",
      ended: "The access was revoked.",
      endedOne:
        "That permission was revoked, but they still have access: through a group, through " +
        "a permission on another folder, or as an admin.",
    },
    async render({ frame, outcome, fields }) {
      const folder = await currentFolder(ui, checkedFolder(fields.get("name")));
      const view = await sharingView(services, folder);
      return SharingPage({ frame, view: { ...outcome, ...view } });
    },
  });
  form("/ui/sharing", async (asked) => {
    const shown = checkedFolder(asked.fields.get("name"));
    const [kind, name = ""] = fieldOf(asked, "holder").split(":");
    const access = [...accessLevels, "none" as const].find((one) =>
      one === fieldOf(asked, "access")
    );
    if (access === undefined) {
      throw new SkyringError("bad_setting", "Cannot share: choose an access level");
    }
    const holder = kind === "group" ? { group: name } : { user: name };
    const folder = asked.fields.get("folder") ?? shown;
    await changeRight(services, { folder, access, ...holder });
    const remains = access === "none" &&
      (await remainingAccess(services, { folder, ...holder })).length > 0;
    if (holder.user === services.caller.name && kind !== "group") {
      return `/ui/shared?done=${remains ? "leftOne" : "left"}`;
    }
    return `${sharingHref(shown)}&done=${
      remains ? "endedOne" : access === "none" ? "ended" : "shared"
    }`;
  });
  form("/ui/sharing/link", async (asked) => {
    const [link, { signal }] = [fieldOf(asked, "holder"), asked.request];
    await endLink(linkPortsOf(services), { link, signal, ...ownerOf(services) });
    return `${sharingHref(checkedFolder(asked.fields.get("name")))}&done=ended`;
  });
}

async function sharingView(
  services: Services,
  folder: string,
): Promise<Omit<SharingView, "told" | "refusal">> {
  const { caller } = services;
  if (!sees(caller, folder)) assertMay(caller, "read", folder);
  const { isOn: membersShare, users, groups } = await viewSharing(services);
  const { attached } = await knownAttachments(services, folder, { linksMax: accessRowsMax + 1 });
  const ways = attached.filter((item) => opensFolder(item) || item.kind === "file-link").map(
    (item) => {
      const isOfCaller = item.user !== undefined && item.user === caller.name;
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
    users: users.filter((user) => !owns(user, folder)),
    groups,
    ways,
    people: (await visitorOf(services)).people,
  };
}

async function sharedView(services: Services): Promise<Omit<SharedView, "told" | "refusal">> {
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
  return { now: services.now(), folders, unseen, people: (await visitorOf(services)).people };
}
