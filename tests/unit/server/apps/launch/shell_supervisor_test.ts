// The shell that replaces a launcher, with a small script in the place of the node.

import assert from "node:assert/strict";
import { join } from "node:path";
import { echoMs } from "../../../../../server/apps/launch/deno_program.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { until } from "../../../../e2e/until.ts";
import { tempFolder } from "../../../../temp_folder.ts";

const module = import.meta.resolve("../../../../../server/apps/launch/shell_supervisor.ts");
const hardText = `it's "$HOME" \\ \`id\`\n%s`;

/** Starts a launcher as `nohup ... &` does, and with an open descriptor that it must keep. */
async function launch(child: string) {
  const temp = await tempFolder();
  const file = (name: string, text: string) => {
    Deno.writeTextFileSync(join(temp.path, name), text);
    return ["run", "--quiet", "--no-config", "--no-lock", "-A", name];
  };
  const job = { args: [...file("child.js", child), hardText], environment: { TEXT: hardText } };
  const launcher = file(
    "launcher.js",
    `import { becomeShellSupervisor } from "${module}";
    console.log("launched", Deno.env.get("TEXT") ?? "clean");
    const messages = new Map([[137, ${JSON.stringify(hardText)}]]);
    becomeShellSupervisor({ ...${JSON.stringify(job)}, messages });`,
  );
  const process = new Deno.Command("sh", {
    args: ["-c", `trap '' INT HUP; exec "$@" 9>held 2>&1`, "sh", Deno.execPath(), ...launcher],
    cwd: temp.path,
    stdin: "null",
    stdout: "piped",
  }).spawn();
  let output = "";
  const closed = process.stdout.pipeThrough(new TextDecoderStream())
    .pipeTo(new WritableStream({ write: (text) => void (output += text) }));
  return {
    process,
    seen: (text: string) => until(text, () => output.includes(text), { detail: () => output }),
    ended: () => closed.then(async () => [(await process.status).code, output]),
    [Symbol.asyncDispose]: async () => {
      await process[Symbol.asyncDispose]();
      await temp[Symbol.asyncDispose]();
    },
  };
}

const waiting = (onTerm: string) =>
  `Deno.addSignalListener("SIGTERM", () => { ${onTerm} });
  console.log("ready");
  await Deno.stdin.read(new Uint8Array(1));
  console.log("orphaned");
  Deno.exit(0);`;

Deno.test("the shell starts the launcher again on request, and explains a kill", async () => {
  await using run = await launch(
    `console.log(Deno.args[0] === Deno.env.get("TEXT"), Deno.env.get("SKYRING_SUPERVISED"));
    if (Deno.statSync("held").size > 0) Deno.kill(Deno.pid, "SIGKILL");
    Deno.writeTextFileSync("/proc/self/fd/9", "again");
    Deno.exit(75);`,
  );
  const start = "launched clean\ntrue launcher\n";
  assert.deepEqual(await run.ended(), [137, `${start}${start}${hardText}\n`]);
});

Deno.test("the shell passes a stop signal on, but no hang-up without a terminal", async () => {
  await using run = await launch(waiting("Deno.exit(3)"));
  await run.seen("ready");
  assert.equal(Deno.readTextFileSync(`/proc/${run.process.pid}/comm`), "sh\n");
  const ignored = /SigIgn:\s+(\w+)/.exec(Deno.readTextFileSync(`/proc/${run.process.pid}/status`));
  assert.equal(BigInt(`0x${ignored?.[1]}`) & 1n, 1n);
  run.process.kill("SIGINT");
  assert.deepEqual(await run.ended(), [3, "launched clean\nready\n"]);
});

Deno.test("a later second signal kills the shell's child", async () => {
  await using run = await launch(waiting('console.log("told")'));
  await run.seen("ready");
  run.process.kill("SIGTERM");
  await run.seen("told");
  await waitFor(echoMs + 100);
  run.process.kill("SIGTERM");
  assert.deepEqual(await run.ended(), [130, "launched clean\nready\ntold\n"]);
});

Deno.test("the child of a killed shell sees the end of its input", async () => {
  await using run = await launch(waiting(""));
  await run.seen("ready");
  run.process.kill("SIGKILL");
  assert.deepEqual(await run.ended(), [137, "launched clean\nready\norphaned\n"]);
});
