import assert from "node:assert/strict";
import { isOwnName, localPath, partName } from "../../../../../server/transfer/local/local_name.ts";

Deno.test("localPath() lies below its root", () => {
  assert.equal(localPath("/home/u", "a/b c.txt", "linux"), "/home/u/a/b c.txt");
  assert.equal(localPath("/home/u", "a\\..\\b", "linux"), "/home/u/a\\..\\b");
  assert.equal(localPath("C:\\u", "a/b c.txt", "windows"), "C:\\u\\a\\b c.txt");
  for (const name of ["..", "a/../../b", "/etc/passwd", "a//b", "", "a\u202eb"]) {
    assert.throws(() => localPath("/home/u", name, "linux"), /Cannot download/, name);
  }
});

Deno.test("localPath() refuses what Windows reads as something else", () => {
  const names = ["..\\..\\evil.exe", "C:\\evil", "C:evil", "a:stream", "con", "AUX.txt", "lpt1 .x"];
  for (const name of [...names, "a. ", "a.", "com¹", "dir/nul/x", "what?"]) {
    assert.throws(
      () => localPath("C:\\u", name, "windows"),
      /Windows does not allow the file/,
      name,
    );
  }
  for (const name of ["console.log", ".bashrc", "a b", "common", "com10"]) {
    assert.equal(localPath("C:\\u", name, "windows"), `C:\\u\\${name}`);
  }
});

Deno.test("partName() gives names that no pulled file can have", () => {
  const part = partName("x".repeat(255));
  assert.ok(part.length < 100 && isOwnName(part) && isOwnName(`${part}.cid`));
  assert.notEqual(partName("a"), partName("A"));
  assert.throws(() => localPath("/home/u", `dir/${part}`, "linux"), /are reserved for Skyring/);
  assert.throws(
    () => localPath("/home/u", part.toUpperCase(), "linux"),
    /are reserved for Skyring/,
  );
});
