// The pool's mDNS name across Avahi's reflector, over IPv6, and on a recreated interface.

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
