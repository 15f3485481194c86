import assert from "node:assert/strict";
import { hasCode } from "../../../../shared/base/errors.ts";
import { parseCliArguments } from "../../../../server/command/cli_arguments.ts";
import { defineVerb } from "../../../../server/command/verb.ts";
import { failureOf } from "../../../../server/command/cli_failure.ts";
import { errorOfAnswer } from "../../../../web/client/answer_error.ts";

const verbs = {
  push: defineVerb({
    name: "push",
    flags: {
      "-r, --recursive": "",
      "--replicas N": { help: "", read: (text) => Number(text) || undefined, expected: "a count" },
      "--hold on|off": "",
      "--exclude PATTERN...": "",
    },
    modes: (mode) => [
      mode({ operands: "FILE...", flags: ["--recursive", "--replicas", "--hold", "--exclude"] }),
    ],
  }),
  ls: defineVerb({
    name: "ls",
    flags: { "--exclude NAME": "" },
    modes: (mode) => [mode({ operands: "[PREFIX]", flags: ["--exclude"] })],
  }),
};

function refusal(args: string[]): string {
  try {
    parseCliArguments(args, verbs);
  } catch (error) {
    assert.ok(hasCode(error, "bad_setting"));
    return error.message;
  }
  throw new Error("Cannot test refusal: nothing was refused");
}

Deno.test("parseCliArguments() takes flags anywhere, and -- ends them", () => {
  const args = ["--node", "http://a:1", "push", "-r", "--replicas=5", "a", "--", "--b", "push"];
  const parsed = parseCliArguments(args, verbs);
  assert.equal(parsed.verb, "push");
  assert.deepEqual(parsed.operands, ["a", "--b", "push"]);
  assert.deepEqual(Object.fromEntries(parsed.texts), {
    node: "http://a:1",
    recursive: "true",
    replicas: "5",
  });
});

Deno.test("parseCliArguments() gives each flag its declared type", () => {
  const words = ["push", "a", "--replicas=5", "--hold=off", "--exclude=x", "--exclude=y"];
  const { flags } = parseCliArguments(words, verbs);
  assert.deepEqual(["replicas", "hold", "exclude"].map(flags.get), [5, "off", ["x", "y"]]);
  assert.deepEqual(flags.among(["recursive", "hold", "replicas"]), ["hold", "replicas"]);
  for (const [flag, expected] of [["replicas", "a count"], ["hold", "on or off"]]) {
    assert.equal(
      refusal(["push", "a", `--${flag}=x`]),
      `Cannot use --${flag} x: expected ${expected}`,
    );
  }
});

Deno.test("parseCliArguments() takes a lone dash as an operand", () => {
  assert.deepEqual(parseCliArguments(["push", "-", "name"], verbs).operands, ["-", "name"]);
});

Deno.test("parseCliArguments() refuses what it does not know, with the nearest", () => {
  assert.match(refusal(["psuh", "a"]), /unknown command; did you mean push\?/);
  assert.match(refusal(["push", "--replica", "3"]), /did you mean --replicas\?/);
  assert.match(refusal(["ls", "-r"]), /Cannot use --recursive with ls/);
  assert.match(refusal(["push"]), /usage is push FILE/);
  assert.match(refusal(["push", "a", "--recursive=false"]), /--recursive: it takes no/);
  assert.match(refusal(["push", "a", "-r", "-r"]), /-r: it is given twice/);
  assert.match(refusal(["ls", "--exclude=a", "--exclude=b"]), /it is given twice/);
  assert.match(refusal(["ls", "a", "b"]), /usage is ls/);
  assert.match(refusal(["push", "a", "--node"]), /--node: its value is missing/);
  assert.match(refusal([]), /command is missing/);
});

Deno.test("parseCliArguments() shows no token in its refusal", () => {
  const token = "8Jx0".repeat(10);
  assert.equal(
    refusal(["ls", "--tokn=hush"]),
    "Cannot use flag --tokn: unknown; did you " +
      "mean --token?",
  );
  for (const args of [[token], ["ls", `--token${token}`], ["ls", `--${token}`]]) {
    assert.ok(!refusal(args).includes(token.slice(0, 20)), refusal(args));
  }
});

Deno.test("failureOf() reads problems with their numbers, and survives what is none", () => {
  const problem = { detail: "Cannot store file: too few nodes", needed: 3, have: 1, code: "x" };
  const failure = failureOf(errorOfAnswer(503, JSON.stringify(problem)));
  assert.equal(failure.message, "Cannot store file: too few nodes (needed 3, have 1)");
  assert.equal(failure.exitCode, 4);
  assert.equal(failure.problem?.["code"], "x");
  const { message } = failureOf(errorOfAnswer(500, "<html>"));
  assert.equal(message, "The request failed: the server responded with 500");
  const codes = [400, 401, 403, 404, 409, 412, 429, 500, 503, 504, 507];
  assert.deepEqual(
    codes.map((status) => failureOf(errorOfAnswer(status, "")).exitCode),
    [1, 5, 5, 3, 1, 1, 1, 1, 4, 4, 4],
  );
});
