// Pebble, the ACME test server of Let's Encrypt, with a DNS server that resolves every name to one
// host. Both run on a lab host, which has no route to a real CA.

import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "../e2e/until.ts";
import type { LabHost } from "./lab_host.ts";

/** A running CA. Each start creates a new root, and forgets all accounts. */
export interface Pebble {
  /** The path of the root certificate that verifies the certificates that Pebble issues. */
  readonly rootFile: string;
  /** The number of certificates that Pebble has issued. */
  issued(): number;
  /** The number of accounts that clients have registered. */
  accounts(): number;
  stop(): Promise<void>;
}

/**
 * Creates the TLS certificate for Pebble's own API.
 * @returns the environment variables that make Skyring use Pebble as its CA
 */
export async function preparePebble(host: LabHost): Promise<string> {
  const { code, text } = await host.run(
    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble " +
      "-keyout api.key -out api.pem -addext basicConstraints=critical,CA:FALSE " +
      `-addext subjectAltName=IP:${host.address}`,
  );
  assert.equal(code, 0, text);
  return `NODE_EXTRA_CA_CERTS=${join(host.home, "api.pem")} ` +
    `SKYRING_ACME_DIRECTORY=https://${host.address}:14000/dir`;
}

/** Starts the CA. For all programs on `host`, every name then resolves to `server`. */
export async function startPebble(
  host: LabHost,
  { server, validSeconds }: { readonly server: LabHost; readonly validSeconds: number },
): Promise<Pebble> {
  const pebble = {
    listenAddress: `${host.address}:14000`,
    managementListenAddress: `${host.address}:15000`,
    certificate: "api.pem",
    privateKey: "api.key",
    httpPort: 80,
    tlsPort: 443,
    certificateValidityPeriod: validSeconds,
  };
  await Deno.writeTextFile(join(host.home, "pebble.json"), JSON.stringify({ pebble }));
  const dns = host.start(
    `pebble-challtestsrv -dns01 127.0.0.1:53 -defaultIPv4 ${server.address} -defaultIPv6 '' ` +
      "-http01 '' -https01 '' -tlsalpn01 ''",
  );
  await until("DNS", async () => (await host.run("getent hosts any.example")).code === 0);
  const ca = host.start(
    "PEBBLE_VA_NOSLEEP=1 PEBBLE_AUTHZREUSE=0 pebble -strict -config pebble.json -dnsserver 127.0.0.1:53",
  );
  const fetchRoot = `curl -fs --cacert api.pem -o root.pem https://${host.address}:15000/roots/0`;
  await until("Pebble", async () => (await host.run(fetchRoot)).code === 0, { detail: ca.output });
  return {
    rootFile: join(host.home, "root.pem"),
    issued: () => ca.output().split("Issued certificate serial").length - 1,
    accounts: () => ca.output().split("accounts in memory").length - 1,
    stop: async () => void await Promise.all([ca.stop(), dns.stop()]),
  };
}
