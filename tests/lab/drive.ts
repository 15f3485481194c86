// An emulated drive that can be slow, stall, reject writes or lose power. Everything above it is
// real, including the page cache and the journal. It needs root.
//
//   program -> ext4 at `path` -> loop device -> FUSE -> drive_main.ts -> image file

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { command } from "../e2e/loop_disk.ts";
import type { Need } from "../gate/needs.ts";
import {
  counterNames,
  type DriveCounts,
  type DriveSettings,
  fastDisk,
  mapDriveState,
  noFaults,
} from "./drive_state.ts";

/** The system requirements of an emulated drive. Tests pass them to `needing()`. */
export const driveNeeds: readonly Need[] = ["mkfs.ext4", "fuse"];

export interface DriveOptions {
  readonly bytes?: number;
  readonly inodes?: number;
  /** The random seed that decides which unflushed pages survive a power cut. */
  readonly seed?: number;
  /** Extra ext4 mount options, such as `commit=600` to postpone periodic journal commits. */
  readonly mountOptions?: readonly string[];
}

/** A mounted file system on an emulated drive. Stop the programs that use it before disposal. */
export class Drive implements AsyncDisposable {
  /** The mount point. */
  readonly path: string;
  /** The drive's settings and I/O counters. Changing a setting takes effect immediately. */
  readonly state: DriveSettings & DriveCounts;
  /**
   * A command prefix that gives a program a different uptime after each remount, so that a node
   * detects a reboot. Pass it as a node's `wrapper`; the array is updated in place.
   */
  readonly bootWrapper: string[] = [];
  readonly #folder: string;
  readonly #options: DriveOptions;
  #server: Deno.ChildProcess | undefined;
  #boots = 0;

  private constructor(folder: string, options: DriveOptions) {
    this.#folder = folder;
    this.#options = options;
    this.path = `${folder}/disk`;
    this.state = mapDriveState(`${folder}/image.state`);
  }

  /** Creates, formats and mounts a drive without any latency. */
  static async create(options: DriveOptions = {}): Promise<Drive> {
    const folder = await Deno.makeTempDir({ prefix: "skyring-drive-" });
    const drive = new Drive(folder, options);
    await Deno.mkdir(drive.path);
    await command("truncate", [`--size=${options.bytes ?? 2 ** 31}`, `${folder}/image`]);
    // Disable ext4's lazy initialization, whose background writes would distort the I/O counters.
    const flags = "-q -b 4096 -e remount-ro -E lazy_itable_init=0,lazy_journal_init=0";
    await command("mkfs.ext4", [
      ...flags.split(" "),
      `-N${options.inodes ?? 60_000}`,
      `${folder}/image`,
    ]);
    await drive.#attach();
    return drive;
  }

  set(settings: Partial<DriveSettings>): void {
    Object.assign(this.state, settings);
  }

  /** Delays every request until `ms` from now. Zero ends a stall. */
  stall(ms: number): void {
    this.state.stalledUntil = Date.now() + ms;
  }

  /** The counters, or their increase since an earlier reading. */
  counts(since?: DriveCounts): DriveCounts {
    const entries = counterNames.map((name) => [name, this.state[name] - (since?.[name] ?? 0)]);
    return Object.fromEntries(entries);
  }

  /** Writes all dirty pages to the drive. Errors are ignored, since they are injected ones. */
  async sync(): Promise<void> {
    await new Deno.Command("sync", { args: ["--file-system", this.path] }).output();
  }

  /** Drops the files whose path matches a glob from the page cache, as memory pressure would. */
  async evict(glob = "*"): Promise<void> {
    await this.sync();
    const drop = ["-exec", "dd", "if={}", "iflag=nocache", "count=0", "status=none", ";"];
    const files = ["-ignore_readdir_race", "-type", "f", "-path", glob];
    await command("find", [this.path, ...files, ...drop]);
  }

  /** A clean reboot, which empties the page cache and clears all faults. */
  async remount(): Promise<void> {
    await this.#detach();
    await this.#attach();
  }

  /** Cuts the power, calls `kill` to end the programs that use the drive, and reboots. */
  async cutPower(kill?: () => unknown): Promise<void> {
    this.state.isOff = 1;
    await kill?.();
    await this.remount();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.set({ ...fastDisk, stalledUntil: 0 });
    await this.#detach();
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #attach(): Promise<void> {
    const { seed = 1, mountOptions = [] } = this.#options;
    this.set(noFaults);
    const boot = ++this.#boots;
    this.bootWrapper.splice(0, Infinity, "unshare", "--time", `--boottime=${1_000 * boot}`);
    // Use a new device file for each boot. Otherwise, `mount` could reuse a loop device that
    // another mount namespace keeps open.
    const device = `${this.#folder}/device-${boot}`;
    await Deno.writeTextFile(device, "");
    const main = fileURLToPath(new URL("./drive_main.ts", import.meta.url));
    const args = [`${this.#folder}/image`, device, this.path, String(seed + boot)];
    // Run the drive's process in its own session, so that it can still unmount the drive if the
    // test crashes or is interrupted with Ctrl-C.
    this.#server = new Deno.Command("setsid", {
      args: [
        "--fork",
        "--wait",
        Deno.execPath(),
        "run",
        "--quiet",
        "--no-config",
        "-A",
        main,
        ...args,
      ],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    const output = this.#server.stdout.getReader();
    assert.ok((await output.read()).value, "the drive did not start");
    await output.cancel();
    await command("mount", ["-text4", "-o", ["loop", ...mountOptions].join(), device, this.path]);
  }

  async #detach(): Promise<void> {
    const server = this.#server;
    if (server === undefined) return;
    this.#server = undefined;
    this.stall(0);
    // Sync explicitly, because unmounting flushes nothing while another namespace has the mount.
    await this.sync();
    try {
      await command("umount", ["--lazy", this.path]);
    } finally {
      await server.stdin.close();
      await server.status;
    }
  }
}
