// What an edit of a large file costs on a slow connection, beside rclone to MinIO and beside rsync.
// Each tool talks to its server through a relay on loopback that limits and counts the bytes. The
// relay adds no latency.

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { type CutLine, openLine } from "../e2e/cut_line.ts";
import { freePort } from "../e2e/free_port.ts";
import type { Program } from "../e2e/node_child.ts";
import { cliOf, succeed } from "../release/releases.ts";
import { createFleet } from "./node_fleet.ts";
import { areInstalled, startRival, untilReady } from "./rival_process.ts";
import type { Bench } from "./scenarios.ts";

/** A server, and the commands of two computers that have the file in the folders `a` and `b`. */
interface Tool {
  readonly url: string;
  up(url: string): Promise<unknown>;
  down(url: string): Promise<unknown>;
  stop(): Promise<void>;
}

interface Site {
  readonly folder: string;
  readonly program: Program;
}

const timeoutMs = 1_800_000;
/** Every tool must send all of a new content, so a larger one would only take longer. */
const newBytesMax = 32 * MiB;

const tools: Readonly<Record<string, { needs: string[]; start(site: Site): Promise<Tool> }>> = {
  skyring: { needs: [], start: startSkyring },
  rclone: { needs: ["rclone", "minio"], start: startRclone },
  rsync: { needs: ["rsync"], start: startRsync },
};

/** `megabits` is the rate in each direction; 0 for no limit. */
export async function changedBlocks(
  bench: Bench,
  { tools: names = Object.keys(tools), megabits, program }: {
    readonly tools: readonly string[] | undefined;
    readonly megabits: number;
    readonly program: Program;
  },
): Promise<void> {
  const rate = megabits > 0 ? `${megabits} Mbit/s` : "loopback";
  bench.report.heading(`Edits of a file of ${bench.bytes / MiB} MiB over ${rate}`);
  for (const name of names) {
    const found = tools[name];
    if (found === undefined || !await areInstalled("setpriv", ...found.needs)) {
      console.log(`${name} is skipped: it is unknown or not installed`);
      continue;
    }
    const folder = join(bench.folder, name);
    for (const side of ["a", "b"]) await Deno.mkdir(join(folder, side), { recursive: true });
    const tool = await found.start({ folder, program });
    try {
      await using line = await openLine(tool.url);
      line.bytesPerSecond = megabits * 1e6 / 8 || Infinity;
      await measure({ ...bench, folder }, { name, tool, line });
    } finally {
      await tool.stop();
    }
  }
}

async function measure(
  { report, folder, bytes }: Bench,
  { name, tool, line }: { readonly name: string; readonly tool: Tool; readonly line: CutLine },
): Promise<void> {
  const path = join(folder, "a/file");
  const write = async (offset: number, size: number) => {
    using file = await Deno.open(path, { write: true, create: true, truncate: offset === 0 });
    await file.seek(offset, Deno.SeekMode.Start);
    for (let left = size; left > 0;) left -= await file.write(randomBytes(Math.min(left, MiB)));
  };
  const newBytes = line.bytesPerSecond === Infinity ? bytes : Math.min(bytes, newBytesMax);
  const edits = {
    "one byte": () => flipByte(path, bytes / 2),
    "1 MiB appended": () => write(bytes, MiB),
    [`${newBytes / MiB} MiB of new content`]: () => write(0, newBytes),
  };
  await write(0, bytes);
  await tool.up(tool.url);
  await tool.down(tool.url);
  for (const [index, [what, edit]] of Object.entries(edits).entries()) {
    await edit();
    // rsync skips a file whose size and date, in seconds, are the same.
    await Deno.utime(path, 1e9 + index, 1e9 + index);
    for (const direction of ["up", "down"] as const) {
      const [before, startMs] = [line.sent + line.received, performance.now()];
      await tool[direction](line.url);
      const seconds = (performance.now() - startMs) / 1_000;
      const row = `${name}: ${what}, ${direction}`;
      report.add(`${row}, traffic`, (line.sent + line.received - before) / MiB, "MiB");
      report.add(`${row}, time`, seconds, "s");
    }
    await succeed("cmp", ["a/file", "b/file"], { cwd: folder });
  }
}

async function flipByte(path: string, offset: number): Promise<void> {
  using file = await Deno.open(path, { read: true, write: true });
  const byte = new Uint8Array(1);
  await file.seek(offset, Deno.SeekMode.Start);
  await file.read(byte);
  await file.seek(offset, Deno.SeekMode.Start);
  await file.write(byte.map((value) => ~value));
}

async function startSkyring({ folder, program }: Site): Promise<Tool> {
  const fleet = createFleet({ folder, program });
  const { url } = await fleet.add();
  await fleet.untilReady(1);
  const sync = (side: string) => (url: string) =>
    cliOf(program, { url, folder, timeoutMs })("sync", "--once", side, "bench");
  return { url, up: sync("a"), down: sync("b"), stop: fleet.stop };
}

async function startRclone({ folder }: Site): Promise<Tool> {
  const [address, secret] = [`127.0.0.1:${freePort()}`, randomBytes(16).toString("hex")];
  const { stop } = startRival(["minio", "server", "--address", address, join(folder, "data")], {
    env: {
      HOME: folder,
      MINIO_ROOT_USER: "bench",
      MINIO_ROOT_PASSWORD: secret,
      MINIO_UPDATE: "off",
      MINIO_BROWSER: "off",
      MINIO_CALLHOME_ENABLE: "off",
    },
  });
  const rclone = (url: string, ...args: string[]) =>
    succeed("rclone", ["--config=", "--s3-provider=Minio", `--s3-endpoint=${url}`, ...args], {
      cwd: folder,
      timeoutMs,
      env: {
        // The connection has no TLS, and rclone 1.60 fails whenever this variable has a value.
        AWS_CA_BUNDLE: "",
        AWS_EC2_METADATA_DISABLED: "true",
        RCLONE_S3_ACCESS_KEY_ID: "bench",
        RCLONE_S3_SECRET_ACCESS_KEY: secret,
      },
    });
  const url = `http://${address}`;
  await untilReady("MinIO", () => succeeds(rclone(url, "mkdir", ":s3:bench")));
  const up = (url: string) => rclone(url, "sync", "a", ":s3:bench");
  return { url, up, down: (url) => rclone(url, "sync", ":s3:bench", "b"), stop };
}

async function startRsync({ folder }: Site): Promise<Tool> {
  const [port, data, config] = [freePort(), join(folder, "data"), join(folder, "rsyncd.conf")];
  await Deno.mkdir(data);
  const owner = Deno.uid() === 0 ? "uid = 0\ngid = 0\n" : "";
  const settings = `use chroot = no\nreverse lookup = no\n${owner}`;
  await Deno.writeTextFile(config, `${settings}[bench]\npath = ${data}\nread only = no\n`);
  const daemon = ["--daemon", "--no-detach", "--address=127.0.0.1", `--port=${port}`];
  const { stop } = startRival(["rsync", ...daemon, `--config=${config}`]);
  const remote = (url: string) => `rsync://${new URL(url).host}/bench/`;
  const rsync = (...args: string[]) =>
    succeed("rsync", ["-rt", ...args], { cwd: folder, timeoutMs });
  const url = `http://127.0.0.1:${port}`;
  await untilReady("rsync", () => succeeds(rsync(remote(url))));
  return {
    url,
    up: (url) => rsync("a/", remote(url)),
    down: (url) => rsync(remote(url), "b/"),
    stop,
  };
}

function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(() => true, () => false);
}
