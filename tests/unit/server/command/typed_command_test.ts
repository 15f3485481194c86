import assert from "node:assert/strict";
import { needing } from "../../../gate/needs.ts";

const module = new URL("../../../../server/command/typed_command.ts", import.meta.url);

Deno.test({
  ...needing(["python3", "ps"], "wasTyped() is false in a script that runs at a terminal"),
  async fn() {
    const cwd = await Deno.makeTempDir();
    const deno = `'${Deno.execPath()}' run -A --no-check main.ts`;
    const files = {
      "main.ts": `import { wasTyped } from "${module}";
        const line = Deno.args[0] + " " + wasTyped() + "\\n";
        Deno.writeTextFileSync("results", line, { append: true });`,
      "launcher.sh": `${deno} "$@"; true`,
      "script.sh": `${deno} script; true`,
      // With job control, a shell creates process groups as it does for a person.
      "person.sh": `set -m; ${deno} typed; sh launcher.sh launched; sh script.sh
        ${deno} redirected >/dev/null`,
    };
    try {
      for (const [name, text] of Object.entries(files)) {
        await Deno.writeTextFile(`${cwd}/${name}`, text);
      }
      const args = ["-c", "import pty; pty.spawn(['sh', 'person.sh'])"];
      await new Deno.Command("python3", { args, cwd, stdin: "null" }).output();
      assert.equal(
        await Deno.readTextFile(`${cwd}/results`),
        "typed true\nlaunched true\nscript false\nredirected false\n",
      );
    } finally {
      await Deno.remove(cwd, { recursive: true });
    }
  },
});
