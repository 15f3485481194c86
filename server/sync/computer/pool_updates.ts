// The long poll that an idle `sync --all` keeps open. It delivers the user's instructions from the
// dashboard, and reports which pool folders have changed.

import { changeWaitSecondsMax } from "../../../shared/api/change_answers.ts";
import { loginApi } from "../../../shared/api/endpoints/login_endpoints.ts";
import { syncApi } from "../../../shared/api/endpoints/sync_endpoints.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import { syncUpdateAnswer } from "../../../shared/api/sync_answers.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Caller } from "../../../shared/access/people/rights.ts";
import { callApi } from "../../../web/client/api_call.ts";
import type { SkyringClient } from "../../../web/client/skyring_client.ts";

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

/** Fetches the identity and permissions of the client's user. */
export async function fetchCaller(client: SkyringClient, signal: AbortSignal): Promise<Caller> {
  const answer = await callApi(client, loginApi.getCaller, { signal });
  const { kind = "user", ...caller } = answer;
  return { ...caller, kind };
}

/** Long-polls a node for changed folders and for the user's instructions from the dashboard. */
export class PoolUpdates {
  readonly #ports: UpdatePorts;
  #mayWait = false;
  #tag: string | undefined;
  #cursor: string | undefined;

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
    const query = {
      ...tag !== undefined && { tag, wait },
      ...watchesFolders && { all: true, cursor },
    };
    const heldMs = wait * 1_000;
    const startedAt = performance.now();
    const asked = { params: { id }, query, signal, heldMs, quietMs: heldMs + responseMs };
    const answer = await callApi(client(), syncApi.pollSync, asked);
    const { instructions, changed, ...update } = answer;
    [this.#tag, this.#cursor, this.#mayWait] = [update.tag, update.cursor, true];
    onChange(changed);
    if (instructions !== undefined) return { ...instructions, now: update.now };
    if (!changed?.length) {
      await waitFor(Math.max(0, startedAt + emptyPollMsMin - performance.now()), signal);
    }
  }

  /** Fetches the dashboard's current instructions without waiting. */
  async fetch(signal: AbortSignal): Promise<Omit<Instructions, "now"> | undefined> {
    const { id, client } = this.#ports;
    const answer = await callApi(client(), syncApi.pollSync, { params: { id }, signal });
    return answer.instructions;
  }
}
