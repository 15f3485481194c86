// The folder, servers and commands of one group of rows. Disposing of a scene stops its servers.

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { v8Arguments } from "../../../server/apps/launch/permissions.ts";
import { freePort } from "../../e2e/free_port.ts";
import { fetchWithToken, testToken } from "../../http/token_fetch.ts";
import { measureCommand } from "../measured_command.ts";
import { type RivalProcess, startRival, untilReady } from "../rival_process.ts";
import type { S3Door } from "../s3_client.ts";
import { makeCertificate, startStore, type StoreName, takesWrite } from "../s3_stores.ts";
import type { BarePlan } from "./bare_store.ts";
import { loggingCollections } from "./counters.ts";
import type { Inputs } from "./inputs.ts";
import type { Row, Service } from "./row.ts";

/** Rows that share servers. Each row may rely on the work of those before it. */
export interface Group {
  /** The programs that must be on the PATH. */
  readonly needs: readonly string[];
  readonly rows: (scene: Scene) => AsyncIterable<Row>;
}

export interface HttpServer extends Service {
  readonly url: string;
}

/** A server that has the S3 bucket `bench`. */
export interface Store extends HttpServer {
  readonly door: S3Door;
}

interface SceneOptions {
  readonly command: string;
  readonly inputs: Inputs;
  readonly countsAllocations: boolean;
}

const bareStorePath = fileURLToPath(new URL("bare_store.ts", import.meta.url));
const passphrase = "a passphrase for the benchmark";
const commandMsMax = 900_000;

export class Scene implements AsyncDisposable {
  readonly #cleanup = new AsyncDisposableStack();
  readonly #folder: string;
  readonly #countsAllocations: boolean;
  /** The path of the installed `skyring`. */
  readonly command: string;
  readonly inputs: Inputs;
  /** The environment of commands and of the servers that start() runs. */
  readonly env: Record<string, string>;
  /** The peak memory of each command since the list was last emptied. */
  readonly peaksMib: number[] = [];

  constructor(folder: string, { command, inputs, countsAllocations }: SceneOptions) {
    this.#countsAllocations = countsAllocations;
    this.#folder = folder;
    this.command = command;
    this.inputs = inputs;
    this.#cleanup.defer(() => Deno.remove(folder, { recursive: true }));
    this.env = {
      DENO_NO_UPDATE_CHECK: "1",
      NO_PROXY: "127.0.0.1",
      SKYRING_HOME: this.path("home"),
      SKYRING_TOKEN: testToken,
      SKYRING_PASSPHRASE: passphrase,
      AWS_EC2_METADATA_DISABLED: "true",
      // rclone 1.60 fails whenever this variable has a value.
      AWS_CA_BUNDLE: "",
      RCLONE_CONFIG: "/dev/null",
      RESTIC_PASSWORD: passphrase,
      RESTIC_CACHE_DIR: this.path("restic-cache"),
    };
  }

  path(...names: string[]): string {
    return join(this.#folder, ...names);
  }

  /** Runs a command in the scene's folder, or in `cwd`. @returns its output */
  async run([program, ...args]: readonly string[], cwd = this.#folder): Promise<string> {
    const signal = AbortSignal.timeout(commandMsMax);
    const options = { args, cwd, env: this.env, signal, stdin: "null", stdout: "piped" } as const;
    const { output, peakMib } = await measureCommand(program, options);
    this.peaksMib.push(peakMib);
    return output;
  }

  /** Runs `skyring`, with the words of `line` and then `more` as arguments. */
  skyring(line: string, ...more: string[]): Promise<string> {
    return this.run([this.command, ...line.split(" "), ...more]);
  }

  /** The same for rclone. */
  rclone(line: string, ...more: string[]): Promise<string> {
    return this.run(["rclone", ...line.split(" "), ...more]);
  }

  /** Stops a process with the scene. */
  own(process: RivalProcess): RivalProcess {
    this.#cleanup.defer(process.stop);
    return process;
  }

  start(command: readonly string[]): RivalProcess {
    return this.own(startRival(command, { env: this.env }));
  }

  /** Starts a server on a free port, and waits until it serves `probe`. */
  async serve(commandFor: (port: number) => readonly string[], probe = "/"): Promise<HttpServer> {
    const port = freePort();
    const [url, processes] = [`http://127.0.0.1:${port}`, [this.start(commandFor(port))]];
    await untilReady(url, () => serves(url + probe));
    return { url, processes };
  }

  /** Starts a new pool, which `skyring` uses from then on. A single node keeps one copy. */
  async pool(
    { nodes = 1, hasTls = false, isTemporary = false, hasBucket = true } = {},
  ): Promise<Store> {
    const ports = Array.from({ length: nodes }, freePort);
    const url = `${hasTls ? "https" : "http"}://127.0.0.1:${ports[0]}`;
    const certificate = hasTls ? await makeCertificate(this.path("tls"), "127.0.0.1") : undefined;
    const door = { port: ports[0], id: "bench-key", secret: testToken, certificate };
    const flags = [
      ...["--token", testToken, "--access-key", door.id, "--secret-key", door.secret],
      ...["--capacity", "40GiB", "--replicas", `${Math.min(nodes, 3)}`, "--log-level", "error"],
      ...hasTls ? ["--tls-cert", this.path("tls/public.crt")] : [],
      ...hasTls ? ["--tls-key", this.path("tls/private.key")] : [],
    ];
    const processes: RivalProcess[] = [];
    const { gcLog, prefix } = this.#gcLogOf(ports[0]);
    for (const [at, port] of ports.entries()) {
      const place = isTemporary ? ["--temporary"] : [
        ...["--data", this.path(`node-${port}`), "--name", `node-${at}`, "--zone", `zone-${at}`],
        ...["--group", `bench-${ports[0]}`, "--secret", testToken, "--no-mdns", "--p2p-port", "0"],
        ...at > 0 ? ["--join", url] : [],
      ];
      const command = [...prefix, this.command, "node", "--port", `${port}`, ...place, ...flags];
      processes.push(this.own(startRival(command, { env: this.env, stderr: "inherit" })));
      if (at > 0) continue;
      await untilReady("Skyring", () => hasBucket ? takesWrite(door) : serves(`${url}/ready`));
    }
    if (nodes > 1) await untilReady("the pool", () => hasMembers(url, nodes));
    this.env.SKYRING_NODE = url;
    return { url, door, processes, gcLog };
  }

  /** Starts the bare Deno program that shows a row's floor. */
  async bareStore({ nodes = 1, need = 1, hasTls = false } = {}): Promise<Store> {
    const ports = Array.from({ length: nodes }, freePort);
    const plan: BarePlan = { folder: this.path(`bare-${ports[0]}`), ports, need, hasTls };
    const certificate = await makeCertificate(plan.folder, "127.0.0.1");
    const { gcLog, prefix } = this.#gcLogOf(ports[0]);
    const deno = [...prefix, Deno.execPath(), "run", "-qA", "--no-lock", ...v8Arguments()];
    const processes = ports.map((_, at) => {
      const command = [...deno, bareStorePath, JSON.stringify(plan), `${at}`];
      return this.own(startRival(command, { stderr: "inherit" }));
    });
    const door = { port: ports[0], id: "any", secret: "any", ...hasTls && { certificate } };
    await untilReady("the bare store", () => takesWrite(door));
    return { url: `${hasTls ? "https" : "http"}://127.0.0.1:${ports[0]}`, door, processes, gcLog };
  }

  #gcLogOf(port: number): Pick<Service, "gcLog"> & { readonly prefix: readonly string[] } {
    const gcLog = this.#countsAllocations ? this.path(`gc-${port}.log`) : undefined;
    return { gcLog, prefix: gcLog === undefined ? [] : loggingCollections(gcLog) };
  }

  /** Starts another S3 store, which rclone knows as `remote`. */
  async store(name: StoreName = "MinIO alone", remote = "minio"): Promise<Store> {
    const { door, processes, stop } = await startStore(name, this.#folder);
    this.#cleanup.defer(stop);
    const url = `${door.certificate ? "https" : "http"}://127.0.0.1:${door.port}`;
    this.addRemote(remote, {
      type: "s3",
      provider: "Minio",
      endpoint: url,
      access_key_id: door.id,
      secret_access_key: door.secret,
    });
    return { url, door, processes };
  }

  addRemote(remote: string, settings: Readonly<Record<string, string>>): void {
    for (const [name, value] of Object.entries(settings)) {
      this.env[`RCLONE_CONFIG_${remote}_${name}`.toUpperCase()] = value;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync();
  }
}

/** Sends a request with the admin token. @returns the response's body @throws unless it succeeds */
export async function request(url: string, init: RequestInit = {}): Promise<Buffer> {
  return await bodyOf(await fetchWithToken(url, init));
}

/** @throws unless the request has succeeded */
export async function bodyOf(response: Response): Promise<Buffer> {
  const body = Buffer.from(await response.arrayBuffer());
  if (!response.ok) assert.fail(`${response.url}: ${response.status} ${body.subarray(0, 300)}`);
  return body;
}

function serves(url: string): Promise<boolean> {
  return fetch(url).then(bodyOf).then(() => true, () => false);
}

async function hasMembers(url: string, members: number): Promise<boolean> {
  const { roster, ready } = await (await fetchWithToken(`${url}/api/status`)).json();
  return roster?.members === members && ready === true;
}
