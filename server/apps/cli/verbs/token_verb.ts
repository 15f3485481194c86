// `token`: gives all nodes of the pool a new admin token.

import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import { securityApi } from "../../../../shared/api/endpoints/security_endpoints.ts";
import { hasCode, messageOf } from "../../../../shared/base/errors.ts";
import { listed } from "../../../../shared/base/words.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { type FollowOptions, SkyringClient } from "../../../../web/client/skyring_client.ts";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import { homeFolder } from "../../../platform/program/program.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { addressesOf, readLearned, saveLearned } from "../../../command/learned_addresses.ts";
import { readLogin, writeLogin } from "../../../command/login_file.ts";
import { verifyLogin } from "../../../command/login_proofs.ts";
import { readInputText } from "../../../command/secrets.ts";
import { checkedToken } from "../base/node_choice.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const tokenFlags = {
  "--new": "generates and prints a random token",
  "--stdin": "reads the new token from standard input",
};
type TokenFlags = FlagsOf<typeof tokenFlags>;

/** The verb `token`. */
export const tokenVerb: Verb = defineVerb({
  name: "token",
  group: "Sharing and access",
  help: "rotates the admin token on all nodes and revokes old ones",
  examples: ["token --new", "token --new --node attic:8080,gateway:8000"],
  flags: tokenFlags,
  modes: (mode) => [mode({ selector: "--new | --stdin", run: changeToken })],
});

async function changeToken(command: Command<TokenFlags>): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const token = flags.has("new") ? randomSecret() : checkedToken(await readInputText());
  const { unconfirmed } = await callApi(client, securityApi.changeToken, { json: { token } });
  // A generated token is printed even with --quiet, since the user has no other copy.
  if (flags.has("new") || !terminal.quiet) terminal.say(token);
  terminal.give({ token, unconfirmed });
  const login = readLogin(homeFolder());
  const state = login && readLearned(homeFolder(), login);
  // A retired address may be a stranger's, who must not receive the new token.
  const skipped = [client.url, ...!flags.has("node") && state?.retired || []];
  const follow = login && verifyLogin(homeFolder(), { login });
  const kept = await tellOthers(command, { token, skipped, follow });
  if (login && addressesOf(login, state).includes(client.url)) {
    const changed = login.urls.filter((url) => !kept.includes(url)).map((url) => [url, token]);
    const tokens = { ...login.tokens, ...Object.fromEntries(changed) };
    await writeLogin(homeFolder(), { ...login, tokens });
    saveLearned(homeFolder(), { login: { ...login, tokens }, state });
  }
  if (terminal.json) return;
  if (!terminal.quiet) {
    console.error("Give this token to your programs, and to gateways and edge nodes that need it.");
  }
  if (unconfirmed.length === 0) return;
  console.error(
    `The old token still works at ${listed(unconfirmed, "and")}. Offline nodes get the new one ` +
      "when they return, unless they run with --control self.",
  );
}

/**
 * Repeats the request at the other addresses, since a gateway learns the token in no other way.
 * A node that has it already answers 401, but so does a gateway that got no answer from its nodes.
 * @returns the addresses that keep their earlier token
 */
async function tellOthers(
  { addresses, terminal, signal }: Command,
  { token, skipped, follow }: {
    readonly token: string;
    readonly skipped: readonly string[];
    readonly follow: FollowOptions | undefined;
  },
): Promise<string[]> {
  const { urls = [], tokens } = addresses ?? {};
  const kept = urls.filter((url) => !skipped.includes(url)).map(async (url) => {
    const call = { signal, patienceMs: 0, follow };
    try {
      const withOldToken = new SkyringClient(url, { ...call, tokens });
      await callApi(withOldToken, securityApi.changeToken, { json: { token } }).catch((error) => {
        if (!hasCode(error, "unauthorized")) throw error;
        return callApi(new SkyringClient(url, { ...call, token }), nodeApi.getStatus);
      });
    } catch (error) {
      if (hasCode(error, "forbidden")) return [url];
      terminal.warn(`${url} was not updated: ${messageOf(error)}`);
      if (hasCode(error, "unauthorized")) return [url];
    }
    return [];
  });
  return (await Promise.all(kept)).flat();
}
