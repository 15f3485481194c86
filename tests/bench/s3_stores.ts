// The stores that the bench compares over S3, each started as its makers advise for a small group:
// three nodes of Skyring, four processes of MinIO (two parts of data, two of parity), and three
// nodes of Garage. All sync what they write. Other forms serve single rows.

import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { freeBasePort, freePort, gatewayPortOf } from "../e2e/free_port.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { lastRelease, programOf, type Release, releases, succeed } from "../release/releases.ts";
import { formGarage } from "./garage_cluster.ts";
import { checkout } from "./node_fleet.ts";
import { cpuSecondsOf, familyOf, peakBytesOf } from "./process_meter.ts";
import { areInstalled, type RivalProcess, startRival, untilReady } from "./rival_process.ts";
import { connectS3, type S3Door } from "./s3_client.ts";

export type StoreName = keyof typeof starters;

/** A store that has taken its first write, in the bucket `bench`. */
export interface S3Store {
  readonly name: string;
  readonly door: S3Door;
  /** Skyring's gateway. */
  readonly gateway?: S3Door;
  /** From the start of its first process to that write. */
  readonly startSeconds: number;
  /** The processes that were started for it, without their children. */
  readonly processes: readonly RivalProcess[];
  /** Processor time of all its processes so far. */
  cpuSeconds(): number;
  /** The most memory that one of its processes has had. */
  peakBytes(): number;
  /** Stops it, and deletes its data. */
  stop(): Promise<void>;
}

interface Site {
  readonly folder: string;
  readonly disks: readonly string[];
  readonly key: Omit<S3Door, "port">;
  readonly start: (command: readonly string[], env?: Record<string, string>) => void;
}

/** The ports of a store that has all its members. */
type Ports = Promise<
  { readonly port: number; readonly gateway?: number; readonly certificate?: string }
>;

const starters = {
  "Skyring": (site: Site) => startSkyring(site, { nodes: 3 }),
  "last release": (site: Site) => startRelease(site, lastRelease),
  "release before": (site: Site) => startRelease(site, releases[releases.length - 2]),
  "Skyring, six nodes": (site: Site) => startSkyring(site, { nodes: 6, code: [4, "bench/coded"] }),
  "Skyring 2+2": (site: Site) => startSkyring(site, { nodes: 4, code: [2, "bench"] }),
  "MinIO": (site: Site) => startMinio(site, { hasTls: false }),
  "MinIO with TLS": (site: Site) => startMinio(site, { hasTls: true }),
  "MinIO 4+2": (site: Site) => startMinio(site, { hasTls: false, processes: 6 }),
  "MinIO alone": (site: Site) => startMinio(site, { hasTls: false, processes: 1 }),
  "MinIO alone with TLS": (site: Site) => startMinio(site, { hasTls: true, processes: 1 }),
  "Garage": startGarage,
} as const;
const capacityGiB = 40;

/** Whether a store can be started here. */
export function isInstalled(name: StoreName): Promise<boolean> {
  const rivals = ["minio", "garage"].filter((program) => name.toLowerCase().startsWith(program));
  return areInstalled("setpriv", ...rivals, ...name.endsWith("TLS") ? ["openssl"] : []);
}

/**
 * Starts an S3 store in a new folder under `below`. If `disks` is given, stores other than Skyring
 * keep their nodes' data in those directories.
 */
export async function startStore(
  name: StoreName,
  below: string,
  disks: readonly string[] = [],
): Promise<S3Store> {
  const folder = await Deno.makeTempDir({ dir: below, prefix: "store-" });
  // Garage takes only keys of this form.
  const key = {
    id: `GK${randomBytes(12).toString("hex")}`,
    secret: randomBytes(32).toString("hex"),
  };
  const processes: RivalProcess[] = [];
  const stop = async () => {
    await Promise.all(processes.map((process) => process.stop()));
    await Deno.remove(folder, { recursive: true });
  };
  const start: Site["start"] = (command, env = {}) => processes.push(startRival(command, { env }));
  try {
    const startMs = performance.now();
    const { port, gateway, certificate } = await starters[name]({ folder, disks, key, start });
    const door = { ...key, port, certificate };
    await untilReady(name, () => takesWrite(door));
    const startSeconds = (performance.now() - startMs) / 1_000;
    const pids = processes.flatMap(({ pid }) => familyOf(pid));
    const cpuSeconds = () => pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
    const peakBytes = () => Math.max(...pids.map(peakBytesOf));
    const more = gateway === undefined ? {} : { gateway: { ...key, port: gateway } };
    return { name, door, ...more, processes, startSeconds, cpuSeconds, peakBytes, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Whether a store creates the bucket `bench` and stores an object in it. */
export async function takesWrite(door: S3Door): Promise<boolean> {
  const body = { bytes: 65_536, pieces: [randomBytes(65_536)] };
  const put = async (call: { path: string; body?: typeof body }) => {
    using client = await connectS3(door);
    return await client.ask({ method: "PUT", ...call });
  };
  // An earlier attempt may have made the bucket.
  await succeeds(put({ path: "/bench" }));
  return await succeeds(put({ path: "/bench/first", body }));
}

function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(() => true, () => false);
}

async function startRelease(site: Site, release: Release): Ports {
  return await startSkyring(site, { nodes: 3, source: (await programOf(release)).checkout });
}

/** `code` gives one folder the code k+2. */
async function startSkyring(
  { folder, key, start }: Site,
  { nodes, code, source = checkout }: {
    readonly nodes: number;
    readonly source?: string;
    readonly code?: readonly [k: number, folder: string];
  },
): Ports {
  const port = freeBasePort(nodes);
  const gateway = gatewayPortOf(port);
  start([
    ...[Deno.execPath(), "run", "--quiet", "-A", join(source, "server/skyring_main.ts")],
    ...["cluster", "--nodes", `${nodes}`, "--base-port", `${port}`, "--gateway-port", `${gateway}`],
    ...["--capacity", `${capacityGiB}GiB`, "--no-mdns", "--group", `bench-${port}`],
  ], {
    SKYRING_HOME: folder,
    SKYRING_TOKEN: testToken,
    SKYRING_ACCESS_KEY: key.id,
    SKYRING_SECRET_KEY: key.secret,
  });
  // The first node takes writes alone, but those would have one copy.
  await untilReady("Skyring", async () => {
    const status = await fetchWithToken(`http://127.0.0.1:${port}/api/status`)
      .then((answer) => answer.json()).catch(() => undefined);
    return status?.roster?.members === nodes && status.ready === true;
  });
  if (code !== undefined) await setCode(`http://127.0.0.1:${port}`, code);
  return { port, gateway };
}

/** Gives a folder the code k+2. It retries, because a new pool may still be changing its voters. */
export function setCode(
  url: string,
  [need, folder]: readonly [k: number, folder: string],
): Promise<void> {
  return untilReady("the code", async () => {
    const answer = await fetchWithToken(`${url}/api/policies/${folder}?force=1`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ need, replicas: 3 }),
    });
    await answer.body?.cancel();
    return answer.ok;
  });
}

async function startMinio(
  { folder, disks, key, start }: Site,
  { hasTls, processes = 4 }: { hasTls: boolean; processes?: number },
): Ports {
  // In a container, MinIO waits for ever for members on loopback.
  const own = Deno.networkInterfaces()
    .find(({ family, address }) => family === "IPv4" && !address.startsWith("127."));
  const host = processes > 1 && existsSync("/.dockerenv") && own?.address || "127.0.0.1";
  const ports = Array.from({ length: processes }, freePort);
  const certificate = hasTls
    ? await makeCertificate(join(folder, ".minio/certs"), host)
    : undefined;
  const drives = processes === 1
    ? [join(folder, "drive")]
    : ports.map((port, at) =>
      `http${hasTls ? "s" : ""}://${host}:${port}${join(disks[at] ?? folder, `${port}`)}`
    );
  for (const port of ports) {
    const address = `${host === "127.0.0.1" ? host : ""}:${port}`;
    start(["minio", "server", "--address", address, ...drives], {
      HOME: folder,
      MINIO_ROOT_USER: key.id,
      MINIO_ROOT_PASSWORD: key.secret,
      // Else it refuses drives on the system's disk.
      MINIO_CI_CD: "1",
      ...processes > 1 && { MINIO_STORAGE_CLASS_STANDARD: "EC:2" },
      MINIO_UPDATE: "off",
      MINIO_BROWSER: "off",
      MINIO_CALLHOME_ENABLE: "off",
    });
  }
  return { port: ports[0] ?? 0, ...certificate && { certificate } };
}

/** Writes a self-signed `public.crt` and its `private.key`. @returns the certificate as PEM */
export async function makeCertificate(folder: string, host: string): Promise<string> {
  await Deno.mkdir(folder, { recursive: true });
  await succeed("openssl", [
    ..."req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bench".split(" "),
    ...["-addext", `subjectAltName=IP:127.0.0.1,IP:${host}`],
    ...["-addext", "basicConstraints=CA:FALSE", "-keyout", "private.key", "-out", "public.crt"],
  ], { cwd: folder });
  return await Deno.readTextFile(join(folder, "public.crt"));
}

async function startGarage({ folder, disks, key, start }: Site): Ports {
  const port = freePort();
  const nodes = ["a", "b", "c"].map((zone, at) => ({
    zone,
    folder: join(disks[at] ?? folder, zone),
    s3Address: `127.0.0.1:${at === 0 ? port : freePort()}`,
    rpcAddress: `127.0.0.1:${freePort()}`,
    start,
  }));
  await formGarage(nodes, key);
  return { port };
}
