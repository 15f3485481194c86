// Builds the confirmation for lowering a setting of the pool or of a node. It spells out both
// values, and estimates what would be deleted.

import { confirmationNeeded } from "../../../../shared/base/consent.ts";
import type { SkyringError } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted } from "../../../../shared/base/words.ts";
import { type PoolSpace, poolSpaceOf } from "../../../../shared/files/version_ages.ts";
import { lossOf, type PoolFlag } from "../../../../shared/upkeep/admin/pool_settings.ts";
import { riskOf } from "../../../../shared/upkeep/admin/setting_risks.ts";
import { spellSetting } from "../../../../shared/words/setting_words.ts";
import type { FileIndex } from "../../names/index/file_index.ts";
import type { LiveSettings } from "./live_settings.ts";

export interface LossPorts {
  readonly index: Pick<FileIndex, "tryRead">;
  readonly live: LiveSettings;
  readonly nodes: () => readonly PoolSpace[];
  readonly now: () => number;
}

/** A setting, and what messages call it: its flag, or its label in the dashboard. */
export interface NamedSetting {
  readonly flag: PoolFlag;
  readonly label: string;
}

interface Lowering extends NamedSetting {
  readonly from: number;
  readonly to: number;
  readonly needsRestart?: boolean;
}

/** Asks to confirm a value that is probably a slip. @throws {SkyringError} conflict */
export function assertUnrisky(
  { nodes }: Pick<LossPorts, "nodes">,
  { flag, label, to }: Omit<Lowering, "from">,
): void {
  const risk = riskOf(flag, { value: to, nodeCount: nodes().length });
  if (risk === undefined) return;
  throw confirmationNeeded(`set ${label} to ${spellSetting(flag, to)}`, risk);
}

/** The error that asks to confirm a lower value of a setting in `lossOf`. */
export async function loweringRefused(ports: LossPorts, lowering: Lowering): Promise<SkyringError> {
  const { flag, label, from, to, needsRestart } = lowering;
  const amount = flag === "replicas" ? "" : `. ${await describeAmount(ports, lowering)}`;
  return confirmationNeeded(
    `lower ${label} from ${spellSetting(flag, from)} to ${spellSetting(flag, to)}`,
    `${needsRestart ? "after a restart, " : ""}${lossOf[flag]}${amount}`,
  );
}

async function describeAmount(
  { index, live, nodes, now }: LossPorts,
  { flag, to }: Lowering,
): Promise<string> {
  const range = {
    after: live.retention.cutoff(now()),
    until: flag === "keep-versions" ? now() - to : Number.MAX_SAFE_INTEGER,
  };
  const estimate = await index.tryRead("", (call) => call("estimateExpiry", range));
  if (estimate === undefined) return "The amount is unknown until this node has indexed its files";
  const { versions, deletedFiles, bytes } = estimate;
  if (flag === "keep-versions") {
    if (versions + deletedFiles === 0) return "None are that old yet";
    return `That now applies to about ${counted(Math.round(versions), "earlier version")} and ` +
      `${counted(Math.round(deletedFiles), "file")} in the trash (${formatSize(bytes)})`;
  }
  const copies = Math.min(live.get("replicas"), nodes().length);
  const limit = to * poolSpaceOf(nodes(), copies).capacity / copies;
  return `They now total about ${formatSize(bytes)}, and about ${formatSize(limit)} would fit`;
}
