// Finds the blocks of this tab that files need and no online node has. The page warns before they
// are deleted, and the store never evicts them. A complete pool costs one small request per check.

import { isSkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { tabCheckedCidsMax } from "../../shared/base/tab_limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeApi } from "./node_api.ts";
import type { TabStore } from "./tab_store.ts";

/** The pause after each request of a check, so that a large tab causes no more load. */
const restMs = 10_000;

export interface LastCopiesPorts {
  readonly api: Pick<NodeApi, "missing">;
  readonly store: Pick<TabStore, "cids" | "has">;
  readonly onChange: () => void;
}

/** The result of the latest check. */
export class LastCopies {
  readonly #ports: LastCopiesPorts;
  #found: readonly Cid[] = [];
  #isConfirmed = false;
  #outdated = new AbortController();

  constructor(ports: LastCopiesPorts) {
    this.#ports = ports;
  }

  /** The last copies that the tab still stores. They stay listed while no node responds. */
  get cids(): readonly Cid[] {
    return this.#found.filter((cid) => this.#ports.store.has(cid));
  }

  /** False after a failed check, and from renew() until its result arrives. */
  get isConfirmed(): boolean {
    return this.#isConfirmed;
  }

  /** Starts a new check at once. */
  renew(): void {
    this.#isConfirmed = false;
    this.#outdated.abort();
    this.#ports.onChange();
  }

  /** Repeats the check until `signal` aborts. */
  async watch(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#outdated = new AbortController();
      const until = AbortSignal.any([signal, this.#outdated.signal]);
      await waitFor(restMs * await this.check(until), until);
    }
  }

  /** Checks once. Rejects only for a bug. @returns the number of requests, at least 1 */
  async check(signal: AbortSignal): Promise<number> {
    const { api, store, onChange } = this.#ports;
    let requests = 1;
    try {
      const [cids, found] = [store.cids(), [] as Cid[]];
      const isComplete = cids.length === 0 || (await api.missing([], signal)).isComplete;
      for (let at = 0; !isComplete && at < cids.length; at += tabCheckedCidsMax, requests++) {
        found.push(...(await api.missing(cids.slice(at, at + tabCheckedCidsMax), signal)).cids);
      }
      this.#found = found;
      this.#isConfirmed = !signal.aborted;
    } catch (error) {
      if (!signal.aborted && !isSkyringError(error)) throw error;
      this.#isConfirmed = false;
    }
    onChange();
    return requests;
  }
}
