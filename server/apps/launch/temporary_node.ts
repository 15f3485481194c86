// Runs `skyring node --temporary`: a pool of one node for another project's tests. It reads no
// settings but its flags, finds no other node, and ends with its parent. Node.js runs this file.

import { existsSync, utimesSync } from "node:fs";
import process from "node:process";
import { SkyringError } from "../../../shared/base/errors.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import { minioNames, takeFlags } from "./config.ts";
import { runNodes } from "./node_launch.ts";
import { environmentName, settingTable } from "./setting_table.ts";
import {
  createTemporaryHome,
  eraseAbandonedHomes,
  eraseHome,
  isRunning,
  temporaryHomeVariable,
} from "./temporary_home.ts";

const defaults = {
  port: "0",
  "p2p-port": "0",
  "no-mdns": "true",
  replicas: "1",
  "log-level": "warn",
};
/** With these, the node could use data or a pool that outlives it. */
const refusedFlags = ["data", "join", "config"];
const watchMs = 250;

/** Runs the node until it ends. @returns its exit code @throws {SkyringError} bad_setting */
export async function runTemporaryNode(args: readonly string[]): Promise<number> {
  const { flags, rest } = takeFlags(args, { temporary: "toggle" });
  const refused = refusedFlags.find((flag) => flags.has(flag));
  if (refused !== undefined) {
    throw new SkyringError("bad_setting", `Cannot use --${refused} together with --temporary`);
  }
  const variables = Object.values(settingTable).map(({ flag }) => environmentName(flag));
  for (const name of [...variables, ...minioNames]) delete process.env[name];
  const unset = Object.entries(defaults).filter(([flag]) => !flags.has(flag));
  const parent = process.ppid;
  eraseAbandonedHomes();
  // Without a listener, a signal would end this process before the folder is erased.
  onStopSignals(() => undefined);
  const home = createTemporaryHome();
  process.env.SKYRING_HOME = process.env[temporaryHomeVariable] = home;
  const watch = setInterval(() => {
    // Windows gives an orphan no new parent. The node stops and erases its home once this exits.
    if (process.ppid !== parent || parent > 0 && !isRunning(parent)) process.exit(0);
    touch(home);
  }, watchMs);
  try {
    return await runNodes([...unset.map(([flag, value]) => `--${flag}=${value}`), ...rest]);
  } finally {
    clearInterval(watch);
    eraseHome(home);
  }
}

function touch(folder: string): void {
  try {
    utimesSync(folder, new Date(), new Date());
  } catch (error) {
    if (existsSync(folder)) throw error; // A node that stops erases it.
  }
}
