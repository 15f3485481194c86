// The settings that an admin saves in the dashboard, stored as settings.json in the data folder.
// They override skyring.json, but not a flag or an environment variable, so the machine's operator
// can always pin a value.

import { join } from "node:path";
import type {
  CallInput,
  CallOutput,
  NetworkSwitches,
} from "../../../../shared/upkeep/admin/node_calls.ts";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { writeDurably } from "../../../platform/disk/durable_file.ts";
import { readTextFile } from "../../../platform/disk/text_file.ts";
import type { RecentLog } from "../../../platform/work/recent_log.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import { type Config, isPinned, readValue } from "../../launch/config.ts";
import { pathPlaces } from "../../../platform/program/program.ts";
import { settingTable } from "../../launch/setting_table.ts";
import { settingsIn } from "../../launch/settings_file.ts";
import {
  automatic,
  candidatesOf,
  formatSetting,
  lossOf,
  nodeFlags,
} from "../../../../shared/upkeep/admin/pool_settings.ts";
import type { LiveSettings } from "../../../engine/upkeep/admin/live_settings.ts";
import {
  assertUnrisky,
  type LossPorts,
  loweringRefused,
} from "../../../engine/upkeep/admin/setting_losses.ts";
import { minutesWarning } from "../../../../shared/words/setting_words.ts";
import { spellDuration } from "../../../../shared/base/duration_words.ts";
import { dashboardOrigin as origin, withSwitches } from "../../launch/network_switches.ts";
import { openPort } from "../../../platform/net/sockets/free_port.ts";
import type { Seat } from "../seat/seat.ts";
import { configKeys } from "./node_settings.ts";

/**
 * The settings that the dashboard can change. It excludes addresses, discovery, credentials and
 * paths, which could lock the admin out; settings that limit a stolen admin token, such as `notify`
 * and `lock-max`; and the zone, which is fixed when a node joins. The two network switches and
 * the automatic capacity are saved beside these.
 */
const editable = [
  "keepVersionsMs",
  "versionsShare",
  "replicas",
  "graceMs",
  "awayMs",
  "keepMs",
  "repairRate",
  "staleReads",
  "logLevel",
] as const;

type DiskShare = Readonly<Record<"bytes" | "budgetBytes", number>>;
type Saved = Readonly<Record<string, string | undefined>>;

/** A node's dashboard settings: the values in effect, and those that wait for a restart. */
export class SavedSettings {
  readonly #base: Config;
  readonly #path: string;
  readonly #log: RecentLog;
  readonly #turn = new Semaphore(() => 1);
  #saved: Saved = {};
  #active: Saved = {};
  #networkFailure: string | null = null;

  /** Loads settings.json. An invalid file is logged and ignored, so that the node still starts. */
  constructor(base: Config, { folder, log }: { readonly folder: string; readonly log: RecentLog }) {
    [this.#base, this.#path, this.#log] = [base, join(folder, "settings.json"), log];
    try {
      const saved = Object.fromEntries(settingsIn(readTextFile(this.#path) ?? "{}", this.#path));
      log.setLevel(this.#configWith(saved).logLevel);
      this.#saved = this.#active = saved;
    } catch (error) {
      log.warn("saved_settings_ignored", { path: this.#path, error });
    }
    // Flags, variables and skyring.json have no confirmation step, so the node warns instead.
    for (const { flag, value } of base.settings) {
      const advice = minutesWarning(flag, value ?? "");
      if (advice !== undefined) log.warn("short_retention", { advice });
    }
  }

  /** The configuration in effect. */
  config(): Config {
    return this.#configWith(this.#active);
  }

  /**
   * Falls back to the settings without the network switches if the node cannot listen with them.
   * Call it before config(), while the seat's ports are closed.
   */
  checkNetwork({ port, p2pPort }: Pick<Seat, "port" | "p2pPort">): void {
    const { host, blockPort } = this.config();
    if (host === this.#base.host) return;
    try {
      const taken = [port, p2pPort, blockPort].find((one) => one && !openPort(host, one));
      if (taken !== undefined) this.#networkFailure = `another program uses port ${taken}`;
    } catch (error) {
      this.#networkFailure = messageOf(error);
    }
    if (this.#networkFailure === null) return;
    this.#active = withSwitchTexts(this.#active, { network: false, httpsLan: false });
    const help = `this node accepts only its own machine, because ${this.#networkFailure}; ` +
      'fix that, and choose "Open to my network" again';
    this.#log.warn("network_not_opened", { help });
  }

  /** The configuration without anything that the dashboard has saved. */
  get base(): Config {
    return this.#base;
  }

  network(): Pick<CallOutput<"network.read">, "saved" | "inEffect" | "failure"> {
    const [saved, inEffect] = [switchesIn(this.#saved), switchesIn(this.#active)];
    return { saved, inEffect, failure: this.#networkFailure };
  }

  /** Saves the network switches for the next start. @throws {SkyringError} disk_failed */
  saveNetwork(switches: NetworkSwitches): Promise<void> {
    return this.#turn.run(async () => {
      await this.#write(withSwitchTexts(this.#saved, switches));
      this.#log.info("network_saved", { ...switches });
    });
  }

  /** The node's automatic capacity, and the space that the nodes on its disk share. */
  diskShare(): DiskShare | undefined {
    const [bytes, budgetBytes] = [this.#saved["disk-share"], this.#saved["disk-budget"]];
    const share = { bytes: Number(bytes), budgetBytes: Number(budgetBytes) };
    return Object.values(share).every((one) => Number.isSafeInteger(one) && one > 0)
      ? share
      : undefined;
  }

  /** @throws {SkyringError} disk_failed */
  saveDiskShare({ bytes, budgetBytes }: DiskShare): Promise<void> {
    const texts = { "disk-share": String(bytes), "disk-budget": String(budgetBytes) };
    return this.#turn.run(() => this.#write({ ...this.#saved, ...texts }));
  }

  list(live?: LiveSettings): CallOutput<"settings.read"> {
    const { settings } = this.config();
    const next = this.#configWith(this.#saved);
    return editable.flatMap((key) =>
      settings.filter(({ flag }) => flag === settingTable[key].flag).map((setting) => ({
        ...setting,
        allowed: settingTable[key].allowed,
        saved: this.#saved[setting.flag] ?? "",
        configured: configuredText(next, key),
        isFixed: isPinned(setting),
        needsRestart: key !== "logLevel",
        isPending: this.#saved[setting.flag] !== this.#active[setting.flag],
        ...live && poolOverride(live, setting.flag),
      }))
    );
  }

  /**
   * Saves a setting, or resets it if `value` is empty.
   * @throws {SkyringError} bad_setting, forbidden; conflict if it needs confirmation
   */
  async save(
    { flag, label = flag, value, isConfirmed }: CallInput<"settings.save">,
    ports: LossPorts,
  ): Promise<void> {
    const setting = this.list(ports.live).find((one) => one.flag === flag);
    if (setting === undefined || setting.isFixed) {
      const why = setting ? `it is set by ${setting.origin}` : "set it on the node's machine";
      throw new SkyringError("forbidden", `Cannot change ${label} here: ${why}`);
    }
    return await this.#turn.run(async () => {
      const saved = { ...this.#saved, [flag]: value || undefined };
      const next = this.#configWith({ ...this.#active, [flag]: saved[flag] }, label);
      const poolFlag = nodeFlags.find((one) => one === flag);
      if (!isConfirmed && poolFlag !== undefined) {
        const key = configKeys[poolFlag];
        const [from, to] = [this.config()[key] ?? automatic, next[key] ?? automatic];
        const change = { flag: poolFlag, label, from, to, needsRestart: true };
        if (to < from && lossOf[poolFlag]) throw await loweringRefused(ports, change);
        if (value !== "" && to !== from) assertUnrisky(ports, change);
      }
      await this.#write(saved);
      if (!setting.needsRestart) this.#active = { ...this.#active, [flag]: saved[flag] };
      this.#log.info("setting_saved", { flag, value });
      this.#log.setLevel(next.logLevel);
    });
  }

  async #write(saved: Saved): Promise<void> {
    await writeDurably(this.#path, `${JSON.stringify(saved, null, 2)}\n`);
    this.#saved = saved;
  }

  /** `label` names the one setting that has not been validated before. */
  #configWith(saved: Saved, label?: string): Config {
    let config = withSwitches(this.#base, switchesIn(saved));
    for (const key of editable) {
      const { flag } = settingTable[key];
      const text = saved[flag];
      const isFixed = config.settings.some((one) => one.flag === flag && isPinned(one));
      if (text === undefined || isFixed) continue;
      const settings = config.settings
        .map((one) => one.flag === flag ? { ...one, value: text, origin } : one);
      config = {
        ...config,
        settings,
        [key]: readValue(key, { text, origin, label }, pathPlaces()),
      };
    }
    return config;
  }
}

/** A setting's value in the syntax of its flag; empty if its default is not a value. */
function configuredText(config: Config, key: typeof editable[number]): string {
  const { flag } = settingTable[key];
  const given = config.settings.find((one) => one.flag === flag)?.value;
  const value = config[key];
  if (typeof given === "string" || typeof value !== "number") return given ?? String(value ?? "");
  const poolFlag = nodeFlags.find((one) => one === flag);
  return poolFlag === undefined ? spellDuration(value) : formatSetting(poolFlag, value);
}

function switchesIn(saved: Saved): NetworkSwitches {
  return { network: saved["network"] === "true", httpsLan: saved["https-lan"] === "true" };
}

function withSwitchTexts(saved: Saved, { network, httpsLan }: NetworkSwitches): Saved {
  const text = (isOn: boolean): string | undefined => isOn ? "true" : undefined;
  return { ...saved, network: text(network), "https-lan": text(httpsLan) };
}

/** The fields of a setting that differ while the pool's value replaces the node's. */
function poolOverride(
  live: LiveSettings,
  name: string,
): Partial<CallOutput<"settings.read">[number]> {
  const flag = nodeFlags.find((one) => one === name);
  if (flag === undefined) return {};
  const [{ value, source }] = candidatesOf(flag, { ...live.stored(), own: live.own(flag) });
  if (source === "node") return {};
  return { value: formatSetting(flag, value), origin: "the pool's settings", isFixed: true };
}
