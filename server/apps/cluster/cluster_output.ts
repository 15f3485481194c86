// What a cluster prints. Programs get every line of every process, with its name. A person gets
// only short messages. Both get a banner with the dashboard's address when all nodes are ready.

import { counted } from "../../../shared/base/words.ts";
import { version } from "../../../shared/base/version.ts";
import { lineHint } from "../../api/line/line_address.ts";
import type { Config } from "../launch/config.ts";
import { namedLine } from "../launch/plain_or_json.ts";
import {
  banner,
  isForPerson,
  newsMark,
  relayedVariable,
  tellPerson,
} from "../launch/process_output.ts";

/** A node that hangs at its start must not keep the link from the user. */
const readyMsMax = 30_000;
/** Nodes that are ready log a few more lines. The banner waits for a pause, but not for long. */
const [pauseMs, pauseWaitMsMax] = [2_000, 8_000];

/** The output of a cluster and of its processes. */
export interface ClusterOutput {
  /** For the cluster's processes. */
  readonly environment: Readonly<Record<string, string>>;
  /** A line of a process, or about it. */
  say(name: string, line: string): void;
  /** The gateway serves, at these addresses. */
  serving(gateway: { readonly dashboard: string; readonly line: string }): void;
  /** All nodes are ready, so an upload gets all its copies. */
  ready(): void;
  /** The processes are about to be stopped. */
  stopping(): void;
  stopped(): void;
}

interface Facts {
  readonly nodeCount: number;
  readonly dataRoot: string;
}

/** Says that the cluster starts. @returns its further output */
export function startClusterOutput(config: Config, facts: Facts): ClusterOutput {
  return isForPerson(config) ? forPerson(facts) : forPrograms(config, facts);
}

function clusterBanner({ nodeCount, dataRoot }: Facts, state: string, link: string): string {
  const title = `Skyring ${version}: a cluster of ${counted(nodeCount, "node")} ${state}.`;
  const rows = { Data: dataRoot, "Try a failure": "deno task cli cluster kill node-2" };
  return `\n${banner({ title, rows, link })}`;
}

function forPrograms(config: Config, facts: Facts): ClusterOutput {
  const isJson = config.log === "json";
  const { nodeCount } = facts;
  let link = "";
  let timer: ReturnType<typeof setTimeout> | undefined;
  let bannerDueAt = 0;
  const showBanner = () => {
    bannerDueAt = 0;
    console.log(clusterBanner(facts, "is ready", link));
  };
  const say = (name: string, line: string) => {
    console.log(namedLine(name, line, isJson));
    if (performance.now() > bannerDueAt) return;
    clearTimeout(timer);
    timer = setTimeout(showBanner, pauseMs);
  };
  const tell = (line: string) => isJson ? say("cluster", line) : console.log(line);
  const nodes = counted(nodeCount, "node");
  tell(`Skyring cluster of ${nodes}, pid ${Deno.pid}; press Ctrl-C to stop it`);
  return {
    environment: {},
    say,
    serving: ({ dashboard, line }) => {
      link = dashboard;
      say("gateway", `dashboard ${dashboard}  line ${line}${lineHint(config)}`);
    },
    ready: () => {
      // People read this output too, through a pipe or in the panel of an editor.
      if (!isJson) bannerDueAt = performance.now() + pauseWaitMsMax;
      say("gateway", `the cluster is ready, with ${counted(nodeCount, "node")}`);
    },
    stopping: () => {
      bannerDueAt = 0;
      clearTimeout(timer);
    },
    stopped: () => tell("Skyring cluster stopped"),
  };
}

function forPerson(facts: Facts): ClusterOutput {
  let [link, lastNews, isReady, isStopping] = ["", "", false, false];
  let timer: ReturnType<typeof setTimeout> | undefined;
  const show = (state: string) => {
    clearTimeout(timer);
    console.log(clusterBanner(facts, state, link));
  };
  console.log(`Starting ${counted(facts.nodeCount, "node")}…`);
  return {
    environment: { [relayedVariable]: "1" },
    say: (name, line) => {
      if (!line.startsWith(newsMark)) tellPerson(`${name}: ${line.replace(/^skyring: /, "")}`);
      // That the nodes come and go is no news while the cluster starts or stops them.
      else if (isReady && !isStopping && line !== lastNews) {
        // Two nodes tell the same when each takes the other for offline.
        lastNews = line;
        tellPerson(line.slice(newsMark.length));
      }
    },
    serving: ({ dashboard }) => {
      link = dashboard;
      clearTimeout(timer);
      timer = setTimeout(() => show("is still starting"), readyMsMax);
    },
    ready: () => {
      isReady = true;
      show("is ready");
    },
    stopping: () => {
      isStopping = true;
      clearTimeout(timer);
    },
    stopped: () => tellPerson("The cluster has stopped."),
  };
}
