// With --quiet, each command that creates a secret still prints it. token_verb_test.ts covers
// `token --new`, which needs a process of its own.

import { GetObjectCommand } from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { verbs } from "../../server/apps/cli/verb_table.ts";
import type { Command } from "../../server/command/command.ts";
import { createTerminal } from "../../server/command/terminal.ts";
import { recoveryCodePattern, totpCode } from "../http/authenticator.ts";
import { asking, teamAt } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { Overrides } from "../sim/world/overrides.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { sdkClient } from "./fetch_sdk.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { bearer, secretFlag } from "./revocation/credentials.ts";

const password = "a long password";

/** Runs a command with the real terminal. @returns all that it printed */
async function runQuietly(
  line: string,
  { type = () => "", ...user }: {
    readonly url: string;
    readonly token: string;
    readonly folder: string;
    /** What a person types after this output. */
    readonly type?: (printed: string) => string;
  },
): Promise<string> {
  let printed = "";
  let typed: number[] = [];
  using overrides = new Overrides();
  for (const stream of [Deno.stdout, Deno.stderr]) {
    overrides.value(stream, "writeSync", (bytes: Uint8Array) => {
      printed += new TextDecoder().decode(bytes);
      return bytes.length;
    });
  }
  overrides.value(Deno.stdin, "isTerminal", () => true);
  overrides.value(Deno.stdin, "setRaw", () => {});
  overrides.value(Deno.stdin, "readSync", (key: Uint8Array) => {
    if (typed.length === 0) typed = [...new TextEncoder().encode(`${type(printed)}\n`)];
    key.set(typed.splice(0, 1));
    return 1;
  });
  const words = [...line.split(" "), "--quiet"];
  const verb = verbs[words[0]];
  const terminal = createTerminal({ json: false, quiet: true });
  const run = (command: Command) => verb.run({ ...command, terminal });
  const { code, text } = await runVerb(words, { ...user, verb: { ...verb, run } });
  assert.equal(code, 0, `${line}: ${printed}${text}`);
  return printed;
}

simulatedTest("no command hides a new key, link, invitation or code with --quiet", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  const { url } = pool.node(0);
  const user = { url, token: testToken, folder: pool.folder };
  const printedBy = async (line: string, pattern: RegExp) => {
    const text = await runQuietly(line, user);
    return pattern.exec(text)?.[1] ?? assert.fail(`${line} printed: ${text}`);
  };
  const { admin, add } = teamAt(url);
  const anna = await add("anna", { password });
  await admin("PUT /api/files/anna/a", { body: "hers" });

  const links = ["anna/a", "anna/ --follow", "anna/ --upload 1MB"].map((one) => `share ${one}`);
  const resets = ["user invite ben", "user invite ben --revoke-sessions"];
  for (const line of [...links, "dashboard", "user add ben", ...resets]) {
    const path = await printedBy(line, /^https?:\/\/[^/]+(\/\S+)$/m);
    assert.ok((await asking(url)(`GET ${path}`)).status < 400, line);
  }
  for (const line of ["access anna", "key create laptop --user anna"]) {
    const [id, , secret] = (await printedBy(line, /^id +(\S+\nsecret +\S+)$/m)).split(/\s+/);
    const request = new GetObjectCommand({ Bucket: "anna", Key: "a" });
    const { Body } = await sdkClient({ endpoint: url, id, secret }).send(request);
    assert.equal(await Body.transformToString(), "hers", line);
  }
  await printedBy("invite", /^(\S{40,})$/m);
  await printedBy("backup --new-key --key-file key vault", /wrote a new key to (\S+)/);

  let codes: string[] = [];
  const type = (printed: string) => {
    if (printed.endsWith("password: ")) return password;
    return codes[0] ?? totpCode(/enter the key (\S+)/.exec(printed)[1]);
  };
  for (const word of ["on", "codes"]) {
    const person = { ...user, token: anna.key.secret, type };
    const text = await runQuietly(`user second-factor ${word}`, person);
    codes = text.match(recoveryCodePattern) ?? assert.fail(text);
  }
  const body = { name: "anna", password, code: codes[0] };
  assert.equal((await asking(url)("POST /login", { body })).status, 303);

  const token = await printedBy("revoke --yes", /token now: (\S+)/);
  assert.equal((await bearer(url, token)("GET /api/files/anna/a")).text, "hers");
});
