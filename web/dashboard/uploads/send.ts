// Sends one file for the dashboard or an upload link, with the client library's uploads in parts.

import { partBytesUsual } from "../../../shared/api/part_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { connect } from "../../client/connection.ts";
import { mayPass, PartUploads } from "../../client/part_uploads.ts";
import { bodyOf } from "../../client/sent_body.ts";
import { UploadBatches } from "../../client/upload_batches.ts";

/** One file, and where it goes. */
interface Sending {
  readonly file: File;
  readonly name: string;
  /** The path for a single request. */
  readonly wholePath: string;
  /** The path at which an upload in parts begins. */
  readonly partsPath: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string>>;
  /** The same name, size and key resume an upload. */
  readonly key: string;
  /** Sends a small file in one request with others. Once that has begun, it is not cancelled. */
  readonly isBatched?: boolean;
  /** Prevents automatic retries of a small file, which might overwrite someone's later change. */
  readonly isUnconditional?: boolean;
  /** Cancels the upload, and deletes its parts. */
  readonly signal: AbortSignal;
  readonly onSent: (bytes: number) => void;
  /** Called before a failed request is retried. */
  readonly onWait: () => void;
}

/** The outcome of an upload. The status is 201 for any success, and 0 without a response. */
export interface Answer {
  readonly status: number;
  readonly json?: {
    /** The node's reason for a failure. */
    readonly detail?: string;
    readonly need?: number;
    readonly replicas?: { readonly least: number; readonly zones: number };
  };
  /** True if an earlier attempt failed, which may have stored the file nevertheless. */
  readonly wasRepeated?: boolean;
}

/** Long enough for a railway tunnel. "Try again" then resumes the upload. */
const patienceMs = 300_000;
const pauseMsMax = 8_000;

/** The connection to the node that serves the page. */
export const connection = connect([location.origin], {});
const uploads = new PartUploads(connection);
const batches = new UploadBatches(connection);

/** Sends a file, and outlasts a lost connection or a restart of the node. Never rejects. */
export async function sendFile(sending: Sending): Promise<Answer> {
  let attempts = 0;
  const { isTemporary: _, ...answer } = await withPatience(() => {
    attempts++;
    return sendOnce(sending);
  }, {
    ...sending,
    shouldRetry: ({ isTemporary = false }) => isTemporary && !sending.isUnconditional,
  });
  return { ...answer, wasRepeated: attempts > 1 };
}

/** Repeats an attempt for a while. @returns its last result */
export async function withPatience<Result>(
  attempt: () => Promise<Result>,
  { shouldRetry, signal, onWait }: Pick<Sending, "signal" | "onWait"> & {
    readonly shouldRetry: (result: Result) => boolean;
  },
): Promise<Result> {
  let result = await attempt();
  const endsAt = performance.now() + patienceMs;
  for (let pauseMs = 1_000; shouldRetry(result) && performance.now() < endsAt; pauseMs *= 2) {
    if (signal.aborted) break;
    onWait();
    await waitFor(Math.min(pauseMs, pauseMsMax), signal);
    if (!signal.aborted) result = await attempt();
  }
  return result;
}

async function sendOnce(
  { file, wholePath, onSent, isBatched, ...sending }: Sending,
): Promise<Answer & { readonly isTemporary?: boolean }> {
  const { name, query, headers, signal } = sending;
  const onProgress = ({ done }: { readonly done: number }) => onSent(done);
  const path = `${wholePath}?${new URLSearchParams(query)}`;
  const whole = { headers, signal, onSent: onProgress, patienceMs: 0 };
  const sendBatched = async () => {
    const bytes = new Uint8Array(await file.arrayBuffer());
    return await batches.add({
      name,
      query,
      headers,
      bytes,
      signal,
      sendAlone: async (ask) =>
        (await connection.askJson("PUT", path, { ...whole, ...ask, body: bodyOf(file) })).value,
    });
  };
  try {
    // The files of a failed batch are sent again, one by one.
    const json = isBatched && !sending.isUnconditional ? await sendBatched() : await uploads.put({
      ...sending,
      body: bodyOf(file),
      partBytes: undefined,
      patienceMs,
      insists: true,
      onProgress,
      sendWhole: async (body) => (await connection.askJson("PUT", path, { ...whole, body })).value,
      // The user may log in again, or choose "Replace it".
      keepsParts: (error) => [401, 412].includes(answerOf(error).status),
      // The visitor of a link cannot read.
      infoPath: wholePath.startsWith("/api/")
        ? `${wholePath}?view=info&copies=estimate`
        : undefined,
    });
    return { status: 201, json: json as NonNullable<Answer["json"]> };
  } catch (error) {
    // A browser refuses to read a file that has changed since it was chosen.
    const isReadable = await file.slice(0, 1).arrayBuffer().then(() => true, () => false);
    // An upload in parts has already retried each of its requests.
    const isTemporary = file.size <= partBytesUsual && mayPass(error);
    if (isReadable) return { ...answerOf(error), isTemporary };
    return { status: 400, json: { detail: "The file was changed or moved; choose it again" } };
  }
}

function answerOf(error: unknown): Answer {
  if (!(error instanceof SkyringError)) return { status: 0 };
  const isFromNode = "title" in error.data;
  const status = Number(error.data["status"] ?? 0);
  return { status, ...isFromNode && { json: { detail: error.message } } };
}
