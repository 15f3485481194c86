// The long poll that an idle `sync --all` keeps open. It delivers the user's instructions from the
// dashboard, and reports which pool folders have changed. A 0.6.0 node has no such route, so the
// fallback is to read its event stream and check the user's permissions once a minute.

import { changeWaitSecondsMax } from "../../../shared/api/change_answers.ts";
import { allFieldsOf, type Shaped } from "../../../shared/api/fields.ts";
import { callerAnswer } from "../../../shared/api/people_answers.ts";
import { syncUpdateAnswer } from "../../../shared/api/sync_answers.ts";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { sharesOf } from "../../../shared/team/computers/shares.ts";
import { waitFor, workIsOver } from "../../../shared/peer/wait.ts";
import type { Caller } from "../../../shared/access/people/rights.ts";
import { readShape } from "../../../web/client/answer_shape.ts";
import type { SkyringClient } from "../../../web/client/skyring_client.ts";
import { ifKnown } from "../../command/folder_reports.ts";

/** The dashboard's instructions, and the pool's time when they were read. */
export type Instructions = NonNullable<Shaped<typeof syncUpdateAnswer>["instructions"]> & {
  readonly now: number;
};

interface UpdatePorts {
  readonly id: string;
  readonly watchesFolders: boolean;
  readonly client: () => SkyringClient;
  /** Called with the paths that changed in the pool, or with null if any path may have changed. */
  readonly onChange: (names: readonly string[] | null) => void;
}

const responseMs = 30_000;
/**
 * The minimum time between long polls that return no changes. It prevents a busy loop while a node
 * is shutting down.
 */
const emptyPollMsMin = 1_000;
const legacyCheckMs = 60_000;
const streamRetryMs = 10_000;

/** Fetches the identity and permissions of the client's user. */
export async function fetchCaller(client: SkyringClient, signal: AbortSignal): Promise<Caller> {
  const answer = await client.json("GET", "/api/me", { signal });
  const { kind = "user", ...caller } = readShape(allFieldsOf(callerAnswer), answer);
  return { ...caller, kind };
}

/** Long-polls a node for changed folders and for the user's instructions from the dashboard. */
export class PoolUpdates {
  /** Whether the node that last responded is too old to support the sync long poll. */
  isLegacy = false;
  readonly #ports: UpdatePorts;
  #mayWait = false;
  #tag: string | undefined;
  #cursor: string | undefined;
  #stream: { readonly stop: AbortController; readonly ended: Promise<void> } | undefined;

  constructor(ports: UpdatePorts) {
    this.#ports = ports;
  }

  /**
   * Polls the node once. The request waits for a change, unless it is the first or follows a
   * failure.
   * @returns the dashboard's instructions, if they or the user's permissions have changed
   */
  async next(signal: AbortSignal): Promise<Instructions | undefined> {
    const { id, watchesFolders, client, onChange } = this.#ports;
    const [tag, cursor, wait] = [this.#tag, this.#cursor, this.#mayWait ? changeWaitSecondsMax : 0];
    this.#mayWait = false;
    if (this.isLegacy && wait > 0) await waitFor(legacyCheckMs, signal);
    const query = new URLSearchParams({
      ...tag !== undefined && { tag, wait: String(wait) },
      ...watchesFolders && { all: "1", ...cursor !== undefined && { cursor } },
    });
    const quietMs = wait * 1_000 + responseMs;
    const startedAt = performance.now();
    const answer = await ifKnown(
      client().json("GET", `/api/syncs/${id}?${query}`, { signal, quietMs }),
    );
    this.isLegacy = answer === undefined;
    if (answer === undefined) return await this.#nextLegacy(tag, signal);
    await this.close();
    const { instructions, changed, ...update } = readShape(allFieldsOf(syncUpdateAnswer), answer);
    [this.#tag, this.#cursor, this.#mayWait] = [update.tag, update.cursor, true];
    onChange(changed);
    if (instructions !== undefined) return { ...instructions, now: update.now };
    if (!changed?.length) {
      await waitFor(Math.max(0, startedAt + emptyPollMsMin - performance.now()), signal);
    }
  }

  /** Fetches the user's latest dashboard request to start or stop syncing shared folders. */
  async fetchSelection(signal: AbortSignal): Promise<Instructions["selection"]> {
    const { id, client } = this.#ports;
    const answer = await ifKnown(client().json("GET", `/api/syncs/${id}`, { signal }));
    return answer && readShape(allFieldsOf(syncUpdateAnswer), answer).instructions?.selection;
  }

  /** Closes the event stream, if one is open. */
  async close(): Promise<void> {
    this.#stream?.stop.abort(workIsOver);
    await this.#stream?.ended;
    this.#stream = undefined;
  }

  async #nextLegacy(
    tag: string | undefined,
    signal: AbortSignal,
  ): Promise<Instructions | undefined> {
    const { client, watchesFolders } = this.#ports;
    const caller = watchesFolders ? await fetchCaller(client(), signal) : undefined;
    this.#mayWait = true;
    this.#tag = toHex(sha256Text(JSON.stringify([caller]))).slice(0, 16);
    if (caller === undefined || this.#tag === tag) return undefined;
    // Reopen the event stream, since an open stream keeps its original key and permissions.
    await this.close();
    const stop = new AbortController();
    this.#stream = { stop, ended: this.#listen(stop.signal) };
    return { answers: [], shares: sharesOf(caller), now: Date.now() };
  }

  async #listen(signal: AbortSignal): Promise<void> {
    const { client, onChange } = this.#ports;
    for (; !signal.aborted; await waitFor(streamRetryMs, signal)) {
      onChange(null);
      try {
        for await (const { kind, data } of client().events({ signal })) {
          if (kind === "resync") onChange(null);
          if (kind === "file") onChange([`${data["name"]}`]);
        }
      } catch {
        // Ignore the error: the next permission check reports why the pool is unavailable.
      }
    }
  }
}
