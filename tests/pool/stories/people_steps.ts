// Steps with users, the group and their rights. A name that was removed is used again.

import { deleteFiles } from "./folder_steps.ts";
import {
  type Access,
  allGrants,
  endCredentials,
  inheritedBy,
  may,
  type Model,
  setRight,
  token,
  topOf,
} from "./model.ts";
import {
  changeRight,
  credentialsOn,
  deleteGroup,
  endAttachments,
  endSharing,
  hasAttachments,
  isShared,
} from "./model_folders.ts";
import {
  type Act,
  type Actor,
  allOf,
  type Outcome,
  pickAdmin,
  pickFolder,
  queryOf,
  type Step,
} from "./step.ts";

export const userNames = ["anna", "ben", "rita"] as const;
const group = "office";

type Admin = Actor & { readonly outcome: Outcome };

/** The new user's folder is private: nothing of an earlier use of the name opens or empties it. */
export function addUser(
  model: Model,
  { name, formerAccess, ...admin }: Admin & { name: string; formerAccess?: "end" | undefined },
): Act {
  const folder = `${name}/`;
  return {
    ...admin,
    says: `adds the user ${name}`,
    names: [folder],
    outcome: allOf(
      admin.outcome,
      formerAccess !== undefined || !hasAttachments(model, folder) ||
        !isShared(model, folder) && "either",
    ),
    perform(visitor) {
      if (admin.way === "cli") {
        return visitor.cli(
          "user",
          "add",
          name,
          "--take-folder",
          formerAccess && "--former-access=end",
        );
      }
      if (admin.way === "api") {
        return visitor.json("POST", "/api/users", { name, takesFolder: true, formerAccess });
      }
      return visitor.form("/ui/forms/users/create", {
        name,
        role: "member",
        takes: folder,
        formerAccess,
      }, /\/invitation\//);
    },
    apply(model) {
      endSharing(model, folder);
      Object.assign(model.buckets.get(folder) ?? {}, { isPublic: false, expireDays: undefined });
      // The form has an empty field for the quota.
      if (admin.way === "dashboard") {
        Object.assign(model.buckets.get(folder) ?? {}, { quota: undefined });
      }
      model.users.set(name, { grants: new Map([[folder, "write"]]), hasPassword: false });
    },
  };
}

/** `holder` is a user or the group. */
export function grant(
  { holder, folder, access, ...admin }: Admin & {
    readonly holder: string;
    readonly folder: string;
    readonly access: Access | "none";
  },
): Act {
  const kind = holder === group ? "group" : "user";
  return {
    ...admin,
    says: `gives ${holder} the right "${access}" on ${folder}`,
    names: [folder],
    perform(visitor) {
      if (admin.way === "cli") return visitor.cli(kind, "grant", holder, access, folder);
      if (admin.way === "api") {
        return visitor.json("PATCH", `/api/${kind}s/${holder}`, { grants: [{ folder, access }] });
      }
      const fields = { kind, name: holder, folder, _consent: "yes" };
      return access === "none"
        ? visitor.form("/ui/forms/permissions/revoke", fields)
        : visitor.form("/ui/forms/permissions/grant", { ...fields, access });
    },
    apply: (model) => changeRight(model, { holder, folder, access, isShare: false }),
  };
}

/** It creates the group if that is not there. */
export function changeGroup(
  { user, verb, ...admin }: Admin & { readonly user: string; readonly verb: "add" | "remove" },
): Act {
  return {
    ...admin,
    says: verb === "add" ? `adds ${user} to the group` : `removes ${user} from the group`,
    names: [],
    perform: (visitor) =>
      admin.way === "cli"
        ? visitor.cli("group", verb, group, user)
        : visitor.json("PATCH", `/api/groups/${group}`, { [verb]: [user] }),
    apply({ groups }) {
      const known = groups.get(group) ?? { grants: new Map(), members: new Set() };
      groups.set(group, known);
      known.members[verb === "add" ? "add" : "delete"](user);
    },
  };
}

/** Only the heir owns the folders of a removed user, whoever inherited that name before. */
function bequeath(model: Model, { name, heir }: { name: string; heir: string | undefined }): void {
  const folders = [`${name}/`, ...inheritedBy(model, name)];
  for (const { inherited } of model.users.values()) {
    inherited?.forEach((folder) => topOf(folder) === `${name}/` && inherited.delete(folder));
  }
  const holder = model.users.get(heir ?? "");
  if (holder === undefined) return;
  for (const folder of folders) {
    setRight(holder, { folder, access: "write", isShare: false });
    (holder.inherited ??= new Set()).add(folder);
  }
}

export const peopleSteps: Step[] = [{
  name: "add a user",
  weight: 4,
  plan(model, dice) {
    const name = dice.pick("user", userNames.filter((one) => !model.users.has(one)));
    const admin = pickAdmin(model, dice);
    const formerAccess = dice.chance("ends former access", 0.5) ? "end" : undefined;
    return name && admin && addUser(model, { ...admin, name, formerAccess });
  },
}, {
  name: "remove a user",
  weight: 1.6,
  plan(model, dice) {
    const weight = (user: string) => credentialsOn(model, `${user}/`).length > 0 ? 4 : 1;
    const name = dice.pick("user", model.users.keys(), { weight });
    const admin = pickAdmin(model, dice);
    if (name === undefined || admin === undefined) return;
    const folder = dice.oneOf("folder", ["keep", "keep", "trash"]);
    const others = [...model.users.keys()].filter((one) => one !== name);
    const heir = folder === "keep" && dice.chance("heir", 0.7)
      ? dice.pick("who inherits", others)
      : undefined;
    return {
      ...admin,
      says: `removes the user ${name}, with "${folder}" for the folder` +
        (heir ? `, which ${heir} inherits` : ""),
      names: [`${name}/`],
      variant: folder,
      situations: { "a folder is inherited": heir !== undefined },
      perform(visitor) {
        if (admin.way === "cli") {
          return visitor.cli(
            "user",
            "remove",
            name,
            `--${folder}-folder`,
            heir && `--heir=${heir}`,
          );
        }
        if (admin.way === "api") {
          return visitor.api(
            "DELETE",
            `/api/users/${name}${queryOf({ folder, ...heir && { heir } })}`,
          );
        }
        return visitor.form("/ui/forms/users/remove", { name, folder, heir, _consent: "yes" });
      },
      apply(model) {
        bequeath(model, { name, heir });
        model.users.delete(name);
        for (const { members } of model.groups.values()) members.delete(name);
        endCredentials(model, ({ user }) => user === name);
        if (folder === "keep") return;
        deleteFiles(model, `${name}/`);
        const { versioning } = model.buckets.get(`${name}/`) ?? {};
        const hasMarkers = [...model.files].some(([one, { hasMarker }]) =>
          hasMarker && one.startsWith(`${name}/`)
        );
        endAttachments(model, `${name}/`);
        // A delete marker is a version too, and its bucket keeps versioning for it.
        if (hasMarkers && !model.buckets.has(`${name}/`)) {
          model.buckets.set(`${name}/`, { versioning });
        }
      },
    };
  },
}, {
  name: "give a right",
  weight: 3,
  plan(model, dice) {
    const holder = dice.pick("holder", [...model.users.keys(), ...model.groups.keys()]);
    const folder = pickFolder(model, dice, (one) => one !== `${holder}/`);
    const access = dice.oneOf("access", ["read", "write"]);
    const admin = pickAdmin(model, dice);
    return holder === undefined ? undefined : admin && grant({ ...admin, holder, folder, access });
  },
}, {
  name: "give a right on the old name of a folder",
  weight: 4,
  plan(model, dice) {
    const renames = model.points[0]?.renames ?? [];
    const { from: folder = "", to = "" } = dice.pick("rename", renames, {
      key: ({ from }) => from,
    }) ?? {};
    const outsiders = [...model.users.keys()].filter((user) =>
      ![folder, to].some((name) => may(model, { ...token, user }, "read", name))
    );
    const [holder, admin] = [dice.pick("holder", outsiders), pickAdmin(model, dice)];
    if (folder === "" || holder === undefined) return;
    return admin && grant({ ...admin, holder, folder, access: "write" });
  },
}, {
  name: "take a right",
  weight: 1.5,
  plan(model, dice) {
    const holders = [...model.users.keys(), ...model.groups.keys()];
    const rights = allGrants(model).flatMap((grants, index) =>
      [...grants.keys()].map((folder) => ({ holder: holders[index] ?? "", folder }))
    ).filter(({ holder, folder }) => folder !== `${holder}/`);
    const right = dice.pick("right", rights, { key: (one) => JSON.stringify(one) });
    const admin = pickAdmin(model, dice);
    return right && admin && grant({ ...admin, ...right, access: "none" });
  },
}, {
  name: "change the group",
  weight: 1.5,
  plan(model, dice) {
    const user = dice.pick("user", model.users.keys());
    const admin = pickAdmin(model, dice, ["api", "cli"]);
    if (user === undefined || admin === undefined) return;
    const verb = model.groups.get(group)?.members.has(user) ? "remove" : "add";
    return changeGroup({ ...admin, user, verb });
  },
}, {
  name: "delete the group",
  weight: 0.5,
  plan(model, dice) {
    const admin = model.groups.has(group) ? pickAdmin(model, dice) : undefined;
    return admin && {
      ...admin,
      says: "deletes the group",
      names: [],
      perform(visitor) {
        if (admin.way === "cli") return visitor.cli("group", "delete", group);
        if (admin.way === "api") return visitor.api("DELETE", `/api/groups/${group}`);
        return visitor.form("/ui/forms/groups/delete", { name: group });
      },
      apply: (model) => deleteGroup(model, group),
    };
  },
}];
