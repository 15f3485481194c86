// Steps on the pages that cover many folders at once: Space, Recent and the search.
// Source: docs/dashboard.md

import { spaceFigures } from "../../http/space_figures.ts";
import { differences } from "./checks.ts";
import {
  allGrants,
  type Credential,
  isAdmin,
  isLive,
  may,
  type Model,
  owns,
  topOf,
} from "./model.ts";
import { contentsOf, filesBelow } from "./model_files.ts";
import { allOf, pickActor, pickFolder, queryOf, type Step, Violation } from "./step.ts";
import type { Visitor } from "./visitor.ts";

const hourMs = 3_600_000;
const largestFilesMax = 20;

/** What each search must find. */
const searches: Readonly<Record<string, RegExp>> = {
  "*.pdf": /\.pdf$/,
  "*.TXT": /\.txt$/,
  "*.tx": /\.tx$/,
  "a*.txt": /\/a[^/]*\.txt$/,
  "work *.txt": /work.*\.txt$/,
  "b.txt": /b\.txt/,
};

const openSpace: Step = {
  name: "open Space",
  weight: 1.5,
  plan(model, dice) {
    const folder = dice.chance("default", 0.4) ? "" : pickFolder(model, dice);
    const shownTo = ({ user }: Credential) => folder || (user === undefined ? "" : `${user}/`);
    const isAllowed = (who: Credential) => isLive(model, who) && controls(model, who, shownTo(who));
    const actor = pickActor(model, dice, { ways: ["dashboard"], isAllowed, tryShare: 0.4 });
    if (actor === undefined) return;
    const { who } = actor;
    return {
      ...actor,
      says: `opens the Space page of ${shownTo(who) || "the pool"}`,
      names: [],
      outcome: allOf(isAllowed(who)),
      situations: {
        "a member opens their own Space page": who.user !== undefined,
        "an admin opens the pool's Space page": shownTo(who) === "",
      },
      refusals: { "a member opens the Space page of another's folder": isLive(model, who) },
      async perform(visitor) {
        const page = await visitor.api("GET", `/ui/space${queryOf({ folder })}`);
        if (page.ok) checkSpace(visitor, { model, folder: shownTo(who), html: page.text });
        return page;
      },
      apply: () => undefined,
    };
  },
};

const discardUploads: Step = {
  name: "discard unfinished uploads on the Space page",
  weight: 0.8,
  plan(model, dice) {
    const folder = dice.pick("folder", ["", ...model.uploads.map(({ name }) => topOf(name))]) ?? "";
    const uploads = model.uploads.filter(({ name }) => name.startsWith(folder));
    if (uploads.length === 0) return;
    // For a member, the folder "" stands for their home folder.
    const isFit = (who: Credential) => isLive(model, who) && (folder !== "" || isAdmin(model, who));
    const isAllowed = (who: Credential) =>
      controls(model, who, folder) && may(model, who, "write", folder);
    const actor = pickActor(model, dice, { ways: ["dashboard"], isAllowed, isFit });
    const stalled = uploads.filter(({ sentAt }) => model.now - sentAt > hourMs);
    const active = uploads.filter((upload) => !stalled.includes(upload));
    return actor && {
      ...actor,
      says: `discards the unfinished uploads of ${folder || "the pool"}`,
      names: [],
      outcome: allOf(isAllowed(actor.who)),
      situations: {
        "a stalled upload is discarded": stalled.length > 0,
        "an active upload is not discarded": active.some(({ isOld }) => !isOld),
      },
      logs: { action: "uploads.discard", subject: folder || "the pool" },
      async perform(visitor) {
        const answer = await visitor.form("/ui/forms/space/uploads", { folder });
        if (!answer.ok) return answer;
        // Another node's index may learn of the deletions later, so ask the same node.
        const { text } = await visitor.api("GET", `/ui/space${queryOf({ folder })}`);
        const [shown] = spaceFigures(text)["Unfinished uploads"];
        const least = sizeOf(active.filter(({ isOld }) => !isOld).map(({ content }) => content));
        visitor.stage.judgments.count("result: only stalled uploads are discarded");
        if (shown >= least && (stalled.length === 0 || active.length > 0 || shown === 0)) {
          return answer;
        }
        throw new Violation("result", `${shown} bytes of uploads remain; ${least} are active`);
      },
      apply(model) {
        const ids = stalled.map(({ content }) => content.id);
        model.uploads = model.uploads.filter(({ content }) => !ids.includes(content.id));
      },
    };
  },
};

const openRecent: Step = {
  name: "open Recent",
  weight: 2,
  plan(model, dice) {
    const isAllowed = (who: Credential) => isLive(model, who);
    const actor = pickActor(model, dice, { ways: ["dashboard"], isAllowed, isFit: isAllowed });
    if (actor === undefined) return;
    const folder = dice.chance("by folder", 0.5) ? pickFolder(model, dice) : "";
    const by = dice.chance("by person", 0.5) ? dice.pick("person", model.users.keys()) : undefined;
    // A story has too few changes to fill a page, so it starts a later page at one of its times.
    const point = dice.chance("later page", 0.4)
      ? dice.pick("time", model.points, { key: ({ step }) => `${step}` })
      : undefined;
    return {
      ...actor,
      says: `opens Recent for ${folder || "all folders"} and ${by ?? "everyone"}` +
        (point ? `, before step ${point.step}` : ""),
      names: [],
      outcome: allOf(folder === "" || mayReadBelow(model, actor.who, folder)),
      situations: {
        "Recent is filtered by person": by !== undefined,
        "Recent is filtered by a partly readable folder": folder !== "" &&
          !may(model, actor.who, "read", folder),
        "a later page of Recent is opened": point !== undefined,
      },
      refusals: { "Recent is filtered by an unreadable folder": true },
      async perform(visitor) {
        const before = point && visitor.stage.timeOf(point.step);
        const query = queryOf({ folder, ...by && { by }, ...before && { before } });
        const html = await readPages(visitor, `/ui/recent${query}`);
        if (html === undefined) return { ok: false };
        const rows = [...html.matchAll(/<ul class="changes">(.*?)<\/ul>/gs)]
          .flatMap(([, list]) => list.split("<li>").slice(1).map(parseRow));
        checkRecentRows(visitor, { model, rows, folder, by, before: Number(before ?? Infinity) });
        if (point === undefined) checkRecentIsComplete(visitor, { model, rows, folder, by });
        return { ok: true };
      },
      apply: () => undefined,
    };
  },
};

const search: Step = {
  name: "search",
  weight: 1.5,
  plan(model, dice) {
    const isAllowed = (who: Credential) => isLive(model, who);
    const actor = pickActor(model, dice, { ways: ["dashboard"], isAllowed, isFit: isAllowed });
    const [q, pattern] = dice.pick("words", Object.entries(searches), { key: ([q]) => q }) ?? [];
    if (actor === undefined || q === undefined) return;
    const { who } = actor;
    const matches = [...filesBelow(model).keys()].filter((name) => pattern.test(name));
    const expected = matches.filter((name) => may(model, who, "read", name));
    return {
      ...actor,
      says: `searches for ${q}`,
      names: [],
      outcome: "done",
      situations: {
        "a search finds a PDF": q === "*.pdf" && expected.length > 0,
        "a member finds a shared file, but no unreadable one": expected.length < matches.length &&
          expected.some((name) => topOf(name) !== `${who.user}/`),
      },
      async perform(visitor) {
        const html = await readPages(visitor, `/ui/files${queryOf({ q })}`);
        if (html === undefined) return { ok: false };
        visitor.stage.judgments.count("result: a search finds exactly the readable matches");
        const changes = differences(expected, linkedFiles(html));
        if (changes !== "") throw new Violation("result", changes);
        return { ok: true };
      },
      apply: () => undefined,
    };
  },
};

export const pageSteps = [openSpace, discardUploads, openRecent, search];

function controls(model: Model, who: Credential, folder: string): boolean {
  return isAdmin(model, who) || owns(model, who.user, folder);
}

function mayReadBelow(model: Model, who: Credential, folder: string): boolean {
  return [folder, ...allGrants(model).flatMap((grants) => [...grants.keys()])]
    .some((one) => one.startsWith(folder) && may(model, who, "read", one));
}

function sizeOf(items: Iterable<{ readonly size: number }>): number {
  return [...items].reduce((sum, { size }) => sum + size, 0);
}

/** The HTML of a list and of all its further pages; undefined if one of them is refused. */
async function readPages(visitor: Visitor, path: string): Promise<string | undefined> {
  const { ok, text } = await visitor.api("GET", path);
  if (!ok) return undefined;
  const [, next] = /rel="next" href="(.*?)"/.exec(text) ?? [];
  const rest = next ? await readPages(visitor, next.replaceAll("&amp;", "&")) : "";
  return rest === undefined ? undefined : text + rest;
}

function linkedFiles(html: string): string[] {
  const links = html.matchAll(/href="\/ui\/file\?name=([^"#&]*)"/g);
  return [...new Set([...links].map(([, name]) => decodeURIComponent(name)))];
}

function checkSpace(
  { stage }: Visitor,
  { model, folder, html }: { model: Model; folder: string; html: string },
): void {
  const figures = spaceFigures(html);
  const shown = (...rows: string[]) => rows.reduce((sum, row) => sum + (figures[row]?.[0] ?? 0), 0);
  const files = filesBelow(model, folder);
  // The pool may keep more than the model claims, and stores a name's equal versions once.
  const earlier = [...model.files].filter(([name]) => name.startsWith(folder)).flatMap((
    [, entry],
  ) =>
    [...new Map(contentsOf(model, entry).map((content) => [content.id, content])).values()]
      .filter(({ id }) => id !== entry.present?.content.id)
  );
  const past = shown("Earlier versions", "Trash", "Bucket versions");
  const largest = linkedFiles(html);
  const sizes = [...files.values()].map(({ size }) => size).sort((one, other) => other - one);
  const failures = Object.entries({
    [`Files is not ${sizeOf(files.values())}`]: shown("Files") !== sizeOf(files.values()),
    [`versions and trash are below ${sizeOf(earlier)}`]: past < sizeOf(earlier),
    "the total is not the sum": shown("Total") !== past + shown("Files", "Unfinished uploads"),
    [`the largest files are not ${largest}`]:
      `${largest.map((name) => files.get(name)?.size)}` !== `${sizes.slice(0, largestFilesMax)}`,
  }).flatMap(([text, hasFailed]) => hasFailed ? [text] : []);
  stage.judgments.count("result: the figures of Space match, and add up");
  if (failures.length === 0) return;
  throw new Violation("result", `${failures.join("; ")}: ${JSON.stringify(figures)}`);
}

/** One row of Recent. A row of deletions links to the trash, so it has no `files`. */
interface Row {
  readonly text: string;
  readonly author: string;
  readonly files: readonly string[];
  readonly hasMoreFiles: boolean;
  readonly folder: string;
  readonly at: number;
}

function parseRow(html: string): Row {
  const [, query = ""] = [...html.matchAll(/href="\/ui\/files\?(.*?)"/g)].at(-1) ?? [];
  const text = html.replace(/<[^>]*>/g, "");
  return {
    text,
    author: /<b>(.*?)<\/b>/.exec(html)?.[1] ?? "",
    files: linkedFiles(html),
    hasMoreFiles: /( saved|^Saved) .*\d (more )?files?\b/.test(text),
    folder: new URLSearchParams(query.replaceAll("&amp;", "&")).get("prefix") ?? "",
    at: Date.parse(/datetime="(.*?)"/.exec(html)?.[1] ?? ""),
  };
}

interface RecentResult {
  readonly model: Model;
  readonly rows: readonly Row[];
  readonly folder: string;
  readonly by: string | undefined;
}

function checkRecentRows(
  { who, stage }: Visitor,
  { model, rows, folder, by, before }: RecentResult & { readonly before: number },
): void {
  for (const row of rows) {
    const isRename = /( renamed| moved|^Renamed|^Moved) .* to /.test(row.text) &&
      row.files.length === 0;
    stage.judgments.count("private: Recent shows only readable names");
    if (![row.folder, ...row.files].every((name) => may(model, who, "read", name))) {
      throw new Violation("private", `${who.title} sees in Recent: ${row.text}`);
    }
    const isSelected = row.at < before && (isRename || row.folder.startsWith(folder)) &&
      (by === undefined || row.author === (by === who.user ? "You" : by));
    if (!isSelected || row.files.some((name) => !model.files.get(name)?.present)) {
      throw new Violation("result", `Recent must not have the row: ${row.text}`);
    }
  }
}

/** Every file that a user has uploaded is named, or counted in a row of one of its folders. */
function checkRecentIsComplete({ who, stage }: Visitor, { model, rows, folder, by }: RecentResult) {
  for (const [name, { present }] of model.files) {
    const author = present?.author;
    if (author === undefined || author !== (by ?? author)) continue;
    if (!name.startsWith(folder) || !may(model, who, "read", name)) continue;
    stage.judgments.count("result: Recent has every upload");
    const isListed = rows.some((row) =>
      row.files.includes(name) || row.hasMoreFiles && name.startsWith(row.folder)
    );
    if (!isListed) throw new Violation("result", `Recent omits ${name}, which ${author} uploaded`);
  }
}
