// Scenarios that violate the `history` invariant if a permission shows a file's whole past. A user
// moves a secret into the share as an earlier version or a deleted file, so no current file has it.

import { Accounts } from "../../../server/engine/access/people/accounts.ts";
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

/** Makes nodes forget when permissions were given, until the result is disposed. */
export function showWholePast(): Disposable {
  const { directory, identify } = Accounts.prototype;
  Accounts.prototype.directory = async function () {
    const found = await directory.call(this);
    for (const { caller } of found.users.values()) caller.permissions = undefined;
    return found;
  };
  Accounts.prototype.identify = async function (credential) {
    const caller = await identify.call(this, credential);
    return caller && { ...caller, permissions: undefined };
  };
  return {
    [Symbol.dispose]: () => void Object.assign(Accounts.prototype, { directory, identify }),
  };
}
