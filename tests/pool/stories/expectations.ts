// What people expect of a pool, whatever the manual says. The model follows the manual, and so it
// accepts harm that the manual documents. To add a check, add it to the table and to judged.ts.

import type { Scene } from "./checks.ts";
import type { Dice } from "./dice.ts";
import { type Credential, inherits, isLive, may, type Model, parentOf, token } from "./model.ts";
import { type Point, topOf } from "./model.ts";
import { contentsOf, filesBelow } from "./model_files.ts";
import { follow, type Reader, readersIn } from "./model_past.ts";
import { readPastAs } from "./reads.ts";
import { type Act, knownFolders, queryOf, Violation } from "./step.ts";
import { contentsIn, surveyAudit } from "./survey.ts";
import { Visitor, wordsOf } from "./visitor.ts";
import { hasKnown, mayGainReaders, maySee, mustSee, readableContents } from "./model_sight.ts";

/** For each user, the names that had a file, trash or versions while the user could list them. */
export type SeenNames = Map<string, Set<string>>;

/** The pool and the model after a step, and what that step was. */
interface Aftermath extends Scene {
  readonly before: Model;
  /** The newest audit entries before this step. Set only if the step must add one. */
  readonly logged: readonly object[] | undefined;
  /** undefined if the pool refused the step. */
  readonly done: Act | undefined;
  /** All responses that the actor received, including any plan. */
  readonly heard: string;
  readonly seen: SeenNames;
  readonly dice: Dice;
  /** Records that the current expectation applied to this step. */
  countJudgment(): void;
}

/** Returns what is wrong, or undefined. It adds the commands that show it to `lines`. */
type Expectation = (
  step: Aftermath,
  lines: string[],
) => Promise<string | undefined> | string | undefined;

const expectations: Readonly<Record<string, Expectation>> = {
  "a rename keeps the readers of each file": renameKeepsReaders,
  "a rename keeps the trash for its readers": renameKeepsTrash,
  "a renamed folder shows its past under the new name": renameKeepsPast,
  "bookmarks follow a rename for those who keep access": bookmarksFollow,
  "the reader of a subfolder can list its past from above": listsPastFromAbove,
  "a reused name exposes nothing of the renamed folder": reuseExposesNothing,
  "a permission shows nothing that had ended before it": hidesEarlierPast,
  "a restore gives access only to people that its user has confirmed": restoreNamesReaders,
  "a restore names the people whose work it removes": restoreNamesAuthors,
  "users see only names that existed while they had access": findForeignName,
  "the audit log says who purged files or changed a link": findUnlogged,
};

/** @throws {Violation} for the first expectation that the step has broken */
export async function checkExpectations(step: Omit<Aftermath, "countJudgment">): Promise<void> {
  for (const [name, check] of Object.entries(expectations)) {
    const lines: string[] = [];
    const countJudgment = () => step.admin.stage.judgments.count(`expected: ${name}`);
    const fault = await check({ ...step, countJudgment }, lines);
    if (fault !== undefined) throw new Violation("expected", `${name}, but ${fault}`, lines);
  }
}

/** Adds the names that each user can list now. A new user does not inherit those of a namesake. */
export function noteNames(
  seen: SeenNames,
  { model, survey, renames }: Pick<Scene, "model" | "survey"> & Pick<Act, "renames">,
): void {
  for (const user of seen.keys()) if (!model.users.has(user)) seen.delete(user);
  for (const user of model.users.keys()) {
    const names = [...survey.files, ...survey.trash, ...survey.kept].map(({ name }) => name)
      .filter((name) => may(model, { ...token, user }, "read", name));
    // An heir learns all that the owner knew, and so does a new user who is given the home folder.
    const takesOver = (name: string) => !seen.has(user) && name.startsWith(`${user}/`);
    names.push(...model.files.keys().filter((one) => inherits(model, user, one) || takesOver(one)));
    const known = [...seen.get(user) ?? []];
    const { from = "", to = "" } = renames ?? {};
    const moved = known.flatMap((name) =>
      name.startsWith(from) ? to + name.slice(from.length) : []
    );
    seen.set(user, new Set([...known, ...moved, ...names]));
  }
}

/** Moving a folder to a place with other readers changes its readers on purpose. */
function renameKeepsReaders(step: Aftermath): string | undefined {
  const { before, model, done } = step;
  if (done?.renames === undefined) return;
  const { from, to } = done.renames;
  for (const reader of readersIn(before)) {
    const { id, who } = reader;
    const later = readersIn(model).find((one) => one.id === id)?.who;
    // A link in the folder moves with it, so only the permissions of its user count.
    const folder = who.folder?.startsWith(from) ? undefined : who.folder;
    const reads = (name: string) => may(before, { ...who, folder }, "read", name);
    if (reads(parentOf(from)) !== reads(parentOf(to)) || isNamed(step, reader)) continue;
    for (const name of filesBelow(before, from).keys()) {
      const target = to + name.slice(from.length);
      const can = later !== undefined && may(model, later, "read", target);
      step.countJudgment();
      if (can === may(before, who, "read", name) || can && reads(target)) continue;
      return `${who.title} ${can ? "gains" : "loses"} access to ${target}`;
    }
  }
}

async function renameKeepsTrash(step: Aftermath, lines: string[]): Promise<string | undefined> {
  const { before, model, done, admin: { stage, url } } = step;
  if (done?.renames === undefined) return;
  const { from, to } = done.renames;
  for (const who of model.credentials.filter((one) => listsAsUser(model, one) && !one.folder)) {
    const { text } = await new Visitor(stage, { who, url, lines }).api("GET", "/api/trash");
    const listed = namesIn(text);
    for (const [name, { deleted }] of before.files) {
      const target = to + name.slice(from.length);
      const isOwed = deleted && name.startsWith(from) && may(before, who, "read", name) &&
        may(model, who, "read", target) && !model.files.get(target)?.present &&
        mustSee(before, who, name, deleted.id) &&
        (!mayGainReaders(before, { from, to }) || mustSee(model, who, name, deleted.id));
      if (isOwed) step.countJudgment();
      if (!isOwed || listed.includes(name) || listed.includes(target)) continue;
      if (!isNamed(step, { id: who.user ?? "", who })) return `${who.title} loses ${name} there`;
    }
  }
}

/** One reader lists an earlier time of a folder that has been renamed since, perhaps repeatedly. */
async function renameKeepsPast(step: Aftermath, lines: string[]): Promise<string | undefined> {
  const { model, dice, done, admin, admin: { stage, url } } = step;
  const points = model.points.filter(({ renames }) => renames.length > 0);
  const earlier = dice.pick("renamed time", points, { key: ({ step }) => `${step}` });
  const point = done?.renames ? points.at(-1) : earlier;
  const rows = point ? rowsOfPastViews(model, point) : [];
  const renamed = rows.flatMap(({ folder, isRenamed }) => isRenamed ? folder : []);
  const prefix = dice.pick("renamed folder", new Set(renamed));
  if (point === undefined || prefix === undefined) return;
  const readers = model.credentials.filter((one) =>
    listsAsUser(model, one) && may(model, one, "read", prefix)
  );
  const who = dice.pick("reader", readers, { key: ({ title }) => title }) ?? token;
  const query = queryOf({ prefix, at: stage.timeOf(point.step), limit: "1000" });
  const { items } = await new Visitor(stage, { who, url, lines }).get(`/api/files${query}`);
  const expected = Map.groupBy(rows.filter(({ folder }) => folder === prefix), ({ name }) => name);
  // If folders were merged since the requested time, several files from that time can have the same
  // path now. The listing may show any one of them.
  for (const [name, pasts] of expected) {
    const [found] = await contentsIn(
      admin,
      items.filter((row: { name: string }) => row.name === name),
    );
    step.countJudgment();
    const isOwed = ({ id, isKept, currentName }: typeof pasts[number]) =>
      isKept && mustSee(model, who, currentName, id);
    if (pasts.some((past) => found === undefined ? !isOwed(past) : found === past.id)) continue;
    return `the list of $T${point.step} for ${who.title} has ${found ?? "nothing"} as ${name}`;
  }
}

/**
 * Returns the rows expected when browsing folders as of an earlier time: one row for each file and
 * enclosing folder, under the folder's current name.
 */
function rowsOfPastViews(model: Model, { files, renames, purged }: Point) {
  return [...files].flatMap(([oldName, { content: { id } }]) => {
    const currentName = renames.reduce(follow, oldName);
    const entry = model.files.get(currentName);
    const isStored = entry !== undefined && contentsOf(model, entry).some((one) => one.id === id);
    const rows = [...oldName.matchAll(/\//g)].map(({ index }) => {
      const folder = renames.reduce(follow, oldName.slice(0, index + 1));
      // A folder that was renamed inside this one appears under its old name.
      const name = folder + oldName.slice(index + 1);
      const isKept = isStored && !purged.has(oldName) && currentName.startsWith(folder);
      return { folder, name, currentName, id, isKept, isRenamed: currentName !== oldName };
    });
    // A listing has each file once. If a subfolder moved out and was then merged into its former
    // parent, its files appear under their new names, as in rename_story.ts.
    return rows.filter((row) => rows.findLast(({ folder }) => folder === row.folder) === row);
  });
}

/** Each signed-in user who has no access to the old name opens the folder's pages under it. */
async function bookmarksFollow(step: Aftermath, lines: string[]): Promise<string | undefined> {
  const { before, model, done, admin: { stage, url } } = step;
  if (done?.renames === undefined) return;
  const { from, to } = done.renames;
  if (filesBelow(model, from).size > 0 || filesBelow(model, to).size === 0) return;
  const pages = [
    `/ui/past${queryOf({ prefix: from, at: stage.timeOf(before.step - 1) })}`,
    `/ui/trash${queryOf({ prefix: from })}`,
    `/ui/sharing${queryOf({ name: from })}`,
  ];
  for (const who of model.credentials.filter((one) => one.kind === "login" && isLive(model, one))) {
    if (may(model, who, "read", from)) continue;
    const mayRead = may(model, who, "read", to);
    for (const page of pages) {
      const answer = await new Visitor(stage, { who, url, lines }).api("GET", page);
      const shown = answer.headers.get("location") ?? (mayRead && answer.ok ? answer.text : "");
      step.countJudgment();
      if (shown.includes(`=${encodeURIComponent(to)}`) === mayRead) continue;
      if (!mayRead && leadsToEarlierFolder(model, { who, from, location: shown })) continue;
      return `${page} ${mayRead ? "does not lead" : "leads"} ${who.title} to ${to}: ${
        wordsOf(answer)
      }`;
    }
  }
}

/** Whether a redirect leads to a folder that the user may read, and that was once called `from`. */
function leadsToEarlierFolder(model: Model, { who, from, location }): boolean {
  const query = new URLSearchParams(location.split("?")[1]);
  const target = query.get("prefix") ?? query.get("name") ?? "";
  return may(model, who, "read", target) &&
    model.points.some(({ renames }) => renames.reduce(follow, from) === target);
}

/** A user without access to a top-level folder runs `ls TOP/@TIME` for the end of this step. */
async function listsPastFromAbove(
  { before, model, dice, countJudgment, admin: { stage, url } }: Aftermath,
  lines: string[],
): Promise<string | undefined> {
  if (model.points.at(-1)?.step !== before.step || !dice.chance("ls", 0.1)) return;
  const tries = model.credentials.filter(({ kind, appends }) => kind === "key" && !appends).flatMap(
    (who) =>
      [...filesBelow(model).keys()].filter((name) =>
        may(model, who, "read", name) && !may(model, who, "read", topOf(name))
      )
        .map((name) => ({ who, name })),
  );
  const { who, name = "" } = dice.pick("ls", tries, { key: ({ who, name }) => who.title + name }) ??
    {};
  if (who === undefined) return;
  const time = new Date(Number(stage.timeOf(before.step))).toISOString();
  const { text } = await new Visitor(stage, { who, url, lines }).cli(
    "ls",
    `${topOf(name)}@${time}`,
  );
  countJudgment();
  if (!text.includes(`${name.split("/")[1]}/`)) return `${who.title} misses ${name}: ${text}`;
}

/** Somebody who can read only the old name of a renamed folder looks for its past there. */
async function reuseExposesNothing(step: Aftermath): Promise<undefined> {
  const { model, dice, admin: { stage, url } } = step;
  const tries = model.credentials.filter((one) => listsAsUser(model, one)).flatMap((who) => {
    const readable = readableContents(model, who);
    return [...model.files].filter(([name]) => may(model, who, "read", name))
      .flatMap(([name, { departed }]) =>
        [...departed.keys()].filter((id) => !readable.has(id)).map((id) => ({ who, name, id }))
      );
  });
  const key = ({ who, name, id }: typeof tries[number]) => `${who.title} ${name} ${id}`;
  const { who, name = "", id } = dice.pick("reuser", tries, { key }) ?? {};
  if (who === undefined) return;
  const point = model.points.findLast(({ files }) => files.get(name)?.content.id === id);
  const at = stage.timeOf(point?.step ?? model.step - 1);
  step.countJudgment();
  await readPastAs(new Visitor(stage, { who, url }), { model, name, at });
}

/** A user looks for a version that ended before they could read its folder. */
async function hidesEarlierPast(step: Aftermath): Promise<undefined> {
  const { model, dice, admin: { stage, url } } = step;
  const tries = model.credentials.filter((one) => listsAsUser(model, one)).flatMap((who) =>
    [...model.files].filter(([name]) => may(model, who, "read", name)).flatMap(([name, entry]) =>
      contentsOf(model, entry).filter(({ id }) => !maySee(model, who, id)).map(({ id }) => ({
        who,
        name,
        id,
      }))
    )
  );
  const key = ({ who, name, id }: typeof tries[number]) => `${who.title} ${name} ${id}`;
  const { who, name = "", id } = dice.pick("newcomer", tries, { key }) ?? {};
  if (who === undefined || !dice.chance("newcomer looks", 0.5)) return;
  const point = model.points.findLast(({ files }) => files.get(name)?.content.id === id);
  const at = stage.timeOf(point?.step ?? model.step - 1);
  step.countJudgment();
  await readPastAs(new Visitor(stage, { who, url }), { model, name, at });
}

function restoreNamesReaders(step: Aftermath): string | undefined {
  const { before, model, done } = step;
  if (done?.restores === undefined) return;
  const { isConfirmed } = done.restores;
  // A restricted key is warned of other access, but does not learn whose it is.
  if (isConfirmed && done.who.folder && step.heard.includes("other users' access")) return;
  for (const [name, { id }] of filesBelow(model, done.restores.folder)) {
    const earlier = model.points.filter((point) => point.step < before.step).flatMap((point) =>
      namesAt(point, { name, id }).flatMap((old) => point.readers.get(old) ?? [])
    );
    const gains = (reader: Reader) =>
      may(model, reader.who, "read", name) && !earlier.includes(reader.id) &&
      !couldRead(step, { reader, id });
    const reader = readersIn(model).find((one) =>
      gains(one) && !(isConfirmed && (isNamed(step, one) || isInNamedGroup(step, one)))
    );
    step.countJudgment();
    if (reader !== undefined) return `${reader.who.title} can now read ${id} as ${name}`;
  }
}

/** Whether `reader` had access to the content with this `id` before the restore. */
function couldRead({ before }: Aftermath, { reader, id }: { reader: Reader; id: string }): boolean {
  if (reader.who.kind !== "link") return hasKnown(before, reader.id, id);
  const who = readersIn(before).find((one) => one.id === reader.id)?.who ?? reader.who;
  return [...before.files].some(([name, { present }]) =>
    present?.content.id === id && may(before, who, "read", name)
  );
}

/** The files of a point that had this content and this name, then or after the renames since. */
function namesAt({ files, renames }: Point, { name, id }: { name: string; id: string }): string[] {
  return [...files].filter(([old, { content }]) =>
    content.id === id && [old, renames.reduce(follow, old)].includes(name)
  ).map(([old]) => old);
}

function restoreNamesAuthors(step: Aftermath): string | undefined {
  const { before, model, done } = step;
  if (done?.restores === undefined) return;
  const remaining = new Set([...filesBelow(model).values()].map(({ id }) => id));
  for (const [name, { present }] of before.files) {
    if (!name.startsWith(done.restores.folder)) continue;
    const { author, content } = present ?? {};
    if (author === undefined || author === done.who.user || !before.users.has(author)) continue;
    if (remaining.has(content?.id ?? "")) continue;
    step.countJudgment();
    if (isNamed(step, { id: author, who: token })) continue;
    return `the plan does not say that ${author} wrote ${name}`;
  }
}

/** One user reads one list, of the present or of an earlier time. */
async function findForeignName(
  { model, dice, seen, countJudgment, admin: { stage, url } }: Aftermath,
  lines: string[],
): Promise<string | undefined> {
  const users = model.credentials.filter((one) => listsAsUser(model, one));
  const who = dice.pick("lister", users, { key: ({ title }) => title });
  const point = dice.pick("listed time", model.points, { key: ({ step }) => `${step}` });
  if (who === undefined || point === undefined) return;
  if (dice.focus && !dice.chance("list names", 0.3)) return;
  const at = stage.timeOf(point.step);
  const folders = [...knownFolders(model)].filter((one) => may(model, who, "read", one));
  const folder = dice.pick("listed folder", folders) ?? "";
  const path = dice.oneOf("list", [
    "/api/files",
    "/api/trash",
    "/api/versions?prefix=",
    `/api/files${queryOf({ at })}`,
    `/api/files${queryOf({ at, prefix: folder })}`,
    `/api/undo${queryOf({ at, folder })}`,
  ]);
  const { ok, text } = await new Visitor(stage, { who, url, lines }).api("GET", path);
  const known = seen.get(who.user ?? "") ?? new Set();
  // The past of a folder shows the earlier names of files that its reader can still read.
  const isEarlierName = (name: string) =>
    path.includes("at=") && may(model, who, "read", name) && known.values().some((later) => {
      const { hasArrival, placed } = model.files.get(later) ?? {};
      return hasArrival && may(model, who, "read", later) &&
        placed?.keys().some((id) => namesAt(point, { name, id }).length > 0);
    });
  const foreign = (ok ? namesIn(text) : []).find((name) =>
    model.files.has(name) && !known.has(name) && !isEarlierName(name)
  );
  if (ok) countJudgment();
  return foreign && `${who.title} sees ${foreign} in ${path}`;
}

async function findUnlogged(
  { logged = [], done, countJudgment, admin: { admin } }: Aftermath,
  lines: string[],
): Promise<string | undefined> {
  if (done?.logs === undefined) return;
  const { logs: { action, subject, detail }, who: { user = null } } = done;
  // Each node dates its entries by its own wall clock, so a time cannot tell which are new.
  const old = new Set(logged.map((one) => JSON.stringify(one)));
  const items = await surveyAudit(admin);
  lines.push(...admin.lines);
  const isLogged = items.some((one) =>
    one.action === action && one.subject === (subject ?? one.subject) &&
    String(one.detail).includes(detail?.() ?? "") && one.by === user &&
    !old.has(JSON.stringify(one))
  );
  countJudgment();
  return isLogged
    ? undefined
    : `it has no new ${action} of ${subject ?? "any name"} by ${user ?? "an admin"}`;
}

function listsAsUser(model: Model, who: Credential): boolean {
  return who.user !== undefined && who.kind !== "link" && isLive(model, who);
}

/** All strings in a JSON response. */
function namesIn(json: string): string[] {
  return [...json.matchAll(/"([^"]*)"/g)].map(([, text = ""]) => text);
}

function isInNamedGroup({ model, heard }: Aftermath, { id }: Reader): boolean {
  return [...model.groups].some(([name, { members }]) =>
    members.has(id) && heard.includes(`group ${name} may`)
  );
}

/** A user is named by their name, other than as a folder, and a link by its id. */
function isNamed({ heard, admin: { stage } }: Aftermath, { id, who }: Reader): boolean {
  if (who.kind === "link") return heard.includes(stage.value(id).split(".")[1] ?? id);
  return new RegExp(`\\b${id}\\b(?![/%])`).test(heard);
}
