// Gets one file. The bytes go to a part file beside the target, which gets the target's name when
// all bytes are on disk. An interrupted pull continues, unless the file has changed (If-Range).

import { existsSync } from "node:fs";
import { partBytesUsual } from "../../shared/api/part_answers.ts";
import { only } from "../../shared/base/bytes.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { MiB } from "../../shared/base/limits.ts";
import { formatSize } from "../../shared/base/units.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import type { Doubts, KnownFile } from "../../web/client/file_info.ts";
import type { DecryptWith } from "../../web/client/skyring_client.ts";
import { measureSpace, type SpaceBudget } from "./local/space_budget.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { ChangedMeanwhile, infoAt, reasonOf } from "./local/local_entry.ts";
import {
  linkBytesMax,
  type LinkTarget,
  makeLink,
  setAttributes,
  setMode,
} from "./local/local_files.ts";
import { type Claims, openPart, type PartFile } from "./local/part_file.ts";
import type { Progress } from "../command/progress.ts";
import { copyOf } from "./same_content.ts";
import type { Target } from "./pull_plan.ts";
import type { DownloadPace } from "../../web/client/download.ts";
import type { TransferContext } from "./transfer_context.ts";

/** The result of one pull. */
export interface Pulled {
  readonly name: string;
  readonly path: string;
  readonly size: number;
  readonly cid: string;
  /** Bytes that an earlier, interrupted pull left. */
  readonly resumed: number;
  /** How many bytes were copied from a local file instead of downloaded. Absent if none were. */
  readonly unchanged?: number;
}

/** How one file is pulled. */
export interface PullOptions extends Target, Pick<LinkTarget, "expectsFolder"> {
  readonly progress: Progress;
  readonly claims: Claims;
  readonly decrypt?: DecryptWith | undefined;
  /** The verified content of `file` as it is stored, if the caller has fetched it. */
  readonly fetched?: Uint8Array | undefined;
  /** If given, the download must leave a reserve on the disk. */
  readonly space?: SpaceBudget | undefined;
  readonly pace?: DownloadPace | undefined;
  /** A local file whose matching blocks need no download; by default, the file being replaced. */
  readonly source?: string | undefined;
  /** No link may lead out of it. */
  readonly root: string;
  /** Called with the node's answer, before its bytes are read. It may throw. */
  readonly onAnswer?: (answer: Doubts & { readonly cid: string }) => void;
  /** Called just before the file gets its name. It may throw. */
  readonly onPlace?: () => Promise<void> | void;
}

type Files = TransferContext["client"]["files"];

/** Smaller files are just tried. A larger one would fill the disk for all other programs. */
const unmeasuredBytesMax = 1 * MiB;
const diagnosisMsMax = 3_000;
const permissionsOfOwner = 0o600;
const lostBlockText =
  "no online node has an intact copy of one of its blocks; see `skyring health`";

/** Gets one file, link or empty folder. @throws {CliFailure} and the errors of the client */
export async function pullFile(context: TransferContext, options: PullOptions): Promise<Pulled> {
  const { file, path, claims, decrypt } = options;
  let part: PartFile | undefined;
  try {
    // Hundreds of files may have waited for one batch, and each would leave an empty part.
    context.signal.throwIfAborted();
    if (kindOf(file) === "folder") {
      await Deno.mkdir(path, { recursive: true });
      setAttributes(path, file);
    } else if (kindOf(file) === "link") await pullLink(context, options);
    if (kindOf(file) !== "file") {
      return { name: file.name, path, size: file.size, cid: file.cid, resumed: 0 };
    }
    const mark = decrypt === undefined ? "" : " decrypted";
    part = await openPart(path, { cid: file.cid + mark, claims });
    return await fillPart(context, { ...options, part, mark });
  } catch (error) {
    const isOwn = error instanceof CliFailure || error instanceof SkyringError;
    // Bytes are worth keeping only if the transfer broke. After a fault of the disk they waste it.
    const isEmpty = part !== undefined && infoAt(part.path)?.size === 0;
    if (!context.signal.aborted && (!isOwn || isEmpty || error instanceof ChangedMeanwhile)) {
      part?.discard();
    }
    if (isOwn) throw error;
    if (context.signal.aborted) {
      throw new CliFailure(
        exitCodes.interrupted,
        "Interrupted; run the same command again to continue",
      );
    }
    const message = `Cannot download ${file.name} to ${path}: ${refusalOf(error)}`;
    throw new CliFailure(exitCodes.failed, message, { cause: error });
  } finally {
    part?.close();
  }
}

/** Disks refuse names and links with errors that say something else. */
function refusalOf(error: unknown): string {
  const text = String(error);
  if (/\(os error (2|22|84)\): rename/.test(text)) {
    return "this file system does not allow its name";
  }
  if (/\(os error (1|38|95|1314)\): symlink/.test(text)) {
    return "this file system does not support symbolic links";
  }
  return reasonOf(error);
}

async function pullLink(context: TransferContext, options: PullOptions): Promise<void> {
  const { file, path, root, expectsFolder, onAnswer, onPlace = () => undefined } = options;
  if (file.size > linkBytesMax) throw new Error("it is a symbolic link whose target is too long");
  const content = await contentOf(context, file, { decrypt: options.decrypt, at: file.at });
  const target = await content.text();
  onAnswer?.(content);
  await makeLink(path, { target, root, onPlace, expectsFolder });
}

/** Gets the missing bytes of a part file and gives it its final name. */
async function fillPart(
  context: TransferContext,
  { file, path, progress, part, mark, decrypt, fetched, source, space, pace, onAnswer, onPlace }:
    & PullOptions
    & {
      readonly part: PartFile;
      /** Follows the CID of a part, because encrypted and decrypted bytes differ. */
      readonly mark: string;
    },
): Promise<Pulled> {
  // This also fails for a name that the disk cannot have, before any byte is fetched.
  const old = fetched && !existsSync(path) ? undefined : infoAt(path);
  // A file without a mode keeps that of the one which it replaces. No part is more public.
  const mode = file.mode ?? (old?.isFile ? old.mode ?? undefined : undefined);
  const partMode = mode === undefined ? undefined : mode | permissionsOfOwner;
  if (partMode !== undefined) setMode(part.path, partMode);
  // The last byte is requested again, because a range must not be empty.
  const from = part.length <= file.size ? Math.max(0, part.length - 1) : 0;
  using claim = space?.claim(part.path, { bytes: file.size - from, isUpdate: old !== undefined });
  if (claim === undefined) requireRoom(part.path, file.size - from);
  const isLarge = file.size > partBytesUsual && old?.isFile === true && old.size >= MiB;
  const similar = source === undefined ? undefined : infoAt(source);
  const copy = source && similar?.isFile
    ? { path: source, size: similar.size }
    : isLarge && { path, size: old.size };
  // A file that fits one range needs only one request.
  const isSmall = pace !== undefined && !copy && file.size - from <= pace.rangeBytes;
  if (isSmall) await pace.admit(file.size - from);
  let [kept, counted] = [0, 0];
  const whole = fetched && decrypt ? await context.client.files.decrypt(fetched, decrypt) : fetched;
  const content = whole ? wholeOf(file, whole) : await contentOf(context, file, {
    pace: isSmall ? undefined : pace,
    old: copy ? copyOf(copy) : undefined,
    onProgress: (state) => kept = state.kept ?? 0,
    // After renames of folders, two files of an earlier time may have the same name.
    ...(from > 0 || file.at !== undefined ? { start: from, cid: file.cid } : {}),
    at: file.at,
    decrypt,
  });
  try {
    onAnswer?.(content);
    await part.begin(content.start, content.cid + mark, { isSmall: content.size < MiB });
  } catch (error) {
    if ("cancel" in content.body) await content.body.cancel();
    throw error;
  }
  progress.skip(content.start);
  // The total counts listed sizes, which include what the encryption adds.
  if (decrypt && content.cid === file.cid) progress.skip(file.size - content.size);
  for await (const chunk of bodyOf(context, content, file)) {
    await part.write(chunk);
    if (claim !== undefined) claim.unwritten -= chunk.length;
    if (kept > counted) progress.keep(chunk.length);
    else progress.add(chunk.length);
    counted = kept;
  }
  // Set the modification time before the partial file is flushed, but its permissions only
  // afterwards. An interrupted download could not resume if the partial file were read-only.
  if (content.cid === file.cid) setAttributes(part.path, { ...file, mode: undefined });
  await part.finish(async () => {
    await onPlace?.();
    if (content.cid === file.cid && mode !== partMode && mode !== undefined) {
      setMode(part.path, mode);
    }
  });
  const { size, cid, start: resumed } = content;
  return { name: file.name, path, size, cid, resumed, ...kept > 0 && { unchanged: kept } };
}

function wholeOf({ cid }: KnownFile, bytes: Uint8Array) {
  const [body, size] = [only(bytes), bytes.length];
  return { cid, size, start: 0, end: size, stale: false, copiesUnknown: false, body };
}

function requireRoom(path: string, bytes: number): void {
  if (bytes <= unmeasuredBytesMax || bytes <= measureSpace(path).free) return;
  throw new Error(`no space left on this disk; the file needs ${formatSize(bytes)}`);
}

/** Requests a file. @throws the errors of the client, with the name if its first block is lost */
export async function contentOf(
  { client }: Pick<TransferContext, "client">,
  { name }: KnownFile,
  options: Parameters<Files["get"]>[1],
): ReturnType<Files["get"]> {
  try {
    return await client.files.get(name, options);
  } catch (cause) {
    if (!hasCode(cause, "unavailable") || !("faults" in cause.data)) throw cause;
    const { code, data, retriable } = cause;
    const text = `Cannot download ${name}: ${lostBlockText}`;
    throw new SkyringError(code, text, { data, retriable, cause });
  }
}

/** The bytes of a file. @throws {CliFailure} when the connection breaks, or a block is missing */
export async function* bodyOf(
  context: Pick<TransferContext, "client" | "signal">,
  { body, cid }: { readonly body: AsyncIterable<Uint8Array>; readonly cid: string },
  { name }: KnownFile,
): AsyncGenerator<Uint8Array> {
  try {
    yield* body;
  } catch (cause) {
    if (hasCode(cause, "cannot_decrypt")) throw cause;
    const reason = await lacksBlock(context, { name, cid })
      ? lostBlockText
      : "the connection was lost; run the same command again to continue. If it stops at the " +
        "same place, a block may be lost: see `skyring health`";
    throw new CliFailure(exitCodes.failed, `Cannot download ${name}: ${reason}`, { cause });
  }
}

/** A node that misses a block in mid-response can only close the connection, so it is asked why. */
async function lacksBlock(
  { client, signal }: Pick<TransferContext, "client" | "signal">,
  { name, cid }: Pick<KnownFile, "name" | "cid">,
): Promise<boolean> {
  if (signal.aborted) return false;
  const ask = { patienceMs: 0, signal: AbortSignal.timeout(diagnosisMsMax) };
  const info = await client.files.info(name, { ...ask, copies: "estimate" }).catch(() => undefined);
  return info?.cid === cid && !info.copiesUnknown && info.replicas.least === 0;
}
