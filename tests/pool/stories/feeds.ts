// Each API credential keeps a mirror of its files through the change feed, as a sync client does.
// It catches up after random steps, through any node, and must then agree with the model.

import { differences, type Scene } from "./checks.ts";
import type { Dice } from "./dice.ts";
import { isLive, may, type Model } from "./model.ts";
import { filesBelow } from "./model_files.ts";
import { queryOf, Violation } from "./step.ts";
import { contentIn } from "./survey.ts";
import { Visitor } from "./visitor.ts";
import { connect } from "../../../web/client/connection.ts";
import { isMarked, refreshRecords } from "../../../web/offline/listing.ts";
import { memoryValues } from "../../../web/tab/key_values.ts";
import { OfflineStore } from "../../../web/tab/offline_store.ts";

interface Mirror {
  cursor: string;
  /** The client's file list, which maps each file name to the CID of its content. */
  readonly files: Map<string, string>;
  /** The offline files of a browser with the same permissions. */
  readonly offline: OfflineStore;
}

/** The file list and change feed cursor of each simulated client, by credential ID. */
export type Mirrors = Map<string, Mirror>;

/**
 * Updates a random fraction (`share`) of the clients' file lists from the change feed.
 * @throws {Violation} if an updated list differs from the model
 */
export async function checkFeeds(
  { admin, model }: Scene,
  { mirrors, dice, share }: { mirrors: Mirrors; dice: Dice; share: number },
): Promise<void> {
  for (const who of model.credentials) {
    if (who.kind !== "token" && who.kind !== "key" || who.appends) continue;
    if (!dice.chance(`${who.title} follows changes`, share)) continue;
    const visitor = new Visitor(admin.stage, { who, url: admin.url });
    let mirror = mirrors.get(who.id);
    if (!isLive(model, who)) {
      const query = queryOf(mirror ? { cursor: mirror.cursor } : {});
      admin.stage.judgments.count("ended: a revoked credential gets no changes");
      if (!(await visitor.api("GET", `/api/changes${query}`)).ok) continue;
      throw new Violation("ended", `${who.title} still gets changes`, visitor.lines);
    }
    // Skip this client while the node that issued its cursor is down. Keep the cursor, which must
    // work again once that node is back.
    if (isIssuerDown(visitor, mirror?.cursor)) continue;
    if (!mirror || !await catchUp(visitor, { mirror, model })) {
      mirror = await list(visitor, mirror?.offline);
    }
    mirrors.set(who.id, mirror);
    const files = [...mirror.files].filter(([name]) => !name.endsWith("/"));
    admin.stage.judgments.count("result: a feed matches", files.length);
    const wrong = differences(
      [...filesBelow(model)].filter(([name]) => may(model, who, "read", name))
        .map(([name, { id }]) => `${name} is ${id}`),
      await Promise.all(
        files.map(async ([name, cid]) => `${name} is ${await contentIn(admin, cid)}`),
      ),
    );
    if (wrong !== "") {
      throw new Violation("result", `in the feed of ${who.title}, ${wrong}`, visitor.lines);
    }
    await checkOfflineFiles(visitor, mirror);
  }
}

function isIssuerDown({ stage }: Visitor, cursor: string | undefined): boolean {
  const issuer = cursor?.split(".")[0];
  return !!issuer && !stage.pool.running.some(({ running }) => running.id === issuer);
}

/** Runs the dashboard's own code, whose records must match the mirror that was just verified. */
async function checkOfflineFiles(
  visitor: Visitor,
  { files, offline: store }: Mirror,
): Promise<void> {
  const { who, url, stage, lines } = visitor;
  const kept = ["team/open/", "team/a.txt", "anna/"].map((name) => ({ name }));
  await store.change(() => ({}), { owner: "", secret: "", marks: kept });
  const state = await store.state();
  if (state === undefined || isIssuerDown(visitor, state.cursor)) return;
  const node = connect([url], { token: stage.value(who.id), patienceMs: 30_000 });
  if ((await refreshRecords({ node, store }, state)).isStale) return;
  const { marks } = await store.state() ?? state;
  const offline = await store.files();
  stage.judgments.count("result: offline files match", offline.length);
  const wrong = differences(
    [...files].filter(([name]) => !name.endsWith("/") && isMarked(name, marks))
      .map(([name, cid]) => `${name} is ${cid}`),
    offline.map(({ name, cid }) => `${name} is ${cid}`),
  );
  if (wrong !== "") {
    throw new Violation("result", `in the offline files of ${who.title}, ${wrong}`, lines);
  }
}

async function list(visitor: Visitor, offline = new OfflineStore(memoryValues())): Promise<Mirror> {
  const { cursor } = await visitor.get("/api/changes");
  const items: { name: string; cid: string }[] =
    (await visitor.get("/api/files?limit=1000&copies=0")).items;
  return { cursor, offline, files: new Map(items.map(({ name, cid }) => [name, cid])) };
}

/**
 * Applies all pending changes from the feed to `mirror`.
 * @returns false if the cursor has expired for a documented reason
 */
async function catchUp(
  visitor: Visitor,
  { mirror, model }: { mirror: Mirror; model: Model },
): Promise<boolean> {
  const { who, lines } = visitor;
  for (let more = true; more;) {
    const path = `/api/changes${queryOf({ cursor: mirror.cursor, limit: "5" })}`;
    const { ok, text } = await visitor.api("GET", path);
    const page = JSON.parse(text);
    if (page.reason === "scope" && who.kind !== "token") return false;
    if (!ok) throw new Violation("result", `${who.title} cannot follow changes: ${text}`, lines);
    for (const { name, file } of page.items) {
      visitor.stage.judgments.count("private: a feed has only readable names");
      if (!may(model, who, "read", name)) {
        throw new Violation("private", `the feed of ${who.title} has ${name}`, lines);
      }
      if (file === null) mirror.files.delete(name);
      else mirror.files.set(name, file.cid);
    }
    [mirror.cursor, more] = [page.cursor, page.more];
  }
  return true;
}
