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
