import assert from "node:assert/strict";
import { loadCommand, quickVerbs } from "../../../../../server/apps/cli/command_loader.ts";
import { verbs } from "../../../../../server/apps/cli/verb_table.ts";
import { flagsOf, readCommandLine } from "../../../../../server/command/cli_arguments.ts";

const lineOf = ({ line }) => line;

Deno.test("loadCommand() gives the results and errors of the full table", async () => {
  for (const [name, load] of quickVerbs) {
    assert.equal(await load(), verbs[name], name);
    const flags = Object.keys(flagsOf(verbs[name])).map((flag) => `--${flag}`);
    const lines = [...flags, "--jsno", "--watch", "--node --watch", "--json"]
      .flatMap((flag) => [`${name} ${flag} a -h`, `${name} ${flag}=a ${flag}=b -h`]);
    for (const line of [...lines, name, `--json ${name} a`, `${name}x`]) {
      const args = line.split(" ");
      const expected = await Promise.try(() => readCommandLine(args, verbs)).then(lineOf, String);
      assert.deepEqual(
        await loadCommand(args).then(lineOf, String),
        expected,
        line,
      );
    }
  }
});

Deno.test("loadCommand() says how to run a program that the help lists", async () => {
  await assert.rejects(loadCommand(["service", "--help"]), /deno task install.*skyring service/);
  for (const name of ["node", "gateway", "edge"]) {
    await assert.rejects(loadCommand([name, "--port", "1"]), new RegExp(`deno task ${name}`));
  }
});
