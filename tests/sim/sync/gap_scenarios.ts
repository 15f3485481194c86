// The scenarios in which sync misses a response, or a part of the change feed. See scenarios.ts.

import { expectFiles, selectEverything } from "./choices.ts";
import type { Computer } from "./computer.ts";
import { expectHeld, type Scenarios, swap } from "./scene.ts";
import { failNode, skipDays, suspendNode } from "./pool_faults.ts";
import { returnAfterMonths } from "./episodes.ts";
import { ignoreFile } from "./user.ts";

export const gapScenarios: Scenarios = {
  async "deleted-after-killed-upload"({ ledger, computer, user, colleague }) {
    const names = ["c/deleted-here", "c/deleted-there", "c/edited-here", "c/edited-there"];
    const date = new Date("2001-01-01");
    for (const name of names) {
      user.write(name, ledger.newText("secret"));
      const path = `${computer.setup.root}/${name}`;
      computer.machine.spawn().run(() => Deno.utimeSync(path, date, date));
    }
    await killWhileStalled(computer, /^response to (PUT|POST .api.uploads)/);
    user.remove("c/deleted-here");
    user.write("c/edited-here", ledger.newText("secret"));
    await colleague(({ remove, write }) => {
      remove("c/deleted-there");
      write("c/edited-there", ledger.newText("secret"));
    });
    await computer.sync("--once");
    expectFiles(computer, "c/", ["c/anchor-2", "c/edited-here", "c/edited-there"]);
  },
  async "deleted-after-killed-download"({ ledger, computer, user, colleague }) {
    await colleague(({ write }) => {
      for (const name of ["deleted", "edited", "slow"]) {
        write(`c/${name}`, ledger.newText("secret"));
      }
    });
    await killWhileStalled(computer, /^GET .*slow/);
    user.remove("c/deleted");
    user.write("c/edited", ledger.newText("secret"));
    await computer.sync("--once");
    expectFiles(computer, "c/", ["c/anchor-2", "c/edited", "c/slow"]);
  },
  async "deleted-after-killed-first-pass"({ ledger, computer, user, colleague }) {
    // No file is on both sides, so nothing is synced before the upload.
    for (const name of [".skyring-sync", "b/", "a/", "c/", ignoreFile]) computer.place.remove(name);
    await colleague(({ remove }) => remove(ignoreFile));
    user.write("new", ledger.newText("secret"));
    await killWhileStalled(computer, /^response to PUT|^GET .api.files./);
    user.remove("new");
    await computer.sync("--once");
    expectFiles(computer, "new", []);
  },
  async "deleted-long-after-killed-upload"({ office, ledger, computer, user, colleague }) {
    user.write("c/confirmed", ledger.newText("secret"));
    user.write("c/unconfirmed", ledger.newText("secret", { isLarge: true }));
    await killWhileStalled(computer, /^response to PUT .*unconfirmed/);
    computer.agreesTo = /may be the last copies/;
    await returnAfterMonths(
      office,
      () => colleague(({ remove }) => ["c/confirmed", "c/unconfirmed"].forEach(remove)),
    );
    expectFiles(computer, "c/", ["c/anchor-2", "c/unconfirmed"]);
    const { code, text } = await computer.sync("--once");
    ledger.check("state", code !== 0 && text.includes("was interrupted"), text);
    computer.agreesTo = /Upload anyway\?/;
  },
  async "deleted-long-after-lost-response"({ office, ledger, computer, user, colleague }) {
    user.write("c/new", ledger.newText("secret"));
    let isOffline = false;
    computer.stall = (event) => {
      isOffline ||= event.startsWith("response to PUT");
      if (isOffline) throw new TypeError("fetch failed", { cause: new Error("connection reset") });
    };
    await computer.sync("--once");
    [computer.stall, computer.agreesTo] = [undefined, /may be the last copies/];
    await returnAfterMonths(office, () => colleague(({ remove }) => remove("c/new")));
    user.remove("c/new");
  },
  async "purged-after-lost-response"(scene) {
    const { office, ledger, computer, user, colleague } = scene;
    const names = ["b/x/f", "c/new", "c/reused"];
    computer.machine.skewMs = 3_600_000;
    for (const name of [...names, "c/unsent"]) {
      user.write(name, ledger.newText("secret", { isLarge: name === "c/unsent" }));
    }
    await killWhileStalled(computer, /^PUT .*unsent|^response to (PUT|POST .api.uploads)/);
    await colleague(({ remove }) => names.forEach(remove));
    await office.colleague.client.files.trash.empty("home/");
    await colleague(({ write }) => write("c/reused", ledger.newText("secret")));
    await colleague(({ remove }) => remove("c/reused"));
    await expectHeld(scene, names);
    ledger.check("state", (await office.colleague.contents()).has("c/unsent"), "c/unsent waits");
  },
  async "purged-after-power-failure"(scene) {
    const { office, ledger, computer, user, colleague } = scene;
    const names = ["c/one", "c/two"];
    for (const name of names) user.write(name, ledger.newText("secret"));
    await killWhileStalled(computer, /^response to (PUT|POST .api.uploads)/);
    // Only the first line of the transfer log reaches the disk.
    const path = `${computer.setup.root}/.skyring-sync-transfers`;
    computer.machine.spawn().run(() =>
      Deno.writeTextFileSync(path, Deno.readTextFileSync(path).trim().split("\n")[0])
    );
    computer.machine.disk.flushAll();
    computer.cutPower();
    await colleague(({ remove }) => names.forEach(remove));
    await office.colleague.client.files.trash.empty("home/");
    await expectHeld(scene, names);
  },
  async "purged-and-replaced-after-lost-response"(scene) {
    const { office, ledger, computer, user, colleague } = scene;
    user.write("c/new", ledger.newText("secret"));
    await killWhileStalled(computer, /^response to (PUT|POST .api.uploads)/);
    await colleague(({ remove }) => remove("c/new"));
    await office.colleague.client.files.trash.empty("home/");
    await colleague(({ write }) => write("c/new", ledger.newText("secret")));
    await expectHeld(scene, ["c/new"]);
  },
  async "moved-after-lost-response"({ office, ledger, computer, user, colleague }) {
    user.write("c/new", ledger.newText("secret"));
    await killWhileStalled(computer, /^response to (PUT|POST .api.uploads)/);
    await colleague(({ rename }) => rename(["c/new", "b/moved"]));
    computer.agreesTo = /may be the last copies/;
    const { code, text } = await computer.sync("--once");
    ledger.check("state", code !== 0 && text.includes("deleted or moved its"), text);
    ledger.check("deletion", !(await office.colleague.contents()).has("c/new"), "c/new is back");
    user.remove("c/new");
  },
  async "renamed-and-deleted-after-lost-response"(scene) {
    const { ledger, computer, user, colleague } = scene;
    user.write("c/new", ledger.newText("secret"));
    await killWhileStalled(computer, /^response to (PUT|POST .api.uploads)/);
    await colleague(({ rename }) => rename(["c/", "d/"]));
    await colleague(({ remove }) => remove("d/new"));
    await expectHeld(scene, ["d/new"]);
  },
  async "purged-and-renamed-after-lost-response"(scene) {
    const { office, ledger, computer, user, colleague } = scene;
    user.write("c/new", ledger.newText("secret"));
    await killWhileStalled(computer, /^response to (PUT|POST .api.uploads)/);
    await colleague(({ remove }) => remove("c/new"));
    await office.colleague.client.files.trash.empty("home/");
    await colleague(({ rename }) => rename(["c/", "d/"]));
    await expectHeld(scene, ["d/new"]);
  },
  async "all-freed-and-deleted-after-lost-response"(scene) {
    const { ledger, computer, user, colleague } = scene;
    user.write("c/new", ledger.newText("secret"));
    await killWhileStalled(computer, /^response to (PUT|POST .api.uploads)/);
    await colleague(({ remove }) => remove("c/new"));
    await computer.sync("--once", "--free=home");
    await expectHeld(scene, ["c/new"], "--select=home");
  },
  async "missed-rename-of-emptied-folder"({ office, ledger, computer, user, colleague }) {
    user.write("b/x/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/b/x");
    await colleague(({ rename }) => rename(["b/x/", "b/z/"]));
    // Only the rename records still show where the folder went.
    await colleague(({ remove }) => remove("b/z/"));
    computer.isCursorExpired = true;
    await selectEverything(office);
    expectFiles(computer, "b/z/", ["b/z/new"]);
  },
  async "swap-is-replayed-once"({ ledger, computer, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/a", "--free=home/b");
    for (const folder of ["a/", "b/"]) {
      await colleague(swap);
      await computer.sync("--once");
      computer.isCursorExpired = true;
      await computer.sync("--once");
      expectFiles(computer, folder, [`${folder}new`]);
    }
    await computer.sync("--once", "--select=home");
  },
  async "failover-during-swap"({ office, ledger, computer, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/b");
    await colleague(({ rename }) => rename(["a/", "t/"]));
    await computer.sync("--once");
    failNode(office, { node: office.pool.node(1), ms: 15_000 });
    await colleague(({ rename }) => rename(["b/", "a/"], ["t/", "b/"]));
    await computer.sync("--once");
    expectFiles(computer, "a/", ["a/new"]);
    await selectEverything(office);
  },
  async "failover-swap-during-suspension"({ office, ledger, user, colleague, syncWith }) {
    user.write("b/new", ledger.newText("secret"));
    await syncWith(/^(PUT|POST .api.uploads)/, async () => {
      const resume = suspendNode(office, office.pool.node(1));
      await colleague(swap);
      await ledger.world.root.sleep(15_000);
      await resume();
    });
  },
  async "long-absence"({ office, ledger, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await returnAfterMonths(office, async () => {
      await colleague(({ remove }) => remove("b/x/"));
      await colleague(swap);
    });
  },
  async "swap-without-replay"({ ledger, computer, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await colleague(swap);
    computer.isCursorExpired = true;
    computer.lacksReplay = true;
  },
  async "folder-replaced-over-a-year-ago"({ office, ledger, computer, user, colleague }) {
    const text = ledger.newText("secret");
    user.write("b/x/new", text);
    await colleague(({ remove, write }) => {
      remove("b/x/");
      write("b/x/other", ledger.newText("public"));
    });
    computer.isCursorExpired = true;
    await skipDays(office, 400);
    await computer.sync("--once");
    expectFiles(computer, "b/x/", ["b/x/other"]);
  },
  async "renamed-emptied-and-replaced"({ ledger, computer, user, colleague }) {
    user.write("b/x/f", ledger.newText("secret"));
    await colleague(({ rename }) => rename(["b/x/", "c/z/"]));
    await colleague(({ remove, write }) => {
      remove("c/z/");
      write("b/x/other", ledger.newText("public"));
    });
    computer.isCursorExpired = true;
    await computer.sync("--once");
    expectFiles(computer, "b/x/", ["b/x/other"]);
  },
  async "deleted-refilled-and-shared"({ office, ledger, computer, user, colleague }) {
    user.write("b/x/diary", ledger.newText("secret"));
    await colleague(({ remove, write }) => {
      remove("b/x/");
      write("b/x/other", ledger.newText("public"));
    });
    const share = (access) =>
      office.colleague.client.request("PUT", "/api/rights", {
        json: { folder: "home/b/x/", user: "guest", access },
      });
    await share("read");
    await computer.sync("--once");
    expectFiles(computer, "b/x/", ["b/x/other"]);
    // The share is known by now, so another refill is merged.
    user.write("b/x/scan", ledger.newText("public"));
    await colleague(({ remove, write }) => {
      remove("b/x/");
      write("b/x/note", ledger.newText("public"));
    });
    await computer.sync("--once");
    expectFiles(computer, "b/x/", ["b/x/note", "b/x/scan"]);
    await share("none");
  },
  async "freed-moved-out-and-replaced"({ office, ledger, computer, user, colleague }) {
    const text = ledger.newText("secret");
    user.write("b/x/f", text);
    await computer.sync("--once", "--free=home/b/x");
    const { files } = office.colleague.client;
    await files.move("home/b/x/", "elsewhere/x/", { confirm: true });
    await computer.sync("--once");
    await colleague(({ write }) => write("b/x/other", ledger.newText("public")));
    await computer.sync("--once");
    ledger.check("choice", !ledger.stored.has(text), "a deselected file was uploaded");
    await selectEverything(office);
    expectFiles(computer, "b/x/", ["b/x/other"]);
    await files.move("elsewhere/x/", "home/c/z/", { confirm: true });
  },
};

/** Kills a pass once it has finished everything but these requests or responses. */
async function killWhileStalled(computer: Computer, stalled: RegExp): Promise<void> {
  computer.stall = (event) => stalled.test(event) ? new Promise(() => {}) : undefined;
  void computer.sync("--once");
  await computer.ledger.world.root.sleep(5_000);
  computer.kill();
  computer.stall = undefined;
}
