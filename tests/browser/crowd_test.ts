// Browsers on separate hosts behind one router pass a shared file to each other, over plain HTTP
// and without any permission. The cases that take long are in tests/soak/crowd_test.ts.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { Classroom } from "../lab/classroom.ts";
import { shoot } from "./chromium.ts";
import { controlQuota } from "./full_storage_journey.ts";

const bytes = 4 * MiB + 1_000;
/** Damages each piece that the page sends to a neighbour. */
const corruptPieces = `{
  const { send } = RTCDataChannel.prototype;
  RTCDataChannel.prototype.send = function (data) {
    if (typeof data !== "string") [data[0], window.hasCorrupted] = [data[0] ^ 1, true];
    send.call(this, data);
  };
}`;
/** Collects the addresses that the page offers to its neighbours. */
const noteAddresses = `{
  window.offered = [];
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(...args) {
      super(...args);
      this.addEventListener("icecandidate", ({ candidate }) => {
        if (candidate?.address) offered.push(candidate.address);
      });
    }
  };
}`;

Deno.test({
  ...needing(["chromium", "ip", "nft"], "the visitors of a crowd link serve each other"),
  async fn({ step }) {
    await using room = await Classroom.open({ desks: 2, nodes: 1 });
    const file = await room.share({ bytes, crowd: true });
    const first = await room.visit(file, { desk: 0, script: noteAddresses });

    await step("nothing is requested before the click", async () => {
      await shoot(first.page, "crowd-ready");
      assert.match(await first.text("terms"), /connect to this device/);
      const requests = `performance.getEntriesByType("resource").map(({ name }) => name).join()`;
      assert.doesNotMatch(await first.page.evaluate(requests), /\/s\//);
      assert.equal(await room.metric("skyring_crowd_visitors"), 0);
    });

    await step("the first visitor downloads from the node", async () => {
      assert.equal((await first.download()).sha256, file.sha256);
      await first.shows("node", /^4\.2\d? MB$/);
      await first.shows("status", /^Received. If your browser blocks the file, choose “Keep”/);
      const completed = () => room.metric("skyring_crowd_downloads_total");
      await until("the report of the download", async () => await completed() === 1);
    });

    await step("a browser without storage gets the plain download", async () => {
      const script = `IDBFactory.prototype.open = () => { throw new Error("denied"); };`;
      const visitor = await room.visit(file, { script });
      assert.equal((await visitor.download()).sha256, file.sha256);
      await visitor.shows("status", /directly/);
      await visitor.page.close();
    });

    const second = await room.visit(file, { desk: 1, script: noteAddresses });
    const third = await room.visit(file, { desk: 0 });
    // Even if a busy machine connects them late, hardly a leaf can come from the node meanwhile.
    await room.limit(0.25);

    await step(
      "a visitor on another host finds the first by mDNS, and downloads from it",
      async () => {
        assert.equal((await second.download()).sha256, file.sha256);
        await first.shows("served", /^1 person/);
        const saved = () => room.metric(`skyring_crowd_bytes_total{source="neighbour"}`);
        await until("the saved traffic", async () => await saved() >= bytes / 2);
        for (const { page } of [first, second]) {
          assert.match(await page.evaluate("offered.join(' ')"), /^([\w-]+\.local ?)+$/);
        }
        await shoot(first.page, "crowd-saved");
      },
    );

    await step("a neighbour that sends wrong bytes is replaced", async () => {
      await first.page.evaluate(corruptPieces);
      assert.equal((await third.download()).sha256, file.sha256);
      assert.equal(await first.page.evaluate("window.hasCorrupted"), true);
      await second.shows("served", /^1 person/);
    });

    await step("the dashboard shows the crowd, and stopping deletes the copy", async () => {
      const html = async (path: string) => await (await room.node.request(path)).text();
      await first.page.locator("#crowd-stop").click();
      await until("no leaves", async () => await first.storedEntries() === 0);
      const counts = /Visitors now<\/dt><dd>2<.*Completed downloads<\/dt><dd>3</s;
      await until("the counts", async () => counts.test(await html(`/ui/links?id=${file.id}`)));
      assert.match(await html("/ui/part/overview"), /<title>Crowd: 2 visitors<\/title>/);
      assert.deepEqual([first, second, third].flatMap(({ errors }) => errors), []);
    });

    await step("the readers of a data set serve each other too", () => passFrozenFile(room));
    await step("a browser whose storage fills up gets the plain download", () => fillUp(room));
  },
});

async function passFrozenFile(room: Classroom): Promise<void> {
  await room.limit(1_000);
  const file = await room.share({ bytes, crowd: true, isFrozen: true });
  const [first, second] = [
    await room.visit(file, { desk: 0 }),
    await room.visit(file, { desk: 1 }),
  ];
  assert.equal((await first.download()).sha256, file.sha256);
  await room.limit(0.25);
  assert.equal((await second.download()).sha256, file.sha256);
  await first.shows("served", /^1 person/);
  assert.deepEqual([...first.errors, ...second.errors], []);
  for (const { page } of [first, second]) await page.close();
}

async function fillUp(room: Classroom): Promise<void> {
  await room.limit(1_000);
  const file = await room.share({ bytes, crowd: true });
  // Chromium remembers the free space from the moment at which a page opens its database.
  const visitor = await room.visit({ url: new URL("/health", file.url).href });
  await (await controlQuota(visitor.page, file.url))(bytes / 2);
  await visitor.page.goto(file.url);
  assert.equal((await visitor.download()).sha256, file.sha256);
  await visitor.shows("status", /directly/);
  assert.deepEqual([await visitor.storedEntries(), visitor.errors], [0, []]);
  await visitor.page.close();
}
