// The pool's mDNS name across Avahi's reflector, over IPv6, and on changing interfaces.

import assert from "node:assert/strict";
import { mustRun } from "../e2e/device_steps.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { startAvahi } from "../lab/avahi.ts";
import { Lab } from "../lab/lab.ts";
import { formPool, labSecret } from "../lab/lab_pool.ts";

/** Asks once for skyring.local, and fails unless a response contains the expected address. */
const lookup = String.raw`
import socket, sys
family, kind, _, _, group = socket.getaddrinfo(sys.argv[1], 5353, type=socket.SOCK_DGRAM)[0]
client = socket.socket(family, kind)
client.settimeout(2)
client.sendto(b"\0\7\0\0\0\1\0\0\0\0\0\0\7skyring\5local\0\0\1\0\1", group)
while socket.inet_aton(sys.argv[2]) not in client.recv(1500): pass
`;

Deno.test(
  needing(["ip", "avahi-daemon", "python3"], "the name fails over behind a reflector"),
  async () => {
    await using lab = new Lab();
    const [left, right] = [await lab.lan(2), await lab.lan(3)];
    const [first, router] = [left.host(0), left.host(1)];
    const [second, laptop, uplink] = [right.host(0), right.host(1), right.host(2)];
    await mustRun(uplink, `ip link set eth0 down name eth1 netns ${router.space}`);
    await mustRun(router, `ip addr add ${uplink.address}/24 dev eth1 && ip link set eth1 up`);
    await mustRun(router, "echo 1 > /proc/sys/net/ipv4/ip_forward");
    await mustRun(first, `ip route add ${second.address} via ${router.address}`);
    const recreateInterface = () =>
      mustRun(
        second,
        "ip addr flush eth0; ip link del lan0; ip link add lan0 address 02:00:00:00:00:07 type bridge" +
          ` && ip addr add ${second.address}/24 dev lan0 && ip link set eth0 master lan0` +
          ` && ip link set lan0 up && ip route add ${first.address} via ${uplink.address}`,
      );
    await recreateInterface();
    await startAvahi(router, "router", "[reflector]\nenable-reflector=yes\n");
    const nodes = [first, second].map((host) => host.node([labSecret]));
    const detail = () => nodes[1].output();
    const resolves = (group, { address }) =>
      until(
        `${address} at ${group}`,
        async () => (await laptop.run(`python3 -Sc '${lookup}' ${group} ${address}`)).code === 0,
        {
          detail,
          withinMs: 80_000,
        },
      );
    await formPool(nodes, nodes[0].url);
    await until("a standby", async () => {
      const { lanUrl, standby } = await nodes[1].json("/api/address");
      return lanUrl !== null && standby.includes(nodes[1].name);
    }, { detail });
    await resolves("224.0.0.251", first);

    await nodes[0].kill();
    const killedAt = performance.now();
    await resolves("224.0.0.251", second);
    console.log(`failed over after ${Math.round((performance.now() - killedAt) / 1e3)} s`);
    assert.doesNotMatch(detail(), /mdns_name.*conflict/);
    await resolves("ff02::fb%eth0", second);
    await recreateInterface();
    await resolves("224.0.0.251", second);
  },
);

Deno.test(
  needing(
    ["ip", "avahi-daemon", "python3", "curl"],
    "a node with three interfaces answers each LAN",
  ),
  async () => {
    await using lab = new Lab();
    const left = await lab.lan(3);
    const right = await lab.lan(2);
    const server = left.host(0);
    for (const [device, donor] of [["eth1", left.host(1)], ["eth2", right.host(0)]]) {
      await mustRun(donor, `ip link set eth0 down name ${device} netns ${server.space}`);
      await mustRun(
        server,
        `ip addr add ${donor.address}/24 dev ${device}; ip link set ${device} up`,
      );
    }
    const node = server.node([labSecret]);
    await node.start();
    const detail = () => node.output();
    const resolves = async (client, group, { address }) =>
      (await client.run(`python3 -Sc '${lookup}' ${group} ${address}`)).code === 0;
    for (const [client, own] of [[left.host(2), server], [right.host(1), right.host(0)]]) {
      await until("an IPv6 response", () => resolves(client, "ff02::fb%eth0", own), { detail });
    }
    assert.ok(!await resolves(right.host(1), "ff02::fb%eth0", server));

    const laptop = right.host(1);
    const enter = await startAvahi(laptop, "laptop");
    const startedAt = performance.now();
    const found = await mustRun(laptop, `${enter} getent -A -s mdns_minimal ahosts skyring.local`);
    console.log(`the dual-stack lookup took ${Math.round(performance.now() - startedAt)} ms`);
    const mapped = `::ffff:${right.host(0).address}`;
    assert.ok(found.includes(mapped), found);
    await mustRun(laptop, `curl -fsS http://[${mapped}]:8080/health`);

    await mustRun(
      server,
      "echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6; ip link set eth0 down",
    );
    await until("the second interface", () => resolves(left.host(2), "224.0.0.251", left.host(1)), {
      detail,
    });
  },
);
