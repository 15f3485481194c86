// Entry of `deno task cli`: parses the command line, chooses a node, runs one verb and exits with
// its code. Ctrl-C interrupts transfers. A pull keeps its part file, and the next pull continues
// it.

import { join } from "node:path";
import { version } from "../../../shared/base/version.ts";
import { printable } from "../../../shared/base/visible.ts";
import { type FollowOptions, SkyringClient } from "../../../web/client/skyring_client.ts";
import { argumentsOf, type CliArguments, type CommandLine } from "../../command/cli_arguments.ts";
import { chooseMode } from "../../command/modes.ts";
import type { Mode, Verb } from "../../command/verb.ts";
import { helpOn, verbHelp } from "./base/cli_help.ts";
import { type ExitCode, exitCodes, failureOf, misuse } from "../../command/cli_failure.ts";
import { homeFolder, pathPlaces, userFolder } from "../../platform/program/program.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { readLogin, savedCaPath } from "../../command/login_file.ts";
import { followLogin, verifyLogin } from "../../command/login_proofs.ts";
import { answeringFirst, chooseNode, waitForNode, withAdvice } from "./base/node_choice.ts";
import { loadCommand } from "./command_loader.ts";
import { nativePrimitives } from "../../command/native_primitives.ts";
import { readPassphrase } from "../../command/secrets.ts";
import { createTerminal, ReaderGone } from "../../command/terminal.ts";
import { withPriority } from "../../platform/work/journal.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import { bypassProxy } from "../launch/proxy_bypass.ts";

/** `docker exec` can run a command before the node in its container has started. */
const containerStartMs = 60_000;

/** How long a verb waits for a busy node. `push` waits longer. */
const patienceMs = 5_000;
/** How long a verb may take to end after Ctrl-C. A node that is silent must not hold it. */
let endMsMax = 1_000;

async function run(signal: AbortSignal): Promise<ExitCode> {
  const [first, ...rest] = Deno.args;
  if (["--help", "-h", "help", undefined].includes(first)) {
    const { verbs } = await import("./verb_table.ts");
    console.log(helpOn(rest, verbs));
    return Deno.args.length === 0 ? exitCodes.usage : exitCodes.done;
  }
  if (first === "--version") {
    if (rest.length > 0) throw misuse("Cannot use --version with other arguments");
    console.log(`skyring ${version}`);
    return exitCodes.done;
  }
  const { line, verb } = await loadCommand(Deno.args);
  if (line.texts.has("help")) {
    console.log(verbHelp(verb));
    return exitCodes.done;
  }
  endMsMax = verb.endMsMax ?? endMsMax;
  const args = await checkedArguments(line, verb);
  const { mode } = chooseMode(verb, args);
  const terminal = createTerminal({ json: args.flags.has("json"), quiet: args.flags.has("quiet") });
  const choose = () => connect(args, { mode, signal });
  const usualWaitMs = isInNodeContainer() ? containerStartMs : 0;
  const waitMsMax = mode.keepsRunning?.(args.flags) ? Infinity : usualWaitMs;
  const waiting = { warn: terminal.warn, signal, waitMsMax };
  const chosen = await waitForNode(choose, waiting);
  const { urls, tokens, client } = chosen;
  try {
    const code = await verb.run({
      args,
      client,
      reconnect: async () => (await choose()).client,
      addresses: { urls, tokens },
      terminal,
      userFolder: userFolder(),
      cacheRoot: homeFolder(),
      statusRoot: homeFolder(),
      signal,
      now: () => performance.now(),
    });
    return code ?? exitCodes.done;
  } catch (error) {
    throw mode.isLocal ? error : withAdvice(error, chosen);
  }
}

async function checkedArguments(line: CommandLine, verb: Verb): Promise<CliArguments> {
  // With `--`, a name that has a backslash can still be reached.
  if (Deno.build.os !== "windows" || Deno.args.includes("--")) return argumentsOf(verb, line);
  const { asOnWindows } = await import("../../transfer/local/windows_words.ts");
  return asOnWindows(line, { verb, userFolder: userFolder() });
}

/** The image also runs gateways and single commands, beside which no node will start. */
function isInNodeContainer(): boolean {
  if (!Deno.env.get("SKYRING_STAY_DOWN")) return false;
  try {
    return /skyring(_main\.js)?\0node\0/.test(Deno.readTextFileSync("/proc/1/cmdline"));
  } catch {
    return false;
  }
}

async function connect(
  { flags, texts, verb: name }: CliArguments,
  { mode, signal }: { readonly mode: Mode; readonly signal: AbortSignal },
): Promise<Awaited<ReturnType<typeof chooseNode>> & { readonly client: SkyringClient }> {
  const saved = mode.isLocal ? undefined : readLogin(homeFolder());
  const chosen = await chooseNode({
    node: flags.get("node"),
    token: flags.get("token"),
    environment: (name) => mode.isLocal ? undefined : Deno.env.get(name),
    login: saved,
    poolCa: readTextFile(savedCaPath(homeFolder())),
    dataRoot: join(homeFolder(), "data"),
    places: pathPlaces(),
  });
  const { login, tokens } = chosen;
  const follow: FollowOptions | undefined = login
    ? {
      ...followLogin(homeFolder(), { login, tokens }),
      // The pool's mDNS name moves between machines. Other commands keep it, to print it in links.
      prefersLearned: name === "sync" && login.urls.some((url) => /\.local(:|$)/.test(url)) &&
        login.urls.every((url) => url.startsWith("https:")),
    }
    : saved && chosen.urls.some((url) => saved.tokens[url] && saved.tokens[url] === tokens[url])
    ? verifyLogin(homeFolder(), { login: saved, tokens })
    : undefined;
  // A client with learned addresses finds a responding node itself.
  const urls = login && follow?.saved ? chosen.urls : await answeringFirst(chosen.urls, signal);
  const client = new SkyringClient(urls, {
    follow,
    tokens,
    signal,
    patienceMs,
    nameSecret: texts.has("hide-names") ? readPassphrase() : undefined,
    primitives: nativePrimitives,
  });
  return { ...chosen, client };
}

function tellFailure(error: unknown, interrupted: boolean): ExitCode {
  if (interrupted) {
    console.error("skyring: interrupted");
    return exitCodes.interrupted;
  }
  const failure = failureOf(error);
  const message = printable(failure.message);
  if (Deno.args.includes("--json")) {
    console.log(JSON.stringify({ error: { message, ...failure.problem } }));
  }
  console.error(withPriority("error", `skyring: ${message}`));
  return failure.exitCode;
}

const interrupt = new AbortController();
const overdue = new AbortController();
interrupt.signal.addEventListener("abort", () => {
  setTimeout(() => overdue.abort(), endMsMax);
});
onStopSignals(() => interrupt.abort());
bypassProxy();
let code: ExitCode;
try {
  code = await orAborted(run(interrupt.signal), overdue.signal);
} catch (error) {
  // The exit code that a shell shows for a program that lost its reader: 128 + SIGPIPE.
  if (error instanceof ReaderGone) Deno.exit(141);
  code = tellFailure(error, interrupt.signal.aborted);
}
Deno.exit(code);
