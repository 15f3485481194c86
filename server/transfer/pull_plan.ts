// Decides whether `pull` gets a file or leaves what is on this disk. It replaces a local file
// without a question only if the pool has that content as an earlier version.

import { kindOf } from "../../shared/files/file_attributes.ts";
import type { Content } from "../../shared/sync/sides.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { type Command, type FailedFile, isFailureOfPool } from "../command/command.ts";
import { ConfirmedFiles } from "./confirmed_files.ts";
import { entryAt, type LocalEntry, reasonOf, requireAsFound } from "./local/local_entry.ts";
import { linkBytesMax, setAttributes } from "./local/local_files.ts";
import { agrees, someOf } from "../command/question.ts";
import { clockSlackMs, compare, hasContent, type Hashes, requireContent } from "./same_content.ts";
import { transferContextOf } from "./transfer_context.ts";
import { decryptionOf } from "../command/secrets.ts";
import type { PullFlags } from "./pull_flags.ts";

/** A file of the pool and its local path. */
export interface Target {
  readonly file: KnownFile;
  readonly name: string;
  readonly size: number;
  readonly path: string;
}

/** A file to get. */
export interface Wanted extends Target {
  /** Throws if the path no longer holds what the plan was made for. */
  readonly onPlace: () => Promise<void> | void;
}

export interface PullPlan {
  readonly targets: readonly Wanted[];
  /** Files whose local path cannot be read or compared. */
  readonly failed: readonly FailedFile[];
  /** Files that are here already. */
  readonly same: readonly Target[];
  /** Local files that differ and stay. */
  readonly kept: readonly Target[];
  /** Whether --skip-existing asked for that. */
  readonly isAllowed: boolean;
}

const comparedAtOnce = 4;

/** Compares all files with what lies at their paths. @throws {SkyringError} when the pool fails */
export async function planPull(
  command: Command<PullFlags>,
  all: readonly Target[],
): Promise<PullPlan> {
  const same = new Set<Target>();
  const others = new Set<Target>();
  const checks = new Map<Target, Wanted["onPlace"]>();
  const failed: FailedFile[] = [];
  const confirmed = await ConfirmedFiles.open(command, all.map(({ path }) => path));
  const plan = async (target: Target) => {
    const { path, file } = target;
    const local = entryAt(path);
    if (local === undefined) return checks.set(target, () => requireAsFound(path, undefined));
    if (kindOf(local) === "folder" && kindOf(file) !== "folder") {
      throw new Error("a local folder has this name");
    }
    const likeness = await likenessOf(command, { local, known: file, confirmed });
    if (likeness === "dated") setAttributes(path, file);
    if (likeness !== "other") return same.add(target);
    const content = await earlierContent(command, { local, known: file });
    if (content !== undefined) {
      return checks.set(
        target,
        () => requireContent(transferContextOf(command), { path, content }),
      );
    }
    others.add(target);
    return checks.set(target, () => requireAsFound(path, local));
  };
  await forEachConcurrent(all, comparedAtOnce, (target) =>
    plan(target).catch((cause) => {
      if (isFailureOfPool(cause) || command.signal.aborted) throw cause;
      const message = `Cannot download ${target.name} to ${target.path}: ${reasonOf(cause)}`;
      failed.push({ name: target.name, error: new Error(message, { cause }) });
    }));
  await confirmed?.save();
  const stay = others.size > 0 && !await mayReplace(command, [...others]);
  return {
    targets: all.flatMap((target) => {
      const onPlace = checks.get(target);
      return onPlace === undefined || (stay && others.has(target)) ? [] : [{ ...target, onPlace }];
    }),
    failed,
    same: [...same],
    kept: stay ? [...others] : [],
    isAllowed: command.args.flags.has("skip-existing"),
  };
}

interface Pair {
  readonly local: LocalEntry;
  readonly known: KnownFile;
}

function isDecrypting({ args: { flags } }: Command<PullFlags>): boolean {
  return flags.has("decrypt") || flags.has("identity");
}

/** The pool may have got other content with the same size and date since this file was written. */
async function likenessOf(
  command: Command<PullFlags>,
  { local, known, confirmed }: Pair & { readonly confirmed: ConfirmedFiles | undefined },
) {
  const { flags } = command.args;
  // A hidden name may have plain content, which has the size of the local file.
  const isEncrypted = isDecrypting(command) || flags.has("hide-names") && known.size !== local.size;
  const areLinks = kindOf(local) === "link" && kindOf(known) === "link";
  if (isEncrypted && areLinks && known.size <= linkBytesMax) {
    // A downloaded link does not get the pool's date, so only its target can be compared.
    const options = { decrypt: decryptionOf(command), at: known.at };
    const target = await (await command.client.files.get(known.name, options)).text();
    return target === Deno.readLinkSync(local.path) ? "same" : "other";
  }
  // Encrypted content has only its date to go by, and ctime is cut to whole seconds.
  const isNewer = known.modifiedAt > local.ctime + (isEncrypted ? 2_000 : -clockSlackMs);
  const isThorough = flags.has("force") || !(flags.has("recursive") || isEncrypted);
  return await compare(transferContextOf(command), {
    local,
    known,
    isEncrypted,
    trustsDate: !isNewer && !isThorough,
    confirmed,
  });
}

/** The earlier version of the same name that has the local content. */
async function earlierContent(
  command: Command<PullFlags>,
  { local, known }: Pair,
): Promise<Content | undefined> {
  if (kindOf(local) !== "file" || isDecrypting(command)) return undefined;
  const hashes: Hashes = new Map();
  for (const { cid, size, chunkBytes } of (await command.client.files.versions(known.name)).items) {
    const content = { cid, size, chunkBytes };
    if (await hasContent(transferContextOf(command), { local, content, isLikely: false, hashes })) {
      return content;
    }
  }
  return undefined;
}

async function mayReplace(
  command: Command<PullFlags>,
  others: readonly Target[],
): Promise<boolean> {
  const { flags } = command.args;
  if (flags.has("force")) return true;
  if (flags.has("skip-existing")) return false;
  const paths = others.map(({ path }) => path);
  const what = paths.length === 1
    ? `${paths[0]} exists locally and differs from the pool's version.`
    : `${paths.length} files exist locally and differ from the pool's versions: ${someOf(paths)}.`;
  return await agrees(command, `${what} Replace? The local content will be lost.`) ?? false;
}
