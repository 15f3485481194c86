// Sets up Skyring or Syncthing to sync the folders `a` and `b`, using loopback only.

import { join } from "node:path";
import { type CutLine, openLine } from "../e2e/cut_line.ts";
import { freePort } from "../e2e/free_port.ts";
import type { Program } from "../e2e/node_child.ts";
import { testToken } from "../http/token_fetch.ts";
import { lastRelease, succeed } from "../release/releases.ts";
import { createFleet } from "./node_fleet.ts";
import { type RivalProcess, startRival } from "./rival_process.ts";

export interface SyncTool {
  start(side: "a" | "b"): RivalProcess;
  /** The bytes that each computer has sent and received. */
  traffic(): number[];
}

interface Site {
  readonly folder: string;
  readonly program: Program;
  readonly cleanup: AsyncDisposableStack;
}

export const syncTools: Readonly<
  Record<string, { needs: string[]; create(site: Site): Promise<SyncTool> }>
> = {
  skyring: { needs: [], create: createSkyring },
  syncthing: { needs: ["syncthing"], create: createSyncthing },
};

/** Syncthing options that disable every feature that would contact another host. */
const offline = {
  globalAnnounceEnabled: false,
  localAnnounceEnabled: false,
  relaysEnabled: false,
  natEnabled: false,
  stunKeepaliveStartS: 0,
  urAccepted: -1,
  crashReportingEnabled: false,
  autoUpgradeIntervalH: 0,
  startBrowser: false,
};

const bytesOf = ({ sent, received }: CutLine) => sent + received;

async function createSkyring({ folder, program, cleanup }: Site): Promise<SyncTool> {
  const fleet = createFleet({ folder, program });
  cleanup.defer(fleet.stop);
  const { url } = await fleet.add();
  await fleet.untilReady(1);
  const lines = { a: cleanup.use(await openLine(url)), b: cleanup.use(await openLine(url)) };
  const cli = [Deno.execPath(), "run", "--no-check", "-A", join(program.checkout, lastRelease.cli)];
  return {
    traffic: () => Object.values(lines).map(bytesOf),
    start: (side) =>
      startRival([...cli, "sync", join(folder, side), "bench"], {
        env: { SKYRING_HOME: folder, SKYRING_NODE: lines[side].url, SKYRING_TOKEN: testToken },
      }),
  };
}

async function createSyncthing({ folder, cleanup }: Site): Promise<SyncTool> {
  const ports = { a: freePort(), b: freePort() };
  const line = cleanup.use(await openLine(`http://127.0.0.1:${ports.a}`));
  const homeOf = (side: string) => join(folder, `home-${side}`);
  const env = { HOME: folder, STNOUPGRADE: "1" };
  const ids: string[] = [];
  for (const side of ["a", "b"]) {
    const run = (...args: string[]) =>
      succeed("syncthing", [...args, `--home=${homeOf(side)}`], { env });
    await run("generate", "--no-default-folder", "--skip-port-probing");
    ids.push((await run("serve", "--device-id")).trim());
  }
  for (const [side, port] of Object.entries(ports)) {
    const options = { ...offline, listenAddress: `tcp://127.0.0.1:${port}`, setLowPriority: false };
    // Give only device b its peer's address, so that all traffic crosses the byte-counting relay.
    const config = `<configuration version="36">
      <folder id="bench" path="${join(folder, side)}" rescanIntervalS="3600"
        fsWatcherEnabled="true" fsWatcherDelayS="10">
        <device id="${ids[0]}"/><device id="${ids[1]}"/>
      </folder>
      <device id="${ids[0]}"><address>${line.url.replace("http", "tcp")}</address></device>
      <device id="${ids[1]}"/>
      <gui enabled="false"/>
      <options>${
      Object.entries(options).map(([key, value]) => `<${key}>${value}</${key}>`).join("")
    }</options>
    </configuration>`;
    Deno.writeTextFileSync(join(homeOf(side), "config.xml"), config);
  }
  return {
    traffic: () => [bytesOf(line)],
    start: (side) =>
      startRival(["syncthing", "serve", "--no-restart", `--home=${homeOf(side)}`], {
        // STMONITORED stops Syncthing from running under its own monitor process. Syncthing is then
        // a direct child of the benchmark, and exits with it.
        env: { ...env, STMONITORED: "yes" },
      }),
  };
}
