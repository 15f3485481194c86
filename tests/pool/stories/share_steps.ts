// Members share folders with each other and with the group, and an admin switches that off.
// Source: docs/people.md

import {
  type Access,
  type Credential,
  holderOf,
  inheritedBy,
  inherits,
  isAdmin,
  isLive,
  type Model,
  owns,
  sharesOf,
  topOf,
} from "./model.ts";
import { filesBelow } from "./model_files.ts";
import { changeRight } from "./model_folders.ts";
import {
  type Act,
  type Actor,
  allOf,
  knownFolders,
  pickActor,
  pickAdmin,
  type Step,
} from "./step.ts";
import type { Dice } from "./dice.ts";

interface Right {
  readonly holder: string;
  readonly folder: string;
  readonly access: Access | "none";
}

function mayChange(model: Model, who: Credential, { holder, folder, access }: Right): boolean {
  if (isAdmin(model, who)) return true;
  if (!isLive(model, who) || who.folder !== undefined || who.access === "read") return false;
  const known = holderOf(model, holder);
  if (known?.grants.has(folder) && !sharesOf(known).includes(folder)) return false;
  const isOwner = owns(model, who.user, folder);
  return access === "none" ? isOwner || who.user === holder : isOwner && model.membersShare;
}

function change(model: Model, dice: Dice, right: Right): Act | undefined {
  const isAllowed = (who: Credential) => mayChange(model, who, right);
  const isFit = (who: Credential) => who.user !== undefined;
  const actor = pickActor(model, dice, { ways: ["api", "dashboard", "cli"], isAllowed, isFit });
  return actor && changeShare(model, { ...actor, ...right });
}

/** Shares a folder, or revokes a share. */
export function changeShare(model: Model, { who, way, ...right }: Actor & Right): Act {
  const { holder, folder, access } = right;
  const actor = { who, way };
  const kind = model.groups.has(holder) ? "group" : "user";
  const keys = model.credentials.filter((one) =>
    one.kind === "key" && one.user === holder && one.folder?.startsWith(folder)
  );
  const known = holderOf(model, holder);
  const wasShared = known !== undefined && sharesOf(known).includes(folder);
  return {
    ...actor,
    situations: {
      "a share is revoked while a key depends on it": access === "none" && wasShared &&
        keys.some((one) => isLive(model, one)),
      "a folder is shared again after its key was revoked": access !== "none" && !wasShared &&
        keys.some(({ endsAt }) => endsAt === 0),
      "an heir shares a folder": access !== "none" && inherits(model, who.user, folder),
    },
    says: `shares ${folder} with ${holder}, with the right "${access}"`,
    names: [folder],
    // The model has no empty folders, and only a folder that exists can be shared.
    outcome: allOf(
      mayChange(model, who, right),
      // An owner needs no share. An admin can still change the permission of an heir.
      access === "none" || !inherits(model, holder, folder) ||
        isAdmin(model, who) && inheritedBy(model, holder).includes(folder),
      access === "none" || filesBelow(model, folder).size > 0 || "either",
    ),
    perform(visitor) {
      if (actor.way === "api") {
        return visitor.json("PUT", "/api/rights", { folder, [kind]: holder, access });
      }
      if (actor.way === "dashboard") {
        const fields = { folder, holder: `${kind}:${holder}`, _consent: "yes" };
        return access === "none"
          ? visitor.form("/ui/forms/sharing/revoke", fields)
          : visitor.form("/ui/forms/sharing/grant", { ...fields, access });
      }
      const flag = { read: false, write: "--write", none: "--end" }[access] as string | false;
      return visitor.cli(
        "share",
        kind === "user" ? "--with" : "--with-group",
        holder,
        flag,
        folder,
      );
    },
    apply(model) {
      changeRight(model, { ...right, holder, isShare: owns(model, who.user, folder) });
    },
  };
}

export const shareSteps: Step[] = [{
  name: "share with a person or the group",
  weight: 4,
  plan(model, dice) {
    const weight = (folder: string) =>
      (model.users.keys().some((user) => owns(model, user, folder)) ? 12 : 1) *
      (filesBelow(model, folder).size > 0 ? 6 : 1);
    const folder = dice.pick("folder", knownFolders(model), { weight }) ?? "anna/";
    const holders = [...model.users.keys(), ...model.groups.keys()];
    const holder = dice.pick("holder", holders.filter((name) => `${name}/` !== topOf(folder)));
    const access = dice.oneOf("access", ["read", "write"]);
    return holder === undefined ? undefined : change(model, dice, { holder, folder, access });
  },
}, {
  name: "end a share",
  weight: 2,
  plan(model, dice) {
    const rights = [...model.users, ...model.groups].flatMap(([holder, { grants }]) =>
      [...grants.keys()].map((folder) => ({ holder, folder, access: "none" as const }))
    ).filter(({ holder, folder }) => folder !== `${holder}/`);
    const weight = ({ holder, folder }: Right) =>
      holderOf(model, holder)?.shares?.has(folder) ? 8 : 1;
    const right = dice.pick("right", rights, { key: (one) => JSON.stringify(one), weight });
    return right && change(model, dice, right);
  },
}, {
  name: "switch sharing",
  weight: 0.5,
  plan(model, dice) {
    const [admin, isOn] = [pickAdmin(model, dice), !model.membersShare];
    const sharing = isOn ? "on" : "off";
    return admin && {
      ...admin,
      says: `switches sharing by members ${sharing}`,
      names: [],
      perform(visitor) {
        if (admin.way === "cli") return visitor.cli("user", "sharing", sharing);
        if (admin.way === "api") return visitor.json("PUT", "/api/sharing", { isOn });
        return visitor.form("/ui/forms/sharing/switch", { sharing });
      },
      apply: (model) => void (model.membersShare = isOn),
    };
  },
}];
