import assert from "node:assert/strict";
import { shellCommand, shellWord } from "../../../../shared/base/shell.ts";
import { needing } from "../../../gate/needs.ts";

const names = [
  "Offers over $500 $(echo expanded)/",
  "`echo expanded`",
  `it's "quoted"`,
  "\\'; echo expanded; '\\",
  "$& !! {a,b} * # ;",
  "two\nlines",
  ...["", "~", "=ls", "%self", "http://[::1]:8080", "Müller", "plain/a.txt"],
];

Deno.test(needing(["zsh", "fish"], "shellWord() survives every shell unchanged"), async () => {
  for (const shell of ["sh", "bash", "zsh", "fish"]) {
    const args = ["-c", `printf '%s|' ${names.map(shellWord).join(" ")}`];
    const { stdout } = await new Deno.Command(shell, { args }).output();
    assert.equal(new TextDecoder().decode(stdout), `${names.join("|")}|`, shell);
  }
});

Deno.test("shellCommand() does not let a name become a flag", () => {
  assert.equal(shellCommand("skyring rm", ["a b"], ["-r"]), "skyring rm 'a b' -r");
  assert.equal(shellCommand("skyring rm", ["--force"], ["-r"]), "skyring rm -r -- --force");
});

Deno.test("on Windows, shellCommand() prints nothing that cmd.exe or PowerShell expands", () => {
  Object.defineProperty(navigator, "platform", { value: "Win32", configurable: true });
  try {
    const operands = ["a/b.txt", "R & D", "it's; b", "D:\\my files\\", "\\\\nas\\c$\\a"];
    assert.equal(
      shellCommand("x", operands),
      String.raw`x a/b.txt "R & D" "it's; b" "D:\my files\\" "\\nas\c$\a"`,
    );
    for (const name of ["$(a)", "$500", "`a", 'a" & b', "a”; b", "%PATH%", "a\nb"]) {
      assert.equal(shellCommand("x", [name]), "x <NAME>");
    }
  } finally {
    Reflect.deleteProperty(navigator, "platform");
  }
});
