// A pool of four machines, of which one sleeps at night and is finally switched off.

import assert from "node:assert/strict";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { untilMembers } from "../deadlines.ts";
import { LocalPool } from "../local_pool.ts";
import { runVerb } from "../local_verbs.ts";
import { storedOn } from "./data_folder.ts";
import { askBy, sendForm } from "../../http/html_forms.ts";
import { poolSettingForm } from "../../../web/pages/pool/settings/setting_forms.ts";

const hour = 3_600_000;

simulatedTest(
  "a pool learns to wait for a sleeping machine, but not forever",
  async (test, world) => {
    await using pool = await LocalPool.start({ nodes: 4 });
    const [first, , , desktop] = pool.nodes;
    const run = async (line: string) =>
      (await runVerb(line.split(" "), { url: first.url, token: testToken, folder: pool.folder }))
        .text;
    const status = () => first.json("/api/status");
    await run("settings set grace 5s --force");

    await test.step("after two nights, one click sets a longer wait", async () => {
      for (let night = 0; night < 2; night++) {
        assert.doesNotMatch(await run("health"), /keeps going offline/);
        desktop.machine.cutPower();
        await untilMembers(first, 3);
        world.epochMs += 13.5 * hour;
        await desktop.start();
        await pool.settled();
        await waitFor(3_000);
      }
      const health = await run("health");
      assert.match(health, /n3 keeps going offline for up to 14 hours[^]*set grace 4d/);
      assert.match(health, /scrub +blocks are verified every 7 days on n0, n1, n2 and n3/);
      assert.match(await run("workers"), /^snapshots .* \d+ \w+ ago$[^]*workers run on n0/m);
      const page = await (await desktop.fetch("/")).text();
      assert.match(page, /Wait 4 days/);
      const ask = askBy((path, init) => desktop.fetch(path, init));
      await sendForm(ask, { page, action: poolSettingForm.action });
      await until("the advice to end", async () => !/keeps going/.test(await run("health")));
    });

    await test.step("then only blocks with a single copy are repaired", async () => {
      const textsOf = (replicas: number) =>
        Array.from({ length: 12 }, (_, at) => `file-${at}-with-${replicas}-copies`);
      const copies = (replicas: number) => {
        const stored = pool.running.flatMap((node) => storedOn(node, textsOf(replicas)));
        return textsOf(replicas).map((text) => stored.filter((one) => one === text).length);
      };
      for (const replicas of [2, 3]) {
        for (const body of textsOf(replicas)) {
          await first.json(`/api/files/${body}?replicas=${replicas}`, { method: "PUT", body });
        }
      }
      await waitFor(3_000);
      desktop.machine.cutPower();
      const before = copies(3);
      assert.ok(copies(2).includes(1) && before.includes(2));
      await waitFor(50_000);
      assert.deepEqual(new Set(copies(2)), new Set([2]));
      assert.deepEqual(copies(3), before);
      assert.equal((await status()).roster.members, 4);
    });

    await test.step("a stopped node's absence adds up across restarts", async () => {
      await desktop.start();
      await pool.settled();
      await run("settings set grace 5s --force");
      await run("settings set away 40s --force");
      await desktop.stop();
      await waitFor(20_000);
      const others = pool.running;
      await Promise.all(others.map((node) => node.stop()));
      world.epochMs += 10 * 24 * hour;
      await Promise.all(others.map((node) => node.start()));
      await waitFor(15_000);
      assert.equal((await status()).roster.members, 4, "the holiday does not count");
      await waitFor(15_000);
      assert.equal((await status()).roster.members, 3);
    });
  },
);
