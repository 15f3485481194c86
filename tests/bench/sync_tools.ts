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
  const port = freePort();
  const line = cleanup.use(await openLine(`http://127.0.0.1:${port}`));
  // Give only device b its peer's address, so that all traffic crosses the byte-counting relay.
  const start = await configureSyncthing(folder, {
    delaySeconds: 10,
    devices: {
      a: { port, peers: { b: "dynamic" } },
      b: { port: freePort(), peers: { a: line.url.replace("http", "tcp") } },
    },
  });
  return { traffic: () => [bytesOf(line)], start };
}

/**
 * Configures Syncthing devices that each sync the subfolder of their name. `peers` has the address
 * of each device that one knows. @returns a function that starts a device
 */
export async function configureSyncthing(
  folder: string,
  { delaySeconds, devices }: {
    readonly delaySeconds: number;
    readonly devices: Record<string, { port: number; peers: Record<string, string> }>;
  },
): Promise<(name: string) => RivalProcess> {
  const homeOf = (name: string) => join(folder, `home-${name}`);
  const configOf = (name: string) => join(homeOf(name), "config.xml");
  const env = { HOME: folder, STNOUPGRADE: "1" };
  const ids = new Map<string, string | undefined>();
  for (const name of Object.keys(devices)) {
    await succeed("syncthing", ["generate", `--home=${homeOf(name)}`], { env });
    ids.set(name, /<device id="([A-Z0-9-]{63})"/.exec(Deno.readTextFileSync(configOf(name)))?.[1]);
  }
  for (const [name, { port, peers }] of Object.entries(devices)) {
    const options = { ...offline, listenAddress: `tcp://127.0.0.1:${port}`, setLowPriority: false };
    const known = Object.entries({ ...peers, [name]: "dynamic" });
    const members = known.map(([peer]) => `<device id="${ids.get(peer)}"/>`);
    const addresses = known.map(([peer, address]) =>
      `<device id="${ids.get(peer)}"><address>${address}</address></device>`
    );
    const settings = Object.entries(options).map(([key, value]) => `<${key}>${value}</${key}>`);
    const config = `<configuration version="36">
      <folder id="bench" path="${join(folder, name)}" rescanIntervalS="3600"
        fsWatcherEnabled="true" fsWatcherDelayS="${delaySeconds}">${members.join("")}</folder>
      ${addresses.join("")}
      <gui enabled="false"/>
      <options>${settings.join("")}</options>
    </configuration>`;
    Deno.writeTextFileSync(configOf(name), config);
  }
  return (name) =>
    startRival(["syncthing", "serve", "--no-restart", `--home=${homeOf(name)}`], {
      // STMONITORED stops Syncthing from running under its own monitor process. Syncthing is then
      // a direct child of the benchmark, and exits with it.
      env: { ...env, STMONITORED: "yes" },
    });
}
