// Access decisions that depend on the order of two requests, served by nodes with different clocks.

import assert from "node:assert/strict";
import { commandFolder } from "../../shared/names/own_names.ts";
import { MovedClock } from "../pool/stories/moved_clock.ts";
import { forEachWrite, rome, share, shareTrip, sweep, trip } from "./interruptions.ts";
import { type Office, statusFor, withOffice } from "./office.ts";
import { moment, move, put } from "./past_steps.ts";

async function onFastNode<Result>(clock: MovedClock, send: () => Promise<Result>): Promise<Result> {
  clock.aheadMs = 25_000;
  return await send().finally(() => clock.aheadMs = 0);
}

/** Lets the pool finish an interrupted command. @returns whether there was one */
async function finishPending(office: Office): Promise<boolean> {
  const { items } = await office.ports.own.files.entries({ prefix: commandFolder, limit: 1 });
  await sweep(office, 120_000);
  return items.length > 0;
}

Deno.test("an interrupted revocation applies to a user that a fast node has just created", async () => {
  using clock = new MovedClock();
  await forEachWrite(async (office, interrupt) => {
    const dora = await onFastNode(clock, () => office.add("dora"));
    await shareTrip(office, { user: "dora" });
    const hasCrashed = await interrupt(() => share(office.anna, { user: "dora", access: "none" }));
    const hasStarted = await finishPending(office) || !hasCrashed;
    assert.equal(await statusFor(dora, `${trip}a.txt`), hasStarted ? 403 : 200);
  });
});

Deno.test("an interrupted revocation follows a later rename on a slower node", async () => {
  using clock = new MovedClock();
  await forEachWrite(async (office, interrupt) => {
    await shareTrip(office);
    const revoke = () => share(office.anna, { access: "none" });
    const hasCrashed = await onFastNode(clock, () => interrupt(revoke));
    await move(office.anna, trip, rome);
    const hasStarted = await finishPending(office) || !hasCrashed;
    assert.equal(await statusFor(office.carl, `${rome}a.txt`), hasStarted ? 403 : 200);
  });
});

Deno.test("an interrupted revocation ignores an earlier rename on a faster node", async () => {
  using clock = new MovedClock();
  await forEachWrite(async (office, interrupt) => {
    await shareTrip(office);
    await onFastNode(clock, () => move(office.anna, trip, rome));
    await shareTrip(office);
    const hasCrashed = await interrupt(() => share(office.anna, { access: "none" }));
    const hasStarted = await finishPending(office) || !hasCrashed;
    assert.equal(await statusFor(office.carl, `${trip}a.txt`), hasStarted ? 403 : 200);
    assert.equal(await statusFor(office.carl, `${rome}a.txt`), 200);
  });
});

const publish = ({ order }: Office) => order("PATCH /api/buckets/site", { public: "download" });
const linkTo = ({ admin, link }: Office, folder: string) =>
  link(admin, { kind: "folder", names: [folder] });

/** Ways to show the files of `site/` to strangers. `folder` is where the files are afterwards. */
const exposures: { how: string; folder?: string; expose(office: Office): Promise<unknown> }[] = [
  { how: "a new link", expose: (office) => linkTo(office, "site/") },
  { how: "public access", expose: publish },
  {
    how: "a link that a rename brings",
    async expose(office) {
      // A link follows its folder only to a name that has no current files.
      for (const name of ["index", "a/prices"]) {
        await office.admin(`DELETE /api/files/site/${name}`);
      }
      await put(office.admin, { "draft/index": "draft" });
      await linkTo(office, "draft/");
      await office.order("POST /api/moves", { from: "draft/", to: "site/", replace: true });
    },
  },
  {
    how: "public access that a rename copies",
    folder: "www/",
    async expose(office) {
      await publish(office);
      await office.order("POST /api/moves", { from: "site/", to: "www/", confirm: true });
    },
  },
];

for (const { how, folder = "site/", expose } of exposures) {
  for (const [change, method] of [["a deletion", "DELETE"], ["an overwrite", "PUT"]]) {
    Deno.test(`a restore warns of ${how} after ${change} on a faster node`, async () => {
      using clock = new MovedClock();
      await withOffice(async (office) => {
        const { admin, order } = office;
        await put(admin, { "site/index": "index", "site/a/prices": "secret" });
        const request = method === "PUT" ? { body: "cleaned" } : {};
        await onFastNode(clock, () => admin(`${method} /api/files/site/a/prices`, request));
        await expose(office);
        const name = `${folder}a/prices`;
        const { replacedAt } = (await order(`GET /api/files/${name}?view=versions`)).items.at(-1);
        const { obstacles } = await order(`GET /api/trash/obstacles?name=${name}&at=${replacedAt}`);
        assert.match(obstacles.join(), /would be exposed/);
        assert.equal((await order(`POST /api/trash?prefix=${folder}`)).files, 0);
      });
    });
  }

  Deno.test(`on one clock, a deletion just after ${how} is restored without a warning`, () =>
    withOffice(async (office) => {
      const { admin, order } = office;
      for (const body of ["first", "second"]) await put(admin, { "site/index": body });
      await expose(office);
      await moment();
      await admin(`DELETE /api/files/${folder}index`);
      assert.equal((await order(`POST /api/trash?prefix=${folder}`)).files, 1);
    }));
}

Deno.test("a quota keeps the version that an upload replaced, despite a faster node's versions", async () => {
  using clock = new MovedClock();
  await withOffice(async (office) => {
    const dora = await office.add("dora", { quota: 1_000 });
    for (const name of "xyz") {
      await put(dora, { [`dora/${name}`]: name.repeat(300) });
      await onFastNode(clock, () => put(dora, { [`dora/${name}`]: name }));
      await moment();
    }
    for (const letter of "ab") await put(dora, { "dora/a": letter.repeat(300) });
    const counts = [..."xyza"].map(async (name) =>
      (await dora(`GET /api/files/dora/${name}?view=versions`)).json.items.length
    );
    assert.deepEqual(await Promise.all(counts), [0, 1, 1, 1]);
  });
});
