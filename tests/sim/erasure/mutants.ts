// The rules of erasure coding, each broken on purpose in a copy of the product's source. The
// simulator must catch each of them by the invariant that the rule serves. The mutants of invariant
// 1 are with those of consensus (../mutants.ts).

import type { Patch } from "../broken_copy.ts";

/** A broken rule. */
export interface ErasureMutant {
  readonly name: string;
  readonly invariant: number;
  /** Paths are from the root of the checkout. */
  readonly patches: readonly Patch[];
}

const blocks = "server/engine/blocks";
const upkeep = "server/engine/upkeep/replication";

export const erasureMutants: readonly ErasureMutant[] = [
  broken("push-answers-with-k", 2, {
    file: "shared/upkeep/replication/push_rule.ts",
    from: "if (need > 1) return need + 1;",
    to: "if (need > 1) return need;",
  }, {
    file: "shared/upkeep/replication/push_rule.ts",
    from: "takers > need ?",
    to: "takers >= need ?",
  }),
  broken("record-before-form", 2, {
    file: "server/engine/upkeep/policies/converter.ts",
    from: "const sleptMs = await storeInForm(",
    to: "await histories.change(name, { edit, signal });\n const sleptMs = await storeInForm(",
  }),
  broken("search-without-shards", 3, {
    file: `${blocks}/block_fetcher.ts`,
    from: "if (hints.length < needOf(id)) continue;",
    to: "if (hints.length <= needOf(id) || id === waiting.cid) continue;",
  }),
  broken("trim-unasked", 4, {
    file: "shared/upkeep/replication/trim_rule.ts",
    from: 'return facts.sameEpoch && facts.verified && facts.held && judgeBlock(facts) === "keep";',
    to: "return facts.sameEpoch;",
  }),
  broken("leave-without-shards", 4, {
    file: "server/engine/upkeep/admin/block_delivery.ts",
    from: "if (one.mine) return",
    to: "if (one.mine || isShardId(cid)) return",
  }),
  broken("any-point-counts", 5, {
    file: `${blocks}/store/own_point.ts`,
    from: "isShardId(cid) ? isOwn(store.pointOf(cid)) : store.has(cid)",
    to: "store.has(cid)",
  }),
  broken("shards-count-as-copies", 5, {
    file: "shared/upkeep/replication/shard_rule.ts",
    from: "return Math.max(0, holders - need + 1);",
    to: "return holders;",
  }),
  broken("leaf-unchecked", 6, {
    file: `${blocks}/shards/coder.ts`,
    from: "if (Buffer.compare(hashBlock(leaf), digestOf(id)) === 0) return leaf;",
    to: "return leaf;",
  }),
  broken("scrub-trusts-crc", 6, {
    file: `${upkeep}/shard_check.ts`,
    from: "if (!isShardId(id) || !this.#checks(id))",
    to: "if (true)",
  }),
  broken("surplus-stays", 7, {
    file: "shared/upkeep/replication/shard_rule.ts",
    from: "owners >= widthOf(form);",
    to: "owners > widthOf(form);",
  }),
  broken("job-not-taken-up", 8, {
    file: "server/engine/upkeep/policies/conversion_job.ts",
    from: "if (conversion === null) return",
    to: 'if (conversion === null || this.#run.mark !== "" && !this.#total) return',
  }, {
    file: "server/engine/upkeep/policies/policy_service.ts",
    from: "if (conversion === null || conversion.isStopped) continue;",
    to: "continue;",
  }),
];

function broken(name: string, invariant: number, ...patches: readonly Patch[]): ErasureMutant {
  return { name, invariant, patches };
}
