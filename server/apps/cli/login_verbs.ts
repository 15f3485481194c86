// The verbs `login` and `logout`, for a computer without a node. A login is tried before it is
// stored, so a wrong token or address never replaces one that works.

import { existsSync } from "node:fs";
import * as v from "valibot";
import { hasCode } from "../../../shared/base/errors.ts";
import { readShape } from "../../../web/client/answer_shape.ts";
import { SkyringClient } from "../../../web/client/skyring_client.ts";
import { isLoopback } from "../../platform/net/loopback.ts";
import { homeFolder } from "../launch/program.ts";
import { CliFailure, exitCodes, failureOf, misuse } from "./cli_failure.ts";
import type { Command, Verb } from "./command.ts";
import { type Login, loginPath, readLogin, removeLogin, writeLogin } from "./login_file.ts";
import { checkedToken, givenToken, originsOf } from "./node_choice.ts";
import { askHidden } from "./secrets.ts";

const addressesMax = 32;
const answerMsMax = 10_000;
const statusShape = v.object({ roster: v.object({ lineage: v.string() }) });

/** The verb `login`. */
export const loginVerb: Verb = {
  usage: "login [URL...]",
  help: "stores addresses of a pool and its token for all verbs; without a URL, shows them",
  examples: ["login attic:8080 desk:8080", "login https://pool.example --token-stdin"],
  operands: [0, addressesMax],
  flags: { "token-stdin": "switch" },
  flagHelp: { "--token-stdin": "reads the token from standard input, instead of asking for it" },
  choosesNodes: true,
  run: login,
};

/** The verb `logout`. */
export const logoutVerb: Verb = {
  usage: "logout",
  help: "deletes the addresses and the token that login has stored",
  examples: ["logout"],
  choosesNodes: true,
  run: logout,
};

/** What one address said: the pool that it belongs to, or why it did not. */
type Answer = { readonly url: string } & ({ readonly pool: string } | { readonly error: unknown });

async function login(command: Command): Promise<void> {
  const { args: { operands, flags }, terminal, signal } = command;
  const asked = operands.length > 0 ? operands.join(",") : flags.get("node");
  if (asked === undefined) return show(command);
  const urls = originsOf(asked);
  let token = flags.has("token-stdin")
    ? checkedToken(await new Response(Deno.stdin.readable).text())
    : givenToken(flags.get("token"), (name) => Deno.env.get(name));
  let answers = await askAll({ urls, token }, signal);
  if (token === undefined && answers.some(isRefusal)) {
    token = askToken();
    answers = await askAll({ urls, token }, signal);
  }
  requireOnePool(answers);
  await writeLogin(homeFolder(), { urls, token });
  for (const answer of answers) {
    if ("error" in answer) terminal.warn(`${failureOf(answer.error).message}; it is stored anyway`);
  }
  const isInClear = (url: string) => url.startsWith("http:") && !isLoopback(new URL(url).hostname);
  if (token !== undefined && urls.some(isInClear)) {
    terminal.remark("http:// does not encrypt the token; use it only on a network that you trust");
  }
  if (Deno.env.get("SKYRING_NODE")) terminal.warn("SKYRING_NODE is set, and wins over the login");
  terminal.report(`logged in to ${urls.join(", ")}`, { urls });
}

function show({ terminal }: Command): void {
  const urls = readLogin(homeFolder())?.urls;
  if (urls === undefined) {
    throw new CliFailure(exitCodes.notFound, "Not logged in: run skyring login URL");
  }
  terminal.report(`logged in to ${urls.join(", ")}`, { urls });
}

async function logout({ terminal }: Command): Promise<void> {
  const removed = existsSync(loginPath(homeFolder()));
  await removeLogin(homeFolder());
  terminal.report(removed ? "logged out" : "not logged in", { removed });
}

function askToken(): string {
  if (Deno.stdin.isTerminal()) return checkedToken(askHidden("Token: "));
  const advice = "give it with --token-stdin, --token or SKYRING_TOKEN";
  throw new CliFailure(exitCodes.notAllowed, `Cannot log in: the pool needs its token; ${advice}`);
}

function askAll({ urls, token }: Login, signal: AbortSignal): Promise<Answer[]> {
  return Promise.all(urls.map(async (url) => {
    const client = new SkyringClient(url, { token, signal, patienceMs: 0 });
    try {
      const status = await client.json("GET", "/api/status", { quietMs: answerMsMax });
      return { url, pool: readShape(statusShape, status).roster.lineage };
    } catch (error) {
      signal.throwIfAborted();
      return { url, error };
    }
  }));
}

function isRefusal(answer: Answer): boolean {
  return "error" in answer && failureOf(answer.error).problem?.["status"] === 401;
}

/** An address may be away for now. One that refuses, or is something else, is a mistake. */
function requireOnePool(answers: readonly Answer[]): void {
  const refusing = answers.find(isRefusal);
  if (refusing !== undefined) {
    const message = `Cannot log in: ${refusing.url} does not accept this token; ` +
      'it is in the file "token" in the data folder of the node';
    throw new CliFailure(exitCodes.notAllowed, message);
  }
  const good = answers.filter((answer) => "pool" in answer);
  for (const { url, error } of answers.filter((answer) => "error" in answer)) {
    if (good.length > 0 && hasCode(error, "unreachable", "timeout", "busy")) continue;
    const { exitCode, message } = failureOf(error);
    throw new CliFailure(exitCode, `Cannot log in to ${url}: ${message}`, { cause: error });
  }
  const other = good.find(({ pool }) => pool !== good[0]?.pool);
  if (other !== undefined) {
    throw misuse(`Cannot log in: ${good[0]?.url} and ${other.url} belong to different pools`);
  }
}
