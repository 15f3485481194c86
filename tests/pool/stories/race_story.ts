// Races a rename against writes, deletions and other renames, on three nodes. A file's rename must
// be linearizable (race_model.ts). A folder's is not atomic, but must not hide a concurrent save.
// Neither may lose acknowledged content, or give an ID or a link to another file.

import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Judgments } from "../../judgments.ts";
import { Dice } from "./dice.ts";
import { checkUniqueIds } from "./identity_checks.ts";
import { dayMs, token } from "./model.ts";
import { type Call, type Files, possibleResults, type Request } from "./race_model.ts";
import type { Stage } from "./stage.ts";
import { filePath } from "./step.ts";
import { contentIn, contentsIn, earlierOf } from "./survey.ts";
import { type Answer, Visitor, wordsOf } from "./visitor.ts";

/** Each is counted only if the two requests really overlapped. */
export const raceChecks = [
  "a file's rename and a write of its source",
  "a file's rename and a write of its target",
  "a file's rename and a deletion",
  "a file's rename and another rename",
  "a folder's rename and a write of its source",
  "a folder's rename and a write of its target",
];
const racesPerStory = 16;

interface Race {
  readonly stage: Stage;
  readonly dice: Dice;
  /** The folder that contains all names of this race. */
  readonly top: string;
  readonly told: string[];
}

/** Runs the races of a seed on a reset stage. @throws an error that lists the requests */
export async function tellRaceStory(
  stage: Stage,
  { seed, judgments }: { seed: number; judgments: Judgments },
): Promise<void> {
  for (let index = 0; index < racesPerStory; index++) {
    const race = { stage, dice: new Dice(seed, `${seed} ${index}`), top: `r${index}/`, told: [] };
    try {
      countOverlaps(await runRace(race), judgments);
    } catch (cause) {
      throw new Error(`Race story ${seed} failed after:\n${race.told.join("\n")}`, { cause });
    }
  }
}

async function runRace(race: Race): Promise<Call[]> {
  const { stage: { world }, dice, top } = race;
  const admin = visitorFor(race, "checks");
  const isFolder = dice.chance("folder", 0.25);
  const requests = isFolder ? folderRequests(race) : fileRequests(race);
  const source = `${top}a/x`;
  const startedAt = world.now;
  const { cid, id } = JSON.parse((await admin.api("PUT", filePath(source), { body: "old" })).text);
  // Disks and distances differ between stories, so scale the delays by the time of one write.
  const spanMs = (world.now - startedAt) * (isFolder ? 8 : 1.5);
  const wish = { kind: "files", names: [source], follow: true, expires: Date.now() + dayMs };
  const link = JSON.parse((await admin.json("POST", "/api/links", wish)).text);
  const calls = await Promise.all(requests.map(async (request, index) => {
    await waitFor(index > 0 ? world.prng.between(0, spanMs) : isFolder ? 0 : spanMs / 2);
    return await call(race, { request, text: `text ${index}`, cid });
  }));

  const served = await admin.api("GET", link.url);
  const files = await readFiles(admin, { top, id });
  race.told.push(`Result: ${JSON.stringify([...files])}`);
  const written = calls.filter((one) => one.ok && isWrite(one)).map(({ text }) => text);
  const current = [...files.values()].map(({ text }) => text);
  if (isFolder) {
    assert.deepEqual(written.filter((one) => !current.includes(one)), [], "a save was replaced");
  } else {
    const results = possibleResults(calls, { initial: new Map([[source, { text: "old", id }]]) });
    assert.ok(results.some((one) => isDeepStrictEqual(one, files)), "no order explains the result");
  }
  const kept = [...current];
  for (const name of new Set([...files.keys(), source, `${top}b/x`, `${top}c/x`])) {
    kept.push(...await contentsIn(admin, await earlierOf(admin, name)));
  }
  assert.deepEqual(["old", ...written].filter((one) => !kept.includes(one)), [], "content is lost");
  const linked = files.values().find((file) => file.id === id);
  assert.ok(linked || !isFolder, "the file has lost its ID");
  assert.equal(served.ok ? served.text : undefined, linked?.text, "the link has left its file");
  return calls;
}

/** Each name has its own folder, because a rename within one may count as an editor's save. */
function fileRequests({ dice, top }: Race): Request[] {
  const [source, target, other] = ["a", "b", "c"].map((folder) => `${top}${folder}/x`);
  const rival = (question: string) =>
    dice.oneOf<Request>(question, [
      { kind: "write", name: source },
      { kind: "update", name: source },
      { kind: "create", name: source },
      { kind: "delete", name: source },
      { kind: "write", name: target },
      { kind: "create", name: target },
      { kind: "delete", name: target },
      { kind: "move", name: source, to: other },
      { kind: "replace", name: target, to: source },
    ]);
  const kind = dice.oneOf("rename", ["move", "replace"]);
  return [{ kind, name: source, to: target }, ...["first", "second", "third"].map(rival)];
}

/** No write can replace another, so each acknowledged one must end up as a current file. */
function folderRequests({ dice, top }: Race): Request[] {
  return [
    { kind: "move", name: `${top}a/`, to: `${top}b/` },
    { kind: dice.oneOf("save", ["write", "update"]), name: `${top}a/x` },
    { kind: "create", name: `${top}a/y` },
    { kind: "create", name: `${top}b/${dice.oneOf("taken", ["x", "y", "z"])}` },
  ];
}

async function call(race: Race, { request, text, cid }): Promise<Call> {
  const { stage: { world }, told } = race;
  const visitor = visitorFor(race, text);
  const startedAt = world.now;
  const answer = await send(visitor, { request, text, cid });
  const endedAt = world.now;
  told.push(
    `${startedAt.toFixed(1)} to ${endedAt.toFixed(1)} ms, ${visitor.url}: ` +
      `${Object.values(request).join(" ")} (${text}): ${wordsOf(answer).slice(0, 200)}`,
  );
  assert.ok(answer.ok || [404, 409, 412].includes(answer.status), wordsOf(answer));
  return { ...request, text, ok: answer.ok, startedAt, endedAt };
}

function send(visitor: Visitor, { request: { kind, name, to }, text, cid }): Promise<Answer> {
  if (kind === "delete") return visitor.api("DELETE", filePath(name));
  if (to !== undefined) {
    const body = { from: name, to, replace: kind === "replace", confirm: true };
    return visitor.json("POST", "/api/moves", body);
  }
  const conditions = { create: { "if-none-match": "*" }, update: { "if-match": `"${cid}"` } };
  return visitor.api("PUT", filePath(name), { body: text, headers: conditions[kind] });
}

async function readFiles(admin: Visitor, { top, id }): Promise<Files> {
  const { items } = await admin.get(`/api/files?copies=0&prefix=${top}`);
  const rows = items.filter(({ name }) => !name.endsWith("/"));
  checkUniqueIds(rows);
  const files = new Map();
  for (const row of rows) {
    files.set(row.name, { text: await contentIn(admin, row.cid), id: row.id === id ? id : "new" });
  }
  return files;
}

function countOverlaps([rename, ...rivals]: Call[], judgments: Judgments): void {
  const subject = rename.name.endsWith("/") ? "folder" : "file";
  for (const rival of rivals) {
    if (!rival.ok || rival.endedAt < rename.startedAt || rename.endedAt < rival.startedAt) continue;
    const write = `a write of its ${rival.name.startsWith(rename.name) ? "source" : "target"}`;
    const other = rival.kind === "delete" ? "a deletion" : "another rename";
    judgments.count(`a ${subject}'s rename and ${isWrite(rival) ? write : other}`);
  }
}

function isWrite({ kind }: Request): boolean {
  return ["write", "create", "update"].includes(kind);
}

function visitorFor({ stage, dice }: Race, question: string): Visitor {
  const { url } = stage.pool.node(dice.oneOf(`node of ${question}`, [0, 1, 2]));
  return new Visitor(stage, { who: token, url });
}
