// Converts files that come to differ from their policy: those that were moved or restored into its
// folder, and those stored as copies while too few members answered. One member does this. It looks
// at the names that change. It walks all names only once, when it takes the work over, since it
// cannot know what the member before it had left.

import { backoffMs } from "../../../../shared/base/backoff.ts";
import { hasCode, type SkyringError } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { Value } from "../../../../shared/cluster/consensus/value.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import type { HistoryItem, VersionPage } from "../../../../shared/files/kept_list.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import {
  type ConversionRule,
  conversionsIn,
  isConversion,
} from "../../../../shared/upkeep/policies/conversion.ts";
import { policiesAbove } from "../../../../shared/upkeep/policies/policy.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { StepReport } from "../../../platform/work/workers.ts";
import { convertName, namesAtOnce, pagesBelow, type WorkPorts } from "./conversion_work.ts";
import type { KnownPolicies } from "./policy_table.ts";

export interface ConversionLoopPorts extends WorkPorts {
  readonly policies: Pick<KnownPolicies, "table">;
}

/** Names in memory. A walk finds those beyond. */
const waitingMax = 50_000;
const namesInStep = 64;
const backoff = { firstMs: 2_000, maxMs: 600_000 };

/** The loop of one node. */
export class ConversionLoop {
  readonly #ports: ConversionLoopPorts;
  /** Names to look at, and how often each has been retried. */
  readonly #waiting = new Map<string, { readonly dueAt: number; readonly retries: number }>();
  #isFollowing = false;
  #needsWalk = true;
  #walk: AsyncGenerator<readonly CatalogEntry[]> | undefined;
  #usable = 0;
  #converted = 0;
  #refusal: SkyringError | undefined;

  constructor(ports: ConversionLoopPorts) {
    this.#ports = ports;
    ports.catalog.onChange((changes) => {
      if (!this.#isFollowing) return;
      for (const { entry, before } of changes) {
        if (entry.key.kind !== "file" || isConversion(before?.value, entry.value)) continue;
        this.#note(entry, before?.value);
      }
    });
  }

  /** Stops following changes while this node is not responsible. The next step walks all names. */
  standBy(): void {
    [this.#isFollowing, this.#needsWalk, this.#walk] = [false, true, undefined];
    this.#waiting.clear();
  }

  /** Does a limited piece of work. */
  async step(signal: AbortSignal): Promise<StepReport> {
    this.#isFollowing = true;
    const isWalking = await this.#walkOn(signal);
    const due = this.#due();
    await forEachConcurrent(due, namesAtOnce, (name) => this.#convert(name, signal));
    const { size } = this.#waiting;
    const why = size > 0 && this.#refusal ? `. ${this.#refusal.message}` : "";
    return {
      more: isWalking || due.length === namesInStep,
      progress: `${counted(this.#converted, "file")} converted, ${size} to do${why}`,
    };
  }

  #note({ key: { name }, value }: CatalogEntry, before?: Value): void {
    if (isOwnName(name)) return;
    const rule = this.#readableRule(name);
    if (rule === undefined) return;
    const pages: VersionPage[] = [];
    const open = (page: VersionPage) => (pages.push(page), []);
    if (conversionsIn(decodeEntry(value), { rule, open }).length === 0) {
      if (pages.length === 0 || rule.policy === undefined) return;
      const known = new Set(decodeEntry(before).objectVersions.map(cidOfPage));
      if (pages.every(({ cid }) => known.has(cid))) return;
    }
    if (this.#waiting.size < waitingMax) this.#waiting.set(name, { dueAt: 0, retries: 0 });
    else this.#needsWalk = true;
  }

  /** Returns undefined below an unreadable policy, because a catalog listener must not throw. */
  #readableRule(name: string): ConversionRule | undefined {
    try {
      return this.#ports.converter.ruleFor(name);
    } catch (error) {
      if (!hasCode(error, "corrupt")) throw error;
      return undefined;
    }
  }

  /** Looks at one more page of all names, if a walk is needed. */
  async #walkOn(signal: AbortSignal): Promise<boolean> {
    if (this.#waiting.size > waitingMax / 2) return false;
    if (this.#walk === undefined && this.#needsWalk) {
      [this.#needsWalk, this.#walk] = [false, pagesBelow(this.#ports, { folder: "", signal })];
    }
    const walk = this.#walk;
    if (walk === undefined) return false;
    // A walk that throws has ended, and must begin again.
    const { done, value: page } = await walk.next().catch((error) => {
      [this.#needsWalk, this.#walk] = [true, undefined];
      throw error;
    });
    if (done) this.#walk = undefined;
    else for (const entry of page) if (!this.#conversionOf(entry.key.name)) this.#note(entry);
    return !done;
  }

  /** The unfinished conversion of the policy above a name. Its job finds the name by itself. */
  #conversionOf(name: string) {
    return policiesAbove(this.#ports.policies.table(), name)[0]?.conversion;
  }

  #due(): string[] {
    const { usable } = this.#ports.members();
    // Most names wait for a node.
    if (usable > this.#usable) {
      for (const name of this.#waiting.keys()) this.#waiting.set(name, { dueAt: 0, retries: 0 });
    }
    this.#usable = usable;
    const now = this.#ports.clock.now();
    const due = this.#waiting.entries().filter(([, { dueAt }]) => dueAt <= now);
    return due.take(namesInStep).map(([name]) => name).toArray();
  }

  async #convert(name: string, signal: AbortSignal): Promise<void> {
    const waited = this.#waiting.get(name);
    const refusal = this.#conversionOf(name)?.isStopped
      ? undefined
      : await convertName(this.#ports, { name, signal, onDone: () => void this.#converted++ });
    if (this.#waiting.get(name) !== waited) return; // it has changed again
    this.#waiting.delete(name);
    if (refusal === undefined) return;
    this.#refusal = refusal;
    const retries = waited?.retries ?? 0;
    const dueAt = this.#ports.clock.now() + backoffMs(retries, backoff);
    this.#waiting.set(name, { dueAt, retries: retries + 1 });
  }
}

function cidOfPage(item: HistoryItem): string | undefined {
  return item.kind === "page" ? item.cid : undefined;
}
