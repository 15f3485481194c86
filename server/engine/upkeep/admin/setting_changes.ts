// Lists and changes the pool-wide settings. A change is one write to the pool's record.

import type { PoolSetting } from "../../../../shared/api/setting_answers.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { TimeOfDay } from "../../../../shared/base/maintenance_window.ts";
import { listed } from "../../../../shared/base/words.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { versionRetention } from "../../../../shared/files/version_retention.ts";
import type { CallNode } from "../../../../shared/upkeep/admin/node_calls.ts";
import {
  type Candidate,
  candidatesOf,
  formatSetting,
  lossOf,
  meansUnset,
  type OwnValue,
  type PoolFlag,
  poolFlags,
  settingRecords,
} from "../../../../shared/upkeep/admin/pool_settings.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { confirmationNeeded } from "../../../../shared/base/consent.ts";
import {
  assertUnrisky,
  type LossPorts,
  loweringRefused,
  type NamedSetting,
} from "./setting_losses.ts";
import { spellSetting } from "../../../../shared/words/setting_words.ts";
import { nounFor } from "../../../../shared/base/plurals.ts";

export interface SettingChange {
  readonly flag: string;
  /** What refusals call the setting, instead of its flag. */
  readonly label?: string;
  /** In the syntax of the flag. Null makes each node use its own value again. */
  readonly value: string | null;
  /** Confirms a change that deletes data, lowers redundancy or is probably a slip. */
  readonly force: boolean;
}

export interface PoolSettings {
  /** The value in effect on this node. Unlike list(), it contacts no other node. */
  get(flag: PoolFlag): number;
  maintenanceTime(): TimeOfDay;
  list(): Promise<PoolSetting[]>;
  /** The bucket whose object lock makes this node refuse changes of copies and timeouts. */
  lockingBucket(): Promise<string | undefined>;
  /** @throws {SkyringError} not_found, bad_setting, forbidden, conflict; as OwnRecords */
  change(change: SettingChange): Promise<void>;
}

interface SettingPorts extends LossPorts {
  readonly own: OwnRecords;
  readonly nodes: () => readonly NodeSnapshot[];
  readonly callNode: CallNode;
  readonly lineage: () => string | undefined;
  /** @throws {SkyringError} bad_setting */
  readonly parse: (setting: NamedSetting, text: string) => Pick<Candidate, "value" | "zone">;
  /** Throws if an object lock forbids the change. */
  readonly assertAllowed: (setting: NamedSetting, value: number | undefined) => Promise<void>;
  readonly lockingBucket: PoolSettings["lockingBucket"];
  readonly heldFolders: () => Promise<readonly string[]>;
}

/** The nodes' own values of a setting, and the names of the nodes that did not report theirs. */
interface Survey {
  readonly known: readonly (OwnValue & { readonly name: string })[];
  readonly silent: readonly string[];
}

/** Creates the service behind the API, the command and the dashboard. */
export function createPoolSettings(ports: SettingPorts): PoolSettings {
  return {
    get: (flag) => ports.live.get(flag),
    maintenanceTime: ports.live.maintenanceTime,
    list: () => list(ports),
    lockingBucket: ports.lockingBucket,
    change: (wanted) => change(ports, wanted),
  };
}

async function askNodes({ nodes, callNode }: SettingPorts): Promise<(flag: PoolFlag) => Survey> {
  const replies = await Promise.all(
    nodes().map(async ({ id, name }) => (
      { name, values: await undefinedIf(isRefusal, callNode(id, "settings.own", {})) }
    )),
  );
  return (flag) => ({
    known: replies.flatMap(({ name, values }) => values?.[flag] ? [{ name, ...values[flag] }] : []),
    silent: replies.filter(({ values }) => !values?.[flag]).map(({ name }) => name),
  });
}

async function list(ports: SettingPorts): Promise<PoolSetting[]> {
  const [surveyOf, stored] = [await askNodes(ports), ports.live.stored()];
  return poolFlags.map((flag) => {
    const effective = (own: OwnValue): Pick<PoolSetting, "value" | "source"> => {
      const [{ value, zone, source }] = candidatesOf(flag, { ...stored, own });
      return { value: formatSetting(flag, value, zone), source };
    };
    const here = effective(ports.live.own(flag));
    const differing = surveyOf(flag).known.map((own) => ({
      node: own.name,
      value: effective(own).value,
    }))
      .filter(({ value }) => value !== here.value);
    return { name: flag, ...here, differing };
  });
}

async function change(ports: SettingPorts, wanted: SettingChange): Promise<void> {
  const { own, live } = ports;
  const flag = poolFlags.find((one) => one === wanted.flag);
  if (flag === undefined) {
    const text = `Cannot set ${wanted.flag} for the pool: expected ${listed(poolFlags, "or")}`;
    throw new SkyringError("not_found", text);
  }
  const { label = flag } = wanted;
  const { value, zone } = wanted.value === null || meansUnset(flag, wanted.value)
    ? { value: undefined, zone: undefined }
    : ports.parse({ flag, label }, wanted.value);
  await own.index(settingRecords, { fresh: true });
  await ports.assertAllowed({ flag, label }, value);
  const [survey, stored] = [(await askNodes(ports))(flag), live.stored()];
  const id = stored.ours?.id ?? ports.lineage();
  if (id === undefined || survey.known.length === 0) {
    throw new SkyringError("not_ready", `Cannot set ${label}: this node has not joined a pool yet`);
  }
  const old = stored.ours?.value[flag];
  if (value === undefined && old?.value === undefined && stored.others.length === 0) return;
  const pinned = survey.known.find((node) => node.isPinned && node.value > (value ?? Infinity));
  if (pinned !== undefined) {
    const text =
      `Cannot lower ${label}: ${pinned.name} fixes it at ${formatSetting(flag, pinned.value)} ` +
      "with a flag, a variable or --control self. Change that on its machine first";
    throw new SkyringError("conflict", text);
  }
  const before = (node: OwnValue) => candidatesOf(flag, { ...stored, own: node });
  const [lowered] = survey.known
    .map((node) => ({ from: before(node)[0].value, to: value ?? node.value }))
    .filter(({ from, to }) => to < from)
    .sort((one, other) => one.to - other.to || other.from - one.from);
  // A silent node's own value matters only if it applies before or after the change.
  const unknown = value === undefined || old?.value === undefined ? survey.silent : [];
  if (lowered !== undefined || unknown.length > 0) {
    await assertMayLower(ports, { flag, label, force: wanted.force, value, lowered, unknown });
  }
  if (!wanted.force && value !== undefined && value !== old?.value) {
    assertUnrisky(ports, { flag, label, to: value });
  }
  await own.prepareFor(settingRecords.folder);
  const setAt = own.clock.now();
  const expiredUntil = flag === "keep-versions"
    ? versionRetention(() => survey.known.flatMap(before), own.clock).cutoff(setAt)
    : undefined;
  const overrides = stored.others.map((other) => other.id);
  const entry = { value, zone, expiredUntil, setAt, overrides };
  await own.change(settingRecords, {
    id,
    edit(record) {
      const isExpected = [old, entry].some((one) =>
        JSON.stringify(one) === JSON.stringify(record?.[flag])
      );
      if (isExpected) return { ...record, [flag]: entry };
      throw new SkyringError("conflict", `Cannot set ${label}: someone else has just changed it`);
    },
  });
}

async function assertMayLower(
  ports: SettingPorts,
  { flag, label, force, value, lowered, unknown }: NamedSetting & {
    readonly force: boolean;
    readonly value: number | undefined;
    /** The largest decrease on a node that responded. */
    readonly lowered: Record<"from" | "to", number> | undefined;
    readonly unknown: readonly string[];
  },
): Promise<void> {
  const doubt = `${listed(unknown)} did not respond, so this may lower ${label} there`;
  // The space limit spares held versions, but expiry does not.
  const [held] = flag === "keep-versions" ? await ports.heldFolders() : [];
  if (held !== undefined) {
    const cannot = lowered ? `Cannot lower ${label}` : `${doubt}. Cannot change it`;
    const text = `${cannot} during a hold: versions in ${held} would expire. ` +
      "Release the hold first";
    throw new SkyringError("conflict", text, { data: { held: true } });
  }
  if (force || lossOf[flag] === undefined) return;
  if (lowered) throw await loweringRefused(ports, { flag, label, ...lowered });
  const change = value === undefined
    ? `unset ${label}`
    : `set ${label} to ${spellSetting(flag, value)}`;
  throw confirmationNeeded(
    change,
    `${nounFor(unknown.length, "node")} ${doubt}. If it does, ${lossOf[flag]}`,
  );
}
