// The scenarios in which a user deselects, frees and selects folders. See scenarios.ts.

import { expectFiles, selectEverything, selectPartOfShare } from "./choices.ts";
import { type Scenarios, swap } from "./scene.ts";
import { loseBlocks } from "./pool_faults.ts";

export const choiceScenarios: Scenarios = {
  async "free-and-rename"({ office, ledger, computer, user, colleague }) {
    await computer.sync("--once", "--deselect=home/b/x");
    user.write("b/x/f", ledger.newText("secret"));
    const { code, text } = await computer.sync("--once", "--free=home/b/x");
    ledger.check("state", code !== 0 && text.includes("1 unsent file: b/x/f"), text);
    user.rename(["b/", "d/"]);
    await computer.sync("--once", "--free=home/c");
    await colleague(({ rename }) => rename(["d/x/", "d/z/"], ["c/", "e/"]));
    computer.isCursorExpired = true;
    await computer.sync("--once");
    expectFiles(computer, "d/", ["d/anchor-1", "d/z/f"]);
    expectFiles(computer, "e/", []);
    await computer.sync("--once", "--select=home/d/z/y");
    expectFiles(computer, "d/z/", ["d/z/f", "d/z/y/g"]);
    await selectEverything(office);
  },
  async "free-with-damaged-earlier-version"({ office, ledger, computer, colleague }) {
    await loseBlocks(office, { name: "b/x/f", nodes: office.pool.nodes });
    await colleague(({ write }) => {
      for (const name of ["b/x/f", "b/x/y/g"]) write(name, ledger.newText("secret"));
    });
    const { code, text } = await computer.sync("--once", "--free=home/b/x");
    ledger.check("state", code !== 0 && text.includes("b/x/f (the pool cannot confirm"), text);
    expectFiles(computer, "b/x/", ["b/x/f"]);
    await selectEverything(office);
  },
  async "kill-after-freed-folder-moves"({ office, ledger, computer, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/b");
    await colleague(swap);
    computer.onEvent = (event) => {
      const isSwapped = computer.place.contents().has("b/x/f");
      if (isSwapped && event.startsWith("after commit")) computer.kill();
    };
    await computer.syncUntilExit();
    [computer.onEvent, computer.isCursorExpired] = [undefined, true];
    await computer.sync("--once");
    expectFiles(computer, "a/", ["a/new"]);
    await selectEverything(office);
  },
  async "missed-swap-inside-freed-folder"({ office, ledger, computer, user, colleague }) {
    await colleague(({ rename }) => rename(["a/", "c/a/"], ["b/", "c/b/"]));
    await computer.sync("--once");
    user.write("c/b/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/c");
    await colleague(({ rename }) => rename(["c/b/", "c/d/"], ["c/a/", "c/b/"]));
    computer.isCursorExpired = true;
    await selectEverything(office);
    expectFiles(computer, "c/d/n", ["c/d/new"]);
  },
  async "missed-swap-before-download"({ ledger, computer, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/a", "--free=home/b");
    await computer.syncUntilKilled(/^(PUT|GET) .api.files./, "--select=home");
    await colleague(swap);
    computer.isCursorExpired = true;
    await computer.sync("--once");
    expectFiles(computer, "a/n", ["a/new"]);
  },
  async "name-reused-in-freed-folder"({ office, ledger, computer, user, colleague }) {
    user.write("b/x/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/b");
    await colleague(({ remove }) => remove("b/x/"));
    await computer.sync("--once");
    await colleague(({ write }) => write("b/x/h", ledger.newText("public")));
    // A folder takes its trash along, so the colleague would otherwise share the deleted secrets.
    await office.colleague.client.files.trash.empty("home/b/x/");
    await colleague(({ rename }) => rename(["b/x/", "a/z/"]));
    await selectEverything(office);
  },
  async "freed-folder-stays-behind"({ office, ledger, computer, user, colleague }) {
    user.write("a/x/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/a/x");
    await colleague(({ remove }) => remove("a/x/"));
    await computer.sync("--once");
    await colleague(({ write }) => write("a/x/h", ledger.newText("public")));
    await colleague(({ rename }) => rename(["a/x/", "b/z/"]));
    await computer.sync("--once");
    user.remove("a/x/");
    await selectEverything(office);
  },
  async "all-killed-while-freeing"({ computer, user, colleague }) {
    await colleague(({ remove }) => remove("b/x/y/g"));
    await computer.syncUntilKilled(/home.b.x.y.g$/, "--free=home");
    user.rename(["b/", "d/"]);
    await computer.sync("--once");
    expectFiles(computer, "d/x/", ["d/x/f"]);
  },
  async "all-swapped-after-killed-free"({ ledger, computer, user }) {
    user.write("b/x/f", ledger.newText("secret"));
    let wasKilled = false;
    const kill = () => {
      wasKilled ||= computer.isRunning;
      computer.kill();
    };
    computer.stall = (event) =>
      event.endsWith("b/x/f") ? ledger.world.root.sleep(2_000).then(kill) : undefined;
    await computer.syncUntilExit("--free=home");
    if (!wasKilled) throw new Error("--free ended before it was killed");
    computer.stall = undefined;
    expectFiles(computer, "a/", []);
    swap(user);
  },
  async "all-deselected-on-full-disk"({ office, computer, computer: { machine: { disk } } }) {
    disk.isFull = true;
    computer.onEvent = () => void (disk.isFull &&= computer.place.contents().has("b/x/f"));
    await computer.sync("--once", "--deselect=home", "--free=home/b/x");
    await computer.sync("--once");
    expectFiles(computer, "b/x/", []);
    await selectEverything(office);
  },
  async "all-freed-under-wrong-name"({ office, computer }) {
    for (const flag of ["--free=home/typo", "--free=home/./b", "--deselect=home/typo"]) {
      const { text } = await computer.sync("--once", flag, "--deselect=home");
      office.ledger.check("choice", text.includes("no such folder"), text);
    }
    await selectEverything(office);
  },
  async "all-deselected-during-pass"({ office, ledger, computer, user }) {
    const { root } = ledger.world;
    const [started, deselected] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    user.write("c/first", ledger.newText("secret"));
    await root.sleep(5_000);
    computer.stall = (event) => {
      if (event !== "PUT /api/files/home/c/first") return undefined;
      started.resolve();
      return Promise.race([deselected.promise, root.sleep(5_000)]);
    };
    void computer.sync();
    await started.promise;
    await computer.syncConcurrently("--once", "--deselect=home");
    user.rename(["c/", "d/"]);
    deselected.resolve();
    await root.sleep(5_000);
    const names = await office.colleague.contents();
    ledger.check("choice", !names.has("d/anchor-2"), "a deselected share was synced");
    await selectEverything(office);
  },
  async "all-with-part-of-share"({ office, computer }) {
    await selectPartOfShare(office, computer);
  },
  async "all-freed-after-rename"({ office, ledger, computer, colleague }) {
    await colleague(({ rename }) => rename(["b/x/y/g", "b/x/y/h"]));
    const { text } = await computer.sync("--once", "--free=home");
    ledger.check("state", text.includes("b/x/y/g (renamed or deleted"), text);
    await selectEverything(office);
    expectFiles(computer, "b/x/y/", ["b/x/y/h"]);
  },
  async "all-freed-before-missed-swap"({ office, ledger, computer, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home");
    await colleague(swap);
    computer.stall = (event) => {
      // The home folder's pass reads the feed first, so expire every saved cursor.
      if (event === "GET /api/status") computer.isCursorExpired = true;
      return undefined;
    };
    await selectEverything(office);
    computer.stall = undefined;
    expectFiles(computer, "a/n", ["a/new"]);
  },
  async "all-freed-during-outage"({ computer, colleague }) {
    await colleague(({ remove }) => remove("b/x/y/g"));
    computer.stall = (event) =>
      event.endsWith("b/x/y/g") ? Promise.reject(new TypeError("fetch failed")) : undefined;
    await computer.sync("--once", "--free=home");
    computer.stall = undefined;
    await computer.sync("--once");
    expectFiles(computer, "b/x/y/", []);
  },
  async "all-selected-before-disk-fills"({ office, computer, computer: { machine: { disk } } }) {
    await computer.sync("--once", "--deselect=home");
    disk.isFull = true;
    const { text } = await computer.sync("--once", "--select=home");
    office.ledger.check("choice", text.includes("Cannot select home/"), text);
    disk.isFull = false;
    computer.onEvent = (event) => void (event === "GET /api/changes" && computer.kill());
    await computer.syncUntilExit("--select=home");
    disk.isFull = true;
    computer.onEvent = () => void (disk.isFull &&= computer.place.contents().has("b/x/f"));
    await computer.sync("--once", "--free=home/b/x");
    await computer.sync("--once");
    expectFiles(computer, "b/x/", []);
    await selectEverything(office);
  },
  async "select-after-interrupted-free"({ office, computer, colleague }) {
    await colleague(({ remove }) => remove("b/x/y/g"));
    computer.onEvent = (event) => void (event.endsWith("home/b/x/y/g") && computer.kill());
    await computer.syncUntilExit("--free=home/b/x/y");
    computer.onEvent = undefined;
    await selectEverything(office);
    expectFiles(computer, "b/x/y/", []);
  },
  async "rename-onto-freed-folder"({ office, computer, user }) {
    computer.onEvent = (event) => {
      if (event === "GET /api/changes" && !computer.place.contents().has("a/")) computer.kill();
    };
    await computer.syncUntilExit("--free=home/a");
    computer.onEvent = undefined;
    user.rename(["c/", "a/"]);
    await selectEverything(office);
  },
  async "delete-around-deselected"({ office, computer, user }) {
    await computer.sync("--once", "--deselect=home/b/x/y");
    user.remove("b/x/f");
    computer.place.remove("b/x/");
    await selectEverything(office);
  },
  async "free-on-full-disk"({ office, computer, computer: { machine: { disk } } }) {
    for (const folder of ["a/x/", "b/x/"]) {
      disk.isFull = true;
      computer.onEvent = () => {
        if (computer.place.contents().has(`${folder}f`)) return;
        disk.isFull = false;
        if (folder === "b/x/") computer.kill();
      };
      await computer.syncUntilExit(`--free=home/${folder}`);
      computer.onEvent = undefined;
      await computer.sync("--once");
      if (folder === "a/x/") expectFiles(computer, folder, []);
    }
    await selectEverything(office);
  },
  async "crash-while-freeing"({ office, computer, computer: { machine: { disk }, setup } }) {
    await computer.sync("--once", "--free=home/a/x");
    disk.isFull = true;
    computer.onEvent = () => {
      if (Deno.statSync(`${setup.root}/.skyring-sync`).size === 0) disk.isFull = false;
      if (!computer.place.contents().has("b/x/f")) computer.kill();
    };
    await computer.syncUntilExit("--free=home/b/x");
    computer.onEvent = undefined;
    await computer.sync("--once");
    expectFiles(computer, "a/x/", []);
    await selectEverything(office);
  },
};
