import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { parseCliArguments } from "../../../../../server/command/cli_arguments.ts";
import { asOnWindows } from "../../../../../server/transfer/local/windows_words.ts";
import { verbs } from "../../../../../server/apps/cli/verb_table.ts";
import { tempFolder } from "../../../../temp_folder.ts";

function read(words: readonly string[], userFolder = "/") {
  const args = parseCliArguments(words, verbs);
  const verb = verbs[args.verb];
  assert.ok(verb);
  return asOnWindows(args, { verb, userFolder });
}

Deno.test("asOnWindows() reads a backslash as a slash in names, but not in values", () => {
  assert.deepEqual(read(["mv", "a\\b", "My Docs\\c\\"]).operands, ["a/b", "My Docs/c/"]);
  assert.deepEqual(read(["upload", "-r", '.\\My Docs"']).operands, ["./My Docs/"]);
  assert.deepEqual(read(["upload", "\\\\?\\C:\\a"]).operands, ["//?/C:/a"]);
  assert.deepEqual(read(["kv", "set", "a\\b", "C:\\x"]).operands, ["set", "a\\b", "C:\\x"]);
  const { flags } = read(["upload", "a", "--as", "b\\c", "--token", "d\\e"]);
  assert.deepEqual(["as", "token"].map(flags.get), ["b/c", "d\\e"]);
  for (const words of [["key", "create", "k"], ["rescue", "--list", "usb"]]) {
    assert.equal(read([...words, "--folder", "a\\b"]).flags.get("folder"), "a/b");
  }
});

Deno.test("asOnWindows() expands the patterns of local files", async () => {
  await using temp = await tempFolder();
  for (const name of ["a.txt", "B.TXT", "(c).txt", "atxt", ".skyring-part-1", "d/e.txt"]) {
    await Deno.mkdir(dirname(join(temp.path, name)), { recursive: true });
    await Deno.writeTextFile(join(temp.path, name), "");
  }
  const found = (pattern: string) => read(["upload", pattern], temp.path).operands.join(" ");
  assert.equal(found("*.txt"), "(c).txt B.TXT a.txt");
  assert.equal(found("(?).*"), "(c).txt");
  assert.equal(found("*.*"), "(c).txt B.TXT a.txt atxt d");
  assert.equal(found(".\\*\\?.txt"), "./d/e.txt");
  assert.equal(found(`${temp.path}/d/*`), `${temp.path}/d/e.txt`);
  assert.throws(() => found("x\\*.png"), /Cannot find x\/\*\.png: no file matches/);
  await Deno.mkdir(join(temp.path, "empty"));
  assert.equal(found("*\\e.txt"), "d/e.txt");
  const operands = (line: string) => read(line.split(" "), temp.path).operands.join(" ");
  assert.equal(operands("rm *.txt"), "*.txt");
  assert.equal(operands("upload atxt ?.txt"), "atxt ?.txt");
  assert.equal(operands("upload atxt d/*"), "atxt d/e.txt");
  assert.equal(operands("set put a* d/*"), "put a* d/e.txt");
  assert.equal(operands("set rm a*"), "rm a*");
});
