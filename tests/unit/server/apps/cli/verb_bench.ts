// Runs verbs of the command line in this process, each in its own folder, with the HTTP app over a
// pool in memory. A test may replace answers.

import { parseCliArguments } from "../../../../../server/command/cli_arguments.ts";
import type { Command } from "../../../../../server/command/command.ts";
import { tableLines } from "../../../../../server/command/terminal.ts";
import { verbs } from "../../../../../server/apps/cli/verb_table.ts";
import { SkyringClient } from "../../../../../web/client/skyring_client.ts";
import { createHttpServer, type HttpServerOptions } from "../../../../../server/api/http/server.ts";
import type { Services } from "../../../../../server/api/app/services.ts";
import { freePort } from "../../../../e2e/free_port.ts";
import { createFixture } from "../../../../http/app_fixture.ts";
import type { FixturePool } from "../../../../http/fixture_pool.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import { unreadLog } from "../../../../http/test_logs.ts";

export interface VerbBench {
  /** The user's folder. */
  readonly folder: string;
  readonly url: string;
  readonly pool: FixturePool;
  /** What a person answers to the next questions. Without an answer there is no terminal. */
  readonly answers: string[];
  /** All warnings so far, also those of verbs that failed or still run. */
  readonly warnings: string[];
  /** The results that were printed only as JSON. */
  readonly given: unknown[];
  readonly output: { isTerminal: boolean; showsProgress: boolean };
  /** Further fields for the next commands, such as a home folder. */
  readonly extras: {
    -readonly [Key in "cacheRoot" | "statusRoot" | "addresses" | "userFolder" | "now"]?:
      Command[Key];
  };
  /** Stores a text under a name without the command line. */
  store(name: string, text: string): Promise<void>;
  /** Runs a verb. @returns its output and its warnings; @throws {CliFailure} as it does */
  run(...args: string[]): Promise<{ readonly said: string; readonly complaints: string }>;
  /** Ends all verbs, as Ctrl-C does. */
  interrupt(): void;
}

/** Answers in place of the node; undefined lets the node answer. */
export type Forge = (request: Request) => Promise<Response | undefined> | Response | undefined;

/** Runs `use` with a bench that ends with it. */
export async function withVerbs(
  use: (bench: VerbBench) => Promise<void>,
  forge: Forge = () => undefined,
  { services, s3 }: { readonly services?: Partial<Services> } & Pick<HttpServerOptions, "s3"> = {},
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "skyring-verb-" });
  const port = freePort();
  const { app, pool } = createFixture({ port }, services);
  const server = createHttpServer(
    async (request, connection) => await forge(request) ?? await app.fetch(request, connection),
    { host: "127.0.0.1", port, log: unreadLog, s3 },
  );
  await server.start();
  const ending = new AbortController();
  const { signal } = ending;
  const client = new SkyringClient(`http://127.0.0.1:${port}`, { token: testToken, signal });
  const answers: string[] = [];
  const warnings: string[] = [];
  const given: unknown[] = [];
  const output = { isTerminal: false, showsProgress: false };
  const extras: VerbBench["extras"] = {};
  try {
    await use({
      folder,
      url: client.url,
      pool,
      answers,
      warnings,
      given,
      output,
      extras,
      interrupt: () => ending.abort(),
      store: async (name, text) => {
        const body = ReadableStream.from([new TextEncoder().encode(text)]);
        await pool.push(body, { name });
      },
      run: async (...words) => {
        const args = parseCliArguments(words, verbs);
        const lines: string[] = [];
        const complaints: string[] = [];
        const warn = (line: string) => [complaints, warnings].forEach((all) => all.push(line));
        const terminal = {
          json: false,
          quiet: false,
          errorIsTerminal: output.showsProgress,
          outputIsTerminal: output.isTerminal,
          columns: 80,
          say: (line: string) => void lines.push(line),
          give: (value: unknown) => void given.push(value),
          report: (line: string) => void lines.push(line),
          table: (rows: ReadonlyArray<readonly string[]>) => void lines.push(...tableLines(rows)),
          writeBytes: () => Promise.resolve(),
          complain: (text: string) => void complaints.push(text),
          warn,
          remark: warn,
          ask: (question: string) => {
            const answer = answers.shift();
            if (answer !== undefined) complaints.push(question);
            return Promise.resolve(answer);
          },
        };
        const now = () => performance.now();
        const command = { args, client, terminal, userFolder: folder, signal, now };
        await verbs[args.verb]?.run({ ...command, ...extras });
        return { said: lines.join("\n"), complaints: complaints.join("") };
      },
    });
  } finally {
    await server.stop();
    await Deno.remove(folder, { recursive: true });
  }
}
