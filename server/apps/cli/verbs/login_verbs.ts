// The verbs `login` and `logout`, for a computer without a node. A login is tried before it is
// stored, so a wrong token or address never replaces one that works.

import { existsSync } from "node:fs";
import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import { hasCode } from "../../../../shared/base/errors.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { probeNode } from "../../../../web/client/node_probe.ts";
import { type FollowState, SkyringClient } from "../../../../web/client/skyring_client.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import { homeFolder } from "../../../platform/program/program.ts";
import { CliFailure, exitCodes, failureOf, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import {
  addressesOf,
  learnedPath,
  readLearned,
  saveLearned,
} from "../../../command/learned_addresses.ts";
import { removeIfThere } from "../../../platform/disk/durable_file.ts";
import {
  loginPath,
  packageKeyPath,
  readLogin,
  removeLogin,
  writeLogin,
} from "../../../command/login_file.ts";
import { checkedToken, givenToken, originsOf } from "../base/node_choice.ts";
import { savePackageKey } from "../base/package_trust.ts";
import { askHidden, readInputText } from "../../../command/secrets.ts";
import { keyIdIn } from "../../../../shared/access/people/account_forms.ts";
import { lineageBeginning } from "../../../../shared/base/ids.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const answerMsMax = 10_000;

const loginFlags = {
  "--token-stdin": "reads tokens from standard input, one per line, without prompting",
};
type LoginFlags = FlagsOf<typeof loginFlags>;

/** The verb `login`. */
export const loginVerb: Verb = defineVerb({
  name: "login",
  group: "This computer",
  help: "saves a pool's address and token for reuse",
  details: "Users enter their key's secret as the token. Without a URL, shows the saved login.",
  examples: ["login attic:8080 desk:8080", "login https://pool.example --token-stdin"],
  flags: loginFlags,
  modes: (mode) => [
    mode({ isLocal: true, run: show }),
    mode({
      operands: "URL...",
      flags: ["--token | --token-stdin"],
      isLocal: true,
      run: (command, urls) => login(command, urls.join()),
    }),
    mode({
      selector: "--node",
      flags: ["--token | --token-stdin"],
      isLocal: true,
      run: (command) => login(command, command.args.flags.required("node")),
    }),
  ],
});

/** The verb `logout`. */
export const logoutVerb: Verb = defineVerb({
  name: "logout",
  group: "This computer",
  help: "deletes the addresses and token saved by login",
  examples: ["logout"],
  modes: (mode) => [mode({ isLocal: true, run: logout })],
});

/** What one address said to a token: the pool that it belongs to, or why it did not. */
type Answer =
  & { readonly url: string; readonly token: string | undefined }
  & ({ readonly pool: string; readonly state: FollowState | undefined } | {
    readonly error: unknown;
  });

async function login(command: Command<LoginFlags>, asked: string): Promise<void> {
  const { args: { flags }, terminal, signal } = command;
  const urls = originsOf(asked);
  const known = await givenTokens(flags);
  const answers = await Promise.all(urls.map((url) => tryTokens(url, known, signal)));
  const mayAsk = known.length === 0 && Deno.stdin.isTerminal();
  for (const [index, answer] of answers.entries()) {
    if (!mayAsk || !isRefusal(answer)) continue;
    // Nodes that were started with one token need it only once.
    if (known.length > 0) answers[index] = await tryTokens(answer.url, known, signal);
    if (!isRefusal(answers[index] ?? answer)) continue;
    const typed = checkedToken(askHidden(`Token or key for ${answer.url}: `));
    known.push(typed);
    answers[index] = await tryTokens(answer.url, [typed], signal);
  }
  requireOnePool(answers);
  const tokens = Object.fromEntries(answers.map(({ url, token }) => [url, token ?? known[0]]));
  if (isOtherPool(urls)) await removeIfThere(packageKeyPath(homeFolder()));
  await writeLogin(homeFolder(), { urls, tokens });
  const [state] = answers.flatMap((answer) => "pool" in answer && answer.state || []);
  const pinned = state &&
    await findProvable(answers.flatMap((one) => "pool" in one ? one.url : []), {
      pool: state,
      signal,
    });
  saveLearned(homeFolder(), { login: { urls, tokens }, state: state && { ...state, pinned } });
  const reached = answers.flatMap((one) => "pool" in one ? one.url : []);
  const secure = reached.find((url) => url.startsWith("https:"));
  const sources = secure === undefined ? reached : [secure];
  const client = new SkyringClient(sources, { tokens, signal });
  await savePackageKey(homeFolder(), {
    client,
    urls: sources,
    warn: (text) => terminal.warn(text),
  });
  for (const answer of answers) {
    if ("error" in answer) {
      terminal.warn(`${failureOf(answer.error).message}; the login is saved anyway`);
    }
  }
  const isInClear = (url: string) => url.startsWith("http:") && !isLoopback(new URL(url).hostname);
  if (urls.some(isInClear)) {
    terminal.remark("http:// does not encrypt the token; use it only on a network that you trust");
    terminal.remark("if the node has --https or --https-lan, log in again with https://");
  }
  if (Deno.env.get("SKYRING_NODE")) {
    terminal.warn("SKYRING_NODE is set, and overrides the saved login");
  }
  terminal.report(`logged in to ${urls.join(", ")}`, { urls });
}

/** Judged by the typed addresses, because a response over HTTP could claim any pool. */
function isOtherPool(urls: readonly string[]): boolean {
  try {
    const saved = readLogin(homeFolder());
    const known = saved ? addressesOf(saved, readLearned(homeFolder(), saved)) : [];
    return !urls.some((url) => known.includes(url));
  } catch {
    return false; // A login must also replace a file that cannot be read.
  }
}

function show({ terminal }: Command): void {
  const saved = readLogin(homeFolder());
  if (saved === undefined) {
    throw new CliFailure(exitCodes.notFound, "Not logged in: run skyring login URL");
  }
  const { urls } = saved;
  const learned = addressesOf(saved, readLearned(homeFolder(), saved)).slice(urls.length);
  terminal.report(`logged in to ${urls.join(", ")}`, { urls, learned });
  if (learned.length > 0) terminal.remark(`other nodes of the pool: ${learned.join(", ")}`);
}

async function logout({ terminal }: Command): Promise<void> {
  const removed = existsSync(loginPath(homeFolder()));
  await removeLogin(homeFolder());
  await removeIfThere(learnedPath(homeFolder()));
  terminal.report(removed ? "logged out" : "not logged in", { removed });
}

async function givenTokens(flags: Command<LoginFlags>["args"]["flags"]): Promise<string[]> {
  if (flags.has("token-stdin")) {
    return (await readInputText()).trim().split(/\s*\n\s*/).map(checkedToken);
  }
  const token = givenToken(flags.get("token"), (name) => Deno.env.get(name));
  return token === undefined ? [] : [token];
}

/** The answer to the first token that the address does not refuse, or to the last one. */
async function tryTokens(
  url: string,
  [token, ...others]: readonly string[],
  signal: AbortSignal,
): Promise<Answer> {
  let state: FollowState | undefined;
  const follow = { onChange: (learned: FollowState) => void (state = learned) };
  const client = new SkyringClient(url, { token, signal, patienceMs: 0, follow });
  try {
    const status = await callApi(client, nodeApi.getStatus, { quietMs: answerMsMax });
    const pool = lineageBeginning(status.roster.lineage);
    return { url, token, state, pool };
  } catch (error) {
    signal.throwIfAborted();
    const answer = { url, token, error };
    return isRefusal(answer) && others.length > 0 ? await tryTokens(url, others, signal) : answer;
  }
}

/** The HTTP addresses that give a proof. The next command may already run on another network. */
async function findProvable(
  urls: readonly string[],
  options: { readonly pool: FollowState; readonly signal: AbortSignal },
): Promise<string[]> {
  const found = urls.filter((url) => url.startsWith("http:")).map(async (url) => {
    const result = await probeNode(url, { ...options, timeoutMs: answerMsMax });
    return result === "proven" || result === "indirect" ? [url] : [];
  });
  return (await Promise.all(found)).flat();
}

function isRefusal(answer: Answer): boolean {
  return "error" in answer && failureOf(answer.error).problem?.["status"] === 401;
}

/** An address may be away for now. One that refuses, or is something else, is a mistake. */
function requireOnePool(answers: readonly Answer[]): void {
  const refusing = answers.find(isRefusal);
  if (refusing !== undefined) {
    const fault = refusing.token === undefined
      ? "requires a token; pass it with --token-stdin, --token or SKYRING_TOKEN"
      : keyIdIn(refusing.token) !== undefined
      ? "does not accept this key; it is wrong, expired, paused or revoked"
      : 'does not accept this token; use the one in the file "token" in a node\'s data folder';
    const message = `Cannot log in: ${refusing.url} ${fault}`;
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
