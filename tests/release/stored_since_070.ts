// Data that 0.7.0 was the first to store. stored_things.ts covers its new sync state.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { totpCode } from "../http/authenticator.ts";
import { waitingSync } from "../http/computer_bench.ts";
import { asking } from "../http/team.ts";
import { ask, logIn, post, put, type Thing, tomorrow, withJson } from "./stored_things.ts";

/** A renamed file keeps its ID, and its link keeps following it, with the edited expiry. */
export const followedFile: Thing = async ({ pool }) => {
  const node = pool.node(0);
  await put(node, "/api/files/followed/a", "first");
  const { id } = await node.json("/api/files/followed/a?view=info");
  const wish = { names: ["followed/a"], follow: true, expires: tomorrow() };
  const link = await post(node, "/api/links", wish);
  const renewal = withJson("PATCH", { expires: wish.expires + 3_600_000 });
  const { expires } = await (await ask(node, `/api/links/${link.id}`, renewal)).json();
  await post(node, "/api/moves", { from: "followed/a", to: "followed/b" });
  return async ({ pool }) => {
    const node = pool.node(1);
    await put(node, "/api/files/followed/b", "second");
    assert.equal((await node.json("/api/files/followed/b?view=info")).id, id);
    assert.equal(await (await fetch(node.url + link.url)).text(), "second");
    const { items } = await node.json("/api/links");
    assert.equal(items.find((one: { id: string }) => one.id === link.id).expires, expires);
  };
};

/** One of two deletions can be undone by its ID, and an earlier feed cursor reports both. */
export const operationsAndCursor: Thing = async ({ pool }) => {
  const node = pool.node(0);
  const { cursor } = await node.json("/api/changes?prefix=undone/");
  for (const name of ["deliberate", "mistake"]) {
    await put(node, `/api/files/undone/${name}`, name);
    await ask(node, `/api/files/undone/${name}?operation=${name}`, { method: "DELETE" });
  }
  return async ({ pool }) => {
    const node = pool.node(0);
    await ask(node, "/api/trash/undo?prefix=undone/&operation=mistake", { method: "POST" });
    const { items } = await node.json(
      `/api/changes?${new URLSearchParams({ prefix: "undone/", cursor })}`,
    );
    const fileOf = (name: string) =>
      items.findLast((one: { name: string }) => one.name === name).file;
    assert.equal(fileOf("undone/deliberate"), null);
    assert.equal(fileOf("undone/mistake").size, "mistake".length);
  };
};

export const secondFactorAndSuspension: Thing = async ({ pool }) => {
  const [node, password] = [pool.node(0), "correct horse battery"];
  for (const name of ["dora", "emil"]) await post(node, "/api/users", { name, password });
  const dora = asking(node.url, await logIn(node.url, { name: "dora", password }));
  const { json } = await dora("POST /api/me/second-factor", { body: { password } });
  const body = { challenge: json.challenge, code: totpCode(json.secret) };
  const [code] = (await dora("PUT /api/me/second-factor", { body })).json.recoveryCodes;
  await ask(node, "/api/users/emil", withJson("PATCH", { suspended: true }));
  return async ({ pool }) => {
    const { url } = pool.node(1);
    const refusalOf = async (name: string) =>
      (await asking(url)("POST /login", { body: { name, password } })).json.reason;
    assert.equal(await refusalOf("dora"), "code_required");
    assert.equal(await refusalOf("emil"), "suspended");
    await logIn(url, { name: "dora", password, code });
  };
};

export const computer: Thing = async ({ pool }) => {
  await ask(pool.node(0), "/api/syncs", withJson("POST", waitingSync));
  return async ({ pool }) => {
    const page = async () => await (await ask(pool.node(1), "/ui/computers")).text();
    await until("the computer", async () => (await page()).includes(waitingSync.computer));
  };
};

export const dashboardSetting: Thing = async ({ pool }) => {
  const { id } = await pool.node(0).json("/api/status");
  const body = new URLSearchParams({ node: id, flag: "away", value: "97d" });
  await ask(pool.node(0), "/ui/node/settings", { method: "POST", body });
  return async ({ pool }) =>
    assert.match(
      await (await ask(pool.node(0), `/ui/node/settings?node=${id}`)).text(),
      /"97d"|value="97".{0,400}value="days" selected/,
    );
};
