// Steps with one file that is there: copy, move, delete, a new mode, and fewer copies.

import {
  type Content,
  type Credential,
  isAdmin,
  isPublic,
  may,
  type Model,
  owns,
  topOf,
} from "./model.ts";
import { deleteFile, entryOf, moveFile, putFile, usage, writeNewName } from "./model_files.ts";
import { followedFiles, forgetLinks, linkSituations } from "./model_links.ts";
import {
  allOf,
  allWays,
  byQuota,
  cidOf,
  filePath,
  lacksQuotaForVersion,
  pickActor,
  pickFile,
  pickNewName,
  pickTarget,
  reachesByS3,
  type Step,
  transferByDav,
} from "./step.ts";
import { bySync, orSync } from "./sync_way.ts";
import type { Visitor } from "./visitor.ts";
import { readableContents } from "./model_sight.ts";
import { baseOf, folderOf } from "../../../shared/base/paths.ts";

/** A file's page keeps to its folder. Only the list reaches another one, and it starts a job. */
export const fromList = "from the list";

const copy: Step = {
  name: "copy",
  weight: 6,
  plan(model, dice) {
    const [from, content] = pickFile(model, dice) ?? [];
    if (from === undefined || content === undefined) return;
    const wanted = pickTarget(model, dice, { not: from });
    const isAllowed = (who: Credential) =>
      may(model, who, "read", from) && may(model, who, "write", wanted);
    const ways = allWays.filter((way) =>
      way !== "s3" || reachesByS3(model, from) && reachesByS3(model, wanted)
    );
    const actor = pickActor(model, dice, { ways, isAllowed });
    if (actor === undefined) return;
    const { who, way } = actor;
    const isFromList = way === "dashboard" && folderOf(from) !== folderOf(wanted);
    const to = isFromList ? freeName(model, wanted) : wanted;
    const replace = way === "s3" || way !== "dashboard" && dice.chance("replace", 0.8);
    const variant = way === "api" && dice.chance("lie", 0.3) ? "called a rename" : undefined;
    const moves = variant && may(model, who, "write", from) ? { from, to } : undefined;
    const apply = (model: Model) => {
      // Who has only the CID gets the bytes, and not the labels of a source that they cannot read.
      const isLabelled = content.isLabelled && (way !== "api" || may(model, who, "read", from));
      if (moves) writeNewName(model, moves);
      else putFile(model, to, { ...content, isLabelled });
    };
    // The API copies by CID, and so also from another name that has this content.
    const mayHaveIt = way === "api" && readableContents(model, who).has(content.id);
    const outcome = allOf(
      may(model, who, "write", to),
      may(model, who, "read", from) ||
        (mayHaveIt || way === "s3" && isPublic(model, from)) && "either",
      replace || !model.files.get(to)?.present,
      // A rename may exceed a quota until its second request comes.
      variant === undefined ? byQuota(model, apply) : "either",
    );
    const perform = async (visitor: Visitor) => {
      if (way === "cli") return await visitor.cli("cp", replace && "--force", from, to);
      if (way === "dav") return await transferByDav(visitor, { method: "COPY", from, to, replace });
      if (way === "s3") {
        return await visitor.s3("PUT", to, { headers: { "x-amz-copy-source": `/${from}` } });
      }
      if (isFromList) {
        const fields = { pick: from, into: folderOf(wanted), as: baseOf(wanted) };
        return await visitor.form("/ui/forms/files/copy", fields, /1 file was copied\./);
      }
      const cid = await cidOf(visitor, from);
      if (way === "dashboard") {
        return await visitor.form("/ui/forms/file/copy", { name: from, cid, as: baseOf(to) });
      }
      const path = filePath(to, { from: cid, [variant ? "formerly" : "like"]: from });
      return await visitor.api("PUT", path, { headers: replace ? {} : { "if-none-match": "*" } });
    };
    const says = `copies ${from} to ${to}`;
    return { ...actor, says, names: [from, to], moves, variant, outcome, perform, apply };
  },
};

/** The name that the list gives a copy: `a.txt`, or else `a copy.txt`, then `a copy 2.txt`. */
function freeName({ files }: Model, wanted: string): string {
  let name = wanted;
  for (let number = 1; files.get(name)?.present; number++) {
    name = wanted.replace(/(\.\w+)?$/, ` copy${number === 1 ? "" : ` ${number}`}$&`);
  }
  return name;
}

export const move: Step = {
  name: "move",
  weight: 9,
  plan(model, dice) {
    const [from, content] = pickFile(model, dice) ?? [];
    if (from === undefined || content === undefined) return;
    const to = dice.focus ? pickNewName(model, dice, from) : pickTarget(model, dice, { not: from });
    const isAllowed = (who: Credential) => [from, to].every((one) => may(model, who, "write", one));
    const picked = pickActor(model, dice, { ways: ["api", "dav", "dashboard", "cli"], isAllowed });
    // To `sync`, a move onto another file is an edit and a delete.
    const isFree = !model.files.get(to)?.present;
    const actor = isFree
      ? orSync(model, { dice, actor: picked, names: [from, to], needsQuota: false })
      : picked;
    if (actor === undefined) return;
    const { who, way } = actor;
    const replace = way !== "dashboard" && dice.chance("replace", 0.8);
    const apply = (model: Model) => moveFile(model, { from, to });
    const outcome = allOf(
      isAllowed(who),
      replace || !model.files.get(to)?.present,
      topOf(from) === topOf(to) || byQuota(model, apply),
    );
    // Clients of earlier releases give the new name, and then delete the old one.
    const isSplit = way === "api" && outcome === "done" && dice.chance("split", 0.4);
    const isPut = way === "api" && !isSplit && dice.chance("put", 0.5);
    const isFromList = way === "dashboard" && folderOf(from) !== folderOf(to);
    // Predict whether the quota may count this file twice. Some clients rename by creating the new
    // name and then deleting the old one, and the pool normally counts the file once. But if an
    // earlier rename of the same content skipped the deletion, the pool may count both names.
    // Otherwise, clients could bypass the quota by never finishing their renames.
    const fitsTwice = !hasUnfinishedRename(model, content) ||
      byQuota(model, (model) => putFile(model, to, content)) === "done";
    const perform = async (visitor: Visitor) => {
      if (way === "sync") return await bySync(visitor, { from, to });
      if (way === "cli") return await visitor.cli("mv", replace && "--force", from, to);
      if (way === "dav") return await transferByDav(visitor, { method: "MOVE", from, to, replace });
      if (way === "api" && !isSplit && !isPut) {
        return await visitor.json("POST", "/api/moves", { from, to, replace });
      }
      const cid = await cidOf(visitor, from);
      if (isPut) {
        const path = filePath(to, { from: cid, formerly: from, move: "1" });
        return await visitor.api("PUT", path, { headers: replace ? {} : { "if-none-match": "*" } });
      }
      if (isFromList) {
        const fields = { pick: from, into: folderOf(to), as: baseOf(to) };
        return await visitor.form("/ui/forms/files/move", fields, /1 file was moved\./);
      }
      if (way === "dashboard") {
        return await visitor.form("/ui/forms/file/rename", { name: from, cid, as: baseOf(to) });
      }
      const named = await visitor.api("PUT", filePath(to, { from: cid, formerly: from }));
      return named.ok ? await visitor.api("DELETE", filePath(from, { moved: "1", to })) : named;
    };
    const variant = isSplit
      ? "in two requests"
      : isPut
      ? "in one PUT"
      : isFromList
      ? fromList
      : undefined;
    const act = { ...actor, says: `moves ${from} to ${to}`, names: [from, to], variant };
    const situations = {
      ...linkSituations(model, { name: from, verb: "moved" }),
      "a client renames in a full folder after an unfinished rename": !fitsTwice &&
        (way === "cli" || way === "sync"),
      "a file is renamed in one PUT": isPut,
      "a file is renamed in two requests": isSplit,
      "a file is moved from the list": isFromList,
      "sync renames a file": way === "sync",
      "a locked file is renamed": (model.files.get(from)?.present?.lockedUntil ?? 0) > model.now,
    };
    return {
      ...act,
      moves: { from, to },
      situations,
      outcome: fitsTwice || !isSplit ? outcome : "either",
      perform,
      apply,
    };
  },
};

export const beginRename: Step = {
  name: "leave a rename unfinished",
  weight: 1,
  plan(model, dice) {
    const [from] = pickFile(model, dice) ?? [];
    if (from === undefined) return;
    const earlier = model.files.get(from)?.present?.copyOf?.name;
    const to = earlier && dice.chance("repeat", 0.4) ? earlier : pickNewName(model, dice, from);
    const isAllowed = (who: Credential) => [from, to].every((one) => may(model, who, "write", one));
    const actor = pickActor(model, dice, { ways: ["api"], isAllowed, isFit: isAllowed });
    const apply = (model: Model) => writeNewName(model, { from, to });
    return actor && {
      ...actor,
      says: `renames ${from} to ${to}, but never deletes the old name`,
      names: [from, to],
      moves: { from, to },
      outcome: byQuota(model, apply) === "done" ? "done" : "either",
      situations: {
        "the rename of a followed file is left unfinished": !model.files.get(to)?.present &&
          followedFiles(model).some(({ name }) => name === from),
        "the first request of a rename is repeated": to === earlier,
      },
      perform: async (visitor) =>
        visitor.api("PUT", filePath(to, { from: await cidOf(visitor, from), formerly: from })),
      apply,
    };
  },
};

/** Clients change a mode by renaming the file to its own name. */
const changeMode: Step = {
  name: "change a file's mode",
  weight: 1,
  plan(model, dice) {
    const [name, content] = pickFile(model, dice) ?? [];
    if (name === undefined || content === undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const actor = pickActor(model, dice, { ways: ["api"], isAllowed });
    const mode = (0o100600 + model.step % 0o100).toString(8);
    const { versioning, quota = Infinity } = model.buckets.get(topOf(name)) ?? {};
    const { most } = usage(model, topOf(name));
    const { isRenamed = false, copyOf } = model.files.get(name)?.present ?? {};
    // Only the version that a bucket keeps needs quota.
    const isFull = lacksQuotaForVersion(model, { name, size: content.size });
    const mustFit = versioning === undefined || most + content.size <= quota;
    return actor && {
      ...actor,
      says: `sets the mode of ${name} to ${mode}`,
      names: [name],
      outcome: allOf(isAllowed(actor.who), !isFull, mustFit || "either"),
      refusals: {
        "a quota refuses a new mode for a renamed file": isFull && isRenamed &&
          isAllowed(actor.who),
      },
      perform: async (visitor) =>
        visitor.api(
          "PUT",
          filePath(name, { from: await cidOf(visitor, name), formerly: name, mode }),
        ),
      apply(model) {
        putFile(model, name, content);
        Object.assign(entryOf(model, name).present ?? {}, { isRenamed, copyOf });
      },
    };
  },
};

const remove: Step = {
  name: "delete",
  weight: 7,
  plan(model, dice) {
    const [name, content] = pickFile(model, dice) ?? [];
    if (name === undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const ways = allWays.filter((way) => way !== "s3" || reachesByS3(model, name));
    const picked = pickActor(model, dice, { ways, isAllowed });
    const actor = orSync(model, { dice, actor: picked, names: [name] });
    if (actor === undefined) return;
    const { who, way } = actor;
    const variant = way === "api" && dice.chance("lie", dice.focus ? 0.2 : 0.6)
      ? "called a move"
      : undefined;
    const perform = async (visitor: Visitor) => {
      if (way === "sync") return await bySync(visitor, { remove: name });
      if (way === "cli") return await visitor.cli("rm", name);
      if (way === "dav" || way === "s3") return await visitor[way]("DELETE", name);
      if (way === "api") {
        return await visitor.api("DELETE", filePath(name, variant ? { moved: "1" } : {}));
      }
      return await visitor.form("/ui/forms/file/delete", { name, cid: await cidOf(visitor, name) });
    };
    const outcome = allOf(isAllowed(who), variant === undefined || "either");
    const apply = (model: Model) => {
      // This may complete an unfinished rename, which leaves nothing in the trash.
      const original = model.files.get(model.files.get(name)?.present?.copyOf?.name ?? "");
      const mayFinish = variant && original?.placed.has(content?.id ?? "");
      if (mayFinish) forgetLinks(model, name);
      deleteFile(model, name);
      entryOf(model, name).mayBeSave = way === "dav" || way === "sync";
      if (mayFinish) Object.assign(entryOf(model, name), { expiring: [], deleted: undefined });
    };
    const situations = {
      ...!variant && linkSituations(model, { name, verb: "deleted" }),
      "a public file is deleted": isPublic(model, name),
      "sync deletes a file": way === "sync",
    };
    const says = `deletes ${name}`;
    return { ...actor, says, names: [name], variant, outcome, situations, perform, apply };
  },
};

const keepOneCopy: Step = {
  name: "keep one copy",
  weight: 1,
  plan(model, dice) {
    const [name] = pickFile(model, dice) ?? [];
    if (name === undefined || model.stoppedNode !== undefined) return;
    const mayWrite = (who: Credential) => may(model, who, "write", name);
    const actor = pickActor(model, dice, {
      ways: ["api", "dashboard", "cli"],
      isAllowed: mayWrite,
    });
    if (actor === undefined) return;
    const { who, way } = actor;
    const isLocked = (model.files.get(name)?.present?.lockedUntil ?? 0) > model.now;
    // The file may have one copy already, and then nothing is lowered.
    const mayLower = !isLocked && (isAdmin(model, who) || owns(model, who.user, name));
    const isRuled = model.policies.size > 0 && !isAdmin(model, who);
    return {
      ...actor,
      says: `keeps one copy of ${name}`,
      names: [name],
      outcome: allOf(
        mayWrite(who),
        mayLower ? !isRuled || "either" : model.needsAllNodes && "either",
      ),
      async perform(visitor) {
        if (way === "cli") return await visitor.cli("copies", name, "1");
        if (way === "api") return await visitor.json("PATCH", filePath(name), { replicas: 1 });
        return await visitor.form("/ui/forms/file/copies", { name, replicas: 1 });
      },
      apply: (model) => void (model.needsAllNodes = true),
    };
  },
};

export const fileSteps = [copy, move, beginRename, changeMode, remove, keepOneCopy];

function hasUnfinishedRename({ files }: Model, { id }: Content): boolean {
  return files.values().some(({ present }) => present?.copyOf && present.content.id === id);
}
