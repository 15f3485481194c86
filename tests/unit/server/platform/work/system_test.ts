// The port to the system, with fakes that behave as the manuals of Windows and macOS say.

import assert from "node:assert/strict";
import {
  askToStop,
  onStopSignals,
  type StopSignal,
  syncFile,
  syncFileNow,
  syncFolder,
  type System,
} from "../../../../../server/platform/work/system.ts";

const unsupported = new Error("Operation not supported (os error 45)");

function fake(platform: string, { terminal = true } = {}) {
  const listeners = new Map<StopSignal, () => void>();
  const events: string[] = [];
  const system: System = {
    platform,
    hasTerminal: () => terminal,
    listen(signal, listener) {
      if (signal === "SIGBREAK" && platform !== "win32") throw new TypeError("Invalid signal");
      listeners.set(signal, listener);
      return () => listeners.delete(signal);
    },
    kill: () => void events.push(platform === "win32" ? "killed" : "signalled"),
    openFolder: () =>
      Promise.resolve({
        sync: () => Promise.reject(platform === "win32" ? new Error("os error 5") : unsupported),
        close: () => void events.push("closed"),
      }),
  };
  return { system, listeners, events };
}

Deno.test("onStopSignals() heeds a hang-up only at a terminal, and Ctrl-Break on Windows", () => {
  const heard = (...given: Parameters<typeof fake>) => {
    const { system, listeners } = fake(...given);
    const told: string[] = [];
    const unlisten = onStopSignals((signal) => told.push(signal), system);
    assert.ok(listeners.has("SIGHUP"), "without a listener, a hang-up ends the process");
    for (const listener of listeners.values()) listener();
    unlisten();
    assert.equal(listeners.size, 0);
    return told.join(" ");
  };
  assert.equal(heard("linux"), "SIGINT SIGTERM SIGHUP");
  assert.equal(heard("darwin", { terminal: false }), "SIGINT SIGTERM");
  assert.equal(heard("win32"), "SIGINT SIGTERM SIGHUP SIGBREAK");
});

Deno.test("askToStop() closes the input on Windows, where a signal kills", () => {
  for (const [platform, wanted] of [["win32", "input closed"], ["linux", "signalled"]] as const) {
    const { system, events } = fake(platform);
    askToStop({ pid: 1, closeInput: () => events.push("input closed") }, system);
    assert.deepEqual(events, [wanted]);
  }
});

Deno.test("syncs pass over what a system cannot do, and over no other error", async () => {
  const [mac, linux] = [fake("darwin"), fake("linux")];
  await syncFolder("folder", fake("win32").system);
  await syncFolder("share", mac.system);
  await assert.rejects(syncFolder("folder", linux.system), unsupported);
  assert.deepEqual([mac.events, linux.events], [["closed"], ["closed"]]);
  const broken = new Error("Input/output error (os error 5)");
  await assert.rejects(syncFile({ sync: () => Promise.reject(broken) }, mac.system), broken);
  syncFileNow({ syncSync: () => assert.fail(unsupported) }, mac.system);
  assert.throws(() => syncFileNow({ syncSync: () => assert.fail(broken) }, mac.system), broken);
});
