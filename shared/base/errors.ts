// The error type for failures of disk, network or quorum, and for bad input. Code reads `code` and
// `data`, never the message. server/api/http/problems.ts maps codes to HTTP statuses.

/** The stable names of all failures that a caller can see. */
export type ErrorCode =
  | "bad_request" // malformed: cannot be parsed at all
  | "bad_name" // a file name that breaks the rules
  | "bad_cid" // not a CID that Skyring stores
  | "bad_setting" // a start setting out of range
  | "bad_block" // bytes that do not match their CID
  | "cannot_decrypt" // no key fits, or the bytes are not what was encrypted
  | "bad_proof" // a member that does not belong to the known root of its set
  | "bad_message" // a frame or message that breaks its protocol
  | "short_body" // the body ended before its announced length
  | "digest_mismatch" // Content-Digest or Repr-Digest does not match
  | "unauthorized" // no token or a wrong one
  | "forbidden" // host, origin or role not allowed
  | "not_found" // unknown name, CID, node, job
  | "exists" // If-None-Match: * on an existing name
  | "method_not_allowed" // the path takes other methods
  | "precondition_failed" // If-Match and the like
  | "conflict" // not possible in the present state
  | "bad_hex" // a text that should be 0x and pairs of hex digits
  | "set_unknown" // no file set has this id
  | "set_incomplete" // members are missing, so there is no proof yet
  | "set_count_mismatch" // the set was begun with another number of members
  | "set_index_taken" // another content has this index of the set
  | "set_index_out_of_range"
  | "too_large" // over a limit
  | "range_unsatisfiable"
  | "cursor_expired" // the change feed cannot continue: list again
  | "busy" // a queue is full: try again later
  | "no_quorum" // not enough deciders answered: nothing was written
  | "outcome_unknown" // a write may or may not have happened
  | "too_few_copies" // a push could not reach its minimum of copies
  | "read_only" // the council cannot be reached
  | "not_ready" // still joining
  | "record_damaged" // this node's copy of a record is not repaired yet
  | "clock_off" // this node's clock differs from the others'
  | "unavailable" // holders did not answer in time
  | "full" // block capacity reached
  | "metadata_full" // metadata limit reached
  | "disk_failed" // fsync or write failed: the node stops
  | "corrupt" // data on disk is not what was written
  | "locked" // another process has the data folder
  | "copied_identity" // another process runs with our peer id
  | "restored_disk" // a member knows a later start of this node: its data folder is an old copy
  | "not_admitted" // the peer did not prove membership
  | "node_too_old" // the client needs a later release of the nodes
  | "unreachable" // cannot dial
  | "timeout"
  | "stopped" // the component is stopping
  | "internal";

/** Numbers, limits and names that belong to an error. */
export type ErrorData = Readonly<Record<string, string | number | boolean | readonly string[]>>;

/** A failure with its code and data. `retriable` says whether the same call may succeed later. */
export class SkyringError extends Error {
  override readonly name = "SkyringError";
  readonly code: ErrorCode;
  readonly data: ErrorData;
  readonly retriable: boolean;

  constructor(
    code: ErrorCode,
    message: string,
    options: { data?: ErrorData; cause?: unknown; retriable?: boolean } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.data = options.data ?? {};
    this.retriable = options.retriable ?? false;
  }
}

/** Whether an error has one of these codes. @throws never */
export function hasCode(error: unknown, ...codes: readonly ErrorCode[]): error is SkyringError {
  return error instanceof SkyringError && codes.includes(error.code);
}

/** Whether an error tells its user what is wrong. All others are bugs. @throws never */
export function isRefusal(error: unknown): error is SkyringError {
  return error instanceof SkyringError && error.code !== "internal";
}

/** Whether a write failed for lack of space or quota. @throws never */
export function isOutOfSpace(error: unknown): boolean {
  return hasCode(error, "full", "metadata_full");
}

/** Whether an error is one of ours, with any code. @throws never */
export function isSkyringError(error: unknown): error is SkyringError {
  return error instanceof SkyringError;
}

/**
 * The result of the work; undefined if it fails with the expected code, or with an error that
 * passes the given test. @throws its other errors
 */
export async function undefinedIf<T>(
  expected: ErrorCode | ((error: unknown) => boolean),
  work: Promise<T>,
): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (typeof expected === "string" ? hasCode(error, expected) : expected(error)) return undefined;
    throw error;
  }
}

/** The text of anything thrown, for logs and messages. @throws never */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}
