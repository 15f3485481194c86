// Some hosts at a distance from each other, and an S3 store on them. The test acts as a client at
// a host's own site: its requests do not cross the emulated connections.

import assert from "node:assert/strict";
import { signedHeaders } from "../../server/transfer/s3/signed_headers.ts";
import type { NodeChild, Program } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { Lab } from "./lab.ts";
import type { LabHost } from "./lab_host.ts";
import { formPool, labSecret } from "./lab_pool.ts";

/**
 * The network topology. With "three sites", all hosts are far apart. With "office", hosts 0 and 1
 * share a LAN, and host 2 is on a remote home connection.
 */
export type Layout = "three sites" | "office";

/** The round-trip time between two sites, unless a test changes their connections. */
export const siteRoundTripMs = 100;
/** The store's S3 key, in the only format that Garage accepts. */
export const siteKey = { id: `GK${"ab".repeat(12)}`, secret: "cd".repeat(32) } as const;

/** Hosts on an emulated network. A home connection has 10 Mbit/s, and others 100 Mbit/s. */
export class Sites implements AsyncDisposable {
  readonly lab = new Lab();
  readonly hosts: LabHost[] = [];
  readonly nodes: NodeChild[] = [];
  readonly layout: Layout;

  private constructor(layout: Layout) {
    this.layout = layout;
  }

  /**
   * Creates the hosts, runs `start` to put a store on their port 8080, and adds the bucket `lab`.
   */
  static async open(
    layout: Layout,
    start: (sites: Sites) => Promise<void> = startSkyring,
    hosts = 3,
  ): Promise<Sites> {
    const sites = new Sites(layout);
    try {
      for (const name of "abcdefgh".slice(0, hosts)) sites.hosts.push(await sites.lab.host(name));
      const mbit = layout === "office" ? 10 : 100;
      for (const host of sites.#distant) await host.shape({ upMbit: mbit, downMbit: mbit });
      await sites.setRoundTrip(siteRoundTripMs);
      await start(sites);
      await until("the bucket", () => sites.s3("PUT", "").then(() => true, () => false));
      return sites;
    } catch (error) {
      await sites[Symbol.asyncDispose]();
      throw error;
    }
  }

  host(index: number): LabHost {
    return this.hosts[index] ?? assert.fail(`There is no host ${index}`);
  }

  node(index: number): NodeChild {
    return this.nodes[index] ?? assert.fail(`There is no node ${index}`);
  }

  zoneOf(host: LabHost): string {
    return this.#distant.includes(host) ? host.name : "office";
  }

  async setRoundTrip(ms: number): Promise<void> {
    const delayMs = ms / (this.layout === "office" ? 2 : 4);
    for (const host of this.#distant) await host.shape({ delayMs });
  }

  /**
   * Sends one S3 request to host number `at`, without retries. `target` is the part of the URL
   * after the bucket name. Its query string is signed as given, so it must be in SigV4 canonical
   * form.
   * @throws unless the request succeeds
   */
  async s3(
    method: string,
    target: string,
    { body = "", at = 0 }: { body?: string | Uint8Array<ArrayBuffer>; at?: number } = {},
  ): Promise<{ readonly text: string; readonly headers: Headers }> {
    const url = new URL(`http://${this.host(at).reachedAt}:8080/lab${target}`);
    const headers = signedHeaders(
      { ...siteKey, origin: url.origin, region: "us-east-1" },
      { method, path: url.pathname, search: url.search.slice(1), body, more: {}, now: Date.now() },
    );
    const signal = AbortSignal.timeout(600_000);
    const response = await fetch(url, { method, headers, signal, ...body !== "" && { body } });
    const text = await response.text();
    assert.ok(response.ok, `${method} ${target}: ${response.status} ${text}`);
    return { text, headers: response.headers };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.lab[Symbol.asyncDispose]();
  }

  get #distant(): readonly LabHost[] {
    return this.layout === "office" ? this.hosts.slice(2) : this.hosts;
  }
}

/** Flags for a node that accepts `siteKey` and cannot discover other sites by multicast. */
export const siteFlags = [
  labSecret,
  "--no-mdns",
  `--access-key=${siteKey.id}`,
  `--secret-key=${siteKey.secret}`,
] as const;

/** Forms a pool with one node on each host, optionally from another release's program. */
export async function startSkyring(sites: Sites, program?: Program): Promise<void> {
  for (const host of sites.hosts) {
    const node = host.node([...siteFlags, `--zone=${sites.zoneOf(host)}`]);
    node.program = program ?? node.program;
    sites.nodes.push(node);
  }
  await formPool(sites.nodes, `http://${sites.host(0).address}:8080`);
}
