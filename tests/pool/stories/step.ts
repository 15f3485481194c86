// What a step is, and the choices that steps of all families make: which name, and who by which
// way. To add a step, add it to the list of its family, and a new family to plot.ts.

import { until } from "../../e2e/until.ts";
import type { Dice } from "./dice.ts";
import { type Credential, isAdmin, isInBucket, isLive, type Model, topOf } from "./model.ts";
import { type Content, copyOf, type Pair, parentOf, type Way } from "./model.ts";
import { filesBelow, usage } from "./model_files.ts";
import { followedFiles } from "./model_links.ts";
import { type Allowed, mayBeHeld } from "./model_past.ts";
import type { Answer, Visitor } from "./visitor.ts";

/** "either" where the manual allows both. The model then follows the answer. */
export type Outcome = "done" | "refused" | "either";

export interface Actor {
  readonly who: Credential;
  readonly way: Way;
}

/** One thing that somebody does, with all choices made. */
export interface Act extends Actor {
  /** Such as "moves a to b". */
  readonly says: string;
  /** The files and folders that it is about; a source comes before its target. */
  readonly names: readonly string[];
  /** Which of several kinds of request it sends. */
  readonly variant?: string | undefined;
  readonly outcome: Outcome;
  /**
   * The situations that it reaches if it is done, and if it is refused. Stories prefer acts that
   * reach one, and an exhaustive run fails unless its stories reach every one that any act lists.
   */
  readonly situations?: Readonly<Record<string, boolean>>;
  readonly refusals?: Readonly<Record<string, boolean>>;
  /** Set for the rename of a folder, and for a restore, so that expectations.ts can judge them. */
  readonly renames?: Pair | undefined;
  readonly restores?: { readonly folder: string; readonly isConfirmed: boolean } | undefined;
  /** Set for the rename of a file, so that its ID can be checked. */
  readonly moves?: Pair | undefined;
  /** The entry that it must add to the audit log, if it is done. */
  readonly logs?: {
    readonly action: string;
    readonly subject?: string | undefined;
    detail?(): string;
  } | undefined;
  /** Whether it asks to delete the trash of this name permanently. */
  readonly purges?: (name: string) => boolean;
  /** Does it in the real pool. `isMissed` says that it did not reach its situations after all. */
  perform(visitor: Visitor): Promise<{ readonly ok: boolean; readonly isMissed?: boolean }>;
  /** Does it in the model, whichever way it took. It is not called after a refusal. */
  apply(model: Model): void;
  /** Names that may have one of several results. After `apply()`, the model takes the pool's. */
  allows?(): Allowed;
}

export interface Step {
  readonly name: string;
  /** How often it comes, compared with the others. */
  readonly weight: number;
  /** Changes nothing. @returns undefined if the model has nothing to do it with */
  plan(model: Model, dice: Dice): Act | undefined;
}

/** The things that hold after each step. */
export const invariants = {
  private: "1. Nobody reads a content that was not put where they may read",
  kept: "2. Each acknowledged content is the file, a version, or in the trash",
  refusal: "3. A refused request has changed nothing",
  ended: "4. Access that was ended stays ended",
  quota: "5. No quota is exceeded by more than one file",
  result: "6. One act has one result, whichever API did it",
  readable: "7. If health has no problem about copies, every file can be read",
  past: "8. An earlier time shows the files of that time",
  expected: "9. The pool does what people expect",
  identity: "10. A file has exactly one name, and a rename keeps its ID",
  access: "11. Nobody gains or keeps access without being given it",
  reports: "12. A step that reports success did all that was asked, or says what it left out",
  retention: "13. A deleted file exists until its retention ends, unless a stated limit applies",
} as const;

export class Violation extends Error {
  readonly invariant: keyof typeof invariants;
  /** The commands that show it. */
  readonly lines: readonly string[];

  constructor(invariant: keyof typeof invariants, message: string, lines: readonly string[] = []) {
    super(message);
    this.invariant = invariant;
    this.lines = lines;
  }
}

export const allWays: readonly Way[] = ["api", "s3", "dav", "dashboard", "cli"];
export const waysOf: Readonly<Record<Credential["kind"], readonly Way[]>> = {
  token: ["api", "dav", "cli"],
  key: ["api", "s3", "dav", "cli"],
  login: ["dashboard"],
  access: ["s3"],
  link: [],
  none: ["api", "s3"],
};

const firstFolders = [
  ...["team/", "team/open/", "team/staff/", "media/", "media/logo/"],
  ...["anna/", "anna/work/", "ben/", "Büro/"],
];
/** They are empty until a folder is renamed to them. */
const spareFolders = ["crew/", "team/old/", "anna/old/"];

/** Each story keeps mostly to a few top folders, so that its steps meet. */
export function pickName(
  model: Model,
  dice: Dice,
  { question, names, weight = () => 1 }: {
    readonly question: string;
    readonly names: Iterable<string>;
    readonly weight?: (name: string) => number;
  },
): string | undefined {
  const revisits = dice.explores("older deletions", 0.5);
  const liking = (name: string) =>
    dice.focus
      ? focusWeight(model, { name, top: dice.focus }) * (revisits ? revisitWeight(model, name) : 1)
      : dice.favours(topOf(name), topOf(name) === "team/" ? 0.6 : 0.2)
      ? 15
      : 1;
  // Chance decides which of many files fit into a quota. The story is the same with any of them.
  const key = (name: string) => name.replace(/many-\w+/, "many");
  return dice.pick(question, names, { key, weight: (name) => weight(name) * liking(name) });
}

function focusWeight(model: Model, { name, top }: { name: string; top: string }): number {
  const original = model.files.get(name)?.present?.copyOf?.name ?? name;
  const isFollowed = followedFiles(model).some((file) =>
    file.name === name || file.name === original
  );
  return (topOf(name) === top ? 300 : 1) * (model.recentNames.includes(name) ? 4 : 1) *
    (isFollowed ? 4 : 1);
}

/** Prefers a deleted name once another file was deleted, so that the order of the trash matters. */
function revisitWeight({ files }: Model, name: string): number {
  const { present, movedTo, deletion } = files.get(name) ?? {};
  if (present || movedTo || deletion === undefined) return 1;
  return files.values().some((other) => (other.deletion?.step ?? 0) > deletion.step) ? 100 : 0.02;
}

/** The folders of all names so far, and those to begin with. */
export function knownFolders({ files }: Model, { withSpare = false } = {}): Set<string> {
  const folders = new Set(firstFolders);
  let previous = "";
  for (const name of files.keys()) {
    const parent = name.slice(0, name.lastIndexOf("/") + 1);
    if (parent === previous) continue;
    previous = parent;
    for (let end = name.indexOf("/"); end !== -1; end = name.indexOf("/", end + 1)) {
      folders.add(name.slice(0, end + 1));
    }
  }
  if (withSpare) spareFolders.forEach((folder) => folders.add(folder));
  return folders;
}

/** A folder, most often one that has files. */
export function pickFolder(model: Model, dice: Dice, isFit = (_folder: string) => true): string {
  const weight = (folder: string) => filesBelow(model, folder).size > 0 ? 4 : 1;
  const names = [...knownFolders(model)].filter(isFit);
  return pickName(model, dice, { question: "folder", names, weight }) ?? "team/";
}

/** A present file, most often one that has a past. */
export function pickFile(model: Model, dice: Dice): [string, Content] | undefined {
  const files = filesBelow(model);
  const weight = (name: string) => Math.min(3, model.files.get(name)?.placed.size ?? 1);
  const name = pickName(model, dice, { question: "file", names: files.keys(), weight });
  return [...files].find(([one]) => one === name);
}

/** A name to write to, most often one that other steps have used, or that has settings. */
export function pickTarget(model: Model, dice: Dice, { not = "" } = {}): string {
  const names = [...knownFolders(model)].flatMap((folder) => [`${folder}a.txt`, `${folder}b.txt`]);
  const moved = [...model.files].flatMap(([name, { movedTo }]) => movedTo ? [name, movedTo] : []);
  const weight = (name: string) =>
    (moved.includes(name) ? 16 : model.files.has(name) ? 4 : 1) *
    (model.buckets.has(topOf(name)) ? 3 : 1);
  const others = names.filter((name) => name !== not);
  return pickName(model, dice, { question: "target", names: others, weight }) ?? "team/a.txt";
}

/** The destination of a rename: as pickTarget(), or a name that no step has used. */
export function pickNewName(model: Model, dice: Dice, from: string): string {
  const name = pickTarget(model, dice, { not: from });
  return dice.chance("unused name", 0.5) ? `${parentOf(name)}new-${model.step}.txt` : name;
}

/** S3 needs a bucket that exists. */
export function reachesByS3(model: Model, name: string): boolean {
  const top = topOf(name);
  return isInBucket(top) && (model.buckets.has(top) || filesBelow(model, top).size > 0);
}

/** Somebody and one of `ways`. Mostly they are allowed to do it, and sometimes not. */
export function pickActor(
  model: Model,
  dice: Dice,
  { ways, isAllowed, isFit = () => true, tryShare = 0.2 }: {
    readonly ways: readonly (Way | false)[];
    readonly isAllowed: (who: Credential) => boolean;
    readonly isFit?: (who: Credential) => boolean;
    /** The share of steps in which anybody tries it. */
    readonly tryShare?: number;
  },
): Actor | undefined {
  const mayFail = dice.chance("may be refused", dice.focus ? tryShare / 4 : tryShare);
  const actors = model.credentials.filter((who) =>
    !who.appends && isFit(who) && (mayFail || isAllowed(who))
  )
    .flatMap((who) => waysOf[who.kind].map((way) => ({ who, way })))
    .filter(({ way }) => ways.includes(way));
  const way = dice.pick("way", new Set(actors.map(({ way }) => way)));
  return dice.pick("who", actors.filter((actor) => actor.way === way), {
    key: ({ who }) => `${who.title} ${isLive(model, who)}`,
    weight: ({ who }) => who.user === undefined ? 1 : 2,
  });
}

/** The actor and the outcome of what only admins may do. */
export function pickAdmin(
  model: Model,
  dice: Dice,
  ways: readonly (Way | false)[] = ["api", "dashboard", "cli"],
): Actor & { readonly outcome: Outcome } | undefined {
  const isAllowed = (who: Credential) => isAdmin(model, who);
  const actor = pickActor(model, dice, { ways, isAllowed, tryShare: 0.08 });
  return actor && { ...actor, outcome: allOf(isAllowed(actor.who)) };
}

/** The outcome of something that needs all of these. */
export function allOf(...needs: readonly (Outcome | boolean)[]): Outcome {
  if (needs.includes(false) || needs.includes("refused")) return "refused";
  return needs.includes("either") ? "either" : "done";
}

/**
 * Predicts whether the quotas allow a change. A folder that is over quota normally accepts a change
 * that adds no bytes, but may refuse it in three cases:
 * - The caller sets `mustFit`, which requires the result to be within the quota.
 * - The change is a multipart upload, which frees the replaced file's space only on completion.
 * - Two files have the same content, so the pool may have counted them only once.
 * Source: docs/buckets.md
 */
export function byQuota(
  model: Model,
  apply: (model: Model) => void,
  { isInParts = false, mustFit = false } = {},
): Outcome {
  if (model.buckets.values().every(({ quota }) => quota === undefined)) return "done";
  const next = copyOf(model);
  apply(next);
  // Count the object versions that this change replaces, because they use quota until the write has
  // succeeded.
  for (const [name, { kept }] of model.files) {
    const remaining = next.files.get(name)?.kept ?? [];
    remaining.push(...kept.filter(({ step }) => !remaining.some((one) => one.step === step)));
  }
  return allOf(...[...next.buckets].map(([top, { quota = Infinity }]) => {
    const [before, after] = [usage(model, top), usage(next, top)];
    const ids = [...filesBelow(model, top).values()].map(({ id }) => id);
    const mayFreeLess = new Set(ids).size < ids.length ||
      (isInParts || mustFit) && before.most > quota;
    const addsNothing = after.most <= before.most && after.least <= before.least;
    const isTouched =
      [...filesBelow(next, top).keys()].some((name) =>
        next.files.get(name)?.present?.step === model.step
      ) || after.most > before.most;
    // Held versions count as well.
    const mayBeFull = quota < Infinity && isTouched && mayBeHeld(model, top);
    if (mustFit && isTouched && after.least > quota) {
      return "refused";
    }
    if (after.most <= quota || addsNothing && !mayFreeLess) {
      return !mayBeFull || "either";
    }
    return after.least > Math.max(quota, before.most) ? "refused" : "either";
  }));
}

/** Whether a write cannot fit, because versioning keeps the file that it replaces. */
export function lacksQuotaForVersion(
  model: Model,
  { name, size }: { name: string; size: number },
): boolean {
  const { versioning, quota = Infinity } = model.buckets.get(topOf(name)) ?? {};
  return versioning === "Enabled" && usage(model, topOf(name)).least + size > quota;
}

/** The content that this step stores. */
export function newContent(model: Model, dice: Dice, { isLabelled = false } = {}): Content {
  return { id: `content-${model.step}`, size: dice.oneOf("size", [1_000, 2_000]), isLabelled };
}

/** The address of a file in the API. */
export function filePath(name: string, query: Readonly<Record<string, string>> = {}): string {
  return `/api/files/${encodeURI(name)}${queryOf(query)}`;
}

export function queryOf(query: Readonly<Record<string, string>>): string {
  const text = String(new URLSearchParams(query)).replaceAll("%2F", "/");
  return text && `?${text}`;
}

/** The CID of a present file, as a page or a list would show it; "" without one. */
export async function cidOf({ admin }: Visitor, name: string): Promise<string> {
  return (await admin.get(filePath(name, { view: "info" })))?.cid ?? "";
}

/** A drive stores nothing in a folder that is not there, so its client makes the folders first. */
export async function makeParents(visitor: Visitor, name: string): Promise<void> {
  for (const { index } of name.slice(0, -1).matchAll(/\//g)) {
    const folder = name.slice(0, index + 1);
    const found = await visitor.admin.dav("PROPFIND", folder, { headers: { depth: "0" } });
    if (!found.ok) await visitor.dav("MKCOL", folder);
  }
}

/** Moves or copies a file or folder on the drive. */
export async function transferByDav(
  visitor: Visitor,
  { method, from, to, replace }: { method: string; from: string; to: string; replace: boolean },
): Promise<Answer> {
  await makeParents(visitor, to);
  const destination = `${visitor.url}/dav/${encodeURI(to)}`;
  const headers = { destination, overwrite: replace ? "T" : "F" };
  return await visitor.dav(method, from, { headers });
}

/** Polls the job at `path`. @returns its last state and note */
export function untilJobEnds(
  { admin }: Visitor,
  path: string,
): Promise<{ readonly state: string; readonly note: string }> {
  return until(`the end of ${path}`, async () => {
    const job = await admin.get(path);
    return job.state !== "running" && job;
  }, { everyMs: 10 });
}
