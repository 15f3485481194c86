// A shell with a network, processes and mounts of its own, and the package of Skyring in $PACKAGE.
// Whatever a test starts or mounts there ends with the box, or with the test's process.

import assert from "node:assert/strict";
import { join } from "node:path";
import { checkout } from "../../e2e/node_child.ts";
import { until } from "../../e2e/until.ts";

const token = "token-of-the-systems-tests";
const prelude = `set -eu -o pipefail
SKYRING="$DENO run --quiet -A --no-config --no-lock $PACKAGE/skyring_main.js"
skyring() { $SKYRING "$@"; }
api() { curl -fsS -m 300 -H "Authorization: Bearer $SKYRING_TOKEN" "http://127.0.0.1:8080/api/$1" "\${@:2}"; }
`;

/** A program in the background. */
export interface Started {
  log(): string;
  /** Its exit code. */
  readonly ended: Promise<number>;
  /** Sends a signal. @returns its exit code */
  signal(name: string): Promise<number>;
}

/** See above. Scripts are for bash, run in `folder`, and end at their first failing command. */
export class Box {
  /** Shell code that comes before each script. */
  prelude = prelude;
  commandSecondsMax = 600;
  readonly folder: string;
  readonly #holder: Deno.ChildProcess;
  readonly #running: Promise<number>[] = [];

  private constructor(folder: string, wrapper: readonly string[]) {
    this.folder = folder;
    const network = wrapper.length === 0 ? ["--net"] : [];
    const spaces = [...network, "--pid", "--mount", "--fork", "--kill-child", "--mount-proc"];
    const holder = ["unshare", ...spaces, "bash", "-c", "ip link set lo up && echo && read"];
    const [program = "", ...args] = [...wrapper, ...holder];
    this.#holder = new Deno.Command(program, { args, stdin: "piped", stdout: "piped" }).spawn();
  }

  /** With the `wrapper` of a lab's host, the box has that host's network and name. */
  static async open({ hasPackage = true, wrapper = [] as readonly string[] } = {}): Promise<Box> {
    const box = new Box(await Deno.makeTempDir({ prefix: "skyring-box-" }), wrapper);
    await Deno.chmod(box.folder, 0o755);
    for await (const _ of box.#holder.stdout) break; // its network is up
    try {
      if (hasPackage) await box.run('cd "$CHECKOUT"; "$DENO" task --quiet package "$PACKAGE"');
    } catch (error) {
      await box[Symbol.asyncDispose]();
      throw error;
    }
    return box;
  }

  /** Runs a script that must succeed. @returns its output and errors */
  async run(script: string): Promise<string> {
    const { ended, log } = this.start(
      `timeout ${this.commandSecondsMax} bash -c "$SCRIPT"`,
      script,
    );
    assert.equal(await ended, 0, `${script}\n${log()}`);
    return log();
  }

  /** Runs a script that must fail. @returns its output and errors */
  refused(script: string): Promise<string> {
    return this.run(`set +e; (set -e; ${script}); [ $? != 0 ]`);
  }

  /** Waits until a script succeeds. */
  async until(script: string): Promise<void> {
    let last = "";
    await until(script, () => this.run(script).then(() => true, (error) => !(last = `${error}`)), {
      withinMs: this.commandSecondsMax * 1_000 / 2,
      everyMs: 500,
      detail: () => last,
    });
  }

  /** Starts one program. */
  start(command: string, script = ""): Started {
    const file = join(this.folder, `.${this.#running.length}`);
    const { pid } = this.#holder;
    const spaces = [
      `--target=${pid}`,
      "--net",
      "--uts",
      "--mount",
      `--pid=/proc/${pid}/ns/pid_for_children`,
    ];
    const first = `exec &>${file}.log; cd ${this.folder}; echo $$ >${file}.pid\n`;
    Deno.writeTextFileSync(`${file}.log`, "");
    const ended = new Deno.Command("nsenter", {
      args: [...spaces, "bash", "-c", `${first}${this.prelude}\nexec ${command}`],
      env: {
        SCRIPT: `${this.prelude}\n${script}`,
        CHECKOUT: checkout,
        DENO: Deno.execPath(),
        PACKAGE: join(this.folder, "package"),
        SKYRING_HOME: join(this.folder, "home"),
        SKYRING_TOKEN: token,
        LANG: "C.UTF-8",
        NO_COLOR: "1",
      },
      stdin: "null",
    }).spawn().status.then(({ code }) => code);
    this.#running.push(ended);
    return {
      ended,
      log: () => Deno.readTextFileSync(`${file}.log`),
      signal: (name) => this.run(`kill -${name} "$(cat ${file}.pid)"`).then(() => ended),
    };
  }

  /** Starts a node, and waits until it is ready. */
  async startNode(flags = "", { program = "$SKYRING", port = 8080 } = {}): Promise<Started> {
    const node = this.start(`${program} node --no-mdns --port ${port} ${flags}`);
    const ready = this.until(`curl -fs -m 5 http://127.0.0.1:${port}/ready`).then(() => "ready");
    assert.equal(await Promise.race([ready, node.ended]), "ready", node.log());
    return node;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#holder.stdin.close();
    await Promise.all([this.#holder.status, ...this.#running]);
    await Deno.remove(this.folder, { recursive: true });
  }
}
