// Every setting of a node: its flag, its value, what is allowed, its default. The flag gives the
// environment variable and the key in skyring.json: `p2p-port` is SKYRING_P2P_PORT and "p2p-port".
// Only config.ts reads this table.

import { isIP } from "node:net";
import { GiB, replicasDefault, replicasMax } from "../../../shared/base/limits.ts";
import {
  durationExamples,
  parseDuration,
  parseSize,
  sizeExamples,
} from "../../../shared/base/units.ts";

/** One setting. `read` returns undefined for a value that is not allowed. */
export interface Setting<T> {
  readonly flag: string;
  /** Placeholder in the help text. A switch takes no value on the command line. */
  readonly takes: string | "switch";
  readonly allowed: string;
  readonly help: string;
  readonly read: (text: string) => T | undefined;
  readonly fallback: T;
}

const portsMax = 65_535;
const labelPattern = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/;
const hostPattern = /^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/;

function setting<T>(
  flag: string,
  takes: string,
  rest: Omit<Setting<T>, "flag" | "takes">,
): Setting<T> {
  return { flag, takes, ...rest };
}

function label(flag: string, help: string): Setting<string | undefined> {
  const allowed = "1 to 63 letters, digits, '.', '_' or '-', with a letter or digit at both ends";
  const read = (text: string) => labelPattern.test(text) ? text : undefined;
  return setting<string | undefined>(flag, "NAME", { allowed, help, read, fallback: undefined });
}

function port(flag: string, help: string): Setting<number | undefined> {
  return setting<number | undefined>(flag, "PORT", {
    allowed: `0 (any free port) to ${portsMax}`,
    help,
    read: (text) => /^\d{1,5}$/.test(text) && Number(text) <= portsMax ? Number(text) : undefined,
    fallback: undefined,
  });
}

function host(flag: string, help: string): Setting<string> {
  return setting<string>(flag, "ADDRESS", {
    allowed: "an IP address or a host name",
    help,
    read: (text) => isIP(text) !== 0 || hostPattern.test(text) ? text : undefined,
    fallback: "127.0.0.1",
  });
}

function file(flag: string, help: string): Setting<string | undefined> {
  return setting<string | undefined>(flag, "FILE", {
    allowed: "a path",
    help,
    read: (text) => text === "" || text.includes("\0") ? undefined : text,
    fallback: undefined,
  });
}

function size(
  flag: string,
  help: string,
  range: { readonly min: number; readonly fallback: number | undefined },
): Setting<number | undefined> {
  return setting<number | undefined>(flag, "SIZE", {
    allowed: `${sizeExamples}, at least ${range.min}`,
    help,
    read: (text) => within(parseSize(text.replace(/\/s$/, "")), range.min),
    fallback: range.fallback,
  });
}

function duration(
  flag: string,
  help: string,
  range: { readonly minMs: number; readonly fallback: number },
): Setting<number> {
  return setting<number>(flag, "TIME", {
    allowed: `${durationExamples}, at least ${range.minMs / 1_000}s`,
    help,
    read: (text) => within(parseDuration(text), range.minMs),
    fallback: range.fallback,
  });
}

function within(value: number | undefined, min: number): number | undefined {
  return value !== undefined && value >= min ? value : undefined;
}

function toggle(flag: string, help: string): Setting<boolean> {
  return setting<boolean>(flag, "switch", {
    allowed: "true, false, 1, 0, on, off or no value",
    help,
    read: (text) => {
      if (["", "1", "true", "on"].includes(text)) return true;
      return ["0", "false", "off"].includes(text) ? false : undefined;
    },
    fallback: false,
  });
}

function oneOf<const T extends string>(
  flag: string,
  choices: readonly [T, ...T[]],
  help: string,
): Setting<T> {
  return setting<T>(flag, choices.join("|"), {
    allowed: choices.join(", "),
    help: `${help} (default ${choices[0]})`,
    read: (text) => choices.find((choice) => choice === text),
    fallback: choices[0],
  });
}

/** A comma-separated list; spaces around the items are dropped. */
function list(
  flag: string,
  rest: { readonly help: string; readonly allowed: string; readonly fits: RegExp },
): Setting<readonly string[]> {
  const read = (text: string) => {
    const items = text.split(",").map((item) => item.trim()).filter((item) => item !== "");
    return items.every((item) => rest.fits.test(item)) ? items : undefined;
  };
  return setting<readonly string[]>(flag, "LIST", {
    allowed: rest.allowed,
    help: rest.help,
    read,
    fallback: [],
  });
}

/** Strangers see proofs made with a secret or token, and could guess a shorter one from them. */
const secretCharactersMin = 16;

/** One secret, or `new,old` during a change; newest first. The old one may be shorter. */
const secretSetting = setting<readonly string[] | undefined>("secret", "TEXT", {
  allowed: `${secretCharactersMin} to 256 characters without commas or spaces, or new,old`,
  help: "group secret that peers on other machines must prove; new,old to change it",
  read: (text) => {
    const parts = text.split(",");
    const isStrong = (parts[0] ?? "").length >= secretCharactersMin;
    return parts.length <= 2 && isStrong && parts.every(isPrintable) ? parts : undefined;
  },
  fallback: undefined,
});

const tokenSetting = setting<string | undefined>("token", "TEXT", {
  allowed: `${secretCharactersMin} to 256 characters without commas or spaces`,
  help: `admin token, ${secretCharactersMin} characters or more (default: made at the first start)`,
  read: (text) => text.length >= secretCharactersMin && isPrintable(text) ? text : undefined,
  fallback: undefined,
});

const readTokenSetting: Setting<string | undefined> = {
  ...tokenSetting,
  flag: "read-token",
  help: `a second token that may only read, ${secretCharactersMin} characters or more`,
};

function isPrintable(text: string): boolean {
  return /^[!-+\--~]{1,256}$/.test(text);
}

/** All settings by their key in Config, in the order of the help text. */
export const settingTable = {
  name: label("name", "node name (default: the name of this machine)"),
  group: { ...label("group", "group of nodes that share storage"), fallback: "skyring" },
  secrets: secretSetting,
  secretFile: file("secret-file", "file that holds the group secret"),
  token: tokenSetting,
  tokenFile: file("token-file", "file that holds the admin token"),
  readToken: readTokenSetting,
  host: host("host", "address to listen on (default 127.0.0.1: this machine alone)"),
  port: port("port", "HTTP and libp2p over WebSockets (default 8080 or the next free one)"),
  p2pPort: port("p2p-port", "libp2p over TCP (default 10090 or the next free one)"),
  linePort: port("line-port", "line protocol (default off)"),
  lineHost: host("line-host", "address for the line protocol (default 127.0.0.1)"),
  lineAuth: toggle("line-auth", "the line protocol also needs AUTH on loopback"),
  join: list("join", {
    help: "nodes to join: URLs, multiaddrs or invite tokens, separated by commas",
    allowed: "URLs (http://...), multiaddrs (/ip4/...) or invite tokens (sky1...)",
    fits: /^(?:https?:\/\/[^\s/]+\/?|\/(?:ip4|ip6|dns4?|dns6|dnsaddr)\/\S+|sky1[a-z0-9]+)$/,
  }),
  data: file("data", "data folder (default data/<name>; without a name data/node-1, node-2 ...)"),
  capacity: size("capacity", "space for blocks; the node never uses more (default 10GiB)", {
    min: 2 ** 20,
    fallback: 10 * GiB,
  }),
  replicas: setting<number>("replicas", "N", {
    allowed: `1 to ${replicasMax}`,
    help: `copies of each block (default ${replicasDefault})`,
    read: (text) => /^[1-9]$/.test(text) && Number(text) <= replicasMax ? Number(text) : undefined,
    fallback: replicasDefault,
  }),
  zone: { ...label("zone", "failure domain (default: this machine)"), flag: "zone" },
  graceMs: setting<number | undefined>("grace", "TIME", {
    allowed: `${durationExamples}, at least 1s`,
    help: "time until a dead node is replaced (default 30s on one machine, 10m between machines)",
    read: (text) => within(parseDuration(text), 1_000),
    fallback: undefined,
  }),
  awayMs: duration("away", "time until a node that was stopped in order is replaced (default 7d)", {
    minMs: 1_000,
    fallback: 7 * 86_400_000,
  }),
  keepMs: duration("keep", "time until unused blocks are deleted (default 24h)", {
    minMs: 0,
    fallback: 86_400_000,
  }),
  keepVersionsMs: duration(
    "keep-versions",
    "time that replaced and deleted files can be restored (default 30d)",
    {
      minMs: 0,
      fallback: 30 * 86_400_000,
    },
  ),
  versionsShare: setting<number>("versions-share", "PERCENT", {
    allowed: "0 to 100, in percent",
    help: "space of the pool that replaced and deleted files may take (default 50)",
    read: (text) => {
      const percent = /^\d{1,3}%?$/.test(text) ? parseInt(text) : NaN;
      return percent <= 100 ? percent / 100 : undefined;
    },
    fallback: 0.5,
  }),
  repairRate: size("repair-rate", "bytes per second for repair (default unlimited)", {
    min: 2 ** 16,
    fallback: undefined,
  }),
  allowHosts: list("allow-host", {
    help: "other host names that HTTP accepts",
    allowed: "host names separated by commas",
    fits: hostPattern,
  }),
  advertise: list("advertise", {
    help: "URLs or multiaddrs at which others reach this node",
    allowed: "URLs (http://...) or multiaddrs (/ip4/...) separated by commas",
    fits: /^(?:https?:\/\/[^\s/]+\/?|\/(?:ip4|ip6|dns4?|dns6)\/\S+)$/,
  }),
  public: toggle("public", "anyone may read content by CID, without a token"),
  control: oneOf("control", ["any", "self"], "who may stop, resize or remove this node"),
  noMdns: toggle("no-mdns", "do not look for nodes on the local network"),
  renew: toggle(
    "renew",
    "if the database is damaged, start as a new node that gets its data from the others",
  ),
  edge: toggle("edge", "see `deno task edge`: one HTTP port, memory only, no vote"),
  log: oneOf("log", ["text", "json"], "form of log lines"),
  logLevel: oneOf("log-level", ["info", "debug", "warn", "error"], "lowest level that is logged"),
  config: file("config", "settings file (default skyring.json)"),
  tlsCert: file("tls-cert", "certificate chain (PEM) for HTTPS"),
  tlsKey: file("tls-key", "private key (PEM) for HTTPS"),
} as const satisfies Readonly<Record<string, Setting<unknown>>>;

export type SettingKey = keyof typeof settingTable;

/** Environment variable of a setting. */
export function environmentName(flag: string): string {
  return `SKYRING_${flag.toUpperCase().replaceAll("-", "_")}`;
}
