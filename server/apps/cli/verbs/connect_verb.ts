// The `connect` command: verifies the pool CA, logs in through the browser, and installs `sync --all`
// as a service. It keeps a working login, so it can be repeated after any step has failed.

import { createHash, X509Certificate } from "node:crypto";
import { withScheme } from "../../../../shared/access/address/origins.ts";
import { keyIdIn } from "../../../../shared/access/people/account_forms.ts";
import { hasCode, undefinedIf } from "../../../../shared/base/errors.ts";
import { SkyringClient } from "../../../../web/client/skyring_client.ts";
import { connect as connectTo } from "../../../../web/client/connection.ts";
import { poolCaPath } from "../../../api/http/managed_https.ts";
import { type ExitCode, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { packageKeyPath, readLogin, savedCaPath } from "../../../command/login_file.ts";
import { verifyLogin } from "../../../command/login_proofs.ts";
import { requireConsent } from "../../../command/question.ts";
import { removeIfThere, writeDurably } from "../../../platform/disk/durable_file.ts";
import {
  homeFolder,
  partArguments,
  pathPlaces,
  programFile,
} from "../../../platform/program/program.ts";
import { itemsOf, readPath } from "../../../platform/program/typed_values.ts";
import { fetchCaller } from "../../../sync/computer/pool_updates.ts";
import { openRoot } from "../../../sync/computer/whole_view.ts";
import { hasView } from "../../../sync/computer/share_folders.ts";
import { readBinding } from "../../../sync/saved_binding.ts";
import { requireItsDisk } from "../../../sync/sync_root.ts";
import { startDeno } from "../../launch/deno_program.ts";
import { obtainKey } from "../base/browser_approval.ts";
import { acceptChains, answeringFirst, originsOf } from "../base/node_choice.ts";
import { pathIn, resolveOrigin } from "../base/typed_address.ts";
import { savePackageKey } from "../base/package_trust.ts";
import { loginVerb } from "./login_verbs.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { argumentsOf } from "../../../command/cli_arguments.ts";

const connectFlags = {
  "--ca FINGERPRINT": "uses HTTPS, and trusts the pool CA with this SHA-256 fingerprint",
  "--folder DIR": "local folder (default: ~/Skyring)",
  "--no-sync": "only logs in",
  "--no-browser": "prints the link without opening it",
  "--force": "replaces a saved login, and the key that verifies updates",
};
type ConnectFlags = FlagsOf<typeof connectFlags>;

/** The `connect` command. */
export const connectVerb: Verb = defineVerb({
  name: "connect",
  group: "This computer",
  help: "logs in through the browser, and syncs your files as a service",
  examples: ["connect https://pool.example", "connect attic:8080 desk:8080 --folder Work"],
  flags: connectFlags,
  modes: (mode) => [
    mode({
      operands: "URL...",
      flags: ["--ca", "--folder | --no-sync", "--no-browser", "--force"],
      isLocal: true,
      run: connect,
    }),
  ],
});

async function connect(command: Command<ConnectFlags>): Promise<ExitCode | void> {
  const { args: { flags }, terminal, signal } = command;
  const root = readPath(flags.get("folder") ?? "~/Skyring", pathPlaces());
  if ("doubt" in root) throw misuse(`Cannot use --folder: ${root.doubt}`);
  const typed = await readOperands(command);
  const fingerprint = flags.get("ca");
  const ca = fingerprint === undefined ? undefined : await fetchCa(typed, { fingerprint, signal });
  if (ca !== undefined) acceptChains([ca]);
  const secured = typed.map((url) => ca === undefined ? url : withScheme(url, "https"));
  const urls = await answeringFirst(secured, signal);
  // The browser may not trust the pool CA, so it gets the address as typed.
  const origin = typed[secured.indexOf(urls[0] ?? "")] ?? "";
  const saved = flags.has("force") ? undefined : await findSavedLogin(command, urls);
  const client = saved ?? await logIn(command, { urls, origin });
  if (ca !== undefined) await writeDurably(savedCaPath(homeFolder()), ca);
  const caller = await fetchCaller(client, signal);
  if (saved !== undefined) {
    await savePackageKey(homeFolder(), { client, urls, warn: (text) => terminal.warn(text) });
  }
  const line = `${saved === undefined ? "" : "already "}logged in as ${caller.name}`;
  if (flags.has("no-sync")) return terminal.report(line, { urls, user: caller.name });
  terminal.remark(line);
  requireItsDisk(root.path);
  // A folder of `sync --all` names its user, and its running service may hold the lock for long.
  const binding = hasView(root.path) ? undefined : await readBinding(root.path, signal);
  openRoot(root.path, { caller, saved: binding });
  return await installSync(command, root.path);
}

/** Returns the origins of the typed addresses. @throws {SkyringError} bad_setting */
async function readOperands(command: Command<ConnectFlags>): Promise<string[]> {
  const { args: { operands, flags }, terminal } = command;
  const origins = originsOf(operands.join());
  const addresses = itemsOf(operands.join());
  // A path is no error, because the URL of any dashboard page identifies the pool.
  for (const path of addresses.map(pathIn).filter(Boolean)) {
    terminal.warn(`ignoring the path ${path}: Skyring cannot be served under a sub-path`);
  }
  const saved = flags.has("force") ? undefined : readLogin(homeFolder());
  if (flags.has("ca") || origins.some((url) => saved?.urls.includes(url))) return origins;
  return [...new Set(await Promise.all(addresses.map((one) => resolveOrigin(one, command))))];
}

/** Downloads the pool CA over HTTP, and verifies it. @returns its PEM text */
async function fetchCa(
  urls: readonly string[],
  { fingerprint, signal }: { readonly fingerprint: string; readonly signal: AbortSignal },
): Promise<string> {
  const expected = fingerprint.replace(/[\s:]/g, "").toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(expected)) throw misuse("Cannot use --ca: expected 64 hex digits");
  const plain = await answeringFirst(urls.map((url) => withScheme(url, "http")), signal);
  const answer = await undefinedIf(
    (error) => hasCode(error, "unauthorized", "forbidden", "not_found"),
    connectTo(plain, { signal }).askWhole("GET", poolCaPath),
  );
  if (answer && createHash("sha256").update(answer.bytes).digest("hex") === expected) {
    return new X509Certificate(answer.bytes).toString();
  }
  const advice = 'copy the command from "Connect a device" again, or ask your admin';
  throw new Error(`Cannot trust ${plain[0]}: it has no pool CA with this fingerprint; ${advice}`);
}

/**
 * Returns a client with the saved key, if that is a user's unrestricted key and still works.
 * It uses only those of `urls` that the key was saved for: any other may belong to a stranger.
 * @throws {SkyringError} bad_setting if there is another login, and the user declines to replace it
 */
async function findSavedLogin(
  command: Command<ConnectFlags>,
  urls: readonly string[],
): Promise<SkyringClient | undefined> {
  const [login, { signal }] = [readLogin(homeFolder()), command];
  if (login === undefined) return;
  const known = urls.filter((url) => login.tokens[url] !== undefined);
  if (known.length > 0) {
    const follow = verifyLogin(homeFolder(), { login });
    const client = new SkyringClient(known, { tokens: login.tokens, follow, signal });
    const caller = await fetchCaller(client, signal).catch((error) => {
      if (hasCode(error, "unauthorized")) return "revoked" as const;
      if (!hasCode(error, "unreachable") || !error.data["isStranger"]) throw error;
    });
    if (caller === "revoked") return;
    if (caller?.name !== undefined && !caller.isLimited) return client;
  }
  const other = `the saved login to ${login.urls[0]}`;
  await requireConsent(command, {
    text: `Replace ${other}?`,
    flag: "force",
    refusal: `Cannot connect without replacing ${other}`,
    exitCode: exitCodes.usage,
  });
}

/** Obtains a key through the browser, and saves it. @returns a client that uses it */
async function logIn(
  command: Command<ConnectFlags>,
  { urls, origin }: { readonly urls: readonly string[]; readonly origin: string },
): Promise<SkyringClient> {
  const { signal } = command;
  const token = await obtainKey(
    { ...command, client: new SkyringClient(urls, { signal }) },
    origin,
  );
  // On a foreign network, anyone can answer a .local name, and would receive the key over HTTP.
  const safe = urls.filter((url) => !/^http:.*\.local(:\d+)?$/.test(url));
  const operands = safe.length > 0 ? safe : urls;
  const args = argumentsOf(loginVerb, {
    verb: "login",
    operands,
    texts: new Map([["token", token]]),
  });
  const previousIds = savedKeyIds();
  if (command.args.flags.has("force")) await removeIfThere(packageKeyPath(homeFolder()));
  await loginVerb.run({ ...command, args, terminal: { ...command.terminal, report: () => {} } });
  // Revoking a key would also revoke its links, and other programs may still use it.
  for (const id of previousIds) {
    command.terminal.warn(
      `connect does not revoke the previous key; if it is still valid and no longer needed, ` +
        `revoke it as its owner or an admin: skyring key revoke ${id}`,
    );
  }
  return new SkyringClient(operands, { token, signal });
}

/** The IDs of the user keys in the saved login. */
function savedKeyIds(): Set<string> {
  try {
    const tokens = Object.values(readLogin(homeFolder())?.tokens ?? {});
    return new Set(tokens.flatMap((token) => keyIdIn(token ?? "") ?? []));
  } catch {
    return new Set(); // --force must also replace a login file that cannot be read.
  }
}

async function installSync({ terminal }: Command, root: string): Promise<ExitCode> {
  const program = partArguments(programFile("service"), ["--allow-all"]);
  const args = [...program, "install", "sync", "--all", root, ...terminal.json ? ["--json"] : []];
  // Each of these would make the service use a login other than the one just saved.
  const environment = { SKYRING_NODE: "", SKYRING_TOKEN: "", SUDO_USER: "" };
  if (await startDeno(args, { isSupervised: false, environment }).ended === 0) {
    terminal.remark(`your files will appear in ${root}; you can close this terminal`);
    return exitCodes.done;
  }
  terminal.warn("the login is saved, but this computer is not syncing yet");
  return exitCodes.failed;
}
