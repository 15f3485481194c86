// `token`: gives all nodes of the pool a new admin token.

import { tokenChangeAnswer } from "../../../../shared/api/access_answers.ts";
import { fieldsOf } from "../../../../shared/api/fields.ts";
import { hasCode, messageOf } from "../../../../shared/base/errors.ts";
import { listed } from "../../../../shared/base/words.ts";
import { readShape } from "../../../../web/client/answer_shape.ts";
import { SkyringClient } from "../../../../web/client/skyring_client.ts";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import { homeFolder } from "../../../platform/program/program.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command, Verb } from "../../../command/command.ts";
import { readLearned, saveLearned } from "../../../command/learned_addresses.ts";
import { readLogin, writeLogin } from "../../../command/login_file.ts";
import { readInputText } from "../../../command/secrets.ts";
import { checkedToken } from "../base/node_choice.ts";

/** The verb `token`. */
export const tokenVerb: Verb = {
  usage: "token --new | token --stdin",
  group: "Sharing and access",
  help: "rotates the admin token on all nodes and revokes old ones",
  examples: ["token --new", "token --new --node attic:8080,gateway:8000"],
  flagHelp: {
    "--new": "generates and prints a random token",
    "--stdin": "reads the new token from standard input",
  },
  run: changeToken,
};

async function changeToken(command: Command): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  if (flags.has("new") === flags.has("stdin")) {
    throw misuse("Cannot change the token: give --new for a random one, or --stdin for your own");
  }
  const token = flags.has("new") ? randomSecret() : checkedToken(await readInputText());
  const answer = await client.json("PUT", "/api/token", { json: { token } });
  const { unconfirmed } = readShape(fieldsOf(tokenChangeAnswer, ["unconfirmed"]), answer);
  terminal.report(token, { token, unconfirmed });
  const kept = await tellOthers(token, command);
  const login = readLogin(homeFolder());
  const state = login && readLearned(homeFolder(), login);
  if (login && [...login.urls, ...state?.urls ?? []].includes(client.url)) {
    const changed = login.urls.filter((url) => !kept.includes(url)).map((url) => [url, token]);
    const tokens = { ...login.tokens, ...Object.fromEntries(changed) };
    await writeLogin(homeFolder(), { ...login, tokens });
    saveLearned(homeFolder(), { login: { ...login, tokens }, state });
  }
  if (flags.has("json") || flags.has("quiet")) return;
  console.error("Give this token to your programs, and to gateways and edge nodes that need it.");
  if (unconfirmed.length === 0) return;
  console.error(
    `The old token still works at ${listed(unconfirmed, "and")}. Offline nodes get the new one ` +
      "when they return, unless they run with --control self.",
  );
}

/**
 * Gives the order to the other addresses too, since gateways among them learn the token only so.
 * A node that has it already answers 401, but so does a gateway that got no answer from its nodes.
 * @returns the addresses that keep their earlier token
 */
async function tellOthers(token: string, { client, addresses, terminal, signal }: Command) {
  const { urls = [], tokens } = addresses ?? {};
  const kept = urls.filter((url) => url !== client.url).map(async (url) => {
    const call = { signal, patienceMs: 0 };
    try {
      await new SkyringClient(url, { ...call, tokens })
        .json("PUT", "/api/token", { json: { token } }).catch((error) => {
          if (!hasCode(error, "unauthorized")) throw error;
          return new SkyringClient(url, { ...call, token }).json("GET", "/api/status");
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
