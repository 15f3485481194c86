// The client for the change feed, which keeps a file list up to date without listing all files
// again.

import { folderOf } from "../../shared/base/paths.ts";
import {
  changesAnswer,
  changeWaitSecondsMax,
  unlessLockedHeader,
  unlessRenamedHeader,
} from "../../shared/api/change_answers.ts";
import { changeApi } from "../../shared/api/endpoints/change_endpoints.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import { checkAnswer } from "./answer_shape.ts";
import { requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { doubtsOf, type KnownFile, readKnownFile } from "./file_info.ts";
import type { NameCipher } from "./hidden_names.ts";

export interface ChangeOptions extends CallOptions {
  /**
   * The cursor returned with the previous page of changes. To start, omit it to get an initial
   * cursor, and only then list the existing files.
   */
  readonly cursor?: string | undefined;
  /** How long to wait if nothing has changed, up to 50 seconds. Default: 0. */
  readonly waitMs?: number | undefined;
  /** The page size, up to 1,000. */
  readonly limit?: number | undefined;
  /** Requests a `checkpoint`, which stays usable after the cursor has expired. */
  readonly checkpoint?: boolean | undefined;
  /** A checkpoint's token. The page then has the folder renames since then in `replayed`. */
  readonly replay?: string | undefined;
}

export interface RenameCondition {
  /**
   * A change feed cursor. The call fails with `precondition_failed` if one of the file's parent
   * folders was renamed after the cursor was issued.
   */
  readonly unlessRenamed?: string | undefined;
}

export interface LockCondition {
  /**
   * The ID of a lock holder. A change of a given version fails with `precondition_failed` and
   * `locked` if the file has a WebDAV lock whose owner does not contain this ID.
   */
  readonly unlessLocked?: string | undefined;
}

/** One page of changes. */
export interface ChangePage extends Omit<Shaped<typeof changesAnswer>, "items"> {
  /** The current state of each changed name. `file` is null if the name has no file now. */
  readonly items: readonly { readonly name: string; readonly file: KnownFile | null }[];
  /** Whether recent changes may be missing. A later page will have them. */
  readonly stale: boolean;
}

/** The time that a node gets to respond to a long poll, in addition to the requested `waitMs`. */
const responseMs = 30_000;

/** The request headers for the option `unlessRenamed`. */
export function renameHeaders(cursor: string | undefined): Record<string, string> {
  return cursor === undefined ? {} : { [unlessRenamedHeader]: cursor };
}

/** The request headers for the option `unlessLocked`. */
export function lockHeaders(holder: string | undefined): Record<string, string> {
  return holder === undefined ? {} : { [unlessLockedHeader]: holder };
}

/** Fetches one page of changes. @throws {SkyringError} cursor_expired, or any request error */
export async function fetchChanges(
  connection: Connection,
  { prefix, cipher, cursor, waitMs = 0, limit, checkpoint, replay, ...call }: ChangeOptions & {
    readonly prefix: string;
    readonly cipher: NameCipher | undefined;
  },
): Promise<ChangePage> {
  const wait = Math.min(changeWaitSecondsMax, Math.ceil(waitMs / 1_000));
  const query = {
    // Names are encrypted per path segment, so the node cannot match part of a segment. For the
    // prefix `a/b`, an encrypting client requests `a/`, and filters the names after decrypting
    // them.
    prefix: cipher?.hide(folderOf(prefix)) ?? prefix,
    ...cursor !== undefined && { cursor, wait },
    limit,
    checkpoint,
    replay,
  };
  const request = requestFor(changeApi.listChanges, {
    ...call,
    query,
    heldMs: wait * 1_000,
    quietMs: wait * 1_000 + responseMs,
  });
  const { value, headers } = await connection.askJson(...request);
  const page = checkAnswer(changesAnswer, value);
  const decrypt = (name: string | null): string | null =>
    cipher === undefined || name === null ? name : cipher.show(name) ?? null;
  const items = page.items.flatMap(({ name: stored, file }) => {
    const name = decrypt(stored);
    if (name === null || cipher !== undefined && !name.startsWith(prefix)) return [];
    return [{ name, file: file === null ? null : { ...readKnownFile(file), name } }];
  });
  const decryptAll = (renames: ChangePage["renames"]): ChangePage["renames"] =>
    renames.map((rename) => ({ ...rename, from: decrypt(rename.from), to: decrypt(rename.to) }))
      .filter(({ from, to }) => from !== null || to !== null);
  return {
    ...page,
    items,
    renames: decryptAll(page.renames),
    ...page.replayed && { replayed: decryptAll(page.replayed) },
    stale: doubtsOf(headers).stale,
  };
}
