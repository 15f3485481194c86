// A computer of the lab: it has its own host name, machine id and home folder, and runs nodes and
// the command `skyring`.

import { join } from "node:path";
import { NodeChild } from "../e2e/node_child.ts";
import { installSkyring } from "../e2e/built_command.ts";
import { Machine, type Place } from "./machine.ts";

const commandMsMax = 120_000;

/** How a command ended, and all that it printed. */
export interface Ran {
  readonly code: number;
  readonly text: string;
}

/** A command that runs in the background until the lab ends. */
export interface Running {
  output(): string;
  /** Sends a signal, by default that of Ctrl-C, and waits for the command to exit. */
  stop(signal?: Deno.Signal): Promise<void>;
}

/** A machine with a user. */
export class LabHost extends Machine {
  readonly home: string;
  /** The address at which the test, and nobody else, reaches ports that listen on 0.0.0.0. */
  readonly reachedAt: string;
  /** Program and arguments that run what follows on this host. */
  readonly wrapper: readonly string[];
  readonly #nodes: NodeChild[] = [];
  readonly #ends: (() => Promise<unknown>)[] = [];

  constructor(place: Place & { readonly home: string; readonly reachedAt: string }) {
    super(place);
    const { home } = place;
    this.home = home;
    this.reachedAt = place.reachedAt;
    Deno.mkdirSync(join(home, "bin"), { recursive: true });
    Deno.writeTextFileSync(join(home, ".machine-id"), crypto.randomUUID().replaceAll("-", ""));
    // The lab has no DNS, so a name fails at once.
    Deno.writeTextFileSync(join(home, ".resolv.conf"), "nameserver 127.0.0.1\n");
    installSkyring(join(home, "bin"));
    const cache = Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`;
    const enter = [
      `hostname '${place.name}'`,
      `[ ! -e /etc/machine-id ] || mount --bind '${home}/.machine-id' /etc/machine-id`,
      `[ ! -e /etc/resolv.conf ] || mount --bind '${home}/.resolv.conf' /etc/resolv.conf`,
      `[ ! -e '${home}/.hosts' ] || mount --bind '${home}/.hosts' /etc/hosts`,
      `export HOME='${home}' DENO_DIR='${cache}' PATH='${home}/bin':"$PATH" NO_COLOR=1`,
      "export DENO_NO_UPDATE_CHECK=1",
      "unset XDG_DATA_HOME XDG_CONFIG_HOME http_proxy https_proxy HTTP_PROXY HTTPS_PROXY",
      'exec "$@"',
    ].join("; ");
    this.wrapper = ["ip", "netns", "exec", place.space, "unshare", "-u", "sh", "-ec", enter, "sh"];
  }

  /** Resolves a name to an address. The first call must precede the processes that need it. */
  async setHostEntry(name: string, address: string): Promise<void> {
    await Deno.writeTextFile(
      join(this.home, ".hosts"),
      `127.0.0.1 localhost\n${address} ${name}\n`,
    );
  }

  /** A node that is not started yet. The first has the host's name and the default ports. */
  node(flags: readonly string[] = []): NodeChild {
    const index = this.#nodes.length;
    const node = new NodeChild({
      name: index === 0 ? this.name : `${this.name}-${index + 1}`,
      folder: this.home,
      port: 8080 + index,
      p2pPort: 10090 + index,
      host: "0.0.0.0",
      reachedAt: this.reachedAt,
      wrapper: this.wrapper,
      flags,
    });
    this.#nodes.push(node);
    return node;
  }

  /** Runs a line of shell in the home folder, as its user types it. */
  async run(line: string, withinMs = commandMsMax): Promise<Ran> {
    const { child, output, ended } = this.#spawn(line);
    const timer = setTimeout(() => signalGroup(child, "SIGKILL"), withinMs);
    const code = await ended;
    clearTimeout(timer);
    return { code, text: output() };
  }

  /** Starts a line of shell in a terminal of its own. */
  start(line: string): Running {
    const { child, output, ended } = this.#spawn(line);
    const stop = async (signal: Deno.Signal = "SIGINT") => {
      signalGroup(child, signal);
      await ended;
    };
    return { output, stop };
  }

  /** Ends all its processes. */
  override async end(): Promise<void> {
    await Promise.all([
      super.end(),
      ...this.#nodes.map((node) => node.end()),
      ...this.#ends.map((end) => end()),
    ]);
  }

  #spawn(line: string) {
    const child = new Deno.Command("setsid", {
      args: [...this.wrapper, "bash", "-c", line],
      cwd: this.home,
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    let text = "";
    let isOver = false;
    const reading = [child.stdout, child.stderr].map(async (stream) => {
      for await (const part of stream.pipeThrough(new TextDecoderStream())) text += part;
    });
    const ended = Promise.all([child.status, ...reading]).then(([{ code }]) => {
      isOver = true;
      return code;
    });
    this.#ends.push(() => {
      if (!isOver) signalGroup(child, "SIGKILL");
      return ended;
    });
    return { child, output: () => text, ended };
  }
}

function signalGroup(child: Deno.ChildProcess, signal: Deno.Signal): void {
  try {
    Deno.kill(-child.pid, signal);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
