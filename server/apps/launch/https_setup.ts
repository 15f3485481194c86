// Turns --https and --https-lan into the HTTPS setup of a node or gateway.

import { join } from "node:path";
import { certificateNamesMax } from "../../../shared/api/certificate_answers.ts";
import { hostName } from "../../api/http/auth.ts";
import type { ManagedHttps } from "../../api/http/managed_https.ts";
import { ManagedCertificate } from "../../engine/access/https/managed_certificate.ts";
import { isPrivateName } from "../../engine/access/https/private_names.ts";
import { localUrl } from "../../platform/net/addresses/http_address.ts";
import { rankHosts } from "../../platform/net/addresses/lan_interfaces.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import type { Log } from "../../platform/work/log.ts";
import { type Config, httpsUrlOf, publicUrlOf } from "./config.ts";
import type { ConfigOf } from "./program_settings.ts";
import { diskNumberVariable } from "./disk_plan.ts";
import { isForPerson, tellPerson } from "./process_output.ts";
import { supervisedVariable } from "./supervisor.ts";

/** The settings that decide how a server gets and serves its certificates. */
export const httpsSettings = [
  "host",
  "allowHosts",
  "trustedProxies",
  "advertise",
  "https",
  "httpsLan",
  "httpsPort",
  "redirectPort",
  "acmeDirectory",
  "acmeEmail",
  "log",
  "logLevel",
] as const;

type HttpsConfig = ConfigOf<typeof httpsSettings[number]>;

/** The node or gateway that serves HTTPS. */
interface HttpsServer {
  readonly folder: string;
  /** The server's ordinary HTTP port. */
  readonly port: number;
  readonly ownsPublicPorts: boolean;
  readonly log: Log;
}

/**
 * Builds the HTTPS setup for --https or --https-lan; undefined if neither flag is set. The caller
 * must start the certificate's renewal.
 */
export function managedHttpsOf(config: HttpsConfig, server: HttpsServer): ManagedHttps | undefined {
  const publicUrl = httpsUrlOf(config);
  if (publicUrl === undefined && !config.httpsLan) return undefined;
  const certificate = createCertificate(config, { ...server, publicUrl, file: "https.json" });
  const lanCertificate = publicUrl !== undefined && config.httpsLan
    ? createCertificate(config, { ...server, publicUrl: undefined, file: "https-lan.json" })
    : undefined;
  const configuredPorts = publicUrl ? [config.httpsPort, config.redirectPort] : [];
  const ports = new Set(server.ownsPublicPorts ? configuredPorts : []);
  ports.delete(server.port);
  return {
    certificate,
    lanCertificate,
    publicUrl,
    publicPorts: [...ports],
    configuredPorts,
    publicHost: publicHostOf(config),
    trustedProxies: config.trustedProxies,
  };
}

/** Creates the certificate of --https or, without `publicUrl`, that of --https-lan. */
function createCertificate(
  config: HttpsConfig,
  { folder, port, ownsPublicPorts, log, publicUrl, file }: HttpsServer & {
    readonly publicUrl: string | undefined;
    /** The name of its copy in `folder`. */
    readonly file: string;
  },
): ManagedCertificate {
  // The pool's name is added to the configuration later, so the first certificate may lack it.
  const ownNames = configuredNames(config).filter((name) => !config.https.includes(name));
  const certificate = new ManagedCertificate({
    acme: publicUrl ? { directory: config.acmeDirectory, email: config.acmeEmail } : undefined,
    names: () => publicUrl ? config.https : lanNames(config),
    cachePath: join(folder, file),
    log,
    onReady(fingerprint) {
      const url = publicUrl ?? localUrl({ host: lanHost(config, ownNames), port, isSecure: true });
      if (!isForPerson(config)) return log.info("https_ready", { url, fingerprint });
      // Print from only one process, since the nodes of a cluster or of several disks share a
      // terminal.
      if (!ownsPublicPorts) return;
      tellPerson(`HTTPS is ready at ${url}`);
      if (fingerprint === undefined) return;
      tellPerson(
        "Each device must trust the pool CA; invitations show how. Send members its SHA-256 " +
          `fingerprint: ${fingerprint.replaceAll(":", " ")}`,
      );
    },
  });
  const skipped = publicUrl ? [] : ownNames.filter((name) => !isPrivateName(name));
  if (skipped.length > 0) {
    const why = "the pool CA signs only private addresses, and names such as nas.local or nas.lan";
    log.warn("certificate_omits_names", { names: skipped.join(), why });
  }
  return certificate;
}

/** The address on which the ports of --https listen; undefined for all addresses. */
export function publicHostOf({ settings, host }: HttpsConfig): string | undefined {
  const isHostSet = settings.some(({ flag, origin }) => flag === "host" && origin !== null);
  return isHostSet && host !== "0.0.0.0" ? host : undefined;
}

/** The flag with which a server serves HTTPS, if any. */
export function httpsModeOf(config: Config): "https" | "https-lan" | "tls-cert" | null {
  if (config.https.length > 0) return "https";
  if (config.httpsLan) return "https-lan";
  return config.tlsCert === undefined ? null : "tls-cert";
}

/**
 * Whether this node opens ports 80 and 443. In a cluster, the gateway opens them instead. With
 * several disks, only the first disk's node does.
 */
export function isPrimaryNode(): boolean {
  return Deno.env.get(supervisedVariable) !== "1" &&
    (Deno.env.get(diskNumberVariable) ?? "1") === "1";
}

/** The host name or address by which other devices are most likely to reach this server. */
function lanHost(config: HttpsConfig, ownNames: readonly string[]): string {
  if (!["0.0.0.0", "::"].includes(config.host)) return config.host;
  return [...ownNames, ...rankHosts(Deno.networkInterfaces().map(({ address }) => address))]
    .find((name) => isPrivateName(name) && !isLoopback(name)) ?? config.host;
}

function lanNames(config: HttpsConfig): readonly string[] {
  const machine = Deno.hostname().toLowerCase();
  const names = [
    ...configuredNames(config),
    "localhost",
    machine,
    `${machine.split(".")[0]}.local`,
    ...Deno.networkInterfaces().map(({ address }) => address).sort(),
  ];
  return [...new Set(names)].filter(isPrivateName).slice(0, certificateNamesMax);
}

function configuredNames(config: HttpsConfig): readonly string[] {
  const advertised = publicUrlOf(config);
  const allowed = config.allowHosts.map((name) => name.toLowerCase());
  return advertised === undefined ? allowed : [hostName(new URL(advertised).host), ...allowed];
}
