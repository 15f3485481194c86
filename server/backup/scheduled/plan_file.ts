// Stores a node's backup configurations ("plans") in backups/plans.json in its data folder. Plans
// contain keys and credentials, so they are kept out of the pool's replicated records, which anyone
// with the admin token can export.
//
// Invariant: a change to a plan and the pending notification about it are saved in one write.

import { dirname, join } from "node:path";
import * as v from "valibot";
import type { TrustedTime } from "../../../shared/base/trusted_time.ts";
import { publicPlanShape, retentionDelayMs } from "../../../shared/backup/backup_plan.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { postBackupChange, type Sender } from "../../engine/upkeep/health/webhook.ts";
import { readIfThere, writeDurably } from "../../platform/disk/durable_file.ts";
import { flushNames } from "../../platform/disk/flush.ts";
import type { Log } from "../../platform/work/log.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { syncFolder } from "../../platform/work/system.ts";

const [text, time] = [v.string(), v.number()];
const planShape = v.object({
  ...publicPlanShape.entries,
  /** Where the backup is stored: an absolute path or a bucket URL. */
  target: text,
  /** The encryption key in hex. */
  key: text,
  login: v.optional(
    v.object({ origin: text, id: text, secret: text, token: v.optional(text), region: text }),
  ),
  /** When the last run started. The next run is due one interval later. */
  lastRunAt: time,
});
const stateShape = v.object({
  plans: v.record(text, planShape),
  /** The URLs to notify of backup changes. A replaced URL stays listed until the time `until`. */
  receivers: v.array(v.object({ url: text, until: v.optional(time) })),
  outbox: v.array(v.object({ url: text, detail: text, at: time })),
});

/** A backup that this node runs. */
export type Plan = v.InferOutput<typeof planShape>;
type State = v.InferOutput<typeof stateShape>;

/** The dependencies of PlanFile. */
export interface PlanFilePorts {
  readonly dataFolder: string;
  readonly log: Log;
  readonly sender: Omit<Sender, "now">;
  readonly notifyUrl: () => Promise<string | undefined>;
  readonly trustedNow: () => TrustedTime;
}

/** The plans of one node, and their undelivered notifications. */
export class PlanFile {
  readonly folder: string;
  readonly #ports: PlanFilePorts;
  readonly #turn = new Semaphore(() => 1);
  #state: State = { plans: {}, receivers: [], outbox: [] };
  #fault: SkyringError | undefined = new SkyringError("not_ready", "The node is still starting");

  constructor(ports: PlanFilePorts) {
    this.#ports = ports;
    this.folder = join(ports.dataFolder, "backups");
  }

  /**
   * Loads plans.json. If the file is damaged, backups are disabled but the node keeps running. The
   * file is left untouched, because it may contain encryption keys.
   */
  async load(): Promise<void> {
    const path = join(this.folder, "plans.json");
    try {
      const bytes = await readIfThere(path);
      if (bytes) this.#state = v.parse(stateShape, JSON.parse(new TextDecoder().decode(bytes)));
      this.#fault = undefined;
    } catch {
      const advice = "move it away, restart the node, and set up the backup with its recovery key";
      this.#fault = new SkyringError("conflict", `Cannot read ${path}: ${advice}`);
      this.#ports.log.error("backup_plans_unreadable", { error: this.#fault });
    }
  }

  get isEmpty(): boolean {
    return Object.keys(this.#state.plans).length + this.#state.outbox.length === 0;
  }

  /** Returns all backup plans. @throws {SkyringError} if plans.json could not be read */
  all(): Plan[] {
    if (this.#fault) throw this.#fault;
    return Object.values(this.#state.plans);
  }

  /** Returns the backup plan with this ID. @throws {SkyringError} not_found */
  get(id: string): Plan {
    const plan = this.all().find((one) => one.id === id);
    if (plan === undefined) throw new SkyringError("not_found", "Cannot find that backup");
    return plan;
  }

  /**
   * Saves the plan that `edit` returns, or removes the plan if `edit` returns undefined. `describe`
   * returns the text of a notification about the change.
   */
  async update<Next extends Plan | undefined>(
    id: string,
    { edit, describe }: { readonly edit: () => Next; readonly describe?: (plan: Next) => string },
  ): Promise<void> {
    if (describe) await this.#trackReceivers();
    await this.#save(({ plans: { [id]: _, ...others }, receivers, outbox }) => {
      const plan = edit();
      const [detail, at] = [describe?.(plan), Date.now()];
      if (detail) this.#ports.log.info("backup_changed", { detail });
      const notices = detail ? receivers.map(({ url }) => ({ url, detail, at })) : [];
      return { plans: plan ? { ...others, [id]: plan } : others, outbox: [...outbox, ...notices] };
    });
  }

  /** The replaced addresses that are still notified. Their paths may be secrets. */
  async formerReceivers(): Promise<{ host: string; until: number }[]> {
    if (this.all().length === 0) return [];
    const [current, passed] = [await this.#ports.notifyUrl(), this.#ports.trustedNow()];
    return this.#state.receivers.flatMap(({ url, until = Date.now() + retentionDelayMs }) =>
      url === current || passed >= until ? [] : [{ host: new URL(url).host, until }]
    );
  }

  /** Sends the queued notifications in order. Failed ones are retried for a week. */
  async deliver(signal: AbortSignal): Promise<void> {
    await this.#trackReceivers();
    const failing = new Set<string>();
    for (const notice of this.#state.outbox) {
      const { url, detail, at } = notice;
      const sender = { ...this.#ports.sender, now: at };
      if (!failing.has(url)) {
        await postBackupChange(url, { detail, sender, signal }).catch((error) => {
          failing.add(url);
          this.#ports.log.warn("notify_failed", { error });
        });
      }
      if (failing.has(url) && this.#ports.trustedNow() < at + retentionDelayMs) continue;
      await this.#save(({ outbox }) => ({ outbox: outbox.filter((one) => one !== notice) }));
    }
  }

  /**
   * Updates the URLs that are notified of changes to backups. An attacker could replace the
   * notification URL to hide such changes. A replaced URL is therefore told of its replacement, and
   * keeps receiving notifications for a week.
   */
  async #trackReceivers(): Promise<void> {
    const [url, now] = [await this.#ports.notifyUrl(), Date.now()];
    await this.#save(({ plans, receivers, outbox }) => {
      const passed = this.#ports.trustedNow();
      const earlier = receivers.filter((one) => one.url !== url && passed < (one.until ?? Infinity))
        .map((one) => ({ url: one.url, until: one.until ?? now + retentionDelayMs }));
      const detail = `The notification address was ${url === undefined ? "removed" : "replaced"}.` +
        " This address will stop receiving backup changes in a week.";
      const notices = receivers.filter((one) => one.url !== url && one.until === undefined)
        .map((one) => ({ url: one.url, detail, at: now }));
      return {
        receivers: url === undefined ? earlier : [...earlier, { url }],
        outbox: Object.keys(plans).length > 0 ? [...outbox, ...notices] : outbox,
      };
    });
  }

  async #save(edit: (state: State) => Partial<State>): Promise<void> {
    if (this.#fault) throw this.#fault;
    return await this.#turn.run(async () => {
      const state = { ...this.#state, ...edit(this.#state) };
      const json = JSON.stringify(state);
      if (json === JSON.stringify(this.#state)) return;
      await Deno.mkdir(this.folder, { recursive: true, mode: 0o700 });
      await syncFolder(dirname(this.folder));
      const path = join(this.folder, "plans.json");
      await writeDurably(path, json);
      await flushNames([this.folder]);
      this.#state = state;
    });
  }
}
