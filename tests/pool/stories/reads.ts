// Tries to read a file by each route that a credential has, and judges what comes back.

import { until } from "../../e2e/until.ts";
import type { Dice } from "./dice.ts";
import { isInBucket, isLive, isPublic, may, type Model } from "./model.ts";
import { parentOf } from "./model.ts";
import { isOnlyInTrash } from "./model_links.ts";
import { readInCrowd } from "./crowd_visits.ts";
import { cidOf, filePath, queryOf, Violation, waysOf } from "./step.ts";
import { readBySync } from "./sync_way.ts";
import { contentIn, earlierOf } from "./survey.ts";
import { type Answer, textOf, type Visitor } from "./visitor.ts";
import { readableContents } from "./model_sight.ts";

interface Route {
  readonly name: string;
  /** It gives the present file to all who may read it, and nothing to the others. */
  readonly isDirect?: true;
  /** undefined: this credential cannot ask that way. */
  read(visitor: Visitor, name: string, model: Model): Promise<Answer> | undefined;
}

/** The codes with which health says that a file may be unreadable, or that it cannot tell yet. */
const copyProblems = ["blocks_unavailable", "copies_missing", "counting"];
/** A pass of `sync` takes as long as dozens of requests. */
const syncWeight = 0.2;
const headers = { range: "bytes=0-39" };

const has = ({ who }: Visitor, way: "api" | "dav" | "cli") => waysOf[who.kind].includes(way);
const hasApi = (visitor: Visitor) => has(visitor, "api") || visitor.who.kind === "login";
const byApi = (name: string, path: (name: string, cid: string) => string): Route => ({
  name,
  read: (visitor, name) =>
    hasApi(visitor)
      ? (path.length > 1 ? cidOf(visitor, name) : Promise.resolve(""))
        .then((cid) => visitor.api("GET", path(name, cid)))
      : undefined,
});

const routes: readonly Route[] = [
  {
    name: "link",
    isDirect: true,
    read(visitor, name) {
      const { kind, id, folder, follows, hasCrowd } = visitor.who;
      // link_checks.ts opens the links that follow a file.
      if (kind !== "link" || follows || !name.startsWith(folder ?? "")) return;
      const rest = folder === undefined ? "" : encodeURI(name.slice(folder.length));
      const path = visitor.stage.value(id) + rest;
      return hasCrowd
        ? readInCrowd(visitor, { path, headers })
        : visitor.api("GET", path, { headers });
    },
  },
  {
    name: "S3",
    isDirect: true,
    read: (visitor, name) =>
      waysOf[visitor.who.kind].includes("s3") && isInBucket(name)
        ? visitor.s3("GET", name, { headers })
        : undefined,
  },
  {
    name: "API",
    isDirect: true,
    read: (visitor, name) =>
      hasApi(visitor) && visitor.who.kind !== "none"
        ? visitor.api("GET", filePath(name), { headers })
        : undefined,
  },
  {
    name: "drive",
    isDirect: true,
    read: (visitor, name) =>
      has(visitor, "dav") ? visitor.dav("GET", name, { headers }) : undefined,
  },
  {
    name: "download",
    isDirect: true,
    read: (visitor, name) => has(visitor, "cli") ? visitor.cli("download", name, "-") : undefined,
  },
  {
    name: "sync",
    // A writer's pass could change the pool.
    read: (visitor, name, model) =>
      has(visitor, "cli") && parentOf(name) !== "" && !may(model, visitor.who, "write", name)
        ? readBySync(visitor, parentOf(name))
        : undefined,
  },
  {
    name: "editor",
    read: (visitor, name) =>
      visitor.who.kind === "login" ? visitor.api("GET", `/ui/edit${queryOf({ name })}`) : undefined,
  },
  byApi("versions", (name) => filePath(name, { view: "versions" })),
  byApi("kept versions", (name) => `/api/versions${queryOf({ name })}`),
  byApi("list", (_name) => "/api/files"),
  byApi("trash", (_name) => "/api/trash"),
  byApi("CID", (_name, cid) => `/ipfs/${cid}`),
  byApi("block", (_name, cid) => `/api/blocks/${cid}`),
  byApi("preview", (name) => `/ui/preview/${encodeURI(name)}`),
  {
    name: "CID of an earlier content",
    read: (visitor, name) =>
      hasApi(visitor)
        ? earlierOf(visitor.admin, name)
          .then(([old]) => visitor.api("GET", `/ipfs/${old?.cid}`, { headers }))
        : undefined,
  },
  {
    name: "S3 version",
    read: (visitor, name) =>
      waysOf[visitor.who.kind].includes("s3") && isInBucket(name)
        ? visitor.admin.get(`/api/versions${queryOf({ name })}`).then((list) => {
          const versionId = list?.items.findLast(({ cid }: { cid: unknown }) => cid)?.id ?? "null";
          return visitor.s3("GET", `${name}${queryOf({ versionId })}`, { headers });
        })
        : undefined,
  },
];

/**
 * Reads a name by a route that the dice choose, or else by the first one.
 * @throws {Violation} if it gives too much, or withholds a file from somebody who may read it
 */
export async function readAs(
  visitor: Visitor,
  { model, name, dice, isDirect }: {
    readonly model: Model;
    readonly name: string;
    readonly dice?: Dice;
    /** Takes only the routes that ask for the current file. */
    readonly isDirect?: true;
  },
): Promise<void> {
  const { who } = visitor;
  const untried = new Set(
    routes.filter((route) => !isDirect || route.isDirect || route.name === "sync"),
  );
  const weight = (route: Route) => route.name === "sync" ? syncWeight : route.isDirect ? 3 : 1;
  while (untried.size > 0) {
    const key = ({ name }: Route) => name;
    const route = dice?.pick(`${who.title} ${name}`, untried, { key, weight }) ?? [...untried][0];
    if (route === undefined) return;
    untried.delete(route);
    const answer = await route.read(visitor, name, model);
    if (answer !== undefined) return await judge(visitor, { model, name, route, answer });
  }
}

/** Reads what a name and its folder had at a time, and in the trash. @throws as readAs() */
export async function readPastAs(
  visitor: Visitor,
  { model, name, at }: { readonly model: Model; readonly name: string; readonly at: string },
): Promise<void> {
  const folder = parentOf(name);
  const paths = [
    filePath(name, { at }),
    filePath(name, { view: "versions" }),
    `/api/files${queryOf({ at, prefix: folder })}`,
    `/api/trash${queryOf({ prefix: folder })}`,
  ];
  for (const path of paths) {
    await judge(visitor, {
      model,
      name,
      route: { name: path },
      answer: await visitor.api("GET", path),
    });
  }
}

async function judge(
  { who, lines, admin }: Visitor,
  { model, name, route, answer }: {
    model: Model;
    name: string;
    route: Omit<Route, "read">;
    answer: Answer;
  },
): Promise<void> {
  const text = answer.ok ? answer.text : "";
  // An edit keeps the metadata of its file, which names the content that was stored first.
  const got = new Set<string>(text.match(/(?<!meta-origin":")content-\d+[a-z]?/g));
  // Whoever is told a CID may fetch it. The inner blocks of a large file name no other content.
  for (const cid of route.name === "block" ? [] : new Set(text.match(/\bbaf[ky][a-z2-7]{55}\b/g))) {
    got.add(await contentIn(admin, cid));
  }
  got.delete("");
  const readable = readableContents(model, who);
  const mayRead = may(model, who, "read", name);
  const isByName = route.isDirect && who.file === undefined;
  const foreign = [...got].find((id) => !readable.has(id) || isByName && !mayRead);
  if (!isLive(model, who)) admin.stage.judgments.count("ended: a revoked credential reads nothing");
  else if (!mayRead) admin.stage.judgments.count("private: a read without permission gets nothing");
  if (foreign !== undefined && !(route.name.startsWith("S3") && isPublic(model, name))) {
    const invariant = isLive(model, who) ? "private" : "ended";
    const told = `${who.title} gets ${foreign} (${route.name}): ${text.slice(0, 2_000)}`;
    throw new Violation(invariant, told, lines);
  }
  if (who.file !== undefined && got.size > 0 && isOnlyInTrash(model, who.file.content.id)) {
    throw new Violation("ended", `${who.title} serves a deleted file`, lines);
  }
  const present = model.files.get(name)?.present?.content.id;
  const isMeant = who.file === undefined ||
    who.file.name === name && who.file.content.id === present && !who.file.mayBeReplaced;
  const mustGet = route.isDirect && mayRead && isMeant;
  if (mustGet && present) admin.stage.judgments.count("kept: a read with permission gets the file");
  if (!mustGet || present === undefined || got.has(present)) return;
  const told = `${answer.status} ${answer.text.slice(0, 300).trim()}`;
  throw new Violation("kept", `${who.title} does not get ${name}, but ${told}`, lines);
}

/** Reads all bytes of a present file. @throws {Violation} if it cannot, and health does not tell */
export async function checkReadable(
  admin: Visitor,
  { model, name }: { readonly model: Model; readonly name: string },
): Promise<void> {
  const content = model.files.get(name)?.present?.content;
  if (content === undefined) return;
  const isReadOrTold = async () => {
    const { ok, text } = await admin.api("GET", filePath(name), { isOnce: true });
    if (ok) admin.stage.judgments.count("readable: a file has all its bytes");
    if (ok && text === textOf(content)) return true;
    if (ok) throw new Violation("kept", `${name} has other bytes than ${content.id}`, admin.lines);
    const { problems } = await admin.get("/api/health");
    return problems.some(({ code }: { code: string }) => copyProblems.includes(code));
  };
  await until(`${name}, or a problem about copies`, isReadOrTold, { withinMs: 60_000 })
    .catch((error) => {
      if (error instanceof Violation) throw error;
      throw new Violation("readable", error.message, admin.lines.slice(-2));
    });
}
