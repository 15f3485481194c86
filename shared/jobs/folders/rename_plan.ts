// Decides what becomes of a folder's attachments when the folder is renamed.
//
//   moves     it gets the new name, and leaves the old one
//   ends      it cannot move, so the rename needs a confirmation, and then ends it
//   refused   no confirmation helps
//
// Invariant: no attachment that moves applies to a file that it did not apply to before. The plan
// is made again for each step of a rename, and is the same for all that is still on the old name.

import { SkyringError } from "../../base/errors.ts";
import { sha256Text, toHex } from "../../base/hash.ts";
import { formatSize } from "../../base/units.ts";
import type { BucketSettings } from "../../files/buckets/bucket_settings.ts";
import { ownSegments } from "../../files/buckets/public_access.ts";
import { isBucketName } from "../../names/bucket_name.ts";
import { type Caller, may, owns } from "../../access/people/rights.ts";
import { movedName, parentOf, topOf } from "../../base/paths.ts";
import {
  attachedWithin,
  type Attachment,
  attachmentLine,
  isHeldBy,
  isKnownTo,
  isOfBucket,
  isRight,
  mayEnd,
  opensFolder,
} from "./attachment.ts";
import { hasOtherSettings, settingsForBucket } from "./folder_settings.ts";

/** What the new name held before the rename. "deleted": files in the trash, or kept versions. */
export const targetContents = ["nothing", "deleted", "files"] as const;

/** All that decides about a rename. Both names end with a slash. */
export interface RenameFacts {
  readonly from: string;
  readonly to: string;
  readonly caller: Caller;
  /** What is attached to each name, below it and above it. */
  readonly source: readonly Attachment[];
  readonly target: readonly Attachment[];
  /** Those of the two top folders. */
  readonly settings: { readonly source: BucketSettings; readonly target: BucketSettings };
  readonly targetHeld: typeof targetContents[number];
  /** Whether all those deleted files are traces, which access to the new name does not reveal. */
  readonly hasOnlyTraces?: boolean | undefined;
  /** Whether all files have their new names. */
  readonly hasAllFiles: boolean;
  /** Hashes of what was attached at the start. Anything newer moves if it can, and else stays. */
  readonly planned?: readonly string[];
  /** What counts only before the first change; undefined for a rename that has begun. */
  readonly start: {
    readonly targetExists: boolean;
    /** A file with a locked version, and one with a kept version other than its present one. */
    readonly lockedFile: string | undefined;
    readonly fileWithVersions: string | undefined;
    /** The bytes of the present files, if the folder has a quota. */
    readonly usedBytes: number;
  } | undefined;
}

/** What a rename does besides moving files. */
export interface RenamePlan {
  readonly moves: readonly Attachment[];
  readonly ends: readonly Attachment[];
  /** Settings of the old top folder that an earlier turn has dealt with. They only have to go. */
  readonly leftovers: readonly Attachment[];
  /** What somebody must confirm, as one sentence each. */
  readonly obstacles: readonly string[];
}

/** Plans a rename. @throws {SkyringError} forbidden: it needs an admin; conflict: nobody can */
export function planRename(facts: RenameFacts): RenamePlan {
  const { from, caller } = facts;
  const isLeftover = (item: Attachment) =>
    facts.hasAllFiles && item.kind === "setting" && parentOf(from) === "" && mayEnd(caller, item);
  const leftovers = facts.source.filter(isLeftover);
  const planned = facts.planned && new Set(facts.planned);
  const isPlanned = (item: Attachment): boolean =>
    planned === undefined || planned.has(attachmentHash(item, from)) ||
    item.kind !== "own-folder" && whyUnmovable(item, facts) === undefined && mayMove(item, facts);
  const attached = attachedWithin(facts.source, from)
    .filter((item) => !isLeftover(item) && isPlanned(item));
  assertPossible(facts, attached);
  const reasons = new Map(attached.map((item) => [item, whyUnmovable(item, facts)]));
  const ends = attached.filter((item) => reasons.get(item) !== undefined);
  const moves = attached.filter((item) =>
    // A link to fixed files finds them by their content, also if its record stays as it is.
    reasons.get(item) === undefined && (item.kind !== "file-link" || mayMove(item, facts))
  );
  const waiting = waitingAtTarget(facts);
  const foreign = [
    ...moves.filter((item) => !mayMove(item, facts)),
    ...ends.filter((item) => !mayEnd(caller, item)),
  ];
  const needsAdmin = foreign.length > 0 || waiting.some((item) => !mayEnd(caller, item));
  if (needsAdmin && caller.role !== "admin") throw refusalForMember(facts, foreign);
  const obstacles = [
    ...ends.map((item) =>
      `would be removed, because ${reasons.get(item)}: ${attachmentLine(item)}`
    ),
    ...waiting.map((item) => `would apply to the moved files: ${attachmentLine(item)}`),
    ...versionsLeft(facts, moves),
  ];
  return { moves, ends, leftovers, obstacles };
}

/**
 * Compares both names before a turn. An admin may change either while a rename is broken off. So a
 * copy that was removed is not made again, and a right or key that has left the old name also
 * leaves the new one.
 * @param copied short hashes of what earlier turns have copied
 */
export function changesOfCopies(
  { from, to, source, target, hasAllFiles }: RenameFacts,
  { moves, copied }: { readonly moves: readonly Attachment[]; readonly copied: readonly string[] },
): { readonly missing: Attachment[]; readonly stale: Attachment[]; readonly copied: string[] } {
  const hash = attachmentHash;
  const hashesIn = (items: readonly Attachment[], folder: string) =>
    new Set(attachedWithin(items, folder).map((item) => hash(item, folder)));
  const [known, old, present] = [new Set(copied), hashesIn(source, from), hashesIn(target, to)];
  const missing = moves.filter((item) =>
    !["link", "file-link"].includes(item.kind) && !known.has(hash(item, from))
  );
  const stale = attachedWithin(hasAllFiles ? [] : target, to).filter((item) =>
    (isRight(item) || item.kind === "stored-key" || item.kind === "user-key") &&
    known.has(hash(item, to)) &&
    !old.has(hash(item, to))
  );
  const added = hashesIn(missing, from).difference(present);
  return { missing, stale, copied: [...copied.filter((one) => old.has(one)), ...added] };
}

/** Identifies an attachment within a folder, whatever that folder is called. */
export function attachmentHash(
  { kind, id, folder, access }: Omit<Attachment, "text">,
  within: string,
): string {
  const fields = [kind, id, access, folder.slice(within.length)];
  return toHex(sha256Text(JSON.stringify(fields))).slice(0, 8);
}

function assertPossible({ from, start, settings }: RenameFacts, attached: Attachment[]): void {
  const owner = attached.find(({ kind }) => kind === "own-folder")?.id;
  const { quota = Infinity } = parentOf(from) === "" ? settings.source : {};
  const why = owner !== undefined
    ? `it is the home folder of ${owner}. Move its contents instead`
    : quota === 0
    ? "its quota is 0. Raise the quota first, or set it to `none`"
    : start !== undefined && start.usedBytes > quota
    ? `it contains ${formatSize(start.usedBytes)}, more than its quota of ${formatSize(quota)}. ` +
      "Raise the quota first"
    : undefined;
  if (why === undefined) return;
  throw new SkyringError("conflict", `Cannot rename ${from}: ${why}`, { data: { name: from } });
}

function whyUnmovable(item: Attachment, facts: RenameFacts): string | undefined {
  const { to, target, targetHeld, caller } = facts;
  if (item.kind === "file-link") return undefined;
  if (item.isShared && caller.role !== "admin" && owns(caller, item.folder) && !owns(caller, to)) {
    return "you can share only from your own folder";
  }
  if (item.kind === "derived-key") return "the key's ID contains the name of the bucket";
  if (item.kind === "user-key" && topOf(to).includes("*")) {
    return `${topOf(to)} would be treated as a pattern`;
  }
  if (item.kind === "stored-key") {
    const place = parentOf(item.folder) === "" ? to : `${topOf(to)}/`;
    if (!isBucket(place)) return `${place} is not a bucket`;
  }
  const why = item.kind === "setting" ? whySettingUnmovable(item, facts) : undefined;
  if (why !== undefined) return why;
  const folder = movedName(item.folder, facts);
  if (target.some((other) => covers(other, { ...item, folder }))) return undefined;
  if (item.kind === "storage-policy") {
    const isTaken = target.some((other) => other.kind === item.kind && other.folder === folder);
    if (isTaken) return `${folder} has a different storage policy`;
  }
  if (targetHeld === "files") return `it would also apply to the existing files in ${to}`;
  const reachesDeleted = item.kind === "setting"
    ? ["expiry", "trash"].includes(item.id)
    : opensFolder(item) && item.kind !== "link" && !facts.hasOnlyTraces;
  return targetHeld === "deleted" && reachesDeleted
    ? `it would apply to the deleted files of an earlier folder named ${to}`
    : undefined;
}

function whySettingUnmovable(
  { id }: Attachment,
  { from, to, source, settings }: RenameFacts,
): string | undefined {
  if (parentOf(from) !== "") {
    return topOf(from) === topOf(to) ? undefined : `it belongs to the bucket ${topOf(from)}`;
  }
  const bucket = topOf(to);
  if (parentOf(to) !== "") return `${to} is not a top-level folder`;
  if (id !== "quota" && !isBucketName(bucket)) return `${to} is not a bucket`;
  if (id === "public" && ownSegments.has(bucket)) return `${to} cannot be public`;
  const ids = source.filter(({ kind }) => kind === "setting").map((setting) => setting.id);
  const wanted = settingsForBucket(settings.source, { ids, bucket });
  return hasOtherSettings(settings.target, wanted) ? `${to} has different settings` : undefined;
}

/** Whether the same holder has the same right or setting there already. */
function covers(present: Attachment, wanted: Attachment): boolean {
  if (present.kind !== wanted.kind || present.id !== wanted.id) return false;
  if (!wanted.folder.startsWith(present.folder)) return false;
  if (isRight(wanted)) return present.access === "write" || wanted.access === "read";
  return present.folder === wanted.folder && present.terms === wanted.terms;
}

/**
 * A member takes along what is their own. What others were given follows only a rename in place:
 * there the same people reach the same files, whatever the folder is called.
 */
function mayMove(item: Attachment, { from, to, caller }: RenameFacts): boolean {
  if (mayEnd(caller, item)) return true;
  const parent = parentOf(from);
  return !isOfBucket(item) && parent === parentOf(to) && may(caller, "write", parent);
}

/** What an earlier folder has left on the new name, and would open or expire the moved files. */
function waitingAtTarget(facts: RenameFacts): Attachment[] {
  const { from, to, source, target, start, caller } = facts;
  if (start === undefined || start.targetExists) return [];
  return attachedWithin(target, to).filter((item) => {
    const isOwnRight = isRight(item) && caller.role !== "admin" && isHeldBy(caller, item);
    const folder = movedName(item.folder, { from: to, to: from });
    return (opensFolder(item) || item.kind === "setting" && item.id === "expiry") && !isOwnRight &&
      !source.some((other) => covers(other, { ...item, folder }));
  });
}

/** Kept versions stay on their names. Below a bucket, that matters only if rights move away. */
function versionsLeft({ from, start }: RenameFacts, moves: readonly Attachment[]): string[] {
  if (start?.lockedFile !== undefined) {
    return [`locked versions would stay in ${from}, for example a version of ${start.lockedFile}`];
  }
  const matters = parentOf(from) === "" ||
    moves.some((item) => isRight(item) || item.kind === "user-key");
  return matters && start?.fileWithVersions !== undefined
    ? [`kept versions would stay in ${from}, such as those of ${start.fileWithVersions}`]
    : [];
}

function refusalForMember(facts: RenameFacts, foreign: readonly Attachment[]): SkyringError {
  const { from, to, caller } = facts;
  const known = foreign.filter((item) => isKnownTo(caller, item)).map(attachmentLine);
  const what = known.length < foreign.length ? [...known, "other users' access"] : known;
  const why = foreign.length === 0
    ? `${to} still has access or settings from an earlier folder`
    : `only an admin can move what is attached to it: ${what.join("; ")}`;
  return new SkyringError("forbidden", `Cannot rename ${from} to ${to}: ${why}`, {
    data: { name: from },
  });
}

function isBucket(folder: string): boolean {
  return isBucketName(folder.slice(0, -1));
}
