// Steps that store new content: one file, many at once, and in parts.

import {
  type Content,
  type Credential,
  isLive,
  may,
  type Model,
  parentOf,
  topOf,
} from "./model.ts";
import { filesBelow, putFile, usage } from "./model_files.ts";
import { linkSituations } from "./model_links.ts";
import { saveThroughProxy } from "./address_steps.ts";
import { completeParts, sendInParts, sendParts } from "./api_parts.ts";
import {
  type Act,
  type Actor,
  allOf,
  allWays,
  byQuota,
  cidOf,
  filePath,
  makeParents,
  newContent,
  pickActor,
  pickFolder,
  pickTarget,
  queryOf,
  reachesByS3,
  type Step,
  Violation,
} from "./step.ts";
import { bySync, orSync } from "./sync_way.ts";
import { type Answer, textOf, type Visitor } from "./visitor.ts";

/** Only files from 1 MiB on are stored in an erasure code. */
const largeBytes = 1_100_000;

/** The headers with which S3 stores a content, and which it must give back. */
export function labelsOf({ id }: Content): Record<string, string> {
  return { "content-type": "text/css", "x-amz-meta-origin": id };
}

const write: Step = {
  name: "write",
  weight: 24,
  plan(model, dice) {
    const name = pickTarget(model, dice);
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const ways = allWays.filter((way) => way !== "s3" || reachesByS3(model, name));
    const picked = pickActor(model, dice, { ways, isAllowed });
    const actor = orSync(model, { dice, actor: picked, names: [name] });
    if (actor === undefined) return;
    const { who, way } = actor;
    const small = newContent(model, dice, { isLabelled: way === "s3" });
    const mayBeLarge = model.nodes > 1 && !dice.focus && way !== "dashboard";
    const content = mayBeLarge && dice.favours("large files", 0.5) && dice.chance("large", 0.3)
      ? { ...small, size: largeBytes }
      : small;
    const apply = (model: Model) => putFile(model, name, content);
    const isInParts = (way === "s3" || way === "api") && dice.chance("variant", 0.4);
    const outcome = allOf(isAllowed(who), byQuota(model, apply, { isInParts }));
    const mayLock = way === "dav" && outcome === "done" && !model.files.get(name)?.present;
    const isProxied = (way === "api" || way === "dav") && outcome === "done" &&
      model.files.get(name)?.present && dice.chance("proxy", 0.5);
    const variant = dice.chance("variant", 0.4)
      ? isInParts ? "in parts" : mayLock ? "after a lock" : undefined
      : isProxied
      ? "through a compressing proxy"
      : undefined;
    const perform = async (visitor: Visitor) => {
      if (variant === "in parts") {
        return await (way === "s3" ? putInParts : sendInParts)(visitor, { name, content });
      }
      if (variant === "through a compressing proxy") {
        return await saveThroughProxy(visitor, { name, content, way });
      }
      if (way === "sync") return await bySync(visitor, { write: name, content });
      if (way === "dav") return await putOnDrive(visitor, { name, content, locks: !!variant });
      if (way === "cli") return await visitor.cli("upload", "--force", visitor.file(content), name);
      if (way === "api") return await visitor.api("PUT", filePath(name), { body: content });
      if (way === "s3") return await visitor.s3("PUT", name, { body: content, ...tagged(content) });
      return await saveInEditor(visitor, { name, content });
    };
    const says = `writes ${content.id} to ${name}`;
    const saved = model.backup?.files.get(name)?.present;
    const situations = {
      ...linkSituations(model, { name, verb: "written" }),
      "a versioned file changes after a backup": !!saved?.hasId &&
        saved.step === model.files.get(name)?.present?.step,
      "sync writes a file": way === "sync",
    };
    const refusals = { "refused by a quota": isAllowed(who) };
    return {
      ...actor,
      says,
      names: [name],
      variant,
      outcome,
      situations,
      refusals,
      perform,
      apply,
    };
  },
};

/** Contents differ only in their first bytes, so two large ones have the same last block. */
const editInPlace: Step = {
  name: "edit a large file in place",
  weight: 1,
  plan(model, dice) {
    const large = [...filesBelow(model)].filter(([, { size }]) => size === largeBytes);
    const edited = dice.pick("file", large.map(([name]) => name));
    const name = edited ?? pickTarget(model, dice);
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const actor = pickActor(model, dice, { ways: ["cli"], isAllowed });
    if (actor === undefined) return;
    const content = { ...newContent(model, dice), size: largeBytes };
    const apply = (model: Model) => putFile(model, name, content);
    const perform = async (visitor: Visitor) => {
      const flags = ["--force", "--part-size=1MiB"];
      const { ok, text } = await visitor.cli("upload", ...flags, visitor.file(content), name);
      return { ok, isMissed: edited !== undefined && !text.includes("unchanged") };
    };
    return {
      ...actor,
      says: `${edited ? "edits" : "writes"} the large file ${name}, which becomes ${content.id}`,
      names: [name],
      outcome: allOf(isAllowed(actor.who), byQuota(model, apply, { isInParts: true })),
      situations: { "only the changed block of a file is sent": edited !== undefined },
      perform,
      apply,
    };
  },
};

const writeMany: Step = {
  name: "write many",
  weight: 2,
  plan(model, dice) {
    const hasQuota = (folder: string) => model.buckets.get(topOf(folder))?.quota !== undefined;
    const folder = pickFolder(model, dice, (one) => hasQuota(one) || dice.chance("any", 0.2));
    const isAllowed = (who: Credential) => may(model, who, "write", folder);
    const ways = ["api", "cli", reachesByS3(model, folder) && "s3"] as const;
    const actor = pickActor(model, dice, { ways, isAllowed, isFit: isAllowed });
    if (actor === undefined) return;
    const files = [..."abcde"].map((letter) => ({
      name: `${folder}many-${model.step}${letter}.txt`,
      content: { id: `content-${model.step}${letter}`, size: 2_000, isLabelled: false },
    }));
    let stored = files;
    const apply = (model: Model) => stored.forEach((one) => putFile(model, one.name, one.content));
    const quota = model.buckets.get(topOf(folder))?.quota ?? Infinity;
    const mustFit = usage(model, topOf(folder)).most + 2_000 * files.length <= quota;
    const perform = async (visitor: Visitor) => {
      const answers = await putAll(visitor, { folder, files, way: actor.way });
      const found = await Promise.all(
        files.map(({ name }) => visitor.admin.api("GET", filePath(name))),
      );
      stored = files.filter(({ content }, index) => found[index]?.text === textOf(content));
      const isWhole = stored.length === files.length;
      if (isWhole !== answers.every(({ ok }) => ok) || mustFit && !isWhole) {
        const told = answers.map(({ status }) => status).join(", ");
        throw new Violation(
          "result",
          `${stored.length} files are stored, with the answers ${told}`,
        );
      }
      return { ok: stored.length > 0 };
    };
    const says = `writes five files at once to ${folder}`;
    const names = files.map(({ name }) => name);
    return { ...actor, says, names, outcome: "either", perform, apply };
  },
};

/** Begins an upload by S3 or the API, and sends its only part. */
export function openUpload(model: Model, { name, content, ...actor }: Actor & Upload): Act {
  const { who, way } = actor;
  const upload = { name, content, owner: way === "api" ? who.id : undefined };
  const apply = (model: Model) =>
    void model.uploads.push({ ...upload, sentAt: model.now, isOld: false });
  return {
    ...actor,
    says: `sends ${content.id} as a part of ${name}`,
    names: [name],
    outcome: allOf(may(model, who, "write", name), byQuota(model, apply)),
    perform: (visitor) =>
      way === "s3"
        ? sendPart(visitor, upload)
        : sendParts(visitor, { ...upload, variable: variableOf(upload) }),
    apply,
  };
}

const beginUpload: Step = {
  name: "begin an upload",
  weight: 2,
  plan(model, dice) {
    const name = pickTarget(model, dice);
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const ways = ["api", reachesByS3(model, name) && "s3"] as const;
    const actor = pickActor(model, dice, { ways, isAllowed });
    const content = newContent(model, dice, { isLabelled: actor?.way === "s3" });
    return actor && openUpload(model, { ...actor, name, content });
  },
};

const endUpload: Step = {
  name: "end an upload",
  weight: 3,
  plan(model, dice) {
    const upload = dice.pick("upload", model.uploads, { key: ({ name }) => name });
    if (upload === undefined) return;
    const { name, content, isOld, owner } = upload;
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const who = model.credentials.find(({ id }) => id === owner);
    const actor = who
      ? { who, way: "api" } as const
      : pickActor(model, dice, { ways: ["s3"], isAllowed, tryShare: 0.6 });
    // An upload stays open for a while, so that permissions can change before its end.
    if (actor === undefined || isAllowed(actor.who) && dice.chance("not yet", 0.5)) return;
    const apply = (model: Model) => {
      model.uploads = model.uploads.filter((one) => one.content.id !== content.id);
      putFile(model, name, content);
    };
    const top = topOf(name);
    const quota = model.buckets.get(top)?.quota ?? Infinity;
    // Its bytes were counted when they came, so the pool may take them also above the quota.
    const isSure = !isOld && filesBelow(model, top).size > 0 && usage(model, top).most <= quota &&
      byQuota(model, apply) === "done";
    const isDenied = !isOld && isLive(model, actor.who) && !isAllowed(actor.who);
    return {
      ...actor,
      says: `ends the upload of ${content.id} to ${name}`,
      names: [name],
      outcome: allOf(isAllowed(actor.who), isSure || "either"),
      situations: {
        "an API upload is completed later": !!who,
        "an S3 upload is completed later": !who,
      },
      refusals: {
        "the owner of an API upload has lost the permission": isDenied && !!who,
        "an S3 upload is completed without permission": isDenied && !who,
      },
      perform: (visitor) =>
        who ? completeParts(visitor, { variable: variableOf(upload) }) : joinParts(visitor, upload),
      apply,
    };
  },
};

export const writeSteps = [write, editInPlace, writeMany, beginUpload, endUpload];

interface Upload {
  readonly name: string;
  readonly content: Content;
}

function tagged(content: Content) {
  return { headers: { ...labelsOf(content), "x-amz-tagging": "colour=red" } };
}

/** With `locks`, as davfs2 creates a file: a lock on the free name comes first. */
/** The dashboard follows a renamed folder to its new name, unless somebody recreates it first. */
async function saveInEditor(visitor: Visitor, { name, content }: Upload): Promise<Answer> {
  const [cid, prefix] = [await cidOf(visitor, name), parentOf(name)];
  if (cid === "" && (await visitor.api("GET", `/ui/files${queryOf({ prefix })}`)).status === 303) {
    const made = await visitor.api("PUT", filePath(prefix, { mode: "40755" }), { body: "" });
    if (!made.ok) return made;
  }
  return await visitor.form("/ui/forms/file/save", { name, cid, text: content });
}

async function putOnDrive(
  visitor: Visitor,
  { name, content, locks }: Upload & { readonly locks: boolean },
): Promise<Answer> {
  await makeParents(visitor, name);
  if (!locks) return await visitor.dav("PUT", name, { body: content });
  const body = '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope>' +
    "<locktype><write/></locktype></lockinfo>";
  const locked = await visitor.dav("LOCK", name, { body });
  if (!locked.ok) return locked;
  visitor.keep({ LOCK: /(?<=lock-token: )<.*>/ });
  const lock = visitor.stage.value("LOCK");
  const answer = await visitor.dav("PUT", name, { body: content, headers: { if: `(${lock})` } });
  await visitor.dav("UNLOCK", name, { headers: { "lock-token": lock } });
  return answer;
}

async function putAll(
  visitor: Visitor,
  { folder, files, way }: { folder: string; files: readonly Upload[]; way: string },
): Promise<Answer[]> {
  if (way === "cli") {
    const local = `of-${files[0]?.content.id}`;
    for (const { name, content } of files) {
      visitor.file(content, `${local}/${name.slice(folder.length)}`);
    }
    return [await visitor.cli("upload", "-r", "--force", "--as", folder, local)];
  }
  const answers = files.map(({ name, content: body }) => {
    const answer = way === "s3"
      ? visitor.s3("PUT", name, { body })
      : visitor.api("PUT", filePath(name), { body });
    visitor.lines.push(`${visitor.lines.pop()} &`);
    return answer;
  });
  visitor.lines.push("wait");
  return await Promise.all(answers);
}

async function putInParts(visitor: Visitor, upload: Upload): Promise<Answer> {
  const sent = await sendPart(visitor, upload);
  if (!sent.ok) return sent;
  return await orAbort(visitor, upload, await joinParts(visitor, upload));
}

async function sendPart(visitor: Visitor, upload: Upload): Promise<Answer> {
  const { name, content } = upload;
  const begun = await visitor.s3("POST", `${name}?uploads=`, tagged(content));
  if (!begun.ok) return begun;
  visitor.keep({ [variableOf(upload)]: /(?<=<UploadId>)[^<]+/ });
  const target = `${name}?partNumber=1&uploadId=${visitor.stage.value(variableOf(upload))}`;
  const sent = await visitor.s3("PUT", target, { body: content });
  if (sent.ok) visitor.keep({ [`${variableOf(upload)}_ETAG`]: /(?<=etag: ")[^"]+/ });
  return await orAbort(visitor, upload, sent);
}

async function joinParts(visitor: Visitor, upload: Upload): Promise<Answer> {
  const etag = visitor.stage.value(`${variableOf(upload)}_ETAG`);
  const body = "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber>" +
    `<ETag>${etag}</ETag></Part></CompleteMultipartUpload>`;
  const answer = await visitor.s3("POST", targetOf(visitor, upload), { body });
  // S3 may tell an error after it has sent the status 200.
  return { ...answer, ok: answer.ok && !answer.text.includes("<Error>") };
}

async function orAbort(visitor: Visitor, upload: Upload, answer: Answer): Promise<Answer> {
  if (!answer.ok) await visitor.s3("DELETE", targetOf(visitor, upload));
  return visitor.last = answer;
}

function targetOf({ stage }: Visitor, upload: Upload): string {
  return `${upload.name}?uploadId=${stage.value(variableOf(upload))}`;
}

function variableOf({ content }: Upload): string {
  return content.id.replace("content-", "UPLOAD");
}
