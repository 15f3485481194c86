import assert from "node:assert/strict";
import {
  type DeletionWindow,
  lossesIn,
  massDeletion,
  oldNameOf,
  openWindows,
  withLosses,
} from "../../../../shared/sync/mass_deletion.ts";
import type { CommonFile, Step } from "../../../../shared/sync/sides.ts";

/** Runs 20 rounds that each end 10 of 200 files. @returns the files that went without a question */
function endGradually(
  round: (name: string, add: (name: string, cid: string) => void) => Step,
  everyMs = 1_000,
): number {
  const common = new Map<string, CommonFile>();
  const history = { common, windows: new Array<DeletionWindow>(), wereRefused: false };
  let now = 0;
  const add = (name: string, cid: string) =>
    void common.set(name, { cid, modifiedAt: now } as CommonFile);
  for (let at = 0; at < 200; at++) add(`a/${at}`, `${at}`);
  for (let done = 0; done < 200; done += 10) {
    now += everyMs;
    const steps = Array.from({ length: 10 }, (_, at) => round(`${done + at}`, add));
    if (massDeletion(steps, { ...history, now }) !== undefined) return done;
    const losses = lossesIn(steps, common);
    history.windows = openWindows(history, now);
    for (const step of steps) common.delete(oldNameOf(step));
    history.windows = withLosses(history, losses);
  }
  return 200;
}

Deno.test("massDeletion() stops a gradual deletion at half, however many files replace them", () => {
  for (const deed of ["delete there", "delete here"] as const) {
    const replace: Parameters<typeof endGradually>[0] = (name, add) => {
      add(`a/${name}.locked`, `encrypted ${name}`);
      return { deed, name: `a/${name}` };
    };
    assert.equal(endGradually(replace), 100);
    assert.equal(endGradually(replace, 1_800_000), 200, "deletions of earlier hours do not count");
  }
  assert.equal(endGradually((at) => ({ deed: "move edited", name: at, from: `a/${at}` })), 100);
});

Deno.test("massDeletion() counts neither moves nor temporary files", () => {
  assert.equal(endGradually((at) => ({ deed: "move there", name: at, from: `a/${at}` })), 200);
  const inTwoRounds = endGradually((name, add) => {
    add(`b/${name}`, name);
    return { deed: "delete here", name: `a/${name}` };
  });
  assert.equal(inTwoRounds, 200);
  const temporary = endGradually((name, add) => {
    add(`tmp/${name}`, "new");
    return { deed: "delete there", name: `tmp/${name}` };
  });
  assert.equal(temporary, 200);
});

Deno.test("massDeletion() does not let time outweigh a refusal", () => {
  const common = new Map([["a", { cid: "1", modifiedAt: 0 } as CommonFile]]);
  const windows = [{ openedAt: 0, newestAt: 0, files: 200, deleted: 100 }];
  const judge = (wereRefused: boolean) =>
    massDeletion([{ deed: "delete there", name: "a" }], { common, windows, wereRefused, now: 1e8 });
  assert.deepEqual([judge(false), judge(true)?.earlier], [undefined, 100]);
});
