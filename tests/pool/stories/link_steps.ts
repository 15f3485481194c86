// Steps with links: to a file as it is, to a file or folder as it changes, and for uploads.

import { checkLinkAddress } from "./address_steps.ts";
import { sendInParts } from "./api_parts.ts";
import { crowdBytes } from "./crowd_visits.ts";
import {
  copyOf,
  type Credential,
  dayMs,
  endCredentials,
  endWithin,
  inherits,
  isAdmin,
  isLive,
  may,
  type Model,
  owns,
  parentOf,
  token,
} from "./model.ts";
import { putFile, putFileAsAdmin } from "./model_files.ts";
import { followedFiles } from "./model_links.ts";
import {
  type Act,
  type Actor,
  allOf,
  byQuota,
  filePath,
  newContent,
  pickActor,
  pickFile,
  pickFolder,
  pickTarget,
  type Step,
  Violation,
} from "./step.ts";
import { Visitor } from "./visitor.ts";

/** It outlasts one short jump of time, and no long one. */
const days = 3;

interface LinkWish {
  readonly kind: "files" | "folder" | "upload";
  readonly name: string;
  readonly follow?: true | undefined;
  readonly crowd?: true | undefined;
}

/** A link is made by a POST, which a key that only reads cannot send. */
function mayLink(model: Model, who: Credential, { kind, name }: LinkWish): boolean {
  return may(model, who, kind === "upload" ? "write" : "read", name) && who.kind !== "none" &&
    who.access === "write";
}

export function makeLink(
  model: Model,
  { kind, name, crowd, follow, ...actor }: Actor & LinkWish,
): Act {
  const { who, way } = actor;
  const content = model.files.get(name)?.present?.content;
  const access = kind === "upload" ? "write" : "read";
  const id = `LINK${model.step}`;
  const title = `a ${crowd ? "crowd " : ""}link ${kind === "upload" ? "for uploads " : ""}${
    follow ? "that follows" : "to"
  } ${name}`;
  const place = content ? { file: { name, content } } : { folder: name };
  const perform = async (visitor: Visitor) => {
    const bytesMax = kind === "upload" ? 1_000_000 : undefined;
    const flag = { files: follow && "--follow", folder: "--follow", upload: "--upload=1MB" }[kind];
    const wish = {
      kind,
      names: [name],
      expires: Date.now() + days * dayMs,
      bytesMax,
      crowd,
      follow,
    };
    let answer = way === "cli"
      ? await visitor.cli("share", `--for=${days}d`, flag, crowd && "--crowd", name)
      : way === "api"
      ? await visitor.json("POST", "/api/links", wish)
      : await visitor.form("/ui/forms/links/create", {
        _page: "/ui/links",
        _consent: "yes",
        kind: follow ? "folder" : kind,
        name,
        days,
        size: bytesMax,
        crowd: crowd && "on",
      });
    const page = answer.ok && answer.headers.get("location");
    if (way === "dashboard" && page) answer = await visitor.api("GET", page);
    if (answer.ok && way !== "cli") await checkLinkAddress(visitor, answer);
    if (answer.ok) visitor.keep({ [id]: /\/s\/[\w.-]+\/[\w.-]*/ });
    return answer;
  };
  return {
    ...actor,
    says: `makes ${title}`,
    names: [name],
    outcome: allOf(mayLink(model, who, { kind, name })),
    situations: { "a link for uploads is made": kind === "upload" },
    perform,
    apply(model) {
      const endsAt = endWithin(who, model.now + days * dayMs);
      const maker = { maker: who.id, user: who.user, hasCrowd: crowd };
      model.credentials.push({
        id,
        title,
        kind: "link",
        access,
        endsAt,
        follows: follow && { name },
        ...maker,
        ...place,
      });
    },
  };
}

const make: Step = {
  name: "make a link",
  weight: 4,
  plan(model, dice) {
    const kind = dice.oneOf("kind", ["files", "folder", "folder", "upload"]);
    const [fileName] = pickFile(model, dice) ?? [];
    if (fileName === undefined) return;
    const name = kind === "files"
      ? fileName
      : pickFolder(model, dice, (folder) => fileName.startsWith(folder));
    const isAllowed = (who: Credential) => mayLink(model, who, { kind, name });
    const actor = pickActor(model, dice, {
      ways: ["api", "dashboard", "cli"],
      isAllowed,
      isFit: (who) => who.folder !== undefined || !dice.chance("by a key for a folder", 0.3),
    });
    return actor && makeLink(model, { ...actor, kind, name });
  },
};

const shareWithCrowd: Step = {
  name: "share a large file with a crowd",
  weight: 1,
  plan(model, dice) {
    const file = pickTarget(model, dice);
    const content = { ...newContent(model, dice), size: crowdBytes + 1_000 };
    const store = (model: Model) => putFileAsAdmin(model, file, content);
    const wish: LinkWish = dice.chance("follow", 0.5)
      ? { kind: "folder", name: parentOf(file), crowd: true }
      : { kind: "files", name: file, crowd: true };
    const isAllowed = (who: Credential) => mayLink(model, who, wish);
    const ways = ["api", "dashboard", "cli"] as const;
    const actor = pickActor(model, dice, { ways, isAllowed, isFit: isAllowed });
    if (actor === undefined || byQuota(model, store) !== "done") return;
    const stored = copyOf(model);
    store(stored);
    const act = makeLink(stored, { ...actor, ...wish });
    return {
      ...act,
      says: `${act.says}, after the admin has written the large ${content.id} to ${file}`,
      names: [file],
      async perform(visitor) {
        const admin = new Visitor(visitor.stage, { ...visitor, who: token });
        const { ok, text } = await admin.api("PUT", filePath(file), { body: content });
        if (!ok) throw new Violation("result", `the admin cannot write ${file}: ${text}`);
        return await act.perform(visitor);
      },
      apply(model) {
        store(model);
        Object.assign(model.files.get(file)?.present ?? {}, { author: "" });
        act.apply(model);
      },
    };
  },
};

const end: Step = {
  name: "end a link",
  weight: 1.5,
  plan(model, dice) {
    const links = model.credentials.filter((one) => one.kind === "link" && isLive(model, one));
    const link = dice.pick("link", links, {
      key: ({ title }) => title,
      weight: ({ hasCrowd }) => hasCrowd ? 4 : 1,
    });
    if (link === undefined) return;
    const isMaker = (who: Credential) => who.user !== undefined && who.user === link.user;
    const isOwner = (who: Credential) => owns(model, who.user, link.folder ?? "");
    const isAllowed = (who: Credential) =>
      isAdmin(model, who) || isLive(model, who) && (isMaker(who) || isOwner(who));
    const actor = pickActor(model, dice, { ways: ["api", "dashboard", "cli"], isAllowed });
    if (actor === undefined) return;
    const { who, way } = actor;
    const isSure = who.folder === undefined && who.access === "write";
    // A link to fixed files may have no record, and is then in no list.
    const mustList = isAllowed(who) && isSure && link.folder !== undefined;
    return {
      ...actor,
      says: `ends ${link.title}`,
      names: [link.folder ?? link.file?.name ?? ""],
      // The model does not follow the folder of a link to a file, which decides its owner.
      outcome: allOf(
        isAllowed(who) || link.file !== undefined && who.user !== undefined && "either",
        isSure || "either",
      ),
      situations: {
        "a crowd link is revoked": link.hasCrowd === true,
        "an owner revokes a colleague's link": isOwner(who) && !isMaker(who) && !!link.user,
        "an heir revokes a colleague's link": !isMaker(who) &&
          inherits(model, who.user, link.folder ?? ""),
      },
      async perform(visitor) {
        const path = visitor.stage.value(link.id);
        const value = path.split(".")[1] ?? "";
        if (mustList && !(await visitor.api("GET", "/api/links")).text.includes(value)) {
          throw new Violation("result", `${who.title} does not see ${link.title} in the list`);
        }
        if (way === "cli") return visitor.cli("links", "end", visitor.url + path);
        if (way === "dashboard") {
          return visitor.form("/ui/forms/links/revoke-address", { link: visitor.url + path });
        }
        visitor.stage.remember("LINK_ID", { value, source: `echo $${link.id} | cut -d. -f2` });
        return visitor.api("DELETE", `/api/links/${value}`);
      },
      apply: (model) => endCredentials(model, ({ id }) => id === link.id),
    };
  },
};

const upload: Step = {
  name: "upload by a link",
  weight: 4,
  plan(model, dice) {
    const links = model.credentials.filter((one) => one.kind === "link" && one.access === "write");
    const who = dice.pick("link", links, { key: ({ title }) => title });
    if (who === undefined) return;
    // An upload replaces nothing, so a name that is taken would get a number.
    const base = `from-outside-${model.step}.txt`;
    const name = who.folder + base;
    const content = newContent(model, dice);
    const apply = (model: Model) => putFile(model, name, content);
    const variant = dice.chance("variant", 0.4) ? "in parts" : undefined;
    return {
      who,
      variant,
      way: "api",
      says: `takes ${content.id} as ${name}`,
      names: [name],
      outcome: allOf(may(model, who, "write", name), byQuota(model, apply)),
      async perform(visitor) {
        const link = visitor.stage.value(who.id);
        const answer = variant === undefined
          ? await visitor.api("PUT", link + base, { body: content })
          : await sendInParts(visitor, { name: base, content, at: `/s/parts${link.slice(2, -1)}` });
        const { admin } = visitor;
        const by = (await admin.get(filePath(name, { view: "info" })))?.by;
        if (by === undefined || by !== who.user) return answer;
        throw new Violation("result", `${name} is recorded as stored by ${by}`, admin.lines);
      },
      apply,
    };
  },
};

const followFile: Step = {
  name: "follow a file with a link",
  weight: 3,
  plan(model, dice) {
    const [name] = pickFile(model, dice) ?? [];
    if (name === undefined || followedFiles(model).some((file) => file.name === name)) return;
    const wish = { kind: "files", name, follow: true } as const;
    const isAllowed = (who: Credential) => mayLink(model, who, wish);
    const actor = pickActor(model, dice, { ways: ["api", "dashboard", "cli"], isAllowed });
    return actor && makeLink(model, { ...actor, ...wish });
  },
};

const changeExpiry: Step = {
  name: "change a link's expiry",
  weight: 0.8,
  plan(model, dice) {
    const links = model.credentials.filter((one) => one.kind === "link" && isLive(model, one));
    const link = dice.pick("link", links, { key: ({ title }) => title });
    const maker = model.credentials.find(({ id }) => id === link?.maker);
    // The expiry of the key that created a link limits the link's.
    if (link === undefined || maker?.kind === "key" && maker.endsAt < Infinity) return;
    const isAllowed = (who: Credential) =>
      who.endsAt === Infinity && who.access === "write" &&
      (isAdmin(model, who) || who === maker && who.folder === undefined);
    const actor = pickActor(model, dice, { ways: ["api"], isAllowed, isFit: isAllowed });
    const lifetimeMs = dice.oneOf("days", [1, 5]) * dayMs;
    const subject = link.follows?.candidates ? undefined : link.follows?.name;
    let expires = 0;
    return actor && {
      ...actor,
      says: `lets ${link.title} expire in ${lifetimeMs / dayMs} day(s)`,
      names: [],
      outcome: "done",
      logs: { action: "link.change", subject, detail: () => new Date(expires).toISOString() },
      perform(visitor) {
        const id = visitor.stage.value(link.id).split(".")[1];
        expires = Math.ceil(Date.now() / 1_000) * 1_000 + lifetimeMs;
        return visitor.json("PATCH", `/api/links/${id}`, { expires });
      },
      apply({ credentials, now }) {
        for (const one of credentials) if (one.id === link.id) one.endsAt = now + lifetimeMs;
      },
    };
  },
};

export const linkSteps = [make, followFile, changeExpiry, shareWithCrowd, end, upload];
