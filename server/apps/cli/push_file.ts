// Sends one file, link or empty folder, or standard input. If the pool is found to have the
// content, even under another name, it only gets the name.

import { hasCode } from "../../../shared/base/errors.ts";
import { chunkBytesLarge, MiB } from "../../../shared/base/limits.ts";
import { kindOf } from "../../../shared/names/file_attributes.ts";
import { printable } from "../../../shared/base/visible.ts";
import type { FileInfo } from "../../../web/client/file_info.ts";
import type { WriteOptions } from "../../../web/client/files.ts";
import type { Content } from "../../../web/client/sent_body.ts";
import type { EncryptFor } from "../../../web/client/skyring_client.ts";
import { CliFailure, exitCodes } from "./cli_failure.ts";
import type { Command } from "./command.ts";
import { cidOfLocal, firstCidOfLocal, type LocalEntry, targetOf } from "./local_tree.ts";
import type { Progress } from "./progress.ts";
import type { Source, Task } from "./push_plan.ts";

/** Bytes per read from disk. */
const chunkBytes = 256 * 1024;
/** A pool that has just started or lost a node is ready within seconds. */
const patienceMs = 60_000;
/**
 * A question to all members costs a fifth of sending 1 MiB. So after a file was new, this many
 * others are sent without one, unless they are large. The node still finds their blocks.
 */
const unaskedFiles = 15;
const unaskedBytesMax = 16 * MiB;
const unaskedLeft = new WeakMap<Command, number>();

/** Pushes one file. While the pool is starting or busy, it tries again for a while. */
export async function pushFile(
  command: Command,
  { task, encrypt, progress, onlyIf, onUnsent }: {
    readonly task: Task;
    readonly encrypt: EncryptFor | undefined;
    readonly progress: Progress;
    readonly onlyIf?: WriteOptions["onlyIf"];
    /** Called if the pool had the content, so that the file only got its name. */
    readonly onUnsent?: () => void;
  },
): Promise<FileInfo> {
  const { args: { flags }, client } = command;
  const { source, name } = task;
  const replicas = flags.get("replicas");
  const options = {
    patienceMs,
    mtime: source.local?.mtime,
    mode: source.local?.mode,
    replicas: replicas === undefined ? undefined : Number(replicas),
    onlyIf: flags.has("no-overwrite") ? "absent" as const : onlyIf,
    onWait: ({ message }: Error) => progress.wait(printable(`${name} waits: ${message}`)),
  };
  // Encrypted content is new each time, and blocks of another size have other hashes.
  const isOwn = encrypt !== undefined || flags.has("chunk-size");
  const known = task.deed === "name"
    ? task.cid
    : isOwn
    ? undefined
    : await knownCid(command, source);
  if (known !== undefined) {
    const file = await client.files.link(name, known, options).catch(sendInstead);
    if (file !== undefined) {
      progress.skip(source.local?.size ?? 0);
      onUnsent?.();
      return file;
    }
  }
  let sent = 0;
  return await client.files.put(name, contentOf(source), {
    ...options,
    encrypt,
    chunkSize: flags.get("chunk-size"),
    onProgress: (at) => {
      // An encrypted file is longer than the local one.
      const done = Math.min(at.done, source.local?.size ?? Infinity);
      if (done < sent) progress.skip(done - sent);
      else progress.add(done - sent);
      sent = done;
    },
  });
}

/**
 * The CID of a large file whose first block the pool has. Mostly it has the others, too, and to
 * hash them takes a tenth of the time that sending takes.
 */
async function knownCid(
  command: Command,
  { local }: Source,
): Promise<string | undefined> {
  if (local === undefined || local.size < chunkBytesLarge) return undefined;
  const left = unaskedLeft.get(command) ?? 0;
  if (left > 0 && local.size < unaskedBytesMax) return void unaskedLeft.set(command, left - 1);
  try {
    const first = firstCidOfLocal(local.path, chunkBytesLarge);
    await command.client.request("HEAD", `/api/blocks/${first}`);
    unaskedLeft.delete(command);
    return await cidOfLocal(local, chunkBytesLarge);
  } catch {
    unaskedLeft.set(command, unaskedFiles);
    return undefined; // the pool does not have it, or else sending tells what is wrong
  }
}

/** If the pool has lost blocks of the content, the file is sent again. */
function sendInstead(error: unknown): undefined {
  if (!hasCode(error, "unavailable", "not_found")) throw error;
}

function contentOf({ local }: Source): Content {
  if (local === undefined) return readStdin();
  const kind = kindOf(local);
  if (kind === "folder") return new Uint8Array(0);
  if (kind === "link") return targetOf(local.path);
  return { size: local.size, stream: () => ReadableStream.from(readFile(local)) };
}

/** Exactly `size` bytes. It fails when the file changes meanwhile, and nothing is stored. */
async function* readFile({ path, size }: LocalEntry): AsyncGenerator<Uint8Array> {
  const file = await Deno.open(path, { read: true }).catch((cause) => {
    throw localFailure(path, cause);
  });
  try {
    let left = size;
    while (left > 0) {
      const buffer = new Uint8Array(Math.min(chunkBytes, left));
      const count = await file.read(buffer);
      if (count === null) {
        throw new CliFailure(
          exitCodes.failed,
          `Cannot push ${path}: the file became shorter during the push`,
        );
      }
      left -= count;
      yield buffer.subarray(0, count);
    }
  } finally {
    file.close();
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

/** A failure to read a local file. @throws never */
export function localFailure(path: string, cause: unknown): CliFailure {
  if (cause instanceof Deno.errors.NotFound) {
    return new CliFailure(exitCodes.notFound, `Cannot push ${path}: no such file`, { cause });
  }
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new CliFailure(exitCodes.failed, `Cannot push ${path}: ${reason}`, { cause });
}
