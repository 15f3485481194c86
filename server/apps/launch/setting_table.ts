// Every setting of a node: its flag, its value, what is allowed, its default. The flag gives the
// environment variable and the key in skyring.json: `p2p-port` is SKYRING_P2P_PORT and "p2p-port".
// Only config.ts reads this table.

import { isIP } from "node:net";
import { isAbsolute, resolve } from "node:path";
import { readAddressRange } from "../../platform/net/addresses/address_ranges.ts";
import { groupDefault, MiB, replicasDefault, replicasMax } from "../../../shared/base/limits.ts";
import {
  durationDoubt,
  durationExamples,
  parseDuration,
  parseRate,
  parseSize,
  rateDoubt,
  sizeDoubt,
  sizeExamples,
} from "../../../shared/base/units.ts";
import {
  chosenIdRule,
  chosenSecretRule,
  isChosenId,
  isChosenSecret,
} from "../../../shared/files/buckets/key_forms.ts";
import { publicLevels } from "../../../shared/files/buckets/policy.ts";
import { labelBytesMax, labelRule, readLabel } from "../../../shared/names/node_name.ts";
import { isNewBucketName, newBucketRule } from "../../../shared/names/bucket_name.ts";
import {
  itemsOf,
  readBoolean,
  readOrigin,
  readPort,
  readWhole,
} from "../../platform/program/typed_values.ts";
import { capacityDefaultBytes } from "../../../shared/base/disk_limits.ts";

/** One setting. `read` returns undefined for a value that is not allowed. */
export interface Setting<T> {
  readonly flag: string;
  /** Placeholder in the help text. A switch takes no value on the command line. */
  readonly takes: string | "switch";
  readonly allowed: string;
  readonly help: string;
  /** Gets the text without spaces and quotes around it. A FILE or DIR is absolute by then. */
  readonly read: (text: string) => T | undefined;
  /** Why a text was not read, where that says more than `allowed`. */
  readonly doubt?: (text: string) => string | undefined;
  /** No message shows it, and quotes are part of it. */
  readonly isSecret?: true;
  readonly fallback: T;
}

function setting<T>(
  flag: string,
  takes: string,
  rest: Omit<Setting<T>, "flag" | "takes">,
): Setting<T> {
  return { flag, takes, ...rest };
}

/** A setting without a default. */
function optional<T>(
  flag: string,
  takes: string,
  rest: Omit<Setting<T>, "flag" | "takes" | "fallback">,
): Setting<T | undefined> {
  return { flag, takes, ...rest, fallback: undefined };
}

function label(flag: string, help: string): Setting<string | undefined> {
  return optional<string>(flag, "NAME", {
    allowed: labelRule,
    help,
    read: readLabel,
  });
}

/** A path may contain commas and equals signs, so an item ends only after a size. */
function readDiskCapacities(text: string): ReadonlyMap<string, number> | undefined {
  const items = [...text.matchAll(/\s*(.+?)=(\d[\d.]* ?[a-z]*)\s*(?:,|$)/giy)];
  const capacities = new Map<string, number>();
  for (const [, folder = "", size = ""] of items) {
    const bytes = within(parseSize(size), MiB);
    if (bytes === undefined || !isAbsolute(folder)) return undefined;
    capacities.set(resolve(folder), bytes);
  }
  return items.map(([item]) => item).join("") === text ? capacities : undefined;
}

/** The group is part of the names of protocols, which are ASCII. */
const groupSetting = setting<string>("group", "NAME", {
  allowed: `1 to ${labelBytesMax} characters (A-Z, a-z, 0-9, '.', '_' or '-'), with a letter ` +
    "or digit at both ends",
  help: `name of the pool to create or join (default ${groupDefault})`,
  read: (text) => /^[\w.-]+$/.test(text) ? readLabel(text) : undefined,
  fallback: groupDefault,
});

function port(flag: string, help: string): Setting<number | undefined> {
  return optional<number>(flag, "PORT", {
    allowed: "0 (any free port) to 65535",
    help,
    read: readPort,
  });
}

/** Defines a port setting that has the same value for all nodes that one command starts. */
function publicPort(
  flag: string,
  { help, fallback }: { readonly help: string; readonly fallback: number },
): Setting<number> {
  return setting<number>(flag, "NUMBER", {
    allowed: "1 to 65535",
    help: `${help} (default ${fallback})`,
    read: (text) => within(readPort(text), 1),
    fallback,
  });
}

/** Accepts a DNS name or a pasted URL, and returns the name in lower-case ASCII. */
function readPublicName(text: string): string | undefined {
  const url = `https://${text.replace(/^https?:\/\//i, "")}`;
  const name = /^https:\/\/((?:[a-z0-9-]{1,63}\.)+[a-z][a-z0-9-]+)\.?\/$/;
  return URL.canParse(url) ? name.exec(new URL(url).href)?.[1] : undefined;
}

function host(flag: string, help: string): Setting<string> {
  return setting<string>(flag, "ADDRESS", {
    allowed: "an IP address or a host name",
    help,
    read: readHost,
    doubt: (text) =>
      /:\d+\/?$/.test(text)
        ? `give only the address, and set the port with --${flag.replace("host", "port")}`
        : undefined,
    fallback: "127.0.0.1",
  });
}

function file(flag: string, help: string): Setting<string | undefined> {
  return optional<string>(flag, "FILE", {
    allowed: "a path",
    help,
    read: (path) => path,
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
    doubt: durationDoubt,
    fallback: range.fallback,
  });
}

function within(value: number | undefined, min: number): number | undefined {
  return value !== undefined && value >= min ? value : undefined;
}

function toggle(flag: string, help: string): Setting<boolean> {
  return setting<boolean>(flag, "switch", {
    allowed: "true, false, yes, no, on, off, 1 or 0",
    help,
    read: readBoolean,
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
    read: (text) =>
      choices.find((choice) => choice === text.toLowerCase().replace(/^warning$/, "warn")),
    fallback: choices[0],
  });
}

function list(
  flag: string,
  rest: {
    readonly help: string;
    readonly allowed: string;
    readonly readItem: (text: string) => string | undefined;
  },
): Setting<readonly string[]> {
  const read = (text: string) => {
    const items = itemsOf(text).map(rest.readItem);
    return items.every((item) => item !== undefined) ? items : undefined;
  };
  return setting<readonly string[]>(flag, "LIST", {
    allowed: rest.allowed,
    help: rest.help,
    read,
    fallback: [],
  });
}

/** A multiaddr, a URL without a path, or `host:port`. A host alone leaves the port open. */
function readAddress(text: string): string | undefined {
  if (/^(?:https?:\/\/[^\s/?]+\/?|\/(?:ip4|ip6|dns4?|dns6)\/\S+)$/.test(text)) return text;
  return /^(?:[a-z]+:\/\/[^/]+|[^/]+:\d+)\/?(?:\?.*)?$/i.test(text) ? readOrigin(text) : undefined;
}

function readJoined(text: string): string | undefined {
  return /^(?:sky1[a-z0-9]+|\/dnsaddr\/\S+)$/i.test(text) ? text : readAddress(text);
}

/** A host name, also from a URL: HTTP accepts it on every port. */
function readHostName(text: string): string | undefined {
  const origin = readOrigin(text);
  return readHost(text) ?? (origin && readHost(new URL(origin).hostname));
}

/** Strangers see proofs made with a secret or token, and could guess a shorter one from them. */
const secretCharactersMin = 16;

/** One secret, or `new,old` during a change; newest first. The old one may be shorter. */
const secretSetting = optional<readonly string[]>("secret", "TEXT", {
  allowed: `${secretCharactersMin} to 256 characters without commas or spaces, for each secret`,
  help: "the pool secret (default: generated); to rotate it, pass NEW,OLD",
  read: (text) => {
    const parts = text.split(",").map((part) => part.trim());
    const isStrong = (parts[0] ?? "").length >= secretCharactersMin;
    return parts.length <= 2 && isStrong && parts.every(isPrintable) ? parts : undefined;
  },
  isSecret: true,
});

const tokenSetting = optional<string>("token", "TEXT", {
  allowed: `${secretCharactersMin} to 256 characters without commas or spaces`,
  help: "admin token (default: generated)",
  read: (text) => text.length >= secretCharactersMin && isPrintable(text) ? text : undefined,
  isSecret: true,
});

const readTokenSetting: Setting<string | undefined> = {
  ...tokenSetting,
  flag: "read-token",
  help: "additional read-only token",
};

const notifySetting = optional<string>("notify", "URL", {
  allowed: "a URL that begins with http:// or https://",
  help: "reports new and resolved problems to ntfy, Slack or any webhook",
  read: (text) => /^https?:\/\/\S+$/i.test(text) && URL.canParse(text) ? text : undefined,
  isSecret: true,
});

function domains(flag: string, help: string): Setting<readonly string[]> {
  return list(flag, {
    help,
    allowed: "host names separated by commas",
    readItem: (text) => readHostName(text)?.toLowerCase(),
  });
}

function readBucket(text: string): string | undefined {
  const [name = "", level = "none", more] = text.split(":");
  const isKnown = more === undefined && publicLevels.some((one) => one === level);
  return isKnown && isNewBucketName(name) ? text : undefined;
}

function isPrintable(text: string): boolean {
  return /^[!-+\--~]{1,256}$/.test(text);
}

/** All settings by their key in Config, in the order of the help text. */
export const settingTable = {
  name: label("name", "node name (default: the name of this machine)"),
  group: groupSetting,
  secrets: secretSetting,
  secretFile: file("secret-file", "file containing the pool secret"),
  token: tokenSetting,
  tokenFile: file("token-file", "file containing the admin token"),
  readToken: readTokenSetting,
  notify: notifySetting,
  notifyDaily: toggle("notify-daily", "also sends a summary every day at 8:00 local time"),
  host: host("host", "address to listen on (default 127.0.0.1: this machine only)"),
  port: port("port", "port for HTTP and libp2p WebSockets (default 8080 or the next free one)"),
  p2pPort: port("p2p-port", "port for libp2p over TCP (default 10090 or the next free one)"),
  blockPort: port("block-port", "port for TLS block transfers between nodes (default: any)"),
  linePort: port("line-port", "port for the line protocol (default off)"),
  lineHost: host("line-host", "address for the line protocol (default 127.0.0.1)"),
  noLineAuth: toggle(
    "no-line-auth",
    "let every local user read and change files on the line port, without a token",
  ),
  lineAuth: toggle("line-auth", "require the token on the line port even with --no-line-auth"),
  join: list("join", {
    help: "nodes to join: URLs, multiaddrs or invitations, separated by commas",
    allowed: "host:port, URLs (http://...), multiaddrs (/ip4/...) or invitations (sky1...)",
    readItem: readJoined,
  }),
  data: {
    ...file(
      "data",
      "data folder; repeat per disk (default: data/NAME with --name, otherwise data/node-N)",
    ),
    takes: "DIR",
  },
  backupFolder: {
    ...file("backup-folder", "folder in which the dashboard may create backups (default none)"),
    takes: "DIR",
  },
  capacity: setting<number>("capacity", "SIZE", {
    allowed: `${sizeExamples}, at least ${MiB}`,
    help: "space for blocks in use; the data folder can grow larger " +
      "(default 80% of the free space; 10GiB on loopback)",
    read: (text) => within(parseSize(text), MiB),
    doubt: sizeDoubt,
    fallback: capacityDefaultBytes,
  }),
  diskCapacities: setting<ReadonlyMap<string, number>>("disk-capacity", "LIST", {
    allowed: "FOLDER=SIZE with the folder's full path, separated by commas, as in /mnt/b=4TB",
    help: "capacity of single data folders, in place of --capacity: /mnt/b=4TB,/mnt/c=2TB",
    read: readDiskCapacities,
    fallback: new Map(),
  }),
  replicas: setting<number>("replicas", "N", {
    allowed: `1 to ${replicasMax}`,
    help: `copies of each block (default ${replicasDefault})`,
    read: (text) => readWhole(text, { min: 1, max: replicasMax }),
    fallback: replicasDefault,
  }),
  zone: label("zone", "failure domain (default: this machine)"),
  graceMs: optional<number>("grace", "TIME", {
    allowed: `${durationExamples}, at least 1s`,
    help: "time until an offline node is removed (default 10m; 30s if all nodes share a machine; " +
      "7d in a pool of three machines)",
    read: (text) => within(parseDuration(text), 1_000),
    doubt: durationDoubt,
  }),
  awayMs: duration("away", "time until a cleanly stopped node is removed (default 7d)", {
    minMs: 1_000,
    fallback: 7 * 86_400_000,
  }),
  keepMs: duration("keep", "time until unused blocks are deleted (default 24h)", {
    minMs: 0,
    fallback: 86_400_000,
  }),
  keepVersionsMs: duration(
    "keep-versions",
    "retention of overwritten and deleted files (default 30d; at most 30d in the trash)",
    {
      minMs: 0,
      fallback: 30 * 86_400_000,
    },
  ),
  lockMsMax: duration("lock-max", "maximum object lock retention (default 3653d, ten years)", {
    minMs: 0,
    fallback: 3_653 * 86_400_000,
  }),
  allowDespiteLock: toggle(
    "allow-despite-lock",
    "allow invitations and forced operations even if a bucket has object lock",
  ),
  versionsShare: optional<number>("versions-share", "PERCENT", {
    allowed: "0 to 100 percent, as a whole number",
    help: "purges earlier versions and trash early if they exceed this share of the pool, or if " +
      "it is nearly full (default off)",
    read: (text) => {
      const percent = readWhole(text.replace(/\s*%$/, ""), { min: 0, max: 100 });
      return percent === undefined ? undefined : percent / 100;
    },
  }),
  repairRate: optional<number>("repair-rate", "SIZE", {
    allowed: "a rate such as 10MB/s or 100Mbit/s, at least 64KiB/s",
    help: "repair bandwidth limit (default unlimited)",
    read: (text) => within(parseRate(text), 2 ** 16),
    doubt: rateDoubt,
  }),
  allowHosts: list("allow-host", {
    help: "extra host names accepted for HTTP",
    allowed: "host names separated by commas",
    readItem: readHostName,
  }),
  trustedProxies: list("trusted-proxy", {
    help: "remote proxies whose X-Forwarded-For is trusted; with --https, they may use plain HTTP",
    allowed: "IP addresses or ranges such as 172.17.0.0/16, separated by commas",
    readItem: readAddressRange,
  }),
  proxyProtocol: list("proxy-protocol", {
    help: "TCP proxies and tunnels that must send a PROXY protocol header",
    allowed: "IP addresses or ranges such as 127.0.0.1, separated by commas",
    readItem: readAddressRange,
  }),
  advertise: list("advertise", {
    help: "URLs or multiaddrs at which others reach this node",
    allowed: "URLs (http://...) without a path, or multiaddrs (/ip4/...), separated by commas",
    readItem: readAddress,
  }),
  public: toggle("public", "allow reading by CID without a token"),
  staleReads: toggle(
    "stale-reads",
    "without a quorum, serve the last known version of a file instead of an error",
  ),
  accessKey: optional<string>("access-key", "ID", {
    allowed: chosenIdRule,
    help: "ID of an S3 key with full access (default: MINIO_ROOT_USER, if set)",
    read: (text) => isChosenId(text) ? text : undefined,
  }),
  secretKey: optional<string>("secret-key", "TEXT", {
    allowed: chosenSecretRule,
    help: "secret of the S3 key (default: MINIO_ROOT_PASSWORD, if set)",
    read: (text) => isChosenSecret(text) ? text : undefined,
    isSecret: true,
  }),
  buckets: list("buckets", {
    help: "buckets to create if they are missing, as in media:download,backups",
    allowed: `NAME or NAME:${publicLevels.join("|")}, where a name is ${newBucketRule}`,
    readItem: readBucket,
  }),
  s3Domains: domains("s3-domain", "domain for virtual-hosted S3 requests: BUCKET.DOMAIN"),
  siteDomains: domains("site-domain", "domain under which buckets are served as websites"),
  control: oneOf(
    "control",
    ["any", "self"],
    "who may stop, restart, configure, resize or remove this node",
  ),
  noMdns: toggle("no-mdns", "do not use mDNS to find nodes or answer the pool's name"),
  noRelay: toggle("no-relay", "do not relay traffic between nodes, e.g. on a metered link"),
  renew: toggle(
    "renew",
    "rebuild a damaged or lost database from its readable parts or from other nodes",
  ),
  newPool: toggle(
    "new-pool",
    "start a new pool from the data folder's readable metadata if the old pool is gone",
  ),
  stayDown: toggle(
    "stay-down",
    "after stop, kill or leave, idle instead of exiting (for auto-restarted containers)",
  ),
  edge: toggle("edge", "run as an in-memory cache; see `deno task edge`"),
  log: oneOf("log", ["text", "json"], "log format"),
  logLevel: oneOf(
    "log-level",
    ["info", "debug", "warn", "error"],
    "minimum log level; if set, a terminal shows the log instead of status messages",
  ),
  config: file("config", "settings file (default skyring.json)"),
  https: {
    ...list("https", {
      help: "public host names to serve over HTTPS, with a certificate from Let's Encrypt",
      allowed:
        "public host names such as files.example.org, without a port or wildcard; for a local " +
        "network, use --https-lan",
      readItem: readPublicName,
    }),
    takes: "NAMES",
  },
  httpsLan: toggle("https-lan", "also serve HTTPS on --port, with a certificate from the pool CA"),
  httpsPort: publicPort("https-port", { help: "HTTPS port of --https", fallback: 443 }),
  redirectPort: publicPort("redirect-port", {
    help: "port of --https for redirects and ACME challenges",
    fallback: 80,
  }),
  acmeDirectory: setting<string>("acme-directory", "URL", {
    allowed: "a URL that begins with https://",
    help: "ACME directory of another CA for --https",
    read: (text) => /^https:\/\/\S+$/.test(text) && URL.canParse(text) ? text : undefined,
    fallback: "https://acme-v02.api.letsencrypt.org/directory",
  }),
  acmeEmail: optional<string>("acme-email", "ADDRESS", {
    allowed: "an email address",
    help: "contact address for the ACME account",
    read: (text) => /^[^\s@,]+@[^\s@,]+$/.test(text) ? text : undefined,
  }),
  tlsCert: file("tls-cert", "certificate chain (PEM) for HTTPS"),
  tlsKey: file("tls-key", "private key (PEM) for HTTPS"),
} as const satisfies Readonly<Record<string, Setting<unknown>>>;

export type SettingKey = keyof typeof settingTable;

/** Environment variable of a setting. */
export function environmentName(flag: string): string {
  return `SKYRING_${flag.toUpperCase().replaceAll("-", "_")}`;
}

/** A host name or an IP address; IPv6 may be in brackets. */
function readHost(text: string): string | undefined {
  const hostPattern = /^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/;
  const bare = text.replace(/^\[(.*:.*)\]$/, "$1");
  return isIP(bare) !== 0 || hostPattern.test(bare) ? bare : undefined;
}
