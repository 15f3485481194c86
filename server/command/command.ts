// What every verb gets, how many transfers run at once, and how failed ones are reported.

import { reachOf } from "../../shared/access/address/reach.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import type { loginAnswer } from "../../shared/api/node_answers.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { isLoopback } from "../platform/net/addresses/loopback.ts";
import { forEachConcurrent, Semaphore } from "../platform/work/semaphore.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import type { CliArguments } from "./cli_arguments.ts";
import { CliFailure, failureOf } from "./cli_failure.ts";
import type { Login } from "./login_file.ts";
import type { Terminal } from "./terminal.ts";

/** One run of one verb. `Values` has the flags that its reader uses, besides the common ones. */
export interface Command<Values = unknown> {
  readonly args: CliArguments<Values>;
  readonly client: SkyringClient;
  /** Chooses the node and its token again, for a command that runs for days. */
  readonly reconnect?: () => Promise<SkyringClient>;
  /** All addresses that the client may ask, and their tokens. */
  readonly addresses?: Login;
  readonly terminal: Terminal;
  /** The user's folder, where relative paths start. */
  readonly userFolder: string;
  /** The folder in which the command may keep caches. */
  readonly cacheRoot?: string;
  /** The folder in which `sync` saves its state for `status`. Without it, nothing is saved. */
  readonly statusRoot?: string;
  readonly signal: AbortSignal;
  /** Milliseconds of a steady clock. */
  readonly now: () => number;
}

/**
 * The address in an answer that people can open. Beside a node this is its public one, and a
 * gateway's address is better than that of a node behind it.
 */
export function linkIn(
  answer: Shaped<typeof loginAnswer>,
  { url: asked }: Pick<SkyringClient, "url">,
): string {
  const { url, address } = answer;
  return address !== undefined && isLoopback(new URL(asked).hostname) ? address : asked + url;
}

/**
 * Like linkIn(), for a URL that other people open. A terminal gets the URL that the node chose, and
 * a remark if its reach is limited. Scripts get the node's address: they may not resolve the pool's
 * mDNS name, and would not see a page's warning about plain HTTP.
 */
export function sharedLinkIn(
  answer: Shaped<typeof loginAnswer>,
  { client, terminal }: Pick<Command, "client" | "terminal">,
): string {
  if (terminal.json) return linkIn(answer, client);
  const { address, poolAddress } = answer;
  const direct = linkIn(answer, client);
  const link = terminal.outputIsTerminal && poolAddress || direct;
  if (link !== address && link !== direct) {
    const fallback = reachOf(direct) === "machine" ? "a node's IP address" : new URL(direct).host;
    terminal.remark(`if a device cannot find ${new URL(link).host}, use ${fallback}`);
  }
  const reach = reachOf(link);
  const remedy = "an admin can change that in the dashboard, under Settings > Network access";
  if (reach !== "anyone") terminal.remark(`this link works on this ${reach} only; ${remedy}`);
  return link;
}

/** Names that are changed at the same time. */
export const changesAtOnce = 8;
/** Small files wait for disks, not for the network, so that many of them go at the same time. */
const smallAtOnce = 32;
const smallBytesMax = 1024 * 1024;
/** How many places a larger file takes of those for small ones. */
const largePlaces = 4;
/** So many files of a few kilobytes take one place, if they share requests. */
const batchedPerPlace = 8;
const batchedBytes = 32 * 1024;
/** After this many failures of the pool in a row, a transfer of many files stops. */
const failuresMax = 20;

/** A file that was not transferred. */
export interface FailedFile {
  readonly name: string;
  readonly error: unknown;
}

/**
 * Whether an error says that the pool cannot serve now, and nothing about one file. Lost blocks
 * and a full pool do not count: other files may be whole, or smaller.
 */
export function isFailureOfPool(error: unknown): boolean {
  if (!(error instanceof SkyringError) || error.code === "unavailable") return false;
  return error.retriable || error.code === "unauthorized";
}

/**
 * Transfers files, several at once. A failed file does not stop the others.
 * @returns the failed files @throws the failure of a single file, or of a pool that keeps failing
 */
export async function transferEach<T extends { readonly name: string; readonly size: number }>(
  files: readonly T[],
  { work, signal, isAlone = files.length === 1, isBatched }: {
    readonly work: (file: T) => Promise<void>;
    readonly signal: AbortSignal;
    /** Whether the command has one file only, so that its failure is that of the command. */
    readonly isAlone?: boolean;
    /** Whether a file shares a request with others, if it is small. */
    readonly isBatched?: (file: T) => boolean;
  },
): Promise<readonly FailedFile[]> {
  const failed: FailedFile[] = [];
  let inRow = 0;
  const parts = isBatched === undefined ? 1 : batchedPerPlace;
  const places = new Semaphore(() => smallAtOnce * parts);
  await forEachConcurrent(files, smallAtOnce * parts, async (file) => {
    const share = isBatched?.(file) ? Math.ceil((file.size + 1) / batchedBytes) : parts;
    const small = Math.min(parts, share);
    const leave = await places.take(file.size <= smallBytesMax ? small : largePlaces * parts);
    try {
      await work(file);
      inRow = 0;
    } catch (error) {
      failed.push({ name: file.name, error });
      if (isFailureOfPool(error)) inRow++;
      if (isAlone || inRow > failuresMax || signal.aborted) throw error;
    } finally {
      leave();
    }
  });
  return failed;
}

/** What went wrong with a file, with its name once. */
export function failureLine({ name, error }: FailedFile): string {
  const { message } = failureOf(error);
  return message.startsWith("Cannot ") && message.includes(` ${name}`)
    ? message
    : `${name}: ${message}`;
}

/** Names each failed file. @throws {CliFailure} with the exit code of the first */
export function requireNoneFailed(
  { terminal }: Pick<Command, "terminal">,
  outcome: Parameters<typeof reportFailures>[1],
): void {
  reportFailures((line) => terminal.warn(line), outcome);
}

/** Like requireNoneFailed(), for a caller without a terminal. */
export function reportFailures(
  warn: (line: string) => void,
  { verb, failed, count }: {
    readonly verb: string;
    readonly failed: readonly FailedFile[];
    readonly count: number;
  },
): void {
  const [first] = failed;
  if (first === undefined) return;
  // A failure can also concern a file that `count` omits, such as the sync state.
  const total = Math.max(count, failed.length);
  if (total === 1) throw new CliFailure(failureOf(first.error).exitCode, failureLine(first));
  for (const file of failed) warn(failureLine(file));
  const message = `Cannot ${verb} ${failed.length} of ${total} files: see above`;
  throw new CliFailure(failureOf(first.error).exitCode, message);
}
