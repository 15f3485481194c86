// The loop behind notifications. shared/upkeep/health/notices.ts decides what is due. A notice that
// cannot be delivered stays due, and is tried again after a growing pause.

import { backoffMs } from "../../../../shared/base/backoff.ts";
import { hasCode } from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { counted } from "../../../../shared/base/words.ts";
import {
  isFirstPoster,
  type Notice,
  type NoticeMoment,
  Notices,
  type Poster,
} from "../../../../shared/upkeep/health/notices.ts";
import type { Problem } from "../../../../shared/upkeep/health/problem.ts";
import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";
import { orAborted } from "../../../../shared/peer/wait.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import type { Netmap } from "../../cluster/membership/netmap.ts";
import type { HealthFile } from "./health_file.ts";
import { summaryDayAt } from "../../../../shared/upkeep/health/daily_summary.ts";

/** What the notifier needs. */
export interface NotifierPorts {
  /** Where to post now; undefined while no address is set. */
  readonly url: () => Promise<string | undefined>;
  readonly netmap: Pick<Netmap, "self" | "roster" | "profileOf" | "stateOf">;
  readonly problems: () => readonly Problem[];
  readonly post: (notice: Notice, to: { url: string; signal: AbortSignal }) => Promise<void>;
  readonly wantsSummary: () => Promise<boolean>;
  readonly postSummary: (to: { url: string; signal: AbortSignal }) => Promise<void>;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  readonly file: HealthFile;
  /** Milliseconds that never go back. */
  readonly monotonic: () => number;
  readonly onFailed: (error: unknown) => void;
}

const everyMs = 1_000;
const pauseMsMin = 2_000;
const pauseMsMax = 300_000;
/** After so many failures in a row, the health report says so, and another member goes on. */
const failuresMax = 3;

/** Posts the problems of the pool. */
export class Notifier {
  readonly #ports: NotifierPorts;
  #notices: Notices;
  /** A hash of the address. */
  #target: string | undefined;
  /** The last reports. That of a member that has left counts once more, for the take-over. */
  readonly #posters = new Map<string, Poster>();
  #summarizedDay: string | undefined;
  #failures = 0;
  #postFrom = -Infinity;

  constructor(ports: NotifierPorts) {
    this.#ports = ports;
    this.#notices = new Notices(ports.file.read().posted);
  }

  worker(): WorkerOptions {
    return { name: "notify", needs: [], everyMs, step: (signal) => this.#step(signal) };
  }

  /** The field of this node's report that comes from here. */
  ownReport(): NodeReport {
    if (this.#target === undefined) return {};
    const posted = this.#notices.postedKeys();
    return { notify: { target: this.#target, posted, isFailing: this.#failures >= failuresMax } };
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { netmap, problems, post, file, monotonic, onFailed } = this.#ports;
    const before = this.#notices.postedKeys();
    let url: string | undefined;
    try {
      // A node that has not joined yet waits ten seconds for its settings, longer than a stop may.
      url = await orAborted(this.#ports.url(), signal);
    } catch (error) {
      if (!hasCode(error, "not_ready")) throw error;
      return { more: false, progress: "waiting until this node can read the pool's settings" };
    }
    this.#follow(url);
    const self = { id: netmap.self, isFailing: this.#failures >= failuresMax };
    const found = url === undefined ? [] : problems();
    const others = url === undefined ? [] : this.#others();
    const moment = { now: monotonic(), problems: found, self, others };
    const [notice] = url === undefined ? [] : this.#notices.due(moment);
    const day = url === undefined || notice ? undefined : await this.#dueSummary(moment);
    if (url !== undefined && (notice ?? day) !== undefined && monotonic() >= this.#postFrom) {
      try {
        if (notice === undefined) {
          await this.#ports.postSummary({ url, signal });
          this.#summarizedDay = day;
        } else {
          await post(notice, { url, signal });
          this.#notices.delivered(notice);
        }
        this.#failures = 0;
      } catch (error) {
        signal.throwIfAborted();
        this.#postFrom = monotonic() +
          backoffMs(this.#failures++, { firstMs: pauseMsMin, maxMs: pauseMsMax });
        onFailed(error);
      }
    } else if (notice === undefined && monotonic() >= this.#postFrom + pauseMsMax) {
      this.#failures = 0; // only the next post can show whether the receiver is back
    }
    const posted = this.#notices.posted();
    if (this.#notices.postedKeys() !== before) await file.save({ posted }).catch(onFailed);
    const progress = `${counted(posted.length, "problem")} reported and not yet resolved`;
    // A notice becomes due some time after its problem begins or ends.
    const restMs = found.length + posted.length > 0 ? everyMs : undefined;
    return { more: false, restMs, progress: url === undefined ? "no address is set" : progress };
  }

  /** The day of the summary that this node must post, if any. */
  async #dueSummary(moment: NoticeMoment): Promise<string | undefined> {
    const day = summaryDayAt(new Date(this.#ports.now()));
    if (day === undefined || day === this.#summarizedDay || !isFirstPoster(moment)) {
      return undefined;
    }
    if (moment.problems.some(({ code }) => code === "starting")) return undefined;
    return await this.#ports.wantsSummary() ? day : undefined;
  }

  /** A new receiver has heard nothing yet, and has not failed. */
  #follow(url: string | undefined): void {
    const target = url && toHex(sha256Text(url)).slice(0, 6);
    if (this.#target !== undefined && target !== this.#target) {
      this.#notices = new Notices([]);
      this.#posters.clear();
      [this.#failures, this.#postFrom] = [0, -Infinity];
    }
    this.#target = target;
  }

  #others(): Poster[] {
    const { netmap } = this.#ports;
    const members = new Set<string>();
    for (const { id } of netmap.roster()?.members ?? []) {
      const told = id === netmap.self ? undefined : netmap.profileOf(id)?.report?.notify;
      members.add(id);
      if (told === undefined || told.target !== this.#target) this.#posters.delete(id);
      else {
        const isAlive = ["alive", "suspect"].includes(netmap.stateOf(id) ?? "");
        this.#posters.set(id, { ...told, id, isAlive });
      }
    }
    const posters = [...this.#posters.values()]
      .map((poster) => members.has(poster.id) ? poster : { ...poster, isAlive: false });
    for (const id of this.#posters.keys()) if (!members.has(id)) this.#posters.delete(id);
    return posters;
  }
}
