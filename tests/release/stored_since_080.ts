// Data that 0.8.0 was the first to store.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { until } from "../e2e/until.ts";
import { ask, put, type Thing, withJson } from "./stored_things.ts";

export const poolSetting: Thing = async ({ pool }) => {
  await ask(pool.node(0), "/api/settings/keep-versions", withJson("PUT", { value: "93d" }));
  return async ({ pool }) =>
    assert.match(await (await ask(pool.node(1), "/api/settings")).text(), /"93d"/);
};

export const poolAddress: Thing = async ({ pool }) => {
  const address = "https://files.example.test";
  await ask(pool.node(0), "/api/address", withJson("PUT", { address }));
  return async ({ pool }) => {
    const read = async () => await (await ask(pool.node(1), "/api/address")).text();
    await until("the pool's address", async () => (await read()).includes(address));
  };
};

/** A freed subfolder is neither downloaded again, nor deleted in the pool. */
export const freedFolder: Thing = async ({ pool, cli, folder }) => {
  const video = join(folder, "chosen/video/a");
  for (const name of ["kept", "video/a"]) {
    await put(pool.node(0), `/api/files/chosen/${name}`, name);
  }
  await Deno.mkdir(join(folder, "chosen"));
  await cli("sync", "--once", "chosen");
  await cli("sync", "--once", "chosen", "--free", "chosen/video");
  return async ({ cli }) => {
    await cli("sync", "--once", "chosen");
    assert.ok(!existsSync(video));
    await cli("sync", "--once", "chosen", "--select", "chosen/video");
    assert.equal(await Deno.readTextFile(video), "video/a");
  };
};
