// The command line in the process of a test: the real verbs and client, without the second that a
// process needs to start. By default, nobody answers a question.

import assert from "node:assert/strict";
import { parseCliArguments } from "../../server/command/cli_arguments.ts";
import { failureOf } from "../../server/command/cli_failure.ts";
import type { Verb } from "../../server/command/verb.ts";
import { tableLines, type Terminal } from "../../server/command/terminal.ts";
import { verbs } from "../../server/apps/cli/verb_table.ts";
import type { Primitives } from "../../web/client/primitives.ts";
import { type FollowOptions, SkyringClient } from "../../web/client/skyring_client.ts";

interface VerbOptions {
  readonly url: string;
  /** Other nodes to fail over to. */
  readonly fallbacks?: readonly string[];
  /** What a saved login has learned about its pool. */
  readonly follow?: FollowOptions;
  /** What a person at the terminal types in response to a question. */
  readonly answer?: (question: string) => string | undefined;
  /** The passphrase of --hide-names. */
  readonly nameSecret?: string;
  readonly token: string;
  readonly folder: string;
  /** Ends the command, as Ctrl-C does. */
  readonly stop?: AbortController;
  readonly primitives?: Primitives;
  /** Runs in place of the command that the words name. */
  readonly verb?: Verb;
  /** Lets `sync` check its saved login and settings periodically, as a real process does. */
  readonly reconnects?: boolean;
  /** Receives the output as it is written. */
  readonly onText?: (text: string) => void;
}

/** Runs `skyring WORDS` in `folder`. @returns its exit code, and both outputs as one text */
export async function runVerb(
  words: readonly string[],
  {
    url,
    token,
    folder,
    stop = new AbortController(),
    verb: given,
    onText,
    reconnects,
    fallbacks = [],
    follow,
    answer,
    nameSecret,
    primitives,
  }: VerbOptions,
): Promise<{ readonly code: number; readonly text: string }> {
  let text = "";
  const write = (more: string) => {
    text += more;
    onText?.(more);
  };
  try {
    const args = parseCliArguments(words, verbs);
    const verb = given ?? verbs[args.verb];
    assert.ok(verb, `there is no verb ${args.verb}`);
    const { signal } = stop;
    const client = new SkyringClient([url, ...fallbacks], {
      token,
      signal,
      patienceMs: 30_000,
      nameSecret,
      primitives,
      follow,
    });
    const code = await verb.run({
      args,
      client,
      ...reconnects && { reconnect: () => Promise.resolve(client) },
      addresses: { urls: [url], tokens: { [url]: token } },
      terminal: {
        ...terminalOf(write, args.flags.has("json")),
        ask: (question) => Promise.resolve(answer?.(question)),
      },
      userFolder: folder,
      cacheRoot: folder,
      signal,
      now: () => performance.now(),
    });
    return { code: code ?? 0, text };
  } catch (error) {
    const { exitCode, message } = failureOf(error);
    write(`skyring: ${message}\n`);
    return { code: exitCode, text };
  } finally {
    stop.abort();
  }
}

function terminalOf(write: (text: string) => void, json: boolean): Omit<Terminal, "ask"> {
  const warn = (line: string) => write(`skyring: ${line}\n`);
  const say = (line: string) => write(json ? "" : `${line}\n`);
  const give = (value: unknown) => write(json ? `${JSON.stringify(value)}\n` : "");
  return {
    json,
    quiet: false,
    errorIsTerminal: false,
    outputIsTerminal: false,
    columns: 80,
    say,
    give,
    report(line, value) {
      say(line);
      give(value);
    },
    table(rows, value) {
      tableLines(rows).forEach(say);
      give(value);
    },
    writeBytes: (bytes) => Promise.resolve(write(new TextDecoder().decode(bytes))),
    complain: write,
    warn,
    remark: warn,
  };
}
