// `revoke`: shuts lost machines out of the pool, and manages what remains to be replaced.

import { securityApi } from "../../../../shared/api/endpoints/security_endpoints.ts";
import type {
  CredentialRow,
  RevocationDecision,
  RevocationPlan,
  RevocationStatus,
  RevokeRequest,
} from "../../../../shared/api/revocation_answers.ts";
import { hasCode, isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import {
  describeCredential,
  describeRevocation,
  describeUnconfirmed,
} from "../../../../shared/words/revocation_words.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { callApi, requestFor } from "../../../../web/client/api_call.ts";
import { SkyringClient } from "../../../../web/client/skyring_client.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { addressesOf, readLearned } from "../../../command/learned_addresses.ts";
import { readLogin, writeLogin } from "../../../command/login_file.ts";
import { requireConsent } from "../../../command/question.ts";
import type { Terminal } from "../../../command/terminal.ts";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import { homeFolder } from "../../../platform/program/program.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { permanentLinkLines } from "./permanent_links.ts";

const previewRowsMax = 10;
/** A node sends nothing while it checks the files and waits for the other nodes. */
const quietMs = 90_000;
const finishMsMax = 120_000;
const pollMs = 500;

const revokeFlags = {
  "--dry-run": "shows what would stop working, and changes nothing",
  "--yes": "skips the confirmation",
  "--force": "continues even if files may be lost, writes may fail or the only relay is removed",
  "--disk-only": "keeps the other nodes of the same machine",
  "--keep-access": "keeps links, access keys and members' keys, even for whoever has the disk",
  "--status": "lists the paused links and keys, and the steps that remain",
  "--keep ID": "resumes a paused link or key, even for whoever has the disk",
  "--discard ID": "revokes a paused key, or the old URL of a paused link",
  "--done STEP": "marks a remaining step as done",
};
type RevokeFlags = Omit<FlagsOf<typeof revokeFlags>, "status" | "keep" | "discard" | "done">;

/** The command `revoke`. */
export const revokeVerb: Verb = defineVerb({
  name: "revoke",
  group: "Sharing and access",
  help: "shuts out a lost machine, and replaces the pool secret and token",
  details: "Without NODE, it only replaces the credentials, for example after an admin has left.",
  examples: ["revoke attic --dry-run", "revoke --status"],
  flags: revokeFlags,
  modes: (mode) => [
    mode({
      operands: "[NODE...]",
      flags: ["--dry-run", "--yes", "--force", "--disk-only", "--keep-access"],
      run: revoke,
    }),
    mode({ selector: "--status", run: showStatus }),
    ...(["keep", "discard", "done"] as const).map((action) =>
      mode({
        selector: `--${action}`,
        run: (command) => decide(command, { action, id: command.args.flags.required(action) }),
      })
    ),
  ],
});

async function revoke(command: Command<RevokeFlags>): Promise<void> {
  const { terminal, client, args: { flags } } = command;
  const plan = await send(command, { dryRun: true });
  showPlan(terminal, plan);
  showList(terminal, "Still public:", await permanentLinkLines(command));
  if (flags.has("dry-run")) return terminal.give(plan);
  if (plan.risks.length > 0 && !flags.has("force")) {
    throw new CliFailure(
      exitCodes.notEnough,
      `Cannot revoke without --force: ${plan.risks.join("; ")}`,
    );
  }
  await requireConsent(command, {
    text: "Revoke access?",
    flag: "yes",
    refusal: "Nothing was revoked",
    exitCode: exitCodes.usage,
  });
  const token = randomSecret();
  terminal.complain(`\nSave the new admin token now: ${token}\n`);
  // A person has confirmed exactly these nodes. With --yes, only the named machines count.
  const confirmed = !flags.has("yes") &&
    { nodes: plan.revoked.map(({ id }) => id), diskOnly: true };
  const renewed = new SkyringClient(client.url, { token, signal: command.signal });
  const result = await send(command, { token, ...confirmed }).catch(async (error) => {
    // If the new token works, only the response was lost.
    const status = await undefinedIf(isSkyringError, readStatus(renewed));
    if (status === undefined) {
      if (hasCode(error, "conflict", "forbidden", "bad_request")) {
        terminal.warn("Nothing was revoked, so keep using the old admin token");
      }
      throw error;
    }
    const unconfirmed = plan.survivors.filter(({ isOnline }) => !isOnline).map(({ name }) => name);
    return { ...plan, state: status.state, unconfirmed };
  });
  await renewLogin(command, token);
  const state = result.state === "finished" ? result.state : await awaitFinish(command, renewed);
  const line =
    "The pool has a new secret and admin token. `skyring revoke --status` lists what remains.";
  terminal.report(line, { ...result, state, token });
  if (result.unconfirmed.length > 0) terminal.warn(describeUnconfirmed(result.unconfirmed));
  if (state === "finished") return;
  const text = "Sessions, keys and links are still being updated, and may not work until then. " +
    "The pool finishes this by itself; check with `skyring revoke --status`";
  throw new CliFailure(exitCodes.failed, text);
}

/** The node responds before a busy pool has updated every user and link. */
async function awaitFinish(
  { terminal, now, signal }: Command,
  renewed: SkyringClient,
): Promise<"running" | "finished"> {
  terminal.remark("The old secret and token are revoked. Updating sessions, keys and links…");
  const deadline = now() + finishMsMax;
  while (now() < deadline && !signal.aborted) {
    const status = await undefinedIf(isSkyringError, readStatus(renewed));
    if (status?.state === "finished") return status.state;
    await waitFor(pollMs, signal);
  }
  return "running";
}

async function send(
  { client, args: { flags, operands } }: Command<RevokeFlags>,
  step: Partial<RevokeRequest>,
): Promise<RevocationPlan> {
  const json = {
    nodes: operands,
    force: flags.has("force"),
    diskOnly: flags.has("disk-only"),
    keepAccess: flags.has("keep-access"),
    ...step,
  };
  return await callApi(client, securityApi.revokeMachines, { json, quietMs });
}

/**
 * Replaces a saved login that the revocation has invalidated. Only the address that responded is
 * kept, because another one may be the lost machine's. The client learns the others again.
 */
async function renewLogin({ client, terminal, addresses }: Command, token: string): Promise<void> {
  const home = homeFolder();
  const login = readLogin(home);
  const { url } = client;
  if (!login || !addressesOf(login, readLearned(home, login)).includes(url)) return;
  // The login may be a member's, while this command was given another credential.
  const used = Object.values(addresses?.tokens ?? {});
  if (!Object.values(login.tokens).some((saved) => saved && used.includes(saved))) return;
  const isRefused = await readStatus(client).then(
    () => false,
    (error) => hasCode(error, "unauthorized"),
  );
  if (!isRefused) return;
  await writeLogin(home, { urls: [url], tokens: { [url]: token } });
  terminal.say("The saved login now uses the new token.");
}

function showPlan(terminal: Terminal, plan: RevocationPlan): void {
  const preview = (rows: readonly CredentialRow[]): string[] => [
    ...rows.slice(0, previewRowsMax).map(describeCredential),
    ...rows.length > previewRowsMax
      ? [`and ${rows.length - previewRowsMax} more (see --json)`]
      : [],
  ];
  for (const line of describeRevocation(plan)) terminal.say(line);
  showList(terminal, "Paused until the owner decides:", preview(plan.paused));
  showList(terminal, "Kept, even for whoever has the disk:", preview(plan.kept));
  showList(terminal, "Left for you to do:", plan.checklist.map(({ action }) => action));
  showList(terminal, "Needs --force, because:", plan.risks);
}

async function readStatus(client: SkyringClient): Promise<RevocationStatus> {
  return await callApi(client, securityApi.getRevocation);
}

async function showStatus({ client, terminal }: Command): Promise<void> {
  const status = await readStatus(client);
  const { state, paused, checklist } = status;
  const summaries = {
    none: "This pool has had no revocation.",
    running: "Sessions, keys and links are still being updated.",
    finished: paused.length + checklist.length === 0
      ? "Nothing remains to be replaced."
      : "The last revocation has left the following to do.",
  };
  terminal.report(summaries[state], status);
  showList(
    terminal,
    "Open steps (--done STEP):",
    checklist.map(({ id, action }) => `${id}: ${action}`),
  );
  showList(
    terminal,
    "Paused (--discard ID, or --keep ID):",
    paused.map((row) => `${row.id}: ${describeCredential(row)}`),
  );
}

async function decide({ client, terminal }: Command, json: RevocationDecision): Promise<void> {
  await client.request(...requestFor(securityApi.decideOnRevocation, { json }));
  const lines = {
    keep: `${json.id} works again, even for whoever has the lost disk`,
    discard:
      `discarded ${json.id}; create a new key, or get a link's new URL from skyring links --json`,
    done: `marked ${json.id} as done`,
  };
  terminal.report(lines[json.action], json);
}

function showList(terminal: Terminal, title: string, items: readonly string[]): void {
  if (items.length === 0) return;
  for (const line of ["", title, ...items.map((item) => `  ${item}`)]) terminal.say(line);
}
