import assert from "node:assert/strict";
import { completionScript } from "../../../../../../server/apps/cli/verbs/completion_verb.ts";
import { needing } from "../../../../../gate/needs.ts";
import { verbs } from "../../../../../../server/apps/cli/verb_table.ts";
import { tempFolder } from "../../../../../temp_folder.ts";

/** Types a line with Tab keys into an interactive shell, and gives what the command received. */
const typist = `
zmodload zsh/zpty
zpty shell "$1"
zpty -w shell "$2"
zpty -r -m shell text "*READY*"
zpty -w -n shell $'skyring serv\\t ins\\t sy\\t --excl\\t\\n'
zpty -r -m shell text "*GOT:*"$'\\n'
print -r -- "\${text##*GOT:}"`;

/** Says what the command received. The quotes tell this output from the line that was typed. */
const answer = `skyring() { echo "GOT:$*"; }; echo REA''DY`;

async function outputOf(program: string, args: readonly string[], home: string): Promise<string> {
  const command = new Deno.Command(program, {
    args: [...args],
    env: { HOME: home },
    signal: AbortSignal.timeout(60_000),
  });
  const { stdout, stderr } = await command.output();
  assert.equal(new TextDecoder().decode(stderr), "");
  return new TextDecoder().decode(stdout).trim();
}

Deno.test({
  ...needing(["zsh", "fish"], "completionScript() completes verbs and flags in three shells"),
  fn: async () => {
    await using temp = await tempFolder();
    const home = temp.path;
    const write = (name: string, shell: string) =>
      Deno.writeTextFile(`${home}/${name}`, completionScript(shell, verbs));
    await Promise.all([write("_skyring", "zsh"), write("fish", "fish"), write("bash", "bash")]);
    const type = (shell: string, setUp: string) =>
      outputOf("zsh", ["-f", "-c", typist, "zsh", shell, `${setUp}; ${answer}`], home);
    const begin = "autoload -U compinit; compinit -u -D";
    const done = "service install sync --exclude";
    assert.equal(await type("zsh -f -i", `fpath=(${home} $fpath); ${begin}`), done);
    assert.equal(await type("zsh -f -i", `${begin}; source ${home}/_skyring`), done);
    assert.equal(await type("bash --norc -i", `source ${home}/bash`), done);
    const ask = (line: string) =>
      outputOf("fish", ["-c", `source ${home}/fish; complete -C '${line}'`], home);
    assert.match(await ask("skyring pu"), /^pull\tdownloads .*\npush\tuploads /);
    assert.equal(await ask("skyring push --rep"), "--replicas");
    assert.equal(await ask("skyring user sus"), "suspend");
    assert.equal(await ask("skyring completion ba"), "bash");
    assert.equal(await ask("skyring service install bac"), "backup");
    assert.equal(await ask("skyring service install backup --ev"), "--every");
    assert.doesNotMatch(await ask("skyring service install sync --"), /--once/);
    assert.equal(await ask("skyring service status --"), "--help\n--json\n--system\n--user");
    assert.equal(await ask("skyring user invite anna --r"), "--revoke-keys\n--revoke-sessions");
  },
});

Deno.test("completionScript() knows the subcommands of cluster, which is also a program", () => {
  const script = completionScript("bash", verbs);
  assert.match(script, /"cluster "\) flags=".*--base-port.*"; next=".*\bkill\b/);
  assert.match(script, /"cluster remove "\*\) flags="--force /);
});
