// Races that are provoked on purpose. Each waits for an event of sync, so it happens with any seed.
// They start from the files in office.ts, where a/ is shared, and end with the usual invariants.
// The name prefix "all-" selects `sync --all`, "batches-" tiny batches, and "failover-" a pool of
// three nodes.

import { saveSettings } from "../../../server/sync/sync_controls.ts";
import type { Computer } from "./computer.ts";
import { FileIds } from "./file_ids.ts";
import { syncAndCheckStates } from "./file_states.ts";
import { bytesOf, poolFolder } from "./ledger.ts";
import { type Office, settle } from "./office.ts";
import { ignoreFile, mirrored, recording } from "./user.ts";
import { choiceScenarios } from "./choice_scenarios.ts";
import { expectFiles } from "./choices.ts";
import { type Scenarios, type Scene, swap } from "./scene.ts";
import { historyLeaks } from "./history_leaks.ts";
import { searchScenarios } from "./search_scenarios.ts";
import { guardScenarios } from "./guard_scenarios.ts";
import { replacementScenarios } from "./replacement_scenarios.ts";
import { oneWayScenarios } from "./one_way_scenarios.ts";
import { gapScenarios } from "./gap_scenarios.ts";

const isLarge = true;
const [downloading, uploading] = [/^GET \/api\/files\//, /^PUT \/api\/files\//];
const writing = /^(PUT|DELETE|POST) \/api\/(files|moves|uploads)/;

export const scenarios: Scenarios = {
  async "edit-during-download"({ ledger, user, colleague, syncWith }) {
    await colleague(({ write }) => write("b/x/f", ledger.newText("secret", { isLarge })));
    await syncWith(downloading, () => user.write("b/x/f", ledger.newText("secret")));
  },
  async "changes-during-batched-download"({ ledger, computer, user, colleague, syncWith }) {
    await colleague(({ write }) => {
      for (let at = 0; at < 33; at++) write(`b/x/${at}`, ledger.newText("secret"));
    });
    await syncWith(/^POST .api.backup.blocks/, async () => {
      user.write("b/x/0", ledger.newText("secret"));
      await colleague(({ write, remove, rename }) => {
        write("b/x/1", ledger.newText("secret"));
        remove("b/x/2");
        rename(["b/x/3", "b/moved"]);
      });
    });
    computer.cutPower();
  },
  async "edit-during-upload"({ ledger, user, colleague, syncWith }) {
    user.write("b/x/f", ledger.newText("secret", { isLarge }));
    await syncWith(uploading, async () => {
      await ledger.world.root.sleep(500);
      await colleague(({ write }) => write("b/x/f", ledger.newText("secret")));
    });
  },
  async "saves-during-upload"(scene) {
    scene.user.write("c/film", scene.ledger.newText("secret", { isLarge }));
    await saveDuring(uploading, scene);
  },
  async "saves-during-download"(scene) {
    await scene.colleague(({ write }) =>
      write("c/film", scene.ledger.newText("secret", { isLarge }))
    );
    await saveDuring(downloading, scene);
  },
  async "swap-and-saves-during-upload"(scene) {
    const { ledger, user, colleague } = scene;
    user.write("c/film", ledger.newText("secret", { isLarge }));
    await saveDuring(uploading, scene, async () => {
      await colleague(swap);
      user.write("b/new", ledger.newText("secret"));
    });
  },
  async "swap-during-upload"({ ledger, user, colleague, syncWith }) {
    user.write("b/new", ledger.newText("secret", { isLarge }));
    await syncWith(uploading, () => ledger.world.root.sleep(300).then(() => colleague(swap)));
  },
  async "swap-while-offline"({ ledger, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await colleague(swap);
  },
  async "swap-with-trash-and-versions"({ ledger, computer, user }) {
    user.write("a/x/f", ledger.newText("public"));
    user.write("b/x/f", ledger.newText("secret"));
    user.remove("b/x/y/g");
    await computer.sync("--once");
    swap(user);
  },
  async "swap-with-expired-cursor"({ ledger, computer, user, colleague }) {
    user.write("b/new", ledger.newText("secret"));
    await colleague(swap);
    computer.isCursorExpired = true;
  },
  async "power-failure-after-upload"({ ledger, computer, user }) {
    // Each folder and file may survive by chance, but hardly all of them.
    for (let at = 0; at < 12; at++) user.write(`b/${at}/f`, ledger.newText("secret"));
    await computer.sync("--once");
    computer.cutPower();
  },
  async "power-failure-after-download"({ ledger, computer, colleague }) {
    const names = Array.from({ length: 12 }, (_, at) => `b/${at % 3}/new-${at}`);
    await colleague(({ write }) => names.forEach((name) => write(name, ledger.newText("secret"))));
    let flushes = 0;
    computer.onEvent = (event) => {
      if (/^after fsync .*(new-|skyring-part-)/.test(event)) flushes++;
    };
    await computer.sync("--once");
    computer.cutPower();
    await computer.sync("--once");
    ledger.check("cost", flushes === names.length, `${flushes} flushes of downloaded files`);
  },
  async "rename-during-scan"({ user, syncWith }) {
    await syncWith(/^list a$/, () => user.rename(["a/", "d/"]));
  },
  async "kills-while-names-are-reused"({ office, ledger, computer }) {
    const ids = new FileIds(office, mirrored(ledger, computer.place));
    const { rename, write } = recording(ledger, ids.place);
    await ids.check();
    rename(["a/x/f", "a/old"], ["b/x/f", "b/t"], ["b/x/y/g", "b/x/f"], ["b/t", "b/x/y/g"]);
    write("a/x/f", ledger.newText("public"));
    // Each process dies at the response to its first write, which is that request's second event.
    for (let run = 0, isDone = false; !isDone; run++) {
      if (run === 20) ledger.violate("convergence", "sync repeats its writes");
      const sent = new Set<string>();
      computer.onEvent = (event) => {
        if (sent.has(event)) computer.kill();
        if (writing.test(event)) sent.add(event);
      };
      await computer.syncUntilExit();
      isDone = sent.size === 0;
    }
    await ids.check();
  },
  async "changes-after-kill"({ ledger, ledger: { world }, computer, user, colleague }) {
    const text = () => ledger.newText("secret");
    await colleague(({ rename, write }) => {
      rename(["b/x/f", "b/x/moved-1"]);
      for (const name of ["b/x/theirs", "c/slow"]) write(name, text());
    });
    user.rename(["b/x/y/g", "b/x/y/g-1"]);
    user.write("b/x/mine-1", text());
    computer.stall = (event) => event.endsWith("c/slow") ? new Promise(() => {}) : undefined;
    void computer.sync("--once");
    await world.root.sleep(5_000);
    computer.kill();
    computer.stall = undefined;
    expectFiles(computer, "b/x/", ["b/x/mine-1", "b/x/moved-1", "b/x/theirs", "b/x/y/g-1"]);
    await colleague(({ rename, write }) => {
      rename(["b/x/moved-1", "b/x/moved-2"]);
      write("b/x/theirs", text());
    });
    user.rename(["b/x/y/g-1", "b/x/y/g-2"], ["b/x/mine-1", "b/x/mine-2"]);
    user.write("b/x/mine-2", text());
    await computer.sync("--once");
    expectFiles(computer, "b/x/", ["b/x/mine-2", "b/x/moved-2", "b/x/theirs", "b/x/y/g-2"]);
  },
  async "same-mtime-after-kill"({ office, ledger, computer, user }) {
    const [mine, theirs] = [ledger.newText("secret"), ledger.newText("secret")];
    const [path, date] = [`${computer.setup.root}/c/song`, new Date("2001-01-01")];
    user.write("c/song", mine);
    computer.machine.spawn().run(() => Deno.utimeSync(path, date, date));
    computer.onEvent = (event) => void (writing.test(event) && computer.kill());
    await computer.syncUntilExit();
    computer.onEvent = undefined;
    const { files } = office.colleague.client;
    await files.put(`${poolFolder}c/song`, bytesOf(theirs), { mtime: date.getTime() });
    user.write("c/song", ledger.newText("secret"));
  },
  async "save-undone-after-upload"({ ledger, computer, computer: { place }, user, colleague }) {
    const saved = ledger.newText("secret");
    await colleague(({ write }) => write("c/slow", ledger.newText("secret")));
    ledger.wanted.delete(place.contents().get("b/x/f") ?? "");
    user.write("b/x/temp", saved);
    place.rename(["b/x/f", "../replaced"], ["b/x/temp", "b/x/f"]);
    computer.stall = (event) => event.endsWith("c/slow") ? new Promise(() => {}) : undefined;
    void computer.sync("--once");
    await ledger.world.root.sleep(5_000);
    computer.kill();
    computer.stall = undefined;
    // A power failure can undo the editor's rename like this.
    place.rename(["b/x/f", "b/x/temp"], ["../replaced", "b/x/f"]);
    await computer.sync("--once");
    ledger.check("loss", place.contents().get("b/x/f") === saved, "a save was reverted");
  },
  async "empty-file-with-same-mtime"({ ledger, computer, user }) {
    user.write("c/log", ledger.newText("secret"));
    user.write("c/blank", "");
    await computer.sync("--once");
    user.rename(["c/blank", "c/log"]);
    const { text } = await computer.sync("--once");
    ledger.check("sole writer", computer.place.contents().get("c/log") === "", text);
  },
  async "batches-miss-a-change"({ ledger, computer, colleague }) {
    // The pass only rechecks its recent downloads, and reads the feed once for each batch.
    let reads = 0;
    computer.stall = (event) => {
      if (event !== "GET /api/changes" || ++reads !== 2) return undefined;
      return ledger.world.root.run(() =>
        colleague(({ write }) => write("a/0/f", ledger.newText("public")))
      );
    };
    await computer.sync("--once");
    expectFiles(computer, "a/0/", ["a/0/f"]);
  },
  async "copy-in-pool"({ ledger, computer, colleague }) {
    ledger.allowsTransfers = false;
    await colleague(({ write }) => write("c/f", computer.place.contents().get("b/x/f") ?? ""));
  },
  async "delete-old-file"({ ledger, computer, colleague }) {
    await ledger.world.root.sleep(10_000);
    await computer.sync("--once");
    await colleague(({ remove }) => remove("b/x/y/g"));
  },
  async "pattern-removed"({ ledger, user, colleague }) {
    user.write("b/x/1.env", ledger.newText("ignored"));
    await colleague(({ remove }) => remove(ignoreFile));
  },
  async "pattern-added"({ ledger, computer, user, colleague }) {
    user.remove(ignoreFile);
    await computer.sync("--once");
    await colleague(({ write }) => write("b/new/.skyringignore", "*.env"));
    user.write("b/new/1.env", ledger.newText("ignored"));
    await computer.sync("--once");
  },
  async "pattern-added-on-small-disk"({ ledger, computer, user, colleague }) {
    const text = ledger.newText("secret");
    await colleague(({ write }) => write("b/.skyringignore", "*.env"));
    user.write("b/work", text);
    computer.machine.disk.freeBytes = () => 20_000;
    await computer.syncUntilExit();
    computer.machine.disk.freeBytes = undefined;
    ledger.check("delay", ledger.stored.has(text), "an upload waits for free space");
  },
  async "save-while-pattern-changes"({ ledger, user, colleague, syncWith }) {
    await colleague(({ write }) => write(ignoreFile, "*.other"));
    await syncWith(downloading, () => user.write("b/x/1.env", ledger.newText("ignored")));
  },
  async "rename-while-pattern-changes"({ ledger, computer, user, colleague }) {
    user.write("b/x/1.env", ledger.newText("ignored"));
    await colleague(({ write }) => write(ignoreFile, "*.other"));
    let hasDownloaded = false;
    computer.onEvent = (event) => {
      hasDownloaded ||= downloading.test(event);
      if (!hasDownloaded || event !== "list b") return;
      computer.onEvent = undefined;
      user.rename(["b/", "d/"]);
    };
    await computer.sync("--once");
    expectFiles(computer, "b/", []);
  },
  async "pattern-stops-synced-file"({ ledger, computer, user, colleague }) {
    user.remove(ignoreFile);
    user.write("b/1.env", ledger.newText("secret"));
    await computer.sync("--once");
    await colleague(({ write }) => write(ignoreFile, "*.env"));
    user.write("b/1.env", ledger.newText("ignored"));
  },
  async "watch-beside-ignored-folder"({ ledger, ledger: { world }, computer, user }) {
    user.write("b/x/cache.env/", "");
    void computer.sync();
    await world.root.sleep(5_000);
    user.rename(["b/x/y/", "b/z/"]);
    await world.root.sleep(5_000);
    const text = ledger.newText("secret");
    user.write("b/z/g", text);
    // This is well before the first periodic scan.
    await world.root.sleep(20_000);
    ledger.check("convergence", ledger.stored.has(text), "the watcher has missed a save");
  },
  async "share-dragged-in"({ office, ledger, computer, user }) {
    for (const name of [".skyring-share", ".skyring-sync"]) user.write(`b/trip/${name}`, "state");
    user.write("b/trip/f", ledger.newText("secret"));
    await syncAndCheckStates(computer, () => office.colleague.contents());
    user.remove("b/trip/.skyring-sync");
  },
  async "rounded-inodes"({ ledger, computer, user, colleague }) {
    computer.machine.disk.roundsInodes = true;
    await colleague(({ write }) => {
      for (const name of ["c/f", "c/g", "c/h"]) write(name, ledger.newText("secret"));
    });
    for (const name of ["a/y/f", "b/y/f"]) {
      user.write(name, ledger.newText(name < "b" ? "public" : "secret"));
    }
    const { code, text } = await computer.sync("--once");
    ledger.check("error", code === 0, text);
    user.remove("b/y/");
  },
  async "name-taken-during-upload"({ office, ledger, ledger: { world }, computer }) {
    const ids = new FileIds(office, mirrored(ledger, computer.place));
    await ids.check();
    ids.place.write("b/new", ledger.newText("secret"));
    const resumed = Promise.withResolvers<void>();
    computer.stall = (event) => {
      if (!writing.test(event)) return undefined;
      computer.stall = undefined;
      world.root.after(0, () => ids.place.rename(["b/new", "b/newer"], ["b/x/f", "b/new"]));
      world.root.after(6_000, resumed.resolve);
      return resumed.promise;
    };
    void computer.sync();
    await resumed.promise;
    ledger.check(
      "identity",
      !(await office.colleague.contents()).has("b/newer"),
      "one file was uploaded under two names",
    );
    await settle(office);
    await ids.check();
  },
  async "second-rename-unreported"({ office, ledger, ledger: { world }, computer }) {
    const ids = new FileIds(office, mirrored(ledger, computer.place));
    const { rename, write } = recording(ledger, ids.place);
    await ids.check();
    void computer.sync();
    await world.root.sleep(5_000);
    // The edit makes sync postpone the first rename after it has scanned it.
    rename(["b/x/f", "b/h"]);
    write("b/h", ledger.newText("secret"));
    await world.root.sleep(1_500);
    computer.machine.disk.losesEvent = () => true;
    rename(["b/h", "c/h"]);
    write("b/h", ledger.newText("secret"));
    await settle(office);
    await ids.check();
  },
  ...choiceScenarios,
  ...searchScenarios,
  ...guardScenarios,
  ...gapScenarios,
  ...oneWayScenarios,
  ...replacementScenarios,
  async "pause-during-transfers"({ ledger, ledger: { world }, computer, user, colleague }) {
    const mine = ledger.newText("secret", { isLarge });
    const theirs = ledger.newText("secret", { isLarge });
    await colleague(({ write }) => write("c/theirs", theirs));
    user.write("c/mine", mine);
    await world.root.sleep(5_000);
    void computer.sync("--limit-rate=200kB/s");
    // Each transfer takes 15 seconds.
    await world.root.sleep(6_000);
    for (const isPaused of [true, false]) {
      saveSettings(computer.setup.root, { isPaused });
      await world.root.sleep(25_000);
      const done = [ledger.stored.has(mine), computer.place.contents().get("c/theirs") === theirs];
      ledger.check("delay", !done.includes(isPaused), `paused ${isPaused}, transferred ${done}`);
    }
  },
  async "edit-after-paused-upload"({ office, ledger, ledger: { world }, computer, user }) {
    const answered = Promise.withResolvers<void>();
    user.write("b/x/y/g", ledger.newText("secret"));
    computer.stall = (event) => {
      if (!event.startsWith("response to PUT")) return undefined;
      computer.stall = undefined;
      saveSettings(computer.setup.root, { isPaused: true });
      return world.root.sleep(3_000).then(answered.resolve);
    };
    void computer.sync();
    await answered.promise;
    await world.root.sleep(1_000);
    user.write("b/x/y/g", ledger.newText("secret"));
    saveSettings(computer.setup.root, { isPaused: false });
    await settle(office);
    expectFiles(computer, "b/x/y/", ["b/x/y/g"]);
  },
  async "edit-after-lost-response"({ ledger, computer, user }) {
    user.write("b/x/y/g", ledger.newText("secret"));
    await syncUntilOutage(computer);
    user.write("b/x/y/g", ledger.newText("secret"));
    await computer.sync("--once");
    expectFiles(computer, "b/x/y/", ["b/x/y/g"]);
  },
  async "changes-after-upload-errors"({ ledger, computer, user }) {
    const write = (name = "b/x/y/g") => user.write(name, ledger.newText("secret"));
    const replace = () => {
      write("b/draft");
      user.rename(["b/draft", "b/x/y/g"]);
    };
    const remove = () => user.remove("b/x/y/g");
    for (const change of [write, replace, remove]) {
      write();
      failResponse(computer, "b/x/y/g", change);
      await computer.sync("--once");
      expectFiles(computer, "b/x/y/", change === remove ? [] : ["b/x/y/g"]);
    }
  },
  async "power-failure-after-upload-error"({ ledger, computer, user }) {
    // Each folder may survive by chance, but hardly all of them.
    user.write("b/1/2/3/4/5/f", ledger.newText("secret"));
    await syncUntilOutage(computer);
    computer.cutPower();
  },
  async "all-freed-after-upload-error"({ ledger, computer, user }) {
    user.write("b/new", ledger.newText("secret"));
    await syncUntilOutage(computer);
    computer.onEvent = () => void (computer.place.contents().has("b/new") || computer.kill());
    await computer.syncUntilExit("--free=home");
    computer.onEvent = undefined;
  },
  async "edits-after-errors-during-upload"(scene) {
    const { ledger, computer, user } = scene;
    const save = () => user.write("b/x/y/g", ledger.newText("secret"));
    for (const name of ["b/x/y/g", "c/film"]) {
      user.write(name, ledger.newText("secret", { isLarge }));
    }
    // The first upload belongs to the busy round, and the second to the save lane.
    const saved = Promise.withResolvers<void>();
    failResponse(computer, "b/x/y/g", () => {
      save();
      failResponse(computer, "b/x/y/g", () => saved.resolve(save()));
    });
    await saveDuring(uploading, scene, () => saved.promise);
    expectFiles(computer, "b/x/y/", ["b/x/y/g"]);
  },
  async "lowest-rate"({ ledger, ledger: { world }, computer, user, colleague }) {
    for (
      const write of [
        user.write,
        (name: string, text: string) => colleague((one) => one.write(name, text)),
      ]
    ) {
      const startedAt = world.now;
      for (const name of ["f", "g", "h"]) {
        await write(`c/${name}`, ledger.newText("secret", { isLarge }));
      }
      const { code, text } = await computer.sync("--once", "--limit-rate=64KiB/s");
      // 9 MB take 137 seconds at this rate, which is longer than every timeout.
      const ms = world.now - startedAt;
      ledger.check("delay", code === 0 && ms >= 135_000 && ms <= 150_000, `${ms} ms, ${text}`);
    }
  },
  async "download-limit"({ ledger, computer, colleague }) {
    await colleague(({ write }) => {
      for (const name of ["c/f", "c/g"]) write(name, ledger.newText("secret", { isLarge }));
    });
    computer.requestedBytes = 0;
    void computer.sync("--once", "--limit-rate=200kB/s");
    await ledger.world.root.sleep(5_000);
    const bytes = computer.requestedBytes;
    ledger.check("cost", bytes > 500_000 && bytes < 1_100_000, `${bytes} bytes in five seconds`);
    computer.kill();
  },
  async "incomplete-backup"({ ledger, computer: { place } }) {
    await ledger.world.root.sleep(10_000);
    // The user has not discarded this file, so it must survive.
    place.remove("b/x/f");
    const files = [...place.contents().keys(), ".skyring-sync"].filter((one) => !one.endsWith("/"));
    place.recreate(...files.map((name) => [name, name] as const));
  },
};

/** Runs a pass that loses its connection just before the response to its first upload. */
async function syncUntilOutage(computer: Computer): Promise<void> {
  let isOffline = false;
  computer.stall = (event) => {
    isOffline ||= event.startsWith("response to PUT");
    return isOffline ? Promise.reject(new TypeError("fetch failed")) : undefined;
  };
  await computer.sync("--once");
  computer.stall = undefined;
}

/** Makes the next upload of a file report an error, although the pool has stored it. */
function failResponse(computer: Computer, name: string, onFailure: () => void): void {
  computer.intercept = (event) => {
    if (!uploading.test(event) || !event.endsWith(name)) return undefined;
    computer.intercept = undefined;
    computer.ledger.world.root.run(onFailure);
    const problem = { code: "unavailable", detail: "no response in time" };
    return Response.json(problem, { status: 503 });
  };
}

/** Stalls the transfer of c/film, and requires that saves on both sides arrive meanwhile. */
async function saveDuring(transfer: RegExp, scene: Scene, first?: () => Promise<void>) {
  const { ledger, ledger: { world }, computer, user, colleague } = scene;
  const [started, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  computer.stall = (event) => {
    if (!transfer.test(event) || !event.endsWith("c/film")) return undefined;
    started.resolve();
    return resumed.promise;
  };
  // This file is first uploaded by the round that stalls.
  user.write("c/mine", ledger.newText("secret"));
  await world.root.sleep(5_000);
  void computer.sync();
  await started.promise;
  await first?.();
  for (let save = 0; save < 2; save++) {
    const [mine, theirs] = [ledger.newText("secret"), ledger.newText("secret")];
    await colleague(({ write }) => write("c/theirs", theirs));
    user.write("c/mine", mine);
    // This is twice the usual time of a save.
    await world.root.sleep(6_000);
    ledger.check("delay", ledger.stored.has(mine), "an upload waits");
    const local = computer.place.contents();
    ledger.check("delay", local.get("c/theirs") === theirs, "a download waits");
    ledger.check("sole writer", local.get("c/mine") === mine, "a save became a conflict");
  }
  resumed.resolve();
}

export async function playScenario(office: Office, name: string): Promise<void> {
  const { ledger } = office;
  const computer = office.computers[0] as Computer;
  const play = scenarios[name] ?? historyLeaks[name];
  if (!play) throw new Error(`Cannot play ${name}: expected one of ${Object.keys(scenarios)}`);
  await play({
    office,
    ledger,
    computer,
    user: recording(ledger, computer.place),
    colleague: (change) => office.colleague.change((place) => change(recording(ledger, place))),
    async syncWith(wanted, action) {
      let done: unknown;
      computer.onEvent = (event) => {
        if (!wanted.test(event)) return;
        computer.onEvent = undefined;
        done = action();
      };
      await computer.sync("--once");
      if (computer.onEvent !== undefined) throw new Error(`No event has matched ${wanted}`);
      await done;
    },
  });
  await settle(office);
}
