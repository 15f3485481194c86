// A command does the same whoever runs it, and whatever the clock of their computer says.

import assert from "node:assert/strict";
import { SkyringError } from "../../shared/base/errors.ts";
import { until } from "../e2e/until.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { fieldsOfForm, postForm, sendForm } from "./html_forms.ts";
import { withCommandLine, withOffice } from "./office.ts";

const hourMs = 3_600_000;

Deno.test("a limit that would delete existing data needs consent, and changes nothing before", () =>
  withOffice(async (office) => {
    const { admin, order } = office;
    for (const folder of ["team", "anna", "dora"]) {
      for (const letter of "abc") await order(`PUT /api/files/${folder}/f`, letter.repeat(1_000));
    }
    const state = () => Promise.all([order("GET /api/users"), order("GET /api/buckets")]);
    const before = await state();
    const requests = [
      ["PATCH /api/buckets/team", { quota: 500 }],
      ["PUT /api/buckets/team", { trashDays: 1, public: "download" }],
      ["PATCH /api/buckets/team", { expireDays: 9 }],
      ["PATCH /api/buckets/team", { expireVersionDays: 9 }],
      ["PATCH /api/users/anna", { quota: 500, role: "admin" }],
      ["POST /api/users", { name: "dora", quota: 500, takesFolder: true }],
    ] as const;
    for (const [request, body] of requests) {
      const { status, json } = await admin(request, { body });
      assert.deepEqual([status, json.needs], [409, "confirmation"], request);
    }
    await withCommandLine(office, async ({ run, answers }) => {
      const lines = ["bucket team", "user set anna", "user add dora --take-folder"];
      for (const line of lines.map((one) => [...one.split(" "), "--quota"])) {
        await assert.rejects(run(...line, "500B"), { exitCode: 4, message: /with --force$/ });
        await assert.rejects(run(...line, "500", "--force"), /unit is missing/);
        answers.push("n");
        await assert.rejects(run(...line, "500B"), { exitCode: 1 });
      }
      assert.deepEqual(await state(), before);
      answers.push("y");
      const asked = await run("user", "set", "anna", "--quota", "500B");
      assert.match(asked.complaints, /may permanently delete the oldest\. Continue\?/);
      assert.equal((await order("GET /api/users/anna")).quota, 500);
      await run("bucket", "team", "--trash", "1d", "--force");
      assert.equal((await order("GET /api/buckets/team")).trashDays, 1);
      await run("bucket", "empty", "--create", "--expire", "1d", "--trash", "0", "--quota", "1kB");
    });
  }));

Deno.test("a purge keeps the files that were deleted after `until`", () =>
  withOffice(async ({ order }) => {
    await order("DELETE /api/files/team/offers/a.txt");
    const [{ deletedAt }] = (await order("GET /api/trash")).items;
    assert.equal((await order(`DELETE /api/trash?until=${deletedAt - 1}`)).files, 0);
    assert.equal((await order(`DELETE /api/trash?until=${deletedAt}`)).files, 1);
  }));

Deno.test("an old page purges nothing that was deleted or replaced after it was shown", () =>
  withOffice(async ({ admin, order, services }) => {
    const [space, action] = ["/ui/space?folder=team/", "/ui/forms/space/purge"];
    const trash = async () =>
      (await order("GET /api/trash")).items.map(({ name }: { name: string }) => name);
    const change = async (name: string) => {
      await order(`PUT /api/files/team/${name}`, name);
      await order(`DELETE /api/files/team/${name}`);
      await order("PUT /api/files/team/offers/a.txt", name);
    };
    await change("d/early");
    const [old, oldTrash] = [
      await admin(`GET ${space}`),
      await admin("GET /ui/trash?prefix=team/"),
    ];
    const shownAt = Number(fieldsOfForm(old.text, action).get("until"));
    await until("a later time", () => Date.now() > shownAt + 5, { everyMs: 1 });
    const versions = async () => (await services.pool.versions("team/offers/a.txt")).items.length;
    await change("d/late");

    const picked = fieldsOfForm(oldTrash.text, "/ui/forms/trash/restore");
    picked.set("pick", "team/d/");
    await postForm(admin, "/ui/forms/trash/delete", picked);
    assert.deepEqual([await trash(), await versions()], [["team/d/late"], 2]);
    await sendForm(admin, { page: old.text, action });
    assert.deepEqual([await trash(), await versions()], [["team/d/late"], 1]);
    await sendForm(admin, { page: space, action });
    assert.deepEqual([await trash(), await versions()], [[], 0]);
  }));

Deno.test("“Do it anyway” accepts the risk of a kill that the page did not show", () =>
  withOffice(async ({ admin, services: { nodeActions } }) => {
    let kills = 0;
    nodeActions.kill = (_node, { force }) => {
      const data = { needs: "confirmation" };
      if (!force) throw new SkyringError("conflict", "Cannot kill it safely", { data });
      return Promise.resolve({ kind: "done", kills: ++kills });
    };
    const action = "/ui/forms/nodes/kill";
    const asked = await postForm(admin, action, { node: "n" });
    assert.deepEqual([asked.status, kills], [409, 0]);
    await sendForm(admin, { page: asked.text, action });
    assert.equal(kills, 1);
  }));

for (const aheadMs of [3 * hourMs, -3 * hourMs]) {
  Deno.test(`durations count from a pool's clock that is ${aheadMs / hourMs} hours ahead`, () => {
    const times: number[] = [];
    return withVerbs(async ({ run }) => {
      const lines = [
        ["share a --for 1h", hourMs],
        ["links renew --for 1h abc", hourMs],
        ["access media --expires 1h", hourMs],
        ["key create k --user anna --expires 1h", hourMs],
        ["restore notes/@1h", -hourMs],
      ] as const;
      for (const [line, ms] of lines) {
        await assert.rejects(run(...line.split(" ")), /refused by the test/);
        const errorMs = (times.pop() ?? 0) - (Date.now() + aheadMs + ms);
        assert.ok(Math.abs(errorMs) < 60_000, `${line} is off by ${errorMs} ms`);
      }
    }, async (request) => {
      const headers = { date: new Date(Date.now() + aheadMs).toUTCString() };
      const [time] = /\d{13}/.exec(request.url + await request.text()) ?? [];
      if (time === undefined) return Response.json({ items: [], next: null }, { headers });
      times.push(Number(time));
      return Response.json({ code: "conflict", detail: "refused by the test" }, { status: 409 });
    });
  });
}
