// Decides whether `push` sends a file, only changes its date, or does nothing, since the pool has
// it. It asks before it replaces a different file.

import { hasCode, undefinedIf } from "../../shared/base/errors.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import type { Command } from "../command/command.ts";
import { ConfirmedFiles } from "./confirmed_files.ts";
import type { LocalEntry } from "./local/local_entry.ts";
import { agrees, someOf } from "../command/question.ts";
import { clockSlackMs, compare, type Likeness } from "./same_content.ts";
import { transferContextOf } from "./transfer_context.ts";
import { isEncrypting } from "../command/secrets.ts";
import type { PushFlags } from "./push_flags.ts";

/** A local file and its name in the pool. Without `local` it is standard input. */
export interface Source {
  readonly name: string;
  readonly local: LocalEntry | undefined;
}

/** What happens to one file. `cid` is the content that the pool has under the name. */
export type Task =
  & { readonly source: Source; readonly name: string; readonly size: number }
  & (
    | { readonly deed: "send" }
    /** The pool has the content: the name gets a new date, and a file pushed alone its copies. */
    | { readonly deed: "name"; readonly cid: string }
  );

export interface PushPlan {
  readonly tasks: readonly Task[];
  /** Files that the pool has already. */
  readonly same: readonly Source[];
  /** Files that stay as they are in the pool, although the local ones differ. */
  readonly kept: readonly string[];
  /** The pool's files that the tasks overwrite. */
  readonly replaced: readonly KnownFile[];
  /** The files that the pool has under the names of the sources. */
  readonly found: readonly KnownFile[];
  /** The caller saves it after the uploads: see noteUploaded(). */
  readonly confirmed: ConfirmedFiles | undefined;
}

const hashedAtOnce = 4;

/**
 * Compares all files with those of the pool. `isGuess`: the name is the second operand, which may
 * also be a local file that is missing.
 * @throws {CliFailure} when a guessed name would replace a file, and nobody can be asked
 */
export async function planPush(
  command: Command<PushFlags>,
  { sources, isGuess }: { readonly sources: readonly Source[]; readonly isGuess: boolean },
): Promise<PushPlan> {
  const { args: { flags }, client } = command;
  const unreadable = new Set<"lost" | "offline">();
  let isStale = false;
  const listed = await client.files.find(sources.map(({ name }) => name), {
    onUnreadableBlocks: (cause) => unreadable.add(cause),
    stale: true,
    onDoubts: ({ stale }) => void (isStale ||= stale),
  });
  const found = isStale ? await readEach(command, listed) : listed;
  // Counting copies costs a request per file, so it is done only in a pool that has lost blocks.
  const mayBeDamaged = async (file: KnownFile) =>
    unreadable.has("lost") && !await isReadable(command, file);
  const known = new Map(found.map((file) => [file.name, file]));
  const tasks = new Map<Source, Task>();
  const send = (source: Source) => tasks.set(source, { ...taskOf(source), deed: "send" });
  const others: Source[] = [];
  const same: Source[] = [];
  const paths = sources.flatMap(({ local }) => local?.path ?? []);
  const confirmed = isEncrypting(flags) ? undefined : await ConfirmedFiles.open(command, paths);
  await forEachConcurrent(sources, hashedAtOnce, async (source) => {
    const file = known.get(source.name);
    const likeness = file && await likenessOf(command, { source, known: file, confirmed });
    if (file === undefined) send(source);
    else if (likeness === "other") others.push(source);
    else if (
      likeness === "same" && sources.length > 1 && !flags.has("replicas") && !flags.has("code") &&
      !await mayBeDamaged(file)
    ) same.push(source);
    else if (isEncrypting(flags)) {
      // Nobody can see for whom a file is encrypted, and "pushed" must mean: for these keys.
      if (flags.has("skip-existing")) others.push(source);
      else send(source);
    } else tasks.set(source, { ...taskOf(source), deed: "name", cid: file.cid });
  });
  if (same.length > 0 && unreadable.has("offline")) {
    command.terminal.warn(
      "some files in the pool cannot be read while nodes are offline; keep your local files " +
        "until `skyring health` no longer reports this",
    );
  }
  const replaces = others.length > 0 && await mayReplace(command, { others, isGuess });
  if (replaces) others.forEach(send);
  return {
    tasks: sources.flatMap((source) => tasks.get(source) ?? []),
    same,
    kept: replaces ? [] : others.map(({ name }) => name),
    // With --no-overwrite, the tasks for existing names fail.
    replaced: flags.has("no-overwrite") ? [] : sources.filter((source) => tasks.has(source))
      .flatMap(({ name }) => known.get(name) ?? []),
    found,
    confirmed,
  };
}

/** Spares the next upload from hashing a file that changed shortly before this one stored it. */
export function noteUploaded(
  { confirmed }: PushPlan,
  { task: { source: { local } }, file }: { readonly task: Task; readonly file: KnownFile },
): void {
  if (local && isTouched(local, { known: file, slackMs: clockSlackMs })) {
    confirmed?.add(local, file.cid);
  }
}

/** A file that was touched after the pool got it may have been changed and dated back. */
function isTouched(
  { ctime }: LocalEntry,
  { known, slackMs }: { readonly known: KnownFile; readonly slackMs: number },
): boolean {
  return ctime > known.modifiedAt - slackMs;
}

/** Whether every block has a copy. If the count fails, the upload finds out, or reports why. */
function isReadable({ client }: Command, { name }: KnownFile): Promise<boolean> {
  return client.files.info(name).then(({ replicas }) => replicas.least > 0, () => false);
}

/** The size of standard input is not known, so that it counts as large. */
function taskOf(source: Source) {
  return { source, name: source.name, size: source.local?.size ?? Infinity };
}

async function likenessOf(
  command: Command<PushFlags>,
  { source: { local }, known, confirmed }: Pick<PushPlan, "confirmed"> & {
    readonly source: Source;
    readonly known: KnownFile;
  },
): Promise<Likeness> {
  const { flags } = command.args;
  const isEncrypted = isEncrypting(flags);
  if (local === undefined || flags.has("chunk-size")) return "other";
  const slackMs = isEncrypted ? 0 : clockSlackMs;
  const trustsDate = !isTouched(local, { known, slackMs }) && !flags.has("force");
  const pair = { local, known, isEncrypted, trustsDate, confirmed };
  // If it cannot be compared, sending it tells what is wrong, and fails this file alone.
  return await compare(transferContextOf(command), pair).catch(() => "other");
}

async function mayReplace(
  command: Command<PushFlags>,
  { others, isGuess }: { readonly others: readonly Source[]; readonly isGuess: boolean },
): Promise<boolean> {
  const { flags } = command.args;
  if (flags.has("force") || flags.has("no-overwrite")) return true;
  if (flags.has("skip-existing")) return false;
  const names = others.map(({ name }) => name);
  const [name = ""] = names;
  const what = names.length === 1
    ? `The pool already has a different file named ${name}.`
    : `The pool has different versions of ${names.length} files: ${someOf(names)}.`;
  const answer = await agrees(
    command,
    `${what} Replace? Replaced files are kept as earlier versions.`,
  );
  if (answer !== undefined || !isGuess) return answer ?? true;
  throw new CliFailure(
    exitCodes.failed,
    `Cannot upload to ${name}: the pool has a different file with this name, and there is no ` +
      "local file of that name; use --force to overwrite it",
  );
}

/**
 * Reads each file through its own quorum, which most have even if the list is incomplete. The
 * others are left out, so their uploads fail instead of being skipped as unchanged.
 */
async function readEach({ client }: Command, files: readonly KnownFile[]): Promise<KnownFile[]> {
  const current: KnownFile[] = [];
  const isUnknown = (error: unknown) => hasCode(error, "not_found", "no_quorum");
  await forEachConcurrent(files, hashedAtOnce, async ({ name }) => {
    const file = await undefinedIf(
      isUnknown,
      client.files.info(name, { copies: false, patienceMs: 0 }),
    );
    if (file !== undefined) current.push({ ...file, name });
  });
  return current;
}
