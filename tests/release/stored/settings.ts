// What a pool stores about itself: its nodes, settings, address and computers.

import assert from "node:assert/strict";
import { until } from "../../e2e/until.ts";
import { waitingSync } from "../../http/computer_bench.ts";
import { type AnyNode, ask, get, withJson } from "../requests.ts";
import type { Kind } from "./kind.ts";
import { formsIn } from "../../http/html_forms.ts";

const address = "https://files.example.test";

export const sameNodes: Kind = {
  since: "0.0.0",
  store: ({ pool }) => listNodes(pool.node(0)),
  check: async ({ pool }, nodes) => assert.deepEqual(await listNodes(pool.node(2)), nodes),
};

export const dashboardSetting: Kind = {
  since: "0.7.0",
  async store({ pool }) {
    const { id } = await get(pool.node(0), "/api/status");
    // The form's address and fields depend on the release.
    const page = await (await ask(pool.node(0), `/ui/node/settings?node=${id}`)).text();
    const { action, fields: body } =
      formsIn(page).find(({ fields }) => fields.get("flag") === "away") ?? assert.fail(page);
    body.set("value", body.has("unit") ? "97" : "97d");
    await ask(pool.node(0), action, { method: "POST", body });
    return id;
  },
  async check({ pool }, id) {
    const page = await (await ask(pool.node(0), `/ui/node/settings?node=${id}`)).text();
    // This release shows no field for it, because object lock freezes it.
    assert.match(page, /"97d"|value="97".{0,400}value="days" selected|<b>97 days<\/b> is in eff/);
  },
};

export const computer: Kind = {
  since: "0.7.0",
  async store({ pool }) {
    await ask(pool.node(0), "/api/syncs", withJson("POST", waitingSync));
    return waitingSync.computer;
  },
  async check({ pool }, name) {
    const page = async () => await (await ask(pool.node(1), "/ui/computers")).text();
    await until("the computer", async () => (await page()).includes(name));
  },
};

export const poolSetting: Kind = {
  since: "0.8.0",
  async store({ pool }) {
    await ask(pool.node(0), "/api/settings/keep-versions", withJson("PUT", { value: "93d" }));
  },
  async check({ pool }) {
    assert.match(await (await ask(pool.node(1), "/api/settings")).text(), /"93d"/);
  },
};

export const maintenanceTime: Kind = {
  since: "0.11.0",
  async store({ pool }) {
    const value = "02:30 Europe/Berlin";
    await ask(pool.node(0), "/api/settings/maintenance-time", withJson("PUT", { value }));
    return value;
  },
  async check({ pool }, value) {
    const read = async () => await (await ask(pool.node(1), "/api/settings")).text();
    await until("the time with its zone", async () => (await read()).includes(value));
  },
};

export const poolAddress: Kind = {
  since: "0.8.0",
  async store({ pool }) {
    await ask(pool.node(0), "/api/address", withJson("PUT", { address }));
  },
  async check({ pool }) {
    const read = async () => await (await ask(pool.node(1), "/api/address")).text();
    await until("the pool's address", async () => (await read()).includes(address));
  },
};

async function listNodes(node: AnyNode): Promise<string[]> {
  return (await get(node, "/api/nodes")).items.map(({ id, name }) => `${name} ${id}`).sort();
}
