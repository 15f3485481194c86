// The flags of a node in `--help`, in groups.

import { helpRows } from "./help_layout.ts";
import { type SettingKey, settingTable } from "./setting_table.ts";

// deno-fmt-ignore
const groups: Readonly<Record<string, readonly SettingKey[]>> = {
  "Common flags": ["data", "capacity", "host", "port", "join", "name"],
  "Pool and storage": [
    "group", "zone", "replicas", "graceMs", "awayMs", "keepMs", "keepVersionsMs", "versionsShare",
    "repairRate", "backupFolder", "staleReads",
  ],
  "Secrets and access": [
    "secrets", "secretFile", "token", "tokenFile", "readToken", "public", "control", "lockMsMax",
    "allowDespiteLock",
  ],
  "Network and proxies": [
    "advertise", "allowHosts", "trustedProxies", "proxyProtocol", "p2pPort", "blockPort", "noMdns",
    "noRelay",
  ],
  "HTTPS": [
    "httpsLan", "https", "httpsPort", "redirectPort", "acmeEmail", "acmeDirectory", "tlsCert",
    "tlsKey",
  ],
  "S3 and websites": ["accessKey", "secretKey", "buckets", "s3Domains", "siteDomains"],
  "Line protocol": ["linePort", "lineHost", "noLineAuth", "lineAuth"],
  "Logs and alerts": ["log", "logLevel", "notify", "notifyDaily"],
  "Recovery": ["renew", "newPool"],
};

/** The help of the flag that only `node` has. It is no setting. */
export const temporaryHelp: string = `For tests:\n${
  helpRows({ "--temporary": "run an empty, isolated pool, and erase it at the end" })
}`;

/** The help text of all settings. Those that have no group come last. */
export function settingsHelp(): string {
  const grouped = Object.values(groups).flat();
  const others = (Object.keys(settingTable) as SettingKey[]).filter((key) =>
    !grouped.includes(key)
  );
  return Object.entries({ ...groups, "Other flags": others }).map(([heading, keys]) => {
    const rows = keys.map((key) => {
      const { flag, takes, help } = settingTable[key];
      return [takes === "switch" ? `--${flag}` : `--${flag} ${takes}`, help] as const;
    });
    return `${heading}:\n${helpRows(Object.fromEntries(rows))}`;
  }).join("\n\n");
}
