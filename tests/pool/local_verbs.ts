// The command line in the process of a test: the real verbs and client, without the second that a
// process needs to start. There is no terminal, so nobody answers a question.

import assert from "node:assert/strict";
import { parseCliArguments } from "../../server/command/cli_arguments.ts";
import { failureOf } from "../../server/command/cli_failure.ts";
import { tableLines, type Terminal } from "../../server/command/terminal.ts";
import { verbs } from "../../server/apps/cli/verb_table.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";

/** Runs `skyring WORDS` in `folder`. @returns its exit code, and both outputs as one text */
export async function runVerb(
  words: readonly string[],
  { url, token, folder, stop = new AbortController() }: {
    readonly url: string;
    readonly token: string;
    readonly folder: string;
    /** Ends the command, as Ctrl-C does. */
    readonly stop?: AbortController;
  },
): Promise<{ readonly code: number; readonly text: string }> {
  let text = "";
  try {
    const args = parseCliArguments(words, verbs);
    const verb = verbs[args.verb];
    assert.ok(verb, `there is no verb ${args.verb}`);
    const { signal } = stop;
    const code = await verb.run({
      args,
      client: new SkyringClient(url, { token, signal, patienceMs: 30_000 }),
      addresses: { urls: [url], tokens: { [url]: token } },
      terminal: terminalOf((more) => text += more, args.flags.has("json")),
      userFolder: folder,
      signal,
      now: () => performance.now(),
    });
    return { code: code ?? 0, text };
  } catch (error) {
    const { exitCode, message } = failureOf(error);
    return { code: exitCode, text: `${text}skyring: ${message}\n` };
  } finally {
    stop.abort();
  }
}

function terminalOf(write: (text: string) => void, json: boolean): Terminal {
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
    ask: () => Promise.resolve(undefined),
  };
}
