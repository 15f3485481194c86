// Applies the two switches of "Open to my network" to a node's settings. They are the only part of
// its addresses that the dashboard can change, and a flag or a variable wins over them.

import type { NetworkSwitches } from "../../../shared/upkeep/admin/node_calls.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { type Config, isPinned } from "./config.ts";
import { httpsModeOf } from "./https_setup.ts";
import type { Start } from "./start_command.ts";

/** The origin of a setting that an admin has saved. */
export const dashboardOrigin = "the dashboard";

const allInterfaces = "0.0.0.0";

/** `base` with the switches. A chosen network interface or an own certificate is kept. */
export function withSwitches(base: Config, { network, httpsLan }: NetworkSwitches): Config {
  const isFree = (flag: string): boolean =>
    !base.settings.some((setting) => setting.flag === flag && isPinned(setting));
  const opens = network && isLoopback(base.host) && isFree("host");
  const encrypts = httpsLan && base.tlsCert === undefined && !base.httpsLan && isFree("https-lan");
  const values = new Map<string, string>();
  if (opens) values.set("host", allInterfaces);
  if (encrypts) values.set("https-lan", "true");
  return {
    ...base,
    host: opens ? allInterfaces : base.host,
    httpsLan: encrypts || base.httpsLan,
    settings: base.settings.map((setting) => {
      const value = values.get(setting.flag);
      return value === undefined ? setting : { ...setting, value, origin: dashboardOrigin };
    }),
  };
}

/** Why a node cannot do what `wish` asks, and whether it should save the switches anyway. */
export function obstacleTo(
  wish: NetworkSwitches,
  { base, kind }: { readonly base: Config; readonly kind: Start["kind"] },
): { readonly obstacle: string | null; readonly isSwitchable: boolean } {
  // Docker decides which ports are published, and a cluster's clients use its gateway.
  if (kind === "container") return { obstacle: "it runs in a container", isSwitchable: false };
  if (kind === "cluster") return { obstacle: "it belongs to a cluster", isSwitchable: false };
  const setBy = (flag: string): string =>
    `--${flag} is set by ${base.settings.find((setting) => setting.flag === flag)?.origin}`;
  const next = withSwitches(base, wish);
  if (wish.network === isLoopback(next.host)) {
    return { obstacle: setBy("host"), isSwitchable: !wish.network };
  }
  const isHttpsPinned = wish.httpsLan ? httpsModeOf(next) === null : next.httpsLan;
  return { obstacle: isHttpsPinned ? setBy("https-lan") : null, isSwitchable: true };
}
