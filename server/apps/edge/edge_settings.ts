// The settings that `skyring edge` reads, with and without the admin token.

import type { Config } from "../launch/config.ts";
import { type ConfigOf, onlySettings } from "../launch/program_settings.ts";

const ownSettings = ["join", "token", "capacity", "port"] as const;

/** Settings that mean the same as for a node. */
export const nodeSettings = ["host", "allowHosts", "trustedProxies", "log", "logLevel"] as const;

/** Settings of the interfaces that an edge node serves only with the token. */
export const trustedSettings = ["public", "readToken", "s3Domains", "siteDomains"] as const;

const publicKeys = [...ownSettings, ...nodeSettings];
const keys = [...publicKeys, ...trustedSettings];

/** The settings of an edge node. */
export type EdgeConfig = ConfigOf<typeof keys[number]>;

/** Refuses the flags that this edge node would ignore. @throws {SkyringError} bad_setting */
export function edgeConfigOf(config: Config): EdgeConfig {
  const own = onlySettings(config, { keys, program: "an edge node" });
  if (own.token === undefined) {
    onlySettings(config, { keys: publicKeys, program: "an edge node without --token" });
  }
  return own;
}
