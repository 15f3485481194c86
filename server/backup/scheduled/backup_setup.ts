// Sets up and edits the backups of this node. Once a destination passes its access test, the backup
// is kept in memory as a draft. It is saved only when the admin enters its recovery key.
//
// Invariants: the recovery key is shown only for a draft. A saved backup's destination never
// changes, so nobody can have its credentials sent to another host.

import type { CallInput, CallOutput } from "../../../shared/upkeep/admin/node_calls.ts";
import {
  changeRetention,
  describeKeep,
  intervals,
  type Schedule,
} from "../../../shared/backup/backup_plan.ts";
import { backupIdOf, backupRecords } from "../../../shared/backup/backup_report.ts";
import { keyDigitsIn, recoveryFile } from "../../../shared/backup/recovery_key.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { counted } from "../../../shared/base/words.ts";
import { announcePlan } from "../../engine/files/own/backup_reports.ts";
import { randomSecret } from "../../platform/disk/secret_file.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { parseRate, rateDoubt } from "../../../shared/base/units.ts";
import type { TestedTarget } from "./backup_operations.ts";
import { BackupThread } from "./backup_thread.ts";
import type { NodeBackups } from "./node_backups.ts";
import type { Plan } from "./plan_file.ts";

type Draft = TestedTarget & Schedule;

const draftsMax = 16;

/** The set-up forms of one node. Methods throw SkyringError with a message for the admin. */
export class BackupSetup {
  readonly #backups: NodeBackups;
  readonly #drafts = new Map<string, Draft>();
  /** Limits concurrent target tests to bound memory use, since each test starts a worker. */
  readonly #tests = new Semaphore(() => 2);
  /**
   * Creates one backup at a time. Two concurrent set-ups of the same destination would overwrite
   * each other's encryption key.
   */
  readonly #creations = new Semaphore(() => 1);

  constructor(backups: NodeBackups) {
    this.#backups = backups;
  }

  async test(form: CallInput<"backup.test">): Promise<CallOutput<"backup.test">> {
    const { everyMs, keep, rate } = checked(form);
    const [tested, id] = [await this.#probe(form), randomSecret()];
    await this.#requireUnused(tested);
    this.#drafts.set(id, { ...tested, everyMs, keep, rate });
    for (const old of [...this.#drafts.keys()].slice(0, -draftsMax)) this.#drafts.delete(old);
    return this.draft(id);
  }

  draft(id: string): CallOutput<"backup.draft"> {
    const { target, key, login, notes, exists, found } = this.#get(id);
    const runs = counted(found?.runs ?? 0, "finished run");
    const opened = exists
      ? [
        `The key opens the existing backup, which has ${runs}. The next run ` +
        "waits for its schedule, so you can restore first.",
      ]
      : [];
    const file = recoveryFile({ target, key, region: login?.region });
    return { draft: id, target, recoveryFile: file, notes: [...opened, ...notes] };
  }

  async create(proof: CallInput<"backup.create">): Promise<void> {
    await this.#creations.run(() => this.#create(proof));
  }

  async #create({ draft, key }: CallInput<"backup.create">): Promise<void> {
    const { exists, notes: _, ...tested } = this.#get(draft);
    if (keyDigitsIn(key) !== tested.key) {
      const text = "Cannot start the backup: that is not its recovery key. Save the key first, " +
        "then choose the saved file or paste the key";
      throw new SkyringError("bad_setting", text);
    }
    await this.#requireUnused(tested);
    const { plans, ports: { own, nodes, self: node } } = this.#backups;
    const [id, now] = [backupIdOf(tested.name), Date.now()];
    // If the target already has a backup, postpone the first run and any pruning: the admin may be
    // about to restore from it.
    const plan: Plan = exists
      ? {
        ...tested,
        id,
        lastRunAt: now,
        ...changeRetention(
          { keep: "all" },
          { wanted: tested.keep, now, trusted: own.clock.trusted() },
        ),
      }
      : { ...tested, id, lastRunAt: 0, task: { kind: "run" } };
    await announcePlan(own, { ...plan, node, nodes, now, claim: exists ? "existing" : "new" });
    await plans.update(id, { edit: () => plan, describe: () => describePlan(plan, "was set up") });
    for (const [other, one] of this.#drafts) if (one.key === plan.key) this.#drafts.delete(other);
    this.#backups.reset(id);
  }

  async change(form: CallInput<"backup.change">): Promise<void> {
    const [{ id, everyMs, keep: wanted, rate }, { plans }] = [checked(form), this.#backups];
    const { target, key, login: old } = plans.get(id);
    const { login } = old && form.keyId + form.credentials !== ""
      ? await this.#probe({ ...form, target, key, region: old.region, isDisk: false })
      : { login: undefined };
    const { clock } = this.#backups.ports.own;
    await plans.update(id, {
      edit(): Plan {
        const times = { now: Date.now(), trusted: clock.trusted() };
        const retention = changeRetention(plans.get(id), { wanted, ...times });
        return { ...plans.get(id), ...retention, ...login && { login }, everyMs, rate };
      },
      describe: (plan) => describePlan(plan, login ? "has new credentials" : "was changed"),
    });
    this.#backups.reset(id);
  }

  #get(id: string): Draft {
    const draft = this.#drafts.get(id);
    if (draft !== undefined) return draft;
    const text = "Cannot continue this set-up: it is already complete, or its node has restarted";
    throw new SkyringError("conflict", text);
  }

  async #probe(form: CallInput<"backup.test">): Promise<TestedTarget> {
    const release = await this.#tests.take();
    using thread = new BackupThread(this.#backups.ports.fetch);
    return await thread.run("test", { ...form, ...this.#backups.folders }).finally(release);
  }

  /**
   * Throws if a backup destination is in use: either another node backs up to it, or it is at or
   * inside one of this node's destinations.
   */
  async #requireUnused({ name, target }: Pick<Plan, "name" | "target">): Promise<void> {
    const { plans, ports: { own, self, nodes } } = this.#backups;
    const owner = (await own.get(backupRecords, backupIdOf(name)))?.value.node;
    const asFolder = (path: string): string => `${path.replaceAll("\\", "/")}/`;
    const isUsed = nodes().some(({ id }) => id === owner && id !== self) ||
      plans.all().some((plan) => asFolder(target).startsWith(asFolder(plan.target)));
    if (!isUsed) return;
    throw new SkyringError("conflict", `Cannot use ${target}: this pool already backs up there`);
  }
}

function checked<Form extends Schedule>(form: Form): Form {
  if (form.rate === "" || (parseRate(form.rate) ?? 0) >= 16 * 1_024) return form;
  const advice = rateDoubt(form.rate) ?? "expected a rate such as 2MB/s, at least 16KiB/s";
  throw new SkyringError("bad_setting", `Cannot use that bandwidth limit: ${advice}`);
}

function describePlan({ name, everyMs, keep, pending, rate }: Plan, event: string): string {
  const day = pending && new Date(pending.from).toISOString().slice(0, 10);
  return `The backup to ${name} ${event}. It runs ${intervals.get(everyMs)}` +
    `${rate && ` at up to ${rate}`} and keeps ${describeKeep(keep)}.` +
    (pending ? ` From ${day}, it will keep only ${describeKeep(pending.keep)}.` : "");
}
