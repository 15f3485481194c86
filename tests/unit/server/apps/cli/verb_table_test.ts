// Tries every mode of every command with what it does not declare. The printed usage is the oracle.

import assert from "node:assert/strict";
import { withoutAliases } from "../../../../../server/apps/cli/base/cli_help.ts";
import { verbs } from "../../../../../server/apps/cli/verb_table.ts";
import { serviceSyntax } from "../../../../../server/apps/cli/base/service_syntax.ts";
import { parseCliArguments } from "../../../../../server/command/cli_arguments.ts";
import { chooseMode, flagsOfMode, usageOf } from "../../../../../server/command/modes.ts";
import { flagNames } from "../../../../../server/command/verb_flags.ts";

const commands = [...withoutAliases(verbs).map(([, verb]) => verb), serviceSyntax];
const allModes = commands.flatMap((command) => command.modes.map((mode) => ({ command, mode })));
/** Operands whose form selects a mode. */
const samples = { "FOLDER/@TIME": "a/@2h", "COPIES|K+M": "4+2", URL: "http://pool/s/link" };

/** A line for a mode, with its selector and all its operands. */
function lineOf({ selector = "", operands = "" }, more = []) {
  const [first] = selector.replace(/\] \[.*/, "").replace(/[[\]]/g, "").split(" | ");
  const parts = first.split(" ").filter(Boolean);
  const flags = parts.filter((part) => part.startsWith("--")).map((part) => part.slice(2));
  const values = operands.split(" ").filter(Boolean).map((term) =>
    samples[term] ?? term.replace(/^\[/, "").split("|")[0]
  );
  return {
    operands: [...parts.filter((part) => !part.startsWith("--")), ...values],
    texts: new Map([...flags, ...more].map((flag) => [flag, "x"])),
  };
}

function shows(command, mode, flag) {
  const usage = usageOf(command, mode).replace(/(?<![\w-])-r\b/, "--recursive");
  return new RegExp(`--${flag}(?![\\w-])`).test(usage) || mode.globalFlags.includes(flag);
}

/** Asserts a refusal, unless the line is another mode's, whose usage shows all of its flags. */
async function assertNotIgnored({ command, mode }, line) {
  const label = [command.name, ...line.operands, ...line.texts.keys()].join(" ");
  const chosen = await Promise.try(() => chooseMode(command, line).mode).catch(() => undefined);
  if (chosen !== undefined) {
    assert.notEqual(chosen, mode, label);
    assert.ok(line.texts.keys().every((flag) => shows(command, chosen, flag)), label);
    return;
  }
  // The command has neither a client nor a terminal, so any step of a mode would be a TypeError.
  const run = async () => await (command.run?.({ args: line }) ?? chooseMode(command, line));
  await assert.rejects(run, { code: "bad_setting", message: /^Cannot (use|run) / }, label);
}

Deno.test("each mode is selected by its own line, and each flag belongs to a mode", () => {
  assert.ok(allModes.length > 120, `${allModes.length} modes`);
  for (const { command, mode } of allModes) {
    assert.equal(chooseMode(command, lineOf(mode)).mode, mode, usageOf(command, mode));
  }
  for (const { name, flags, modes } of commands) {
    const common = name === "service" ? [] : ["node", "token", "hide-names"];
    const used = new Set([...modes.flatMap(flagsOfMode), ...common]);
    assert.deepEqual(used, new Set(flagNames(flags)), name);
  }
});

Deno.test("each mode refuses every foreign flag before any request", async () => {
  for (const { command, mode } of allModes) {
    for (const flag of [...flagNames(command.flags), "of-another-command"]) {
      if (!shows(command, mode, flag)) {
        await assertNotIgnored({ command, mode }, lineOf(mode, [flag]));
      }
    }
  }
});

Deno.test("each mode refuses an extra operand before any request", async () => {
  for (const { command, mode } of allModes.filter(({ mode }) => !mode.operands?.includes("..."))) {
    const line = lineOf(mode);
    await assertNotIgnored({ command, mode }, { ...line, operands: [...line.operands, "extra"] });
  }
});

Deno.test("a refusal says what is wrong with the line", () => {
  const refusals = {
    "access --import a.zip --read":
      /--read with access --import: it applies only to access \[BUCKET/,
    "access --list --revoke a": /--revoke with access --list: usage is .* access --revoke ID/,
    "access --read --write": /^Cannot use --read with --write$/,
    "access --id app": /^Cannot use --id without --secret-file$/,
    "sync --pause --exclude *.key a": /^Cannot use --exclude with sync --pause: /,
    "sync --all a b": /usage is sync --all DIR\. Unexpected argument "b"/,
    "bucket a --former-access end": /it applies only to bucket --create NAME$/,
    "upload --exclude *.key a b c": /^Cannot use --exclude without --recursive$/,
    "upload --encrypt --key-pair --to k a": /^Cannot use --key-pair with --to$/,
    "versions a --id 1": /usage is versions --id ID --delete NAME \| versions --id ID --hold/,
    "restore a --dry-run": /it applies only to restore FOLDER\/@TIME$/,
    "kv set a b --hide-names": /^Cannot use --hide-names with kv set: it would have no effect$/,
    "logout --node a:1": /^Cannot use --node with logout: it would have no effect$/,
    "links renew a": /^Cannot run links: usage is links renew --for TIME LINK\.\.\.$/,
    "group ad a": /^Cannot run group ad: expected list, add, .* or delete; did you mean add\?$/,
    "token": /^Cannot run token: usage is token \(--new \| --stdin\)$/,
    "ls --words a --words b": /--words: it is given twice/,
  };
  for (const [line, message] of Object.entries(refusals)) {
    assert.throws(() => parseCliArguments(line.split(" "), verbs), { message }, line);
  }
});

Deno.test("--json is refused where the content goes to standard output", async () => {
  for (const line of ["download a -", "export a -", "kv get a", "kv get a -", "set get a 0"]) {
    const args = parseCliArguments([...line.split(" "), "--json"], verbs);
    await assert.rejects(verbs[args.verb].run({ args }), /Cannot use --json/, line);
  }
});

Deno.test("the services that earlier releases have installed still start", () => {
  const login = "--node=a:1 --quiet";
  const sync = "--reset --limit-rate=1MB/s --part-size=8MiB --exclude=a --exclude=b";
  const target = "--key-file=/k --id=a --secret-file=/s --region=r --limit-rate=1MB/s";
  for (
    const line of [
      `sync --all /home/anna/Skyring ${sync} ${login}`,
      `sync /home/anna/a b ${sync} ${login}`,
      `backup --every=1d ${target} --keep=7d --check --sample=5% ${login} https://host/bucket`,
    ]
  ) {
    const args = parseCliArguments(line.split(" "), verbs);
    assert.ok(chooseMode(verbs[args.verb], args).mode.keepsRunning(args.flags), line);
  }
});
