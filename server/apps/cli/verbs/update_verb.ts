// The `update` command, which installs the pool's release on a computer without a node. Only the
// computer's user starts it.

import { join, sep } from "node:path";
import * as v from "valibot";
import { version } from "../../../../shared/base/version.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { holdersElsewhere, holdersIn } from "../../../platform/disk/folder_lock.ts";
import {
  homeFolder,
  isPackage,
  partArguments,
  partFile,
  programFile,
  programFolder,
} from "../../../platform/program/program.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import { readSyncs } from "../../../sync/status_files.ts";
import { gatewayFolder } from "../../gateway/gateway_folder.ts";
import { downloadOffer, fetchOffer } from "../base/package_trust.ts";
import { globalRootOf, swapProgram } from "../base/program_swap.ts";

const errorLinesMax = 4;

const servicesShape = v.object({
  items: v.array(v.object({ name: v.string(), scope: v.string(), state: v.string() })),
});

/** The `update` command. */
export const updateVerb: Verb = defineVerb({
  name: "update",
  group: "This computer",
  help: "installs the pool's release on this computer",
  details: "Restarts your services, except nodes. If that fails, the old release is restored.",
  examples: ["update"],
  // Time to restore the old release.
  endMsMax: 60_000,
  modes: (mode) => [mode({ run: update })],
});

async function update(command: Command): Promise<void> {
  const { client, terminal, signal } = command;
  const home = homeFolder();
  const offer = await fetchOffer(home, command);
  const result = { version, poolVersion: offer.version, isUpdated: false };
  const order = offer.version.localeCompare(version, "en", { numeric: true });
  if (order === 0) return terminal.report(`skyring ${version} is up to date`, result);
  if (order < 0) {
    const line = `keeping skyring ${version}, which is newer than the pool's ${offer.version}`;
    return terminal.report(line, result);
  }
  const root = installedRoot();
  const services = await listServices(home);
  const earlier = readSyncs(home).filter(({ isRunning }) => isRunning).map(({ pid }) => pid);
  terminal.remark(`installing skyring ${offer.version}`);
  await swapProgram({
    root,
    version: offer.version,
    neededPaths: [Deno.execPath(), partFile("server/skyring_main.ts")]
      .filter((path) => path.startsWith(root + sep)),
    download: (file) => downloadOffer(client, { offer, file }),
    run: (program, args) => runProgram(program, { args, signal }),
    restart: async () => {
      for (const name of services) await runService(["restart", "--user", name]);
    },
  });
  const updated = { ...result, version: offer.version, isUpdated: true, restarted: services };
  terminal.report(`updated skyring from ${version} to ${offer.version}`, updated);
  for (const { root, pid, isRunning } of readSyncs(home)) {
    if (isRunning && earlier.includes(pid)) {
      terminal.warn(`restart the sync of ${root} to update it`);
    }
  }
}

/** The folder that npm has installed. @throws {SkyringError} bad_setting, if there is none */
function installedRoot(): string {
  if (Deno.build.os === "windows") {
    const advice = 'stop sync, and run the command from "Connect a device" again';
    throw misuse(`Cannot update on Windows, which does not replace a running program: ${advice}`);
  }
  const root = globalRootOf(programFolder);
  if (isPackage && root !== undefined) return root;
  throw misuse(
    "Cannot update: npm did not install this program globally; install the new release as before",
  );
}

/** The services to restart. @throws {SkyringError} bad_setting, if an admin must upgrade instead */
async function listServices(home: string): Promise<string[]> {
  const data = join(home, "data");
  const holders = [holdersIn(data), holdersIn(gatewayFolder(data)), holdersElsewhere(data)];
  const advice = "follow the manual's steps for an upgrade";
  if ((await Promise.all(holders)).flat().length > 0) {
    throw misuse(`Cannot update while a node or gateway runs on this computer: ${advice}`);
  }
  // The exit code only says whether all services run.
  const listed = parseJsonAs(
    servicesShape,
    await runService(["status", "--json"], { mayFail: true }),
  );
  if (listed === undefined) throw misuse("Cannot update: skyring service status has failed");
  const other = listed.items.find(({ name, scope }) =>
    scope !== "user" || !/^skyring-(sync|backup|watch)-/.test(name)
  );
  if (other !== undefined) throw misuse(`Cannot update the service ${other.name}: ${advice}`);
  return listed.items.filter(({ state }) => state === "running").map(({ name }) => name);
}

function runService(words: readonly string[], { mayFail = false } = {}): Promise<string> {
  const args = [...partArguments(programFile("service"), ["--allow-all"]), ...words];
  return runProgram(Deno.execPath(), { args, mayFail });
}

async function runProgram(
  program: string,
  { args, signal, mayFail }: { args: readonly string[]; signal?: AbortSignal; mayFail?: boolean },
): Promise<string> {
  const options = { args: [...args], ...signal && { signal } };
  const { success, stdout, stderr } = await new Deno.Command(program, options).output();
  const decoder = new TextDecoder();
  if (success || mayFail) return decoder.decode(stdout);
  const lines = decoder.decode(stderr).trim().split("\n");
  throw new Error(lines.slice(-errorLinesMax).join("; ") || `${program} failed`);
}
