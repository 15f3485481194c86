// The pages "Several machines" and "Network", run on separate hosts: their commands as they are
// written, and what their text promises.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { filePath, type NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost, Running } from "../lab/lab_host.ts";
import { formPool, labSecret, untilWhole } from "../lab/lab_pool.ts";
import { commandsOf, readPages } from "../manual/pages.ts";
import { lastRelease, programOf } from "../release/releases.ts";

const inLab = (name: string) => needing(["ip", "nft"], name);

Deno.test({
  ...inLab("the commands of several-machines.md make a pool of two hosts"),
  async fn() {
    await using lab = new Lab();
    const [kitchen, desk] = [await lab.host("kitchen"), await lab.host("desk")];
    await Promise.all([kitchen, desk].map((host) => host.must(["nft", withoutMulticast])));
    let host = kitchen;
    for (const command of partsOf("docs/several-machines.md")[0] ?? []) {
      if (command.includes("--join")) {
        await Deno.copyFile(join(kitchen.home, "invite.txt"), join(desk.home, "invite.txt"));
        host = desk;
      }
      await type(host, command);
    }
    await untilSaid(
      desk,
      "skyring nodes",
      /desk +alive[^]*kitchen +alive|kitchen +alive[^]*desk +alive/,
    );
    await untilSaid(desk, "echo hello > a.txt && skyring push a.txt && echo pushed", /^pushed/m);
    await untilSaid(kitchen, "skyring pull a.txt && cat a.txt", /hello/);
  },
});

Deno.test({
  ...inLab("the commands of network.md run on a host with a public address"),
  async fn() {
    for (const commands of partsOf("docs/network.md")) {
      await using lab = new Lab();
      const kitchen = await lab.host("kitchen");
      for (const command of commands) await type(kitchen, command);
    }
  },
});

Deno.test({
  ...inLab("containers of three hosts dial each other at the URLs that they advertise"),
  async fn() {
    await using lab = new Lab();
    const nodes: NodeChild[] = [];
    const urls: string[] = [];
    for (const name of ["a", "b", "c"]) {
      const outer = await lab.router(`${name}-host`);
      const container = await lab.host(name, { behind: outer });
      // Addresses that differ lead nowhere from another host. Equal ones would fail at once.
      await container.move(10 + nodes.length);
      await outer.forward(8090, container, 8080);
      urls.push(`http://${outer.address}:8090`);
      await outer.forward(10090, container);
      const tcp = name === "a" ? `,/ip4/${outer.address}/tcp/10090` : "";
      nodes.push(container.node([labSecret, "--no-relay", `--advertise=${urls.at(-1)}${tcp}`]));
    }
    await formPool(nodes, urls[0] ?? "");
    const [a, b, c] = nodes as [NodeChild, NodeChild, NodeChild];
    await untilCopies(b, 3);
    await until("a connection to the advertised TCP port", async () => {
      return JSON.stringify(await b.json("/api/peers")).includes("/tcp/10090");
    });
    await a.kill();
    await untilCopies(c, 2);
  },
});

Deno.test({
  ...inLab("blocks pass a firewall at --block-port, and --join finds a pool that has moved"),
  async fn() {
    await using lab = new Lab();
    const hosts = [await lab.host("a"), await lab.host("b")] as const;
    for (const host of hosts) await host.allowOnly([8080, 10090, 10091]);
    const flags = [labSecret, "--no-mdns", "--block-port=10091"];
    const [a, b] = [hosts[0].node(flags), hosts[1].node(flags)];
    await formPool([a, b], `http://${hosts[0].address}:8080`);
    await untilCopies(a, 2);
    await untilSaid(hosts[0], "ss -Htn state established sport = :10091", /:10091/);

    await Promise.all([a.stop(), b.stop()]);
    await Promise.all(hosts.map((host, index) => host.move(20 + index)));
    await Promise.all([a.start(), b.start()]);
    await until("advice in the log", () => /mesh\.alone.*--join/.test(b.output()));
    await until("advice", async () => /--join/.test(JSON.stringify(await b.json("/api/health"))));
    await b.stop();
    await b.start([`--join=http://${hosts[0].address}:8080`]);
    await untilWhole([a, b]);
  },
});

Deno.test({
  ...inLab("a node of the last release stays a usable member beside homes that need a relay"),
  async fn() {
    await using lab = new Lab();
    const [server, earlier] = [await lab.host("server"), await lab.host("earlier")];
    const old = earlier.node([
      labSecret,
      "--no-relay",
      `--advertise=http://${earlier.address}:8080`,
    ]);
    old.program = await programOf(lastRelease);
    const nodes = [server.node([labSecret]), old];
    for (const name of ["home", "friend"]) {
      const behind = await lab.router(`${name}-router`);
      nodes.push((await lab.host(name, { behind })).node([labSecret]));
    }
    await formPool(nodes, `http://${server.address}:8080`);
    for (const node of nodes) await untilCopies(node, 3);
    await until("the one relay in the report", async () => {
      const report = JSON.stringify(await nodes[2]?.json("/api/health"));
      return report.includes("server is the only relay between friend and home") &&
        !report.includes("link_broken");
    });
  },
});

const withoutMulticast =
  "table inet quiet { chain in { type filter hook input priority 0; udp dport 5353 drop; }; }";

/** The commands of a page, in the parts that each begin with a fresh host. */
function partsOf(path: string): string[][] {
  const text = readPages().find((page) => page.path === path)?.text ?? "";
  const parts = text.split("<!-- test: start again -->").map((part) => commandsOf(part, "sh"));
  assert.ok(parts.flat().length > 0, `${path} has commands`);
  return parts;
}

/** Runs a command of a page. A node goes on running. */
async function type(host: LabHost, command: string): Promise<void> {
  if (!command.startsWith("skyring node ")) {
    const { code, text } = await host.run(command);
    return assert.equal(code, 0, `${command}\n${text}`);
  }
  const node: Running = host.start(command);
  await until(`a start of: ${command}`, async () => {
    return /^phase +seeding/m.test((await host.run("skyring status")).text);
  }, { detail: node.output, everyMs: 500 });
}

async function untilSaid(host: LabHost, command: string, words: RegExp): Promise<void> {
  let text = "";
  await until(`${words} from ${command}`, async () => {
    ({ text } = await host.run(command));
    return words.test(text);
  }, { detail: () => text, everyMs: 500 });
}

/** Waits until a new file has so many copies when its upload is answered. */
async function untilCopies(node: NodeChild, copies: number): Promise<void> {
  await until(`an upload with ${copies} copies at ${node.name}`, async () => {
    const body = randomBytes(2 * MiB);
    const answer = await node.request(filePath(crypto.randomUUID()), { method: "PUT", body });
    return (await answer.json()).replicas?.least === copies;
  }, { everyMs: 500, detail: () => node.output().slice(-3_000) });
}
