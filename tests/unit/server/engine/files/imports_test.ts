import assert from "node:assert/strict";
import { Imports, importSilenceMsMax } from "../../../../../server/engine/files/imports.ts";

const keepMs = 10 * importSilenceMsMax;
const pauseMs = importSilenceMsMax - 1;

function bench() {
  const state = { time: 0, marked: null as number | null };
  const mark = {
    lastAt: () => state.marked,
    note: (at: number) => Promise.resolve(void (state.marked = at)),
  };
  return {
    state,
    start: () => new Imports({ now: () => state.time, keepMs, mark }),
    taking: (ms: number) => () => Promise.resolve(void (state.time += ms)),
  };
}

Deno.test("an import lasts from its first block until it is silent, also over a restart", async () => {
  const { state, start, taking } = bench();
  const imports = start();
  await imports.name(taking(5));
  assert.equal(imports.ageMs(), 0);
  await imports.store(taking(0));
  state.time += pauseMs;
  await imports.store(taking(0));
  state.time += pauseMs;
  await imports.name(async () => {
    await taking(2 * pauseMs)();
    assert.equal(imports.ageMs(), 4 * pauseMs);
  });
  state.time += pauseMs;
  assert.deepEqual([imports.ageMs(), start().ageMs()], [5 * pauseMs, 5 * pauseMs]);
  state.time += 1;
  assert.equal(imports.ageMs(), 0);
  await imports.store(taking(7));
  assert.equal(imports.ageMs(), 7);
});

Deno.test("an import keeps no block longer than --keep, whoever goes on naming content", async () => {
  const { state, start, taking } = bench();
  const imports = start();
  await imports.store(taking(0));
  for (let step = 0; step < 12; step++) {
    state.time += pauseMs;
    await imports.name(taking(0));
    assert.ok(imports.ageMs() <= keepMs);
  }
  assert.deepEqual([imports.ageMs(), start().ageMs()], [0, 0]);
});
