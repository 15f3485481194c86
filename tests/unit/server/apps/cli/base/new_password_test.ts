// A password file, as people save it.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Command } from "../../../../../../server/command/command.ts";
import { newPassword } from "../../../../../../server/apps/cli/base/new_password.ts";

function passwordIn(text: string, encoding: "utf8" | "utf16le" | "latin1"): string | undefined {
  const path = Deno.makeTempFileSync();
  try {
    Deno.writeFileSync(path, Buffer.from(text, encoding));
    const command = { args: { flags: new Map([["password-file", path]]) }, userFolder: "/" };
    return newPassword(command as unknown as Command, "Password");
  } finally {
    Deno.removeSync(path);
  }
}

Deno.test("newPassword() takes the one line of a file, in any usual form", () => {
  for (const [encoding, mark] of [["utf8", ""], ["utf16le", "\uFEFF"]] as const) {
    for (const form of ["_", "_\n", "_ \r\n", "\r\n_\r\n\r\n", "_\n  \n", "_\r\r"]) {
      assert.equal(
        passwordIn(mark + form.replace("_", "# grüne Wiese"), encoding),
        "# grüne Wiese",
      );
    }
  }
  assert.throws(() => passwordIn("#\xca\xeb\xfe\xf7", "latin1"), /save it as UTF-8/);
  assert.throws(() => passwordIn("grüne Wiese", "latin1"), /save the file as UTF-8/);
  assert.throws(() => passwordIn("\n", "utf8"), /it is empty/);
  assert.throws(() => passwordIn("anna\nsecret\n", "utf8"), /it has 2 lines/);
});
