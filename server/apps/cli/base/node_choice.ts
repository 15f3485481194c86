// Chooses the nodes for a command: --node, else SKYRING_NODE, else those of `skyring login`, else
// the gateway or first node running on this machine, else 127.0.0.1:8080. --node may also be the
// data folder of such a node. A token from that folder goes only to its node, and overrides the
// saved login only if --node names the folder.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { withoutSecrets } from "../../../../shared/base/visible.ts";
import { trimmed } from "../../../../shared/base/pasted.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import {
  type FolderHolder,
  holderOf,
  holdersElsewhere,
  holdersIn,
} from "../../../platform/disk/folder_lock.ts";
import { readSecret } from "../../../platform/disk/secret_file.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import { gatewayFolder } from "../../gateway/gateway_folder.ts";
import {
  itemsOf,
  type PathPlaces,
  readOrigin,
  readPath,
  variableValue,
} from "../../../platform/program/typed_values.ts";
import { firstToPass, probeNode } from "../../../../web/client/node_probe.ts";
import { CliFailure, failureOf, misuse } from "../../../command/cli_failure.ts";
import type { Login } from "../../../command/login_file.ts";
import { existsSync } from "node:fs";
import { join } from "node:path";

const fallback = "http://127.0.0.1:8080";
const probeMsMax = 5_000;
const folderPollMs = 1_000;

/** The global fetch() before acceptChains() replaced it. */
let plainFetch: typeof fetch | undefined;

/** The addresses for requests, and their tokens. */
export interface NodeChoice extends Login {
  /** The error text when nothing answers at an address that the command does not name. */
  readonly advice?: string;
  /** The saved login, if the addresses come from it. */
  readonly login?: Login;
}

type Environment = (name: string) => string | undefined;

const startAdvice =
  "start one with `deno task node`, five with `deno task cluster`, or connect to one with " +
  "`deno task cli login URL` or --node URL";
const drillAdvice = ", because of a failure drill. To end it, restart the node";
const loginAdvice =
  "none of the saved addresses responds. Check that the nodes are running; if they have moved, " +
  "use `deno task cli login URL` or `deno task cli logout`";

/** Chooses nodes. @throws {SkyringError} bad_setting; unreachable if a folder has no node */
export async function chooseNode(options: {
  readonly node: string | undefined;
  readonly token: string | undefined;
  readonly environment: Environment;
  readonly login: Login | undefined;
  /** The saved pool CA, as PEM text. */
  readonly poolCa?: string | undefined;
  readonly dataRoot: string;
  readonly places: PathPlaces;
}): Promise<NodeChoice> {
  const { login, dataRoot } = options;
  const asked = options.node ?? variableValue(options.environment("SKYRING_NODE"));
  const named = asked === undefined ? undefined : await holderAt(asked, options.places);
  const running = [
    ...named === undefined ? [] : [named],
    ...await holdersIn(gatewayFolder(dataRoot)),
    ...await holdersIn(dataRoot),
    ...asked === undefined ? await holdersElsewhere(dataRoot) : [],
  ].filter(({ http }) => http !== null);
  const urls = originsOf(
    named?.http ?? asked ?? login?.urls.join() ?? running[0]?.http ?? fallback,
  );
  const holders = urls.map((url) => running.find(({ http }) => isSamePlace(http ?? "", url)));
  acceptChains(holders.flatMap((holder) => holder?.tlsChain ?? []).concat(options.poolCa ?? []));
  const given = givenToken(options.token, options.environment);
  const tokens: Login["tokens"] = {};
  for (const [index, url] of urls.entries()) {
    const folder = holders[index]?.folder;
    const saved = named === undefined ? login?.tokens[url] : undefined;
    tokens[url] = given ?? saved ?? (folder && await readSecret(folder, "token"));
  }
  if (asked !== undefined) return { urls, tokens };
  if (login !== undefined) return { urls, tokens, login, advice: loginAdvice };
  if (running.length > 0) return { urls, tokens };
  return { urls, tokens, advice: `no node is running under ${dataRoot}; ${startAdvice}` };
}

/** A command's error, with the choice's advice if the command did not name the addresses. */
export function withAdvice(error: unknown, { urls, advice, login }: NodeChoice): unknown {
  if (advice === undefined) return error;
  if (hasCode(error, "unreachable") && !error.data["isStranger"]) {
    return new Error(`Cannot reach ${urls.join(", ")}: ${advice}`, { cause: error });
  }
  const { exitCode, problem } = failureOf(error);
  if (login !== undefined || problem?.["code"] !== "unauthorized") return error;
  const text = `Access denied by ${urls.join(", ")}, which is not a node of this home: ${advice}`;
  return new CliFailure(exitCode, text, { problem, cause: error });
}

/**
 * Repeats a choice until its folder has a node, and warns once.
 * @throws the signal's reason; the last error once `waitMsMax` has passed, or at once if there is
 * such a limit and the node stays down
 */
export async function waitForNode<Choice>(
  choose: () => Promise<Choice>,
  { warn, signal, waitMsMax = Infinity }: {
    readonly warn: (line: string) => void;
    readonly signal: AbortSignal;
    readonly waitMsMax?: number;
  },
): Promise<Choice> {
  for (let waitedMs = 0;; waitedMs += folderPollMs) {
    try {
      return await choose();
    } catch (error) {
      if (!hasCode(error, "unreachable") || waitedMs >= waitMsMax) throw error;
      if (error.data["isDown"] && waitMsMax < Infinity) throw error;
      if (waitedMs === 0) warn(`${error.message}. Waiting for it`);
    }
    await waitFor(folderPollMs, signal);
    signal.throwIfAborted();
  }
}

/** The origins in a list of addresses. @throws {SkyringError} bad_setting */
export function originsOf(text: string): string[] {
  const items = itemsOf(text);
  const origins = (items.length === 0 ? [text] : items).map((item) => {
    const origin = readOrigin(item);
    if (origin !== undefined) return origin;
    throw misuse(`Cannot use node "${withoutSecrets(item)}": expected http://host:port`);
  });
  return [...new Set(origins)];
}

/** The token of --token, else of SKYRING_TOKEN. @throws {SkyringError} bad_setting */
export function givenToken(flag: string | undefined, environment: Environment): string | undefined {
  const text = variableValue(flag) ?? variableValue(environment("SKYRING_TOKEN"));
  return text === undefined ? undefined : checkedToken(text);
}

/** A token without its line end. @throws {SkyringError} bad_setting, if no header can carry it */
export function checkedToken(text: string): string {
  const token = trimmed(text);
  if (/^[!-~]+$/.test(token)) return token;
  const fault = token === "" ? "it is empty" : "it has spaces or characters outside ASCII";
  throw misuse(`Cannot use the token: ${fault}`);
}

/**
 * The addresses, with one that answers in front. A machine that is switched off refuses nothing,
 * and would hold up each command until a request times out.
 */
export async function answeringFirst(
  urls: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (urls.length < 2) return urls;
  const first = await firstToPass(urls, async (url, found) => {
    const options = { signal: AbortSignal.any([signal, found]), timeoutMs: probeMsMax };
    return await probeNode(url, options) === "unproven";
  });
  return first === undefined ? urls : [first, ...urls.filter((url) => url !== first)];
}

/** Lets all requests of this process trust these certificates, in place of earlier ones. */
export function acceptChains(caCerts: string[]): void {
  if (caCerts.length === 0) return;
  const client = Deno.createHttpClient({ caCerts });
  const fetch = plainFetch ??= globalThis.fetch;
  globalThis.fetch = (input, init) => fetch(input, { ...init, client });
}

/** The node that runs in a folder; undefined when the text is an address. */
async function holderAt(asked: string, places: PathPlaces): Promise<FolderHolder | undefined> {
  const read = readPath(asked, places);
  const holder = "path" in read ? await holderOf(read.path) : undefined;
  if ("path" in read && holder?.http) return { ...holder, folder: read.path };
  if (holder === undefined && !/^(?:[./~\\]|[a-z]:\\)/i.test(asked)) return undefined;
  const hasLeft = "path" in read && existsSync(join(read.path, "left"));
  const isDown = holder?.isDown === true || hasLeft;
  const state = holder && !isDown
    ? `the node in ${asked} is still starting`
    : `no node is running in ${asked}${holder?.isDown && !hasLeft ? drillAdvice : ""}`;
  throw new SkyringError("unreachable", `Cannot reach node: ${state}`, { data: { isDown } });
}

/** Whether two URLs mean the same place; all loopback names mean this machine. */
function isSamePlace(left: string, right: string): boolean {
  const [one, other] = [new URL(left), new URL(right)];
  return one.origin === other.origin ||
    (one.protocol === other.protocol && one.port === other.port &&
      isLoopback(one.hostname) && isLoopback(other.hostname));
}
