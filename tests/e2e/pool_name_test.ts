// The pool's mDNS name on separate hosts. tests/soak/pool_name_test.ts adds real clients.

import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import multicastDns from "multicast-dns";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { formPool, labSecret } from "../lab/lab_pool.ts";
import { browserOf, copied, inviteAnna, mustRun } from "./device_steps.ts";
import type { NodeChild } from "./node_child.ts";
import { until } from "./until.ts";

Deno.test(
  needing(["ip", "curl"], "the pool's name outlives the node that answers it"),
  async () => {
    await using lab = new Lab();
    const lan = await lab.lan(2);
    const hosts = [lan.host(0), lan.host(1)];
    const nodes = hosts.map((host) => host.node([labSecret, "--group=office", "--https-lan"]));
    await formPool(nodes, nodes[0].url);
    const status = await untilAddress(nodes[0], (now) => now.standby.length * now.answering.length);
    assert.deepEqual([status.lanUrl, status.advice], ["http://office.local:8080", []]);
    const [active, spare] = status.answering[0] === nodes[0].name ? [0, 1] : [1, 0];

    await send(nodes[spare], "POST /api/users", { name: "ben" });
    const invite = async () => (await send(nodes[spare], "POST /api/users/ben/invitation")).json();
    const link = await until("a link", async () => (await invite()).poolAddress);
    assert.match(link, /^http:\/\/office\.local:8080\/invitation\//);
    assert.ok((await invite()).address.startsWith(nodes[spare].url));
    await checkSetupWithoutMdns(nodes[spare], hosts[active]);
    const bad = ["", "files", "ftp://a.lan", "http://a:pw@b.lan", "https://a.local", "a.local:81"];
    for (const address of bad) {
      assert.equal(
        (await send(nodes[spare], "PUT /api/address", { address })).status,
        422,
        address,
      );
    }
    await send(nodes[active], "PUT /api/address", { address: "https://files.example.org/" });
    await until(
      "the URL",
      async () => (await invite()).address?.startsWith("https://files.example"),
    );

    const overHttps = `curl -fsS ${nodes[spare].url}/skyring-ca.crt | base64 | ` +
      "sed '1i-----BEGIN CERTIFICATE-----\n$a-----END CERTIFICATE-----' > ca.pem; " +
      `curl -fsS --cacert ca.pem --resolve office.local:8080:${hosts[spare].address} ` +
      "https://office.local:8080/health";
    await until("the certificate", async () => (await hosts[active].run(overHttps)).code === 0);
    await nodes[active].kill();
    await untilResolved("office.local", hosts[spare]);
    await mustRun(hosts[active], overHttps);
  },
);

/** The setup line must download the CA on a computer that cannot resolve the pool's name. */
async function checkSetupWithoutMdns({ url }: NodeChild, host: LabHost): Promise<void> {
  const visit = { host, origin: url, adminUrl: url, trust: "true" };
  await inviteAnna(visit);
  const line = await until("the setup line", async () => {
    const line = copied(await browserOf(visit)("/ui/devices"), /npm install/);
    return line.includes("https://office.local") && line;
  });
  assert.ok(line.startsWith(`curl -fsSO ${url}/skyring-ca.crt`), line);
}

async function send(node: NodeChild, route: string, body = {}): Promise<Response> {
  const [method, path] = route.split(" ");
  const headers = { "content-type": "application/json" };
  const response = await node.request(path, { method, headers, body: JSON.stringify(body) });
  return new Response(await response.text(), response);
}

function untilAddress(node: NodeChild, test: (status) => unknown) {
  return until("the pool's name", async () => {
    const status = await node.json("/api/address");
    return Boolean(status.lanUrl && test(status)) && status;
  }, { detail: () => node.output() });
}

/** Queries as Android does: from an ephemeral port, expecting a unicast response with its ID. */
async function untilResolved(name: string, { address }: LabHost): Promise<void> {
  const testAddress = address.replace(/\d+$/, "254");
  const socket = createSocket("udp4").bind(0, testAddress);
  await once(socket, "listening");
  socket.setMulticastInterface(testAddress);
  const mdns = multicastDns({ socket, bind: false, multicast: false });
  let response;
  mdns.on("response", (packet) => response = packet);
  try {
    await until(`${name} at ${address}`, () => {
      mdns.query({ id: 77, questions: [{ name: name.toUpperCase(), type: "A" }] });
      return response?.answers[0]?.data === address;
    });
    assert.deepEqual([response.id, response.answers[0].flush], [77, false]);
    assert.ok(response.additionals.some(({ type }) => type === "NSEC"));
  } finally {
    await new Promise((resolve) => mdns.destroy(resolve));
  }
}
