// Two nodes in an office and one at a home, on separate hosts with an emulated connection.

import assert from "node:assert/strict";
import { needing } from "../gate/needs.ts";
import { untilWhole } from "../lab/lab_pool.ts";
import { siteRoundTripMs, Sites } from "../lab/sites.ts";
import { repetitions } from "../repetitions.ts";
import { until } from "./until.ts";

const home = 2;
/** They alternate between the two nodes in the office. */
const listings = repetitions({ gate: 2, exhaustive: 6 });

Deno.test({
  ...needing(["ip"], "an office sees a distant member's writes"),
  async fn(t) {
    await using sites = await Sites.open("office");

    await t.step("a listing has a name before the home's notification can arrive", async () => {
      await sites.setRoundTrip(400);
      for (let count = 0; count < listings; count++) {
        const [name, at] = [`file-${count}`, count % 2];
        await sites.s3("PUT", `/${name}`, { body: name, at: home });
        assert.match((await sites.s3("GET", "?list-type=2", { at })).text, new RegExp(name));
        assert.equal((await sites.s3("GET", `/${name}`, { at })).text, name);
      }
    });

    await t.step(
      "a partition closes the silent connections, and they return afterwards",
      async () => {
        await sites.setRoundTrip(siteRoundTripMs);
        await sites.host(home).cut();
        const peers = async () => (await sites.node(home).json("/api/peers")).items.length;
        await until("the connections to close", async () => await peers() === 0);
        await sites.s3("PUT", "/apart", { body: "apart" });
        await sites.host(home).heal();
        await untilWhole(sites.nodes);
        assert.equal((await sites.s3("GET", "/apart", { at: home })).text, "apart");
      },
    );

    await t.step("the home reconnects although a handshake outlasts the dial timeout", async () => {
      await sites.node(home).stop();
      await sites.setRoundTrip(2_300);
      await sites.node(home).start();
      const put = () => sites.s3("PUT", "/late", { body: "late", at: home });
      await until("a write at the home", () => put().then(() => true, () => false), {
        withinMs: 180_000,
      });
      assert.equal((await sites.s3("GET", "/late")).text, "late");
    });
  },
});
