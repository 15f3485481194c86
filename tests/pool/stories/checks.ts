// Compares the real pool with the model after a step. reads.ts has what visitors can read.

import { type Content, isAdmin, isInBucket, isLive, may, type Model } from "./model.ts";
import type { Dice } from "./dice.ts";
import { contentsOf, filesBelow, largestIn, usage } from "./model_files.ts";
import { type Allowed, isRenamedSince } from "./model_past.ts";
import { checkReadable, readAs } from "./reads.ts";
import type { Stage } from "./stage.ts";
import { filePath, queryOf, Violation } from "./step.ts";
import { bucketLines, contentsIn, earlierOf, type Survey, surveySettings } from "./survey.ts";
import { Visitor } from "./visitor.ts";
import { labelsOf } from "./write_steps.ts";
import { spaceFigures } from "../../http/space_figures.ts";

/** A pool and what it should be. `names` are the files that get a close look. */
export interface Scene {
  readonly admin: Visitor;
  readonly model: Model;
  readonly survey: Survey;
  readonly names: readonly string[];
}

export function checkUnchanged(
  before: Survey,
  { after, answer }: { after: Survey; answer: string },
): void {
  const lines = (survey: Survey) =>
    Object.entries(survey).flatMap(([list, rows]) =>
      rows.map((row: object) => `${list}: ${Object.values(row).filter(Boolean).join(" ")}`)
    );
  const changes = differences(lines(before), lines(after));
  if (changes !== "") throw new Violation("refusal", `${changes}; the answer was ${answer}`);
}

/** Each name has what it must have, and nothing that was put elsewhere. */
export async function checkFiles({ admin, model, survey, names }: Scene): Promise<void> {
  for (const name of names) {
    const entry = model.files.get(name);
    const looker = admin.admin;
    const rows = [...survey.files, ...survey.kept].filter((row) => row.name === name);
    const found = await contentsIn(admin, [...rows, ...await earlierOf(looker, name)]);
    const fail = (invariant: Violation["invariant"], text: string) => {
      throw new Violation(invariant, `${name} ${text}; it has [${found.join(", ")}]`, looker.lines);
    };
    admin.stage.judgments.count(
      "private: a name has only contents that were put there",
      found.length,
    );
    for (const id of found) {
      if (id === "") fail("result", "has an empty version, which nobody has stored");
      if (!entry?.placed.has(id)) fail("private", `has ${id}, which was never put there`);
    }
    for (const { id } of entry ? contentsOf(model, entry) : []) {
      admin.stage.judgments.count("kept: a name has its acknowledged contents");
      if (!found.includes(id)) fail("kept", `has lost ${id}`);
    }
    const trashed = await contentsIn(admin, survey.trash.filter((row) => row.name === name));
    for (const { content: { id }, displaced, until } of entry?.expiring ?? []) {
      if (displaced !== "surely" || model.now >= until) continue;
      admin.stage.judgments.count(
        "kept: a deleted file stays in the trash when its name is reused",
      );
      if (!trashed.includes(id)) fail("kept", `does not have ${id} in the trash`);
    }
    const isInTrash = survey.trash.some((row) => row.name === name);
    if (entry?.deleted) admin.stage.judgments.count("kept: a deleted file is in the trash");
    if (entry?.deleted && !isInTrash) fail("kept", "is not in the trash");
    if (entry?.isEmptied && isInTrash) fail("result", "is still in the trash");
  }
  admin.stage.judgments.count("result: the listing matches", survey.files.length);
  const ids = await contentsIn(admin, survey.files);
  const changes = differences(
    [...filesBelow(model)].map(([name, { id }]) => `${name} is ${id}`),
    survey.files.map(({ name }, index) => `${name} is ${ids[index]}`),
  );
  if (changes !== "") throw new Violation("result", changes);
}

/**
 * Checks the file index for one changed file: its top-level folder must have the model's file
 * count and size, and a search must find the file.
 */
export async function checkIndex({ admin: { admin }, model, names }: Scene): Promise<void> {
  const files = [...filesBelow(model).keys()];
  const name = names.find((one) => one.includes("/") && files.includes(one));
  if (name === undefined) return;
  const top = name.slice(0, name.indexOf("/") + 1);
  const expected = files.filter((one) => one.startsWith(top)).length;
  const { files: counted } = await admin.get(`/api/folders${queryOf({ name: top })}`);
  const fail = (text: string) => new Violation("result", text, admin.lines);
  admin.stage.judgments.count("result: the index matches");
  if (counted !== expected) throw fail(`${top} counts ${counted} files instead of ${expected}`);
  const bytes = [...filesBelow(model)].filter(([one]) => one.startsWith(top))
    .reduce((sum, [, { size }]) => sum + size, 0);
  const { text } = await admin.api("GET", `/ui/space${queryOf({ folder: top })}`);
  const [shown] = spaceFigures(text)["Files"] ?? [];
  if (shown !== bytes) {
    throw fail(`the Space page of ${top} has ${shown} bytes instead of ${bytes}`);
  }
  const query = { words: [...name].slice(-12).join(""), limit: "1000", copies: "0" };
  const { items } = await admin.get(`/api/files${queryOf(query)}`);
  if (!items.some((row: { name: string }) => row.name === name)) {
    throw fail(`search misses ${name}`);
  }
}

/** What the pool has under names that may have one of several results. */
export async function findResults(
  admin: Visitor,
  allowed: Allowed,
): Promise<Map<string, Content | undefined>> {
  const found = new Map<string, Content | undefined>();
  const { items } = await admin.get("/api/files?limit=1000");
  for (const [name, contents] of allowed) {
    const [id] = await contentsIn(
      admin,
      items.filter((row: { name: string }) => row.name === name),
    );
    const index = contents.findIndex((one) => one?.id === id);
    if (index === -1) {
      const wanted = contents.map((one) => one?.id ?? "no file").join(" or ");
      throw new Violation("result", `${name} has ${id ?? "no file"}, and must have ${wanted}`);
    }
    found.set(name, contents[index]);
  }
  return found;
}

/** The list of an earlier time has the files of that time, and one of them can be downloaded. */
export async function checkPast({ admin: { admin }, model }: Scene, dice: Dice): Promise<void> {
  const point = dice.pick("time", model.points, { key: ({ step }) => `${step}` });
  if (point === undefined) return;
  const at = admin.stage.timeOf(point.step);
  const list = await admin.get(`/api/files${queryOf({ at, limit: "1000" })}`);
  const rows = list.items.filter(({ name }: { name: string }) => !name.endsWith("/"));
  const ids = await contentsIn(admin, rows);
  const known = [...point.files]
    .filter(([name]) => !(point.doubtful.has(name) && list.unknown?.includes(name)));
  const changes = differences(
    known.map(([name, { content }]) => `${name} is ${content.id}`),
    rows.map(({ name }: { name: string }, index: number) => `${name} is ${ids[index]}`),
  );
  const fail = (text: string) => new Violation("past", `at $T${point.step}, ${text}`, admin.lines);
  admin.stage.judgments.count("past: a listing matches", known.length);
  if (changes !== "") throw fail(changes);
  const [name, version] = dice.pick("past file", known, { key: ([name]) => name }) ?? [];
  if (name === undefined || model.stoppedNode !== undefined || isRenamedSince(point, name)) return;
  const { text } = await admin.api("GET", filePath(name, { at }), {
    headers: { range: "bytes=0-39" },
  });
  admin.stage.judgments.count("past: a download matches");
  if (text.trim() !== version?.content.id) throw fail(`${name} reads as ${text.slice(0, 200)}`);
}

/** A revoked key is gone. If it only lacked a permission, the next share would revive it. */
export function checkKeys({ admin: { stage }, model, survey }: Scene): void {
  for (const key of model.credentials.filter(({ kind }) => kind === "key")) {
    const isListed = survey.credentials.some(({ id }) => id === stage.value(`${key.id}_ID`));
    if (key.endsAt === 0) stage.judgments.count("ended: a revoked key is not listed");
    if (isListed && key.endsAt === 0) throw new Violation("ended", `${key.title} is still listed`);
    if (!isListed && isLive(model, key)) {
      throw new Violation("result", `${key.title} is not listed`);
    }
  }
}

/** Each file can be read, and has the media type, metadata, tag and ETag that S3 gave it. */
export async function checkContents({ admin, model, names }: Scene): Promise<void> {
  const who = model.credentials.find(({ kind, folder }) => kind === "access" && !folder);
  for (const name of names) {
    await checkReadable(admin.admin, { model, name });
    const content = model.files.get(name)?.present?.content;
    if (who === undefined || !content?.isLabelled || !isInBucket(name)) continue;
    const visitor = new Visitor(admin.stage, { who, url: admin.url });
    const { headers } = await visitor.s3("GET", name, { headers: { range: "bytes=0-0" } });
    const wanted = { ...labelsOf(content), "x-amz-tagging-count": "1" };
    const lost = Object.entries(wanted).filter(([key, value]) => headers.get(key) !== value)
      .map(([key]) => key);
    if (!/^"[0-9a-f]{32}(-1)?"$/.test(headers.get("etag") ?? "")) lost.push("etag");
    admin.stage.judgments.count("result: S3 metadata stays");
    if (lost.length > 0) {
      throw new Violation("result", `${name} has lost ${lost.join(", ")}`, visitor.lines);
    }
  }
}

/** A file that was uploaded with a date has it in the API and over S3, under any later name. */
export async function checkDates({ admin: { admin }, model, names }: Scene): Promise<void> {
  const who = model.credentials.find((one) => one.kind === "access" && isAdmin(model, one));
  for (const name of names) {
    const mtime = model.files.get(name)?.present?.content.mtime;
    if (mtime === undefined) continue;
    admin.stage.judgments.count("result: a file keeps its date");
    const dates = [(await admin.get(filePath(name, { view: "info" }))).mtime];
    if (who !== undefined && isInBucket(name)) {
      admin.stage.judgments.count("result: S3 returns a file's date");
      const visitor = new Visitor(admin.stage, { who, url: admin.url, lines: admin.lines });
      const { headers } = await visitor.s3("HEAD", name);
      dates.push(Math.round(Number(headers.get("x-amz-meta-mtime")) * 1_000));
    }
    if (dates.every((date) => date === mtime)) continue;
    throw new Violation("result", `${name} is dated ${dates} instead of ${mtime}`, admin.lines);
  }
}

export async function checkSettings(
  { admin, model }: Pick<Scene, "admin" | "model">,
): Promise<void> {
  const wanted = [
    ...[...model.users, ...model.groups].flatMap(([name, { grants }]) => [
      `${name} exists`,
      ...[...grants].map(([folder, access]) => `${name} may ${access} ${folder}`),
    ]),
    ...[...model.groups].flatMap(([name, { members }]) =>
      [...members].map((member) => `${member} is in ${name}`)
    ),
    ...[...model.buckets].flatMap(([top, { publicPrefix: _, ...settings }]) =>
      bucketLines(top, settings)
    ),
    ...[...model.policies].map(([folder, form]) => `${folder} is stored as ${form}`),
  ];
  admin.stage.judgments.count("result: the settings match", wanted.length);
  const changes = differences(wanted, await surveySettings(admin));
  if (changes !== "") throw new Violation("result", changes);
}

/** The model has followed the pool's answers, so it has the pool's files. */
export function checkQuotas(stage: Stage, model: Model): void {
  for (const [top, { quota = Infinity }] of model.buckets) {
    const { least } = usage(model, top);
    const allowed = Math.max(quota, model.usedWhenLimited.get(top) ?? 0) + largestIn(model, top);
    if (quota < Infinity) stage.judgments.count("quota: files fit");
    if (least > allowed) {
      throw new Violation("quota", `${top} has ${least} bytes in a quota of ${quota}`);
    }
  }
}

/** A `share` of the credentials try `tries` names each. */
export interface Reads {
  readonly dice: Dice;
  readonly tries: number;
  readonly share: number;
}

/** Credentials try to read names, most often those that they could once read. */
export async function checkAccess(
  { admin, model, names }: Scene,
  { dice, tries, share }: Reads,
): Promise<void> {
  for (const who of model.credentials.filter(({ kind }) => kind !== "token")) {
    if (!dice.chance(`${who.title} tries`, share)) continue;
    const untried = new Set(names);
    const weight = (name: string) =>
      (model.files.get(name)?.present ? 4 : 1) *
      (!isLive(model, who) && may(model, { ...who, endsAt: Infinity }, "read", name) ? 9 : 1);
    for (let left = who.kind === "link" && who.file ? 1 : tries; left > 0; left--) {
      const name = dice.pick(`${who.title} reads`, untried, { weight });
      if (name === undefined) break;
      untried.delete(name);
      await readAs(new Visitor(admin.stage, { who, url: admin.url }), { model, name, dice });
    }
  }
}

/** "" if both have the same lines. */
export function differences(wanted: readonly string[], found: readonly string[]): string {
  return [
    ...wanted.filter((line) => !found.includes(line)).map((line) => `missing: ${line}`),
    ...found.filter((line) => !wanted.includes(line)).map((line) => `unexpected: ${line}`),
  ].join("; ");
}
