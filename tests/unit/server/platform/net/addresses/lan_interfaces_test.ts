import assert from "node:assert/strict";
import { hostname } from "node:os";
import {
  isLanVisit,
  lanInterfaces,
  onePerSubnet,
  rankHosts,
} from "../../../../../../server/platform/net/addresses/lan_interfaces.ts";

const at = (
  address: string,
  mac = "02:00:00:00:00:01",
) => [{ address, mac, cidr: `${address}/24` }];
const interfaces = lanInterfaces({
  docker0: at("172.17.0.1"),
  "br-0123456789ab": at("172.18.0.1"),
  wg0: at("10.8.0.1", "00:00:00:00:00:00"),
  eth0: at("192.168.1.2"),
  wlan0: at("192.168.1.3"),
  "br-lan": at("192.168.2.2"),
  eth1: at("203.0.113.2"),
});

Deno.test("a node answers once on each LAN, and not on VPNs or container bridges", () => {
  assert.deepEqual(onePerSubnet(interfaces).map(({ ip }) => ip), ["192.168.1.2", "192.168.2.2"]);
});

Deno.test("visitors behind a VPN, router or forwarded port are not on the LAN", () => {
  const [machine] = hostname().toLowerCase().split(".");
  const cases = [
    ["192.168.1.3", "192.168.1.9", true],
    ["localhost", "127.0.0.1", true],
    [`${machine}.local`, "fe80::9", true],
    [machine, "100.64.0.9", false],
    ["10.8.0.1", "10.8.0.9", false],
    ["192.168.1.2", "10.8.0.9", false],
    ["localhost", "192.168.1.1", false],
    ["files.example.org", "192.168.1.1", false],
  ];
  for (const [host, peer, expected] of cases) {
    assert.equal(isLanVisit({ host, peer }, interfaces), expected, `${peer} at ${host}`);
  }
});

Deno.test("aliases count as LANs, unlike disabled interfaces and host-only adapters", () => {
  const found = lanInterfaces({
    disabled0: at("192.168.1.2"),
    eth0: at("192.168.1.3"),
    "eth0:1": at("192.168.2.3", "00:00:00:00:00:00"),
    "vEthernet (WSL)": at("172.20.0.1"),
    "Ethernet 2": at("192.168.56.1", "0a:00:27:00:00:05"),
  });
  assert.deepEqual(onePerSubnet(found, ["192.168.1.2"]).map(({ ip }) => ip), [
    "192.168.1.3",
    "192.168.2.3",
  ]);
});

Deno.test("rankHosts() puts the LAN first, whatever the order of the interfaces", () => {
  const none = "00:00:00:00:00:00";
  const all = {
    lo: [...at("127.0.0.1", none), ...at("10.255.255.254", none)],
    docker0: at("172.17.0.1"),
    tailscale0: at("100.64.0.1", none),
    eth1: at("203.0.113.2"),
    idle0: at("192.168.7.1"),
    eth0: [...at("192.168.1.20"), ...at("fe80::1")],
  };
  const hosts = Object.values(all).flat().map(({ address }) => address);
  assert.equal(
    rankHosts(hosts, all).join(" "),
    "192.168.1.20 192.168.7.1 203.0.113.2 100.64.0.1 10.255.255.254 172.17.0.1 fe80::1 127.0.0.1",
  );
});
