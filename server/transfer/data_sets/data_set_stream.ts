// Reads a data set from its link as one CAR, and checks every block against the CID in the URL.
//
// The order of the blocks follows from the CID. So after an interruption, the same CAR is requested
// without the leaves that have arrived, and the steps that are done are passed over.

import { type DataSetUrl, parseDataSetUrl } from "../../../shared/api/data_set_urls.ts";
import { joined } from "../../../shared/base/bytes.ts";
import { hasCode, isSkyringError, messageOf, SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { KiB } from "../../../shared/base/limits.ts";
import { printable } from "../../../shared/base/visible.ts";
import { CheckedCar } from "../../../shared/blocks/checked_car.ts";
import { type TreeStep, walkTree } from "../../../shared/blocks/tree_walk.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { askLink, type LinkTarget, Refusal } from "../../../web/crowd/link_api.ts";
import { CliFailure, exitCodes, misuse } from "../../command/cli_failure.ts";
import { hashPieces } from "../../engine/blocks/block_hash.ts";

/** A connection that sends nothing for this long is replaced. */
const quietMsMax = 30_000;
/** So many attempts in a row may fail without progress, which takes about a minute. */
const attemptsMax = 15;
const pauseMs = { first: 250, max: 5_000 } as const;
const errorLengthMax = 64 * KiB;

/** A folder in a data set's link. */
export interface DataSetLink extends DataSetUrl, LinkTarget {}

/** How many steps are done, and how many of them were leaves. */
export interface Position {
  readonly steps: number;
  readonly leaves: number;
}

/** A step, with the verified content of a leaf if that was requested. */
export type ReadStep = TreeStep & { readonly pieces?: readonly Uint8Array[] };

/** What to read, and whom to tell. */
export interface ReadOptions {
  readonly signal: AbortSignal;
  /** Requests the content of the leaves from this position on. Without it, only the structure. */
  readonly contentFrom?: Position | undefined;
  /** Receives the folder's CID and its stated size, before the first step. */
  readonly onRoot?: ((root: { readonly cid: Cid; readonly bytes: number }) => void) | undefined;
  readonly onRetry?: (() => void) | undefined;
}

/** Parses a command's operand. @throws {SkyringError} bad_setting */
export function dataSetLinkOf(url: string, password: string | undefined): DataSetLink {
  const parsed = URL.canParse(url) ? parseDataSetUrl(url) : undefined;
  if (parsed !== undefined) return { ...parsed, password };
  throw misuse(
    "Cannot use that URL: expected a link to a data set, which contains /ipfs/CID/. " +
      "Other links work with curl or a browser",
  );
}

/**
 * Yields each step of the link's folder once, and retries after interruptions.
 * @throws {SkyringError} the node's refusal, bad_block, corrupt; {CliFailure}
 */
export async function* readDataSet(
  link: DataSetLink,
  options: ReadOptions,
): AsyncGenerator<ReadStep> {
  const { signal, contentFrom } = options;
  let done = contentFrom ?? { steps: 0, leaves: 0 };
  let lastPath = "";
  for (let failures = 0;;) {
    const before = done;
    try {
      for await (const step of readOnce(link, { ...options, done })) {
        yield step;
        [done, failures, lastPath] = [after(done, step), 0, step.path];
      }
      return;
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof Refusal && error.status !== 429) throw error.cause;
      if (error instanceof CliFailure) throw error;
      if (isSkyringError(error) && !hasCode(error, "short_body")) throw error;
      // An address that has never responded is more likely wrong than busy.
      const isUnheard = done.steps === 0 && error instanceof TypeError;
      if (isUnheard || ++failures >= attemptsMax) throw unreachable(link, { error, lastPath });
    }
    options.onRetry?.();
    // A proxy may end every response after some time, which is no reason to wait.
    if (done !== before) continue;
    await waitFor(Math.min(pauseMs.max, pauseMs.first * 2 ** (failures - 1)), signal);
  }
}

/** The position after one more step. */
export function after({ steps, leaves }: Position, { kind }: TreeStep): Position {
  return { steps: steps + 1, leaves: leaves + Number(kind === "leaf") };
}

async function* readOnce(
  link: DataSetLink,
  { done, contentFrom, onRoot, signal }: ReadOptions & { readonly done: Position },
): AsyncGenerator<ReadStep> {
  const skipped = contentFrom === undefined ? Number.MAX_SAFE_INTEGER : done.leaves;
  const query = `format=car&car-dups=y&skip-leaves=${skipped}`;
  const car = new CheckedCar(bodyOf(link, { query, signal }), hashPieces);
  try {
    const cid = await car.open(link.root, link.segments);
    const load = async (inner: Cid): Promise<Uint8Array> => joined(await car.next(inner));
    let passed = 0;
    for await (
      const step of walkTree(cid, { load, onTotal: (bytes) => onRoot?.({ cid, bytes }) })
    ) {
      if (passed++ < done.steps) continue;
      if (step.kind === "folder" || contentFrom === undefined) {
        yield step;
        continue;
      }
      const pieces = await car.next(step.cid);
      if (pieces.reduce((sum, { length }) => sum + length, 0) !== step.size) {
        const text = `Cannot use the data set: "${step.path}" does not have its stated size`;
        throw new SkyringError("corrupt", text);
      }
      yield { ...step, pieces };
    }
  } finally {
    await car.stop();
  }
}

async function* bodyOf(
  link: LinkTarget,
  { query, signal: outer }: { readonly query: string; readonly signal: AbortSignal },
): AsyncGenerator<Uint8Array> {
  const request = new AbortController();
  const watched = <Value>(waiting: Promise<Value>): Promise<Value> => {
    const timer = setTimeout(() => request.abort(new Error("it stopped sending")), quietMsMax);
    return waiting.finally(() => clearTimeout(timer));
  };
  try {
    const signal = AbortSignal.any([outer, request.signal]);
    const { body } = await watched(askLink(link, query, { signal, read: errorTextOf }));
    const reader = body?.getReader();
    while (reader !== undefined) {
      const { value } = await watched(reader.read());
      if (value === undefined) return;
      yield value;
    }
  } finally {
    request.abort();
  }
}

/** Anyone can send a link, so its server may respond without end. */
async function errorTextOf({ body }: Response): Promise<string> {
  let text = "";
  for await (const piece of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    if ((text += piece).length > errorLengthMax) break;
  }
  return text;
}

function unreachable(
  { path }: DataSetLink,
  { error, lastPath }: { readonly error: unknown; readonly lastPath: string },
): CliFailure {
  const cause = error instanceof Error && error.cause || error;
  // The URL is a credential, so it stays out of the message.
  const reason = messageOf(cause).replace(/^error sending request.*?\): /, "").replaceAll(path, "");
  const place = lastPath && ` beyond ${printable(lastPath)}`;
  const text = `Cannot read the data set from ${new URL(path).host}${place}: ${reason}`;
  return new CliFailure(exitCodes.failed, text, { cause: error });
}
