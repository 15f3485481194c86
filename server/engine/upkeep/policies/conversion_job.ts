// The job that gives the stored files of a folder the form of its policy. It keeps no place: the
// records say what is left, so after a restart, or on another node, it just begins again. It ends
// when a pass over a fresh catalog finds nothing.
//
// The policy's record says whose job counts. Two jobs at once do no harm but waste work.

import { backoffMs } from "../../../../shared/base/backoff.ts";
import { jobEnded, type JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { isThinner } from "../../../../shared/upkeep/policies/form.ts";
import { counted, countedOf } from "../../../../shared/base/words.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import type { Conversion } from "../../../../shared/upkeep/policies/conversion.ts";
import {
  policiesAbove,
  policiesMax,
  type Policy,
  policyFor,
} from "../../../../shared/upkeep/policies/policy.ts";
import { forEachConcurrent, Semaphore } from "../../../platform/work/semaphore.ts";
import { orAborted } from "../../../../shared/peer/wait.ts";
import type { JobRun, Jobs } from "../admin/jobs.ts";
import {
  convertName,
  lackOfNodes,
  namesAtOnce,
  pagesBelow,
  type WorkPorts,
} from "./conversion_work.ts";
import type { PolicyStore } from "./policy_store.ts";
import type { KnownPolicies } from "./policy_table.ts";

export interface ConversionJobPorts extends WorkPorts {
  readonly self: string;
  readonly nameOf: (node: string) => string;
  readonly policies: Pick<KnownPolicies, "table">;
  readonly store: Pick<PolicyStore, "get" | "changeIf" | "finish">;
  /** Brings the changes of all members into the catalog. @returns whether all answered */
  readonly fresh: () => Promise<boolean>;
  /** Aborts the job's signal at once. */
  readonly cancel: (job: string) => void;
}

/** The kind of the job. Its params are `folder`, the policy's `setAt`, and `isTakenOver`. */
export const conversionKind = "convert";

/** Jobs that convert at the same time. One that waits for nodes or room is not among them. */
const workingMax = 16;
/** One for each policy, and one more that has not yet noticed that the policy has changed. */
const runningMax = 2 * policiesMax;
const backoff = { firstMs: 1_000, maxMs: 10_000 };
const restMsMax = 300_000;
/** Passes without progress in a pool that is well, after which the job fails. */
const stallsMax = 6;

/** A young job that waits mostly waits until its first old forms can be collected. */
const youngMs = 900_000;

/** Whether a job takes room that it will give back. One that waits for long has none to give. */
export function takesRoom(job: JobSnapshot, now: number): boolean {
  if (job.kind !== conversionKind || jobEnded(job)) return false;
  return job.state === "running" || job.bytes.done > 0 && now - job.startedAt < youngMs;
}

/** Contents, their leaves and their bytes. */
type Amount = [files: number, blocks: number, bytes: number];

/**
 * Sets the runner of the job, which throws why some files cannot be converted. Conversions may wait
 * for the very heal or leave that needs a place among the jobs, so they have a limit of their own.
 */
export function registerConversions(jobs: Pick<Jobs, "register">, ports: ConversionJobPorts): void {
  const places = new Semaphore(() => workingMax);
  const runner = (run: JobRun) => new ConversionRun(run, ports).run(places);
  jobs.register(conversionKind, runner, { runningMax });
}

class ConversionRun {
  readonly #run: JobRun;
  readonly #ports: ConversionJobPorts;
  readonly #folder: string;
  #total: Amount | undefined;
  #done: Amount = [0, 0, 0];
  /** The finished part of each running conversion, by name. A huge file takes days. */
  readonly #partial = new Map<string, Amount>();
  #stalls = 0;
  #hasLeft = false;
  /** Whether some content only needs fewer copies now. Trim drops those, and no collection. */
  #hasThinned = false;

  constructor(run: JobRun, ports: ConversionJobPorts) {
    this.#run = run;
    this.#ports = ports;
    this.#folder = String(run.params["folder"]);
  }

  async run(places: Semaphore): Promise<void> {
    const [{ signal }, { clock }] = [this.#run, this.#ports];
    for (let retries = 0;; retries++) {
      const release = await this.#placeIn(places);
      const [before, startedAt] = [this.#done[0], clock.now()];
      const why = await this.#turn().finally(release);
      if (why === undefined) return;
      if (this.#done[0] > before) retries = 0;
      const pauseMs = backoffMs(retries, backoff);
      this.#run.report({ state: "waiting", note: `${this.#progress()}. ${why}` });
      // A pass over millions of names that converts nothing must not follow the last one at once.
      const wastedMs = this.#done[0] > before ? 0 : clock.now() - startedAt;
      await clock.sleep(Math.max(pauseMs, Math.min(restMsMax, 4 * wastedMs)), signal);
      signal.throwIfAborted();
    }
  }

  async #placeIn(places: Semaphore): Promise<() => void> {
    if (places.held >= workingMax && this.#total === undefined) {
      this.#run.report({ state: "waiting", note: "Waiting for other conversions" });
    }
    const taken = places.take();
    return await orAborted(taken, this.#run.signal).catch((error) => {
      void taken.then((release) => release());
      throw error;
    });
  }

  /** Does all that can be done now. @returns what it waits for; undefined at the end */
  async #turn(): Promise<string | undefined> {
    const { store, nameOf } = this.#ports;
    let left: Left | undefined;
    try {
      const conversion = await this.#claim();
      if (conversion === null) return void this.#run.report({ note: "The conversion is complete" });
      if (conversion.job !== this.#run.id) {
        return `${nameOf(conversion.node)} continues the conversion`;
      }
      const lack = this.#hasLeft ? this.#lackOfNodes() : undefined;
      if (lack !== undefined) return lack.message;
      await this.#count();
      left = await this.#passes();
      this.#hasLeft = left !== undefined;
      if (left === undefined) {
        const later = await this.#freeOldForms();
        await store.finish(this.#folder, (policy) => this.#isMine(policy));
        const [files] = this.#done;
        const note = files === 0
          ? "No files needed conversion"
          : `Converted ${counted(files, "file")}`;
        return void this.#run.report({ note: note + later });
      }
    } catch (error) {
      this.#run.signal.throwIfAborted();
      if (!isRefusal(error)) throw error;
      return error.message;
    }
    return this.#whyLeft(left);
  }

  /** Nodes and space may come back, so the job waits for them without an end. */
  #whyLeft({ name, names, error }: Left): string {
    const { all, usable } = this.#ports.members();
    const isPoolShort = usable < all || ["full", "too_few_copies"].includes(error.code);
    this.#stalls = isPoolShort ? 0 : this.#stalls + 1;
    if (isPoolShort) return error.message;
    const others = names > 1 ? ` and ${counted(names - 1, "other file")}` : "";
    const text = `Cannot convert ${name}${others}: ${error.message.replace(/^Cannot/, "cannot")}`;
    if (this.#stalls < stallsMax) return text;
    throw new SkyringError(error.code, text, { cause: error });
  }

  #lackOfNodes(): SkyringError | undefined {
    const policy = policyFor(this.#ports.policies.table(), this.#folder);
    return policy && lackOfNodes(this.#ports, policy);
  }

  #isMine(policy: Policy | undefined): boolean {
    return policy?.setAt === this.#run.params["setAt"] && policy?.conversion?.job === this.#run.id;
  }

  /** Enters this job in the policy's record, if it waits for one of this node. */
  async #claim(): Promise<Policy["conversion"]> {
    const { store, self, cancel } = this.#ports;
    const { id, params, signal } = this.#run;
    const isOpen = (policy: Policy | undefined) =>
      policy?.setAt === params["setAt"] && policy?.conversion?.node === self &&
      policy.conversion.job === null;
    let policy = await store.get(this.#folder);
    if (policy?.conversion && isOpen(policy)) {
      const change = { conversion: { ...policy.conversion, job: id } };
      await store.changeIf(this.#folder, { test: isOpen, change });
      policy = await store.get(this.#folder);
    }
    if (policy && (policy.setAt !== params["setAt"] || policy.conversion?.isStopped)) cancel(id);
    signal.throwIfAborted();
    return policy?.conversion ?? null;
  }

  /** The mark has the whole work of the first run, so that a restart keeps the progress. */
  async #count(): Promise<void> {
    if (this.#total !== undefined) return;
    this.#run.report({ state: "running", note: "Counting the files" });
    await this.#ports.fresh();
    let left: Amount = [0, 0, 0];
    for await (const page of this.#pages()) {
      for (const { pending } of page) left = pending.reduce(plus, left);
    }
    const { mark } = this.#run;
    if (mark === "") await this.#run.setMark(left.join(), { final: false });
    else {
      this.#done = mark.split(",").map((all, at) => Math.max(0, +all - (left[at] ?? 0))) as Amount;
    }
    this.#total = left.map((count, at) => count + (this.#done[at] ?? 0)) as Amount;
    this.#report();
  }

  /** Repeats passes while they convert something. @returns what the last one has left */
  async #passes(): Promise<Left | undefined> {
    for (;;) {
      const before = this.#done[0];
      let left: Left | undefined;
      await this.#ports.fresh();
      for await (const page of this.#pages()) {
        await forEachConcurrent(page, namesAtOnce, async ({ name }) => {
          if (!this.#isMine(this.#ports.policies.table().get(this.#folder))) return;
          const error = await this.#convert(name);
          if (error !== undefined) left = { name, error, ...left, names: (left?.names ?? 0) + 1 };
        });
        if (this.#isMine(this.#ports.policies.table().get(this.#folder))) continue;
        throw new SkyringError("conflict", "The policy has changed");
      }
      if (this.#done[0] === before) return left;
    }
  }

  #convert(name: string): Promise<SkyringError | undefined> {
    return convertName(this.#ports, {
      name,
      signal: this.#run.signal,
      onProgress: ({ blocks, size }, share) => {
        this.#partial.set(name, [0, Math.floor(share * blocks), Math.floor(share * size)]);
        this.#report();
      },
      onDone: (one) => {
        this.#partial.delete(name);
        this.#done = plus(this.#done, one);
        this.#stalls = 0;
        this.#hasThinned ||= isThinner(one.from, one.to);
        this.#report();
      },
    }).finally(() => this.#partial.delete(name));
  }

  /** The names that have work. Those with a page that cannot be read are among them. */
  async *#pages(): AsyncGenerator<readonly Named[]> {
    const { converter, policies } = this.#ports;
    const isBelow = ({ key: { name } }: CatalogEntry) => {
      const table = policies.table();
      return policiesAbove(table, name)[0]?.folder === this.#folder ||
        policyFor(table, name)?.folder === this.#folder;
    };
    const walk = { folder: this.#folder, signal: this.#run.signal };
    for await (const page of pagesBelow(this.#ports, walk)) {
      const found: Named[] = [];
      for (const { key: { name }, value } of page.filter(isBelow)) {
        const pending = await undefinedIf(isRefusal, converter.pending(name, { value }));
        if (pending?.length !== 0) found.push({ name, pending: pending ?? [] });
      }
      yield found;
    }
  }

  /**
   * Without this, the collector would keep the old forms for `--keep`.
   * @returns what stays on the disks and until when, as the end of a note
   */
  async #freeOldForms(): Promise<string> {
    if (this.#done[0] === 0 && this.#run.params["isTakenOver"] !== true) return "";
    this.#run.report({
      state: "running",
      note: `${this.#progress()}. Removing the unconverted data`,
    });
    try {
      const kept = await this.#ports.batches.collect(this.#run.signal);
      return this.#hasThinned
        ? `${kept}; the nodes remove the surplus copies within minutes`
        : kept;
    } catch (error) {
      this.#run.signal.throwIfAborted();
      if (!isRefusal(error)) throw error;
      const size = this.#done[2] === 0 ? "" : ` (${formatSize(this.#done[2])} of files)`;
      return `; the unconverted data${size} is kept for the cleanup delay, or until you run ` +
        "`skyring collect`. " + error.message;
    }
  }

  #progress(): string {
    const [[done], [total = 0] = []] = [this.#done, this.#total];
    return `${countedOf({ done, total }, "file")} converted`;
  }

  #report(): void {
    const amount = (at: 1 | 2) => {
      const done = this.#partial.values().reduce((sum, part) => sum + part[at], this.#done[at]);
      return { done, total: Math.max(done, this.#total?.[at] ?? 0) };
    };
    this.#run.report({
      state: "running",
      note: this.#progress(),
      blocks: amount(1),
      bytes: amount(2),
    });
  }
}

interface Named {
  readonly name: string;
  readonly pending: readonly Conversion[];
}

/** How many names a pass could not convert, and the first of them. */
interface Left {
  readonly names: number;
  readonly name: string;
  readonly error: SkyringError;
}

function plus([files, blocks, bytes]: Amount, one: Conversion): Amount {
  return [files + 1, blocks + one.blocks, bytes + one.size];
}
