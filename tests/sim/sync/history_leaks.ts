// Scenarios that must violate the `history` invariant. A user moves a secret into the share as an
// earlier version or a deleted file, so no current file reveals it.

import type { Scenarios } from "./scene.ts";

export const historyLeaks: Scenarios = {
  async "secret-in-versions"({ ledger, colleague }) {
    await colleague(({ write, rename }) => {
      write("b/x/f", ledger.newText("public"));
      rename(["b/x/f", "a/moved"]);
    });
  },
  async "secret-in-trash"({ ledger, colleague }) {
    await colleague(({ write, remove, rename }) => {
      write("b/x/y/h", ledger.newText("public"));
      remove("b/x/y/g");
      rename(["b/x/y/", "a/y/"]);
    });
  },
};
