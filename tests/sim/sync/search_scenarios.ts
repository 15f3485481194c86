// The scenarios in which the disk changes while sync searches it for ignored files, before it
// changes patterns or renames a folder. See scenarios.ts.

import { expectFiles } from "./choices.ts";
import { type Scenarios, type Scene, swap } from "./scene.ts";
import { ignoreFile, pattern } from "./user.ts";

export const searchScenarios: Scenarios = {
  async "swap-during-search"(scene) {
    const { ledger, computer, user, colleague } = scene;
    user.write("a/x/1.env", ledger.newText("ignored"));
    await computer.sync("--once");
    await colleague(({ rename }) => rename(["a/x/", "b/z/"]));
    await syncDisturbed(scene, /^list a.x$/, (count) => count === 0 && swap(user));
  },
  async "two-searches-miss-a-folder"(scene) {
    const { ledger, user, colleague } = scene;
    user.write("b/x/1.env", ledger.newText("ignored"));
    await colleague(({ write }) => write(ignoreFile, "*.other"));
    await syncDisturbed(scene, /^list [bd]$/, (count) => {
      user.rename(count === 0 ? ["b/", "d/"] : ["d/", "e/"]);
    });
  },
  async "build-during-search"(scene) {
    const { ledger, computer, user, colleague } = scene;
    user.write("b/x/first.env", ledger.newText("ignored"));
    user.write("b/new", ledger.newText("secret"));
    await colleague(({ rename }) => rename(["b/", "d/"]));
    await syncDisturbed(scene, /^list b.x$/, (count) => {
      user.write(`b/x/${count}.env`, ledger.newText("ignored"));
    });
    expectFiles(computer, "b/", []);
  },
  async "search-blocks-rename"(scene) {
    const { office, ledger, user, colleague } = scene;
    user.write("b/x/0/1.env", ledger.newText("ignored"));
    for (const name of ["b/new", "c/work"]) user.write(name, ledger.newText("secret"));
    await colleague(swap);
    await syncDisturbed(scene, /^list b.x$/, (count) => {
      user.rename([`b/x/${count}/`, `b/x/${count + 1}/`]);
    });
    const names = await office.colleague.contents();
    ledger.check("delay", names.has("c/work"), "an upload waits for another folder");
  },
  async "search-never-settles"(scene) {
    const { ledger, user, colleague } = scene;
    await colleague(({ write }) => write(ignoreFile, "*.env\n*.key"));
    user.write("b/1.env.key", ledger.newText("ignored"));
    user.write("c/0/", "");
    await syncDisturbed(scene, /^list c$/, (count) => {
      user.rename([`c/${count}/`, `c/${count + 1}/`]);
    });
    // The final checks know only the usual pattern.
    user.remove("b/1.env.key");
    await colleague(({ write }) => write(ignoreFile, pattern));
  },
};

/** Runs `sync --once`, and calls `action` at each matching event of a search. */
async function syncDisturbed(
  { computer }: Scene,
  wanted: RegExp,
  action: (count: number) => unknown,
): Promise<void> {
  let count = 0;
  computer.onEvent = (event) => void (wanted.test(event) && isSearching() && action(count++));
  await computer.sync("--once");
  computer.onEvent = undefined;
  if (count === 0) throw new Error(`No event has matched ${wanted}`);
}

/** Only the call stack distinguishes the listings of a search from those of an ordinary scan. */
function isSearching(): boolean {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = Infinity;
  const { stack = "" } = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return stack.includes("listIgnored");
}
