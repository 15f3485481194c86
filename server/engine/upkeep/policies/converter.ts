// Converts the contents of one name. shared/upkeep/policies/conversion.ts makes the decisions.
//
// Invariant: the new form is whole before the record names it, and all that time the work counts as
// a push, so the collector leaves both forms. A node that dies at any moment leaves a record with
// one whole form. The record keeps its time, so clients see no change.

import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import type { Value } from "../../../../shared/cluster/consensus/value.ts";
import {
  type Conversion,
  type ConversionRule,
  conversionsIn,
  converted,
} from "../../../../shared/upkeep/policies/conversion.ts";
import type { LinkOptions } from "../../blocks/link.ts";
import { storeInForm } from "../../files/file_forms.ts";
import { Histories } from "../../files/history_changes.ts";
import type { EntryEdit } from "../../files/entry_edits.ts";
import type { PoolPorts } from "../../files/pool_ports.ts";

/** A smaller file is converted within minutes, so little is lost if that starts over. */
const leasedBlocksMin = 1_024;

/** Methods throw as those of Pool. */
export class Converter {
  readonly #ports: PoolPorts;
  readonly #histories: Histories;

  constructor(ports: PoolPorts) {
    this.#ports = ports;
    this.#histories = new Histories(ports);
  }

  /** What the contents of a name are judged by now. */
  ruleFor(name: string): ConversionRule {
    const { policies, retention, ring, catalog } = this.#ports;
    const now = catalog.clock.trusted();
    const members = ring.placement().members.length;
    const keptSince = retention.trustedCutoff(now);
    return { policy: policies.policyFor(name), now, keptSince, members };
  }

  /** What is to convert under a name, by default as the catalog and the policies are now. */
  async pending(
    name: string,
    { value = this.#ports.catalog.getAny(fileKey(name))?.value, rule = this.ruleFor(name) }: {
      readonly value?: Value | undefined;
      readonly rule?: ConversionRule;
    } = {},
  ): Promise<readonly Conversion[]> {
    if (value === undefined) return [];
    const entry = decodeEntry(value);
    return await this.#histories.withPages((open) => conversionsIn(entry, { rule, open }));
  }

  /** Converts one content. It does nothing to a record that no longer has it. */
  async convert(
    name: string,
    { cid, to, size, blocks, onProgress }: Conversion & Pick<LinkOptions, "onProgress">,
    signal: AbortSignal,
  ): Promise<void> {
    const [ports, histories] = [this.#ports, this.#histories];
    ports.assertWritable();
    if (to.need > 1) await ports.policies.useCodes(signal);
    let hasPages = false;
    const edit: EntryEdit = (entry, open) => {
      hasPages = entry.objectVersions.some(({ kind }) => kind === "page");
      return converted(entry, { cid, to, rule: this.ruleFor(name), open });
    };
    await ports.activity.countPush(async () => {
      // Keeps the collector from deleting the shards of an interrupted run before storeInForm() has
      // found them. If the lease fails, they may have to be made again.
      if (blocks >= leasedBlocksMin) await ports.leaseContent?.({ cid, size, ...to }, signal);
      const sleptMs = await storeInForm(ports, { cid, to, signal, onProgress });
      const change = { signal, sleptMs, keepsTime: true };
      // Each change unfolds one page at most.
      while ((await histories.change(name, { edit, ...change })).ok && hasPages) {
        await histories.fold(name, { isLazy: true, keepsTime: true });
      }
    });
  }

  /** Puts versions back into pages after the last conversion of a name. */
  async finish(name: string): Promise<void> {
    await this.#histories.fold(name, { keepsTime: true });
  }
}
