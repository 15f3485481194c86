// Sends one file, link or empty folder, or standard input. If the pool is found to have the
// content, even under another name, it only gets the name.

import { blockApi } from "../../shared/api/endpoints/block_endpoints.ts";
import { joined } from "../../shared/base/bytes.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { chunkBytesLarge, MiB } from "../../shared/base/limits.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { printable } from "../../shared/base/visible.ts";
import { pathFor } from "../../web/client/api_call.ts";
import type { FileInfo } from "../../web/client/file_info.ts";
import type { WriteOptions } from "../../web/client/file_writes.ts";
import type { Content } from "../../web/client/sent_body.ts";
import type { EncryptFor } from "../../web/client/skyring_client.ts";
import { batchedBytesMax } from "../../web/client/upload_batches.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import {
  ChangedMeanwhile,
  entryOf,
  firstCidOfLocal,
  type LocalEntry,
  reasonOf,
  targetOf,
} from "./local/local_entry.ts";
import type { Progress } from "../command/progress.ts";
import type { Source, Task } from "./push_plan.ts";
import { type Hashes, hashOf } from "./same_content.ts";
import { type Growth, readSteady, rereadBytesMax } from "./local/steady_read.ts";
import type { TransferContext } from "./transfer_context.ts";

/** Bytes per read from standard input. */
const chunkBytes = 256 * 1024;
/** A pool that has just started or lost a node is ready within seconds. */
const patienceMs = 60_000;
/**
 * A question to all members costs a fifth of sending 1 MiB. So after a file was new, this many
 * others are sent without one, unless they are large. The node still finds their blocks.
 */
const unaskedFiles = 15;
const unaskedBytesMax = 16 * MiB;
const unaskedLeft = new WeakMap<TransferContext, number>();

/** A file that changed while it was read is tried this often, unless it is large. */
const attemptsMax = 3;

/** Checks that cancel an upload by throwing a CliFailure, before anything is stored. */
interface UploadGuard {
  /** Called before each request that names the content, and each time that the file is opened. */
  beforeSending(): void;
  /** Called before the request that stores the file, and before its last piece is sent. */
  beforeCommit(): void;
}

/** How one file is pushed. */
export interface PushOptions
  extends Pick<WriteOptions, "unlessRenamed" | "unlessLocked" | "operation" | "insists"> {
  readonly task: Task;
  readonly encrypt: EncryptFor | undefined;
  readonly progress: Progress;
  readonly form?: Pick<WriteOptions, "replicas" | "need">;
  readonly chunkSize?: string | undefined;
  readonly partBytes?: number | undefined;
  readonly onlyIf?: WriteOptions["onlyIf"];
  /** The hashes of the file as it was found, which save reading it again. */
  readonly hashes?: Hashes;
  /** Called if the pool had the content, so that the file only got its name. */
  readonly onUnsent?: () => void;
  /** Called with the bytes that were not sent, because the replaced version has them. */
  readonly onKept?: (bytes: number) => void;
  /** Called if the file grew meanwhile, so that only its beginning is stored. */
  readonly onGrown?: () => void;
  readonly guard?: UploadGuard;
  /** Whether the file was looked at anew just now, because it had changed. */
  readonly isAgain?: boolean;
  /** Whether a small file may share a request with others. */
  readonly isBatched?: boolean;
}

/** Pushes a file as it is now, also if it has changed since it was found. */
export async function pushLatest(
  context: TransferContext,
  options: PushOptions,
): Promise<FileInfo> {
  for (let attempt = 1, { task } = options;; attempt++) {
    try {
      return await pushFile(context, { ...options, task, isAgain: attempt > 1 });
    } catch (error) {
      const { local } = task.source;
      if (!(error instanceof ChangedMeanwhile) || local === undefined) throw error;
      if (attempt >= (local.size > rereadBytesMax ? 2 : attemptsMax)) throw error;
      const info = await statLocal(local.path);
      if (!info.isFile) throw error;
      const latest = { ...entryOf(local.path, { inner: local.inner, info }), mode: local.mode };
      task = { ...task, source: { ...task.source, local: latest } };
    }
  }
}

/**
 * Pushes one file. While the pool is starting or busy, it tries again for a while.
 * @throws {ChangedMeanwhile}, and then nothing is stored; the errors of disk and client
 */
export async function pushFile(
  context: TransferContext,
  given: PushOptions,
): Promise<FileInfo> {
  const { task, encrypt, progress, onlyIf, guard, onUnsent, onGrown = () => undefined } = given;
  const { client } = context;
  const { form, chunkSize, partBytes } = given;
  const { source, name } = task;
  const options = {
    patienceMs,
    mtime: source.local?.mtime,
    mode: source.local?.mode,
    ...form,
    onlyIf,
    unlessRenamed: given.unlessRenamed,
    unlessLocked: given.unlessLocked,
    operation: given.operation,
    insists: given.insists,
    onWait: ({ message }: Error) => progress.wait(printable(`${name} is waiting: ${message}`)),
  };
  // Encrypted content is new each time, and blocks of another size have other hashes.
  const isOwn = encrypt !== undefined || chunkSize !== undefined;
  const known = task.deed === "name"
    ? task.cid
    : isOwn
    ? undefined
    : await knownCid(context, source, given.isAgain ? undefined : given.hashes);
  if (known !== undefined) {
    guard?.beforeSending();
    const file = await client.files.link(name, known, options).catch(sendInstead);
    if (file !== undefined) {
      progress.skip(source.local?.size ?? 0);
      onUnsent?.();
      return file;
    }
  }
  let [sent, most, kept] = [0, 0, 0];
  const growth = { onGrown, mayHaveGrown: given.isAgain === true };
  const batch = given.isBatched && task.size <= batchedBytesMax;
  const content = await contentOf(source, { growth, guard, isWhole: batch });
  const stored = await client.files.put(name, content, {
    ...options,
    batch,
    beforeCommit: guard?.beforeCommit,
    encrypt,
    chunkSize,
    partBytes,
    resume: source.local !== undefined,
    onProgress: (at) => {
      // An encrypted file is longer than the local one.
      const done = Math.min(at.done, source.local?.size ?? Infinity);
      // Bytes that go again are no progress, and must not hide why the upload waits.
      if (done <= most) progress.skip(done - sent);
      else if ((at.kept ?? 0) !== kept) progress.keep(done - sent);
      else progress.add(done - sent);
      [sent, most, kept] = [done, Math.max(most, done), at.kept ?? 0];
    },
  });
  given.onKept?.(kept);
  return stored;
}

/**
 * The CID of a large file whose first block the pool has. Mostly it has the others, too, and to
 * hash them takes a tenth of the time that sending takes.
 */
async function knownCid(
  context: TransferContext,
  { local }: Source,
  hashes: Hashes | undefined,
): Promise<string | undefined> {
  if (local === undefined || local.size < chunkBytesLarge) return undefined;
  const left = unaskedLeft.get(context) ?? 0;
  if (left > 0 && local.size < unaskedBytesMax) {
    return void unaskedLeft.set(context, left - 1);
  }
  try {
    const first = firstCidOfLocal(local.path, chunkBytesLarge);
    const path = pathFor(blockApi.getBlock, {
      params: { cid: `${first}` },
      query: { quick: true },
    });
    await context.client.request("HEAD", path);
    unaskedLeft.delete(context);
    return await hashOf(context, local, { chunkBytes: chunkBytesLarge, hashes });
  } catch {
    unaskedLeft.set(context, unaskedFiles);
    return undefined; // the pool does not have it, or else sending tells what is wrong
  }
}

/** If the pool has lost blocks of the content, the file is sent again. */
function sendInstead(error: unknown): undefined {
  if (!hasCode(error, "unavailable", "not_found", "cannot_decrypt")) throw error;
}

interface Reading {
  readonly growth: Growth;
  readonly guard: UploadGuard | undefined;
}

async function contentOf(
  { local }: Source,
  { isWhole, ...reading }: Reading & { readonly isWhole: boolean | undefined },
): Promise<Content> {
  if (local === undefined) return readStdin();
  const kind = kindOf(local);
  if (kind === "file" && isWhole) return joined(await Array.fromAsync(readFile(local, reading)));
  reading.guard?.beforeSending();
  if (kind === "folder") return new Uint8Array(0);
  if (kind === "link") return targetOf(local.path);
  return { size: local.size, stream: () => ReadableStream.from(readFile(local, reading)) };
}

async function* readFile(
  local: LocalEntry,
  { growth, guard }: Reading,
): AsyncGenerator<Uint8Array> {
  try {
    guard?.beforeSending();
    let done = 0;
    for await (const piece of readSteady(local, growth)) {
      if (done > 0 && done + piece.length === local.size) guard?.beforeCommit();
      done += piece.length;
      yield piece;
    }
  } catch (cause) {
    throw cause instanceof CliFailure ? cause : localFailure(local.path, cause);
  }
}

async function* readStdin(): AsyncGenerator<Uint8Array> {
  while (true) {
    const buffer = new Uint8Array(chunkBytes);
    const count = await Deno.stdin.read(buffer);
    if (count === null) return;
    yield buffer.subarray(0, count);
  }
}

/** What is at a path, or behind a link there. @throws {CliFailure} */
export async function statLocal(path: string): Promise<Deno.FileInfo> {
  try {
    return await Deno.stat(path);
  } catch (cause) {
    throw localFailure(path, cause);
  }
}

/** A failure to read a local file. */
export function localFailure(path: string, cause: unknown): CliFailure {
  if (cause instanceof Deno.errors.NotFound) {
    return new CliFailure(exitCodes.notFound, `Cannot upload ${path}: no such file`, { cause });
  }
  return new CliFailure(exitCodes.failed, `Cannot upload ${path}: ${reasonOf(cause)}`, { cause });
}
