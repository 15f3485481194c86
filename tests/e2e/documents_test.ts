// Every command in an `sh` block of the manual runs, in the order of its page, as a user would type
// it. Each page has a shell and a folder of its own, with a few files. Pages that begin with the
// same program share what it starts, and a home. Their network is their own, so its ports are free.
// After the comment `<!-- test: start again -->`, the rest of a page counts as another page.
// Commands that need a Docker engine, systemd or a mounted drive are in `text` blocks.

import assert from "node:assert/strict";
import { join } from "node:path";
import { needing } from "../gate/needs.ts";
import { commandsOf, readPages } from "../manual/pages.ts";
import { installSkyring } from "./built_command.ts";
import { checkout } from "./node_child.ts";

const pageMsMax = 120_000;
/** These programs run until they are stopped. */
const lasting = /^skyring (node|cluster|gateway|edge)( -|$)/;

/** What a page assumes about the pool, as commands that run before its own. */
const preparations: Readonly<Record<string, readonly string[]>> = {
  "docs/undo.md": [
    "skyring upload -r Documents",
    "earlier=$(date -u +%FT%T.%3NZ)",
    "date > Documents/notes.txt",
    "skyring upload -r --force Documents",
    // No file of a new pool is two hours old.
    'skyring() { command skyring "${@//@2h/@$earlier}"; }',
  ],
};

/** The accident that a command undoes. A page must not tell its reader to run that. */
const accidents: Readonly<Record<string, string>> = {
  "skyring backup --key-file key --restore --replace pool-backup Documents/notes.txt":
    "skyring rm Documents/notes.txt",
  "skyring backup --key-file key --restore --replace pool-backup Documents":
    "skyring rm -r Documents",
};

/** The commands of a page, or of a part of it. */
interface Part {
  readonly name: string;
  readonly commands: readonly string[];
}

/** Parts with the same beginning as one script. All that it starts ends with its namespace. */
function scriptOf(parts: readonly Part[]): string {
  const common = parts[0]?.commands.slice(0, 1).filter((first) => lasting.test(first)) ?? [];
  return [
    "set -e",
    // Each page of a checkout is read where the user stands.
    `deno() { (export INIT_CWD=$PWD; cd '${checkout}'; command deno "$@"); }`,
    "await_said() {",
    "  for ((turn = 0; turn < 1200; turn++)); do",
    '    grep -m 1 "$1" "$said" && return',
    "    sleep 0.1",
    "  done",
    '  cat "$said"; exit 1',
    "}",
    ...common.flatMap(linesOf),
    ...parts.flatMap(({ name, commands }) => [
      `(echo '===' ${quoted(name)}; cd "$(mktemp -d -p ~)"; cp -r ~/Documents ~/Pictures .`,
      ...commands.slice(common.length).flatMap(linesOf),
      ")",
    ]),
  ].join("\n");
}

function linesOf(command: string): string[] {
  const shown = `echo '+' ${quoted(command)}`;
  if (!lasting.test(command)) return [shown, command];
  const start = `said=$(mktemp -p ~); ${command} > "$said" 2>&1 &`;
  return [shown, start, `await_said ${quoted(signOf(command))}`];
}

/** What a program says when the next command can use it. */
function signOf(command: string): string {
  if (command.startsWith("skyring edge")) return "Skyring edge node\\|edge_listens";
  return command.startsWith("skyring cluster") ? "is ready" : "dashboard  *http\\|node_listens";
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

async function runPages(script: string, msMax: number): Promise<void> {
  const home = await Deno.makeTempDir({ prefix: "skyring-page-" });
  try {
    for (const name of ["bin", "Documents", "Pictures"]) await Deno.mkdir(join(home, name));
    await Deno.writeTextFile(join(home, "Documents/notes.txt"), "notes");
    await Deno.writeTextFile(join(home, "Pictures/a.jpg"), "a lake");
    installSkyring(join(home, "bin"));
    const { denoDir } = JSON.parse(
      new TextDecoder().decode(
        (await new Deno.Command(Deno.execPath(), { args: ["info", "--json"] }).output()).stdout,
      ),
    );
    const v8Flags = Deno.env.get("DENO_V8_FLAGS");
    const { success, stdout } = await new Deno.Command("unshare", {
      args: [
        ...["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "-c"],
        `exec 2>&1; ip link set lo up; ${script}`,
      ],
      cwd: home,
      // Variables of this machine would change what programs do.
      clearEnv: true,
      env: {
        HOME: home,
        DENO_DIR: denoDir,
        ...v8Flags && { DENO_V8_FLAGS: v8Flags },
        PATH: `${join(home, "bin")}:${Deno.env.get("PATH")}`,
      },
      signal: AbortSignal.timeout(msMax),
      stdin: "null",
    }).output();
    assert.ok(success, new TextDecoder().decode(stdout).slice(-4_000));
  } finally {
    await Deno.remove(home, { recursive: true });
  }
}

// The README comes after the pages of docs/, so it may kill a node of their cluster.
const parts = readPages().flatMap(({ path, text }) =>
  text.split("<!-- test: start again -->").map((part, index) => ({
    name: index === 0 ? path : `${path} (part ${index + 1})`,
    commands: [
      ...index === 0 && preparations[path] ? ["skyring cluster", ...preparations[path]] : [],
      ...commandsOf(part, "sh").flatMap((command) => [accidents[command] ?? [], command].flat()),
    ],
  }))
).filter(({ commands }) => commands.length > 0);
const groups = Map.groupBy(
  parts,
  ({ name, commands: [first = ""] }) => lasting.test(first) ? first : name,
);
for (const group of groups.values()) {
  const script = scriptOf(group);
  const programs = (["restic", "rclone", "aws", "s3cmd"] as const)
    .filter((program) => script.includes(`\n${program} `));
  const names = group.map(({ name }) => name).join(", ");
  Deno.test({
    ...needing(["ip", "nc", ...programs], `the commands of ${names} run`),
    fn: () => runPages(script, (group.length + 1) * pageMsMax),
  });
}
