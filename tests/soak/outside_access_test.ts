// An office uses its pool from other networks, through each proxy and the tunnel of the manual.

import assert from "node:assert/strict";
import { chromium } from "../packages/playwright.ts";
import { browserOf, connectComputer, copied, mustRun } from "../e2e/device_steps.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { teamAt } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { launchOptions } from "../lab/classroom.ts";
import { publicName, startProxy, startTunnel } from "../lab/fronts.ts";
import { Lab } from "../lab/lab.ts";
import { labSecret } from "../lab/lab_pool.ts";
import { preparePebble, startPebble } from "../lab/pebble.ts";

const origin = `https://${publicName}`;
const password = "seven herons cross the weir";
const skyring = "SKYRING_HOME=~ skyring";
const node = `${skyring} node --host 0.0.0.0 --no-mdns --token=${testToken} ${labSecret}`;
const needs = ["ip", "nft", "openssl", "curl", "npm", "chromium"];

for (const [kind, program] of [["nginx", "nginx"], ["Apache", "apache2"], ["Caddy", "caddy"]]) {
  Deno.test(needing([...needs, program], `an office works behind ${kind}`), async () => {
    await using lab = new Lab();
    const server = await lab.host("server");
    await server.setHostEntry(publicName, server.address);
    const ca = await startProxy(server, kind);
    // Apache follows the dashboard's steps, which set the pool's address instead of flags.
    const setsAddress = kind === "Apache";
    const flags = setsAddress
      ? `--allow-host ${server.reachedAt}`
      : `--allow-host ${publicName} --advertise ${origin}`;
    const command = setsAddress ? node.replace("0.0.0.0", "127.0.0.1") : node;
    const { output } = server.start(`NODE_EXTRA_CA_CERTS=${ca} ${command} ${flags}`);
    if (setsAddress) await useName(server, output);
    // Debian's Caddy 2.6 compresses without changing the ETag.
    const altersTags = kind !== "Caddy";
    await useFromOutside(lab, { server, front: server, ca, output, altersTags });
  });
}

Deno.test(
  needing([...needs, "sshd", "haproxy", "pebble"], "an office works through a tunnel"),
  async () => {
    await using lab = new Lab();
    const rented = await lab.host("rented");
    const authority = await lab.host("authority");
    const home = await lab.host("home", { behind: await lab.router("router") });
    await home.setHostEntry(publicName, rented.address);
    const variables = await preparePebble(authority);
    const { rootFile: ca } = await startPebble(authority, { server: rented, validSeconds: 86_400 });
    await mustRun(authority, `cat api.pem ${ca} > ${home.home}/roots.pem`);
    await startTunnel({ home, rented });
    // The test manages the node over its own wire, in plain HTTP.
    const wire = home.reachedAt.replace(/\d+$/, "254");
    const flags = `--https ${publicName} --proxy-protocol 127.0.0.1 --trusted-proxy ${wire}`;
    const { output } = home.start(`${variables} NODE_EXTRA_CA_CERTS=~/roots.pem ${node} ${flags}`);
    await useFromOutside(lab, { server: home, front: rented, ca, output });
  },
);

Deno.test(
  needing(["ip", "nft", "openssl", "nginx"], "a node behind one HTTPS port joins a home"),
  async () => {
    await using lab = new Lab();
    const cloud = await lab.host("cloud");
    const home = await lab.host("home", { behind: await lab.router("router") });
    await home.setHostEntry(publicName, cloud.address);
    const trusting = `NODE_EXTRA_CA_CERTS=${await startProxy(cloud, "nginx")}`;
    const firewall = "type filter hook input priority 0; iif eth0 tcp dport != 443 drop;";
    await cloud.must(["nft", `table ip platform { chain in { ${firewall} }; }`]);
    const adminAt = ({ reachedAt }) => teamAt(`http://${reachedAt}:8080`).admin;
    const first = home.start(node);
    await until(
      "the file",
      async () => (await adminAt(home)("PUT /api/files/a", { body: "a" })).status < 300,
    );
    const [invitation] = /sky1\w+/.exec(await mustRun(home, `${skyring} invite`));
    const { output: detail } = cloud.start(
      `${skyring} node --host 0.0.0.0 --port 8080 --advertise ${origin} --join ${invitation}`,
    );
    await until("/health", async () => (await adminAt(cloud)("GET /health")).status === 200, {
      detail,
    });
    await first.stop();
    home.start(`${trusting} ${node} --join ${origin}`);
    await until("the join", async () => (await adminAt(cloud)("GET /api/files/a")).text === "a", {
      detail,
      everyMs: 1_000,
    });
  },
);

/** Clicks "Use this name" on a loopback node, and forwards its port for the test's own requests. */
async function useName(server, detail) {
  const post =
    `curl -fs -H 'Authorization: Bearer ${testToken}' -d '_page=/&_once=a&name=${publicName}' ` +
    "http://127.0.0.1:8080/ui/forms/network/use-name";
  await until("the address", async () => (await server.run(post)).code === 0, {
    detail,
    everyMs: 1_000,
  });
  await mustRun(server, "echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet");
  const rule = `ip daddr ${server.reachedAt} tcp dport 8080 dnat to 127.0.0.1;`;
  await server.must([
    "nft",
    `table ip admin { chain in { type nat hook prerouting priority 0; ${rule} }; }`,
  ]);
}

async function useFromOutside(lab, { server, front, ca, output: detail, altersTags = false }) {
  const host = await lab.host("laptop", { behind: await lab.router("hotel") });
  const customer = await lab.host("customer", { behind: await lab.router("firm") });
  await host.setHostEntry(publicName, front.address);
  const trust = `export CURL_CA_BUNDLE=${ca} NODE_EXTRA_CA_CERTS=${ca}`;
  const visit = { host, origin, trust, adminUrl: `http://${server.reachedAt}:8080` };
  const run = (line) => mustRun(host, `${trust}; ${line}`);
  const browse = browserOf(visit);
  const isReady = async () => (await host.run(`${trust}; curl -fs ${origin}/ready`)).code === 0;
  await until("the pool", isReady, { detail, everyMs: 1_000 });

  await browse("/login", { token: testToken });
  const checked = await browse("/ui/forms/network/check-name", {
    _page: `/ui/network?way=proxy&name=${publicName}`,
    name: publicName,
  });
  const [, findings] = checked.split("Check now");
  assert.equal(findings.match(/Passed:/g)?.length, 4, findings);
  await teamAt(visit.adminUrl).admin("POST /api/users", { body: { name: "anna" } });
  const invitation = new URL(
    copied(
      await browse("/ui/forms/users/invite", { _page: "/ui/person?name=anna", name: "anna" }),
      /\/invitation\//,
    ),
  );
  assert.equal(invitation.origin, origin);
  assert.match(await browse(invitation.pathname, { password, again: password }), /My files/);

  const untrusting = await host.run(`skyring connect --no-sync ${publicName}/files/`);
  assert.match(untrusting.text, /path \/files\/.*Cannot reach https:\/\/files.*certificate/s);
  await connectComputer(visit);
  const tag = await useDrive(
    run,
    await browse("/ui/forms/user-keys/device", { _page: "/ui/devices", label: "Drive" }),
  );
  if (altersTags) assert.match(tag, /^W\/|-gzip"$/, "the proxy has altered the ETag");

  const page = await browse("/ui/forms/file/share", {
    _page: "/ui/file?name=anna/to%20do.txt",
    name: "anna/to do.txt",
    days: "1",
    password,
  });
  const link = copied(page, /\/s\//);
  assert.equal(new URL(link).origin, origin);
  const typo = "curl -so /dev/null -w '%{http_code} ' -H 'Accept: text/html' -d password=typo";
  assert.match(await run(`for try in $(seq 8); do ${typo} ${link}; done`), /^401 .*429/);
  await openLink(customer, { link, front });
}

/** @returns the ETag with which the file was saved */
async function useDrive(run, page) {
  const drive = copied(page, /^https:.*\/dav\/$/);
  const curl = `curl -sS -u anna:${copied(page, /^sky_/)}`;
  const file = `${drive}anna/to%20do.txt`;
  await run(`seq 2000 > list; ${curl} -fT list ${file}`);
  const [, tag] = /^etag: (.*)/im.exec(await run(`${curl} --compressed -D - -o read ${file}`));
  const save = `${curl} -o /dev/null -w '%{http_code}' -H 'If-Match: ${tag}' -T list ${file}`;
  assert.equal(await run(`echo done > list; ${save}`), "204");
  assert.equal(await run(`echo outdated > list; ${save}`), "412");
  await run(`head -c 300MB /dev/urandom > video; ${curl} -fT video ${drive}anna/video`);
  await run(`${curl} -f ${drive}anna/video | cmp - video`);
  return tag;
}

async function openLink(customer, { link, front }) {
  const options = launchOptions(customer);
  options.args.push(
    `--host-resolver-rules=MAP ${publicName} ${front.address}`,
    "--ignore-certificate-errors",
  );
  await using browser = await chromium.launch(options);
  const page = await browser.newPage();
  await page.goto(link);
  await page.fill("[name=password]", password);
  await page.getByRole("button", { name: "Open" }).click();
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("link", { name: /^Download/ }).click(),
  ]);
  assert.equal(await Deno.readTextFile(await download.path()), "done\n");
  await page.goto(`${origin}/login`);
  const opensSocket = `new Promise((resolve) => Object.assign(new WebSocket("wss://${publicName}/"),
    { onopen: () => resolve(true), onerror: () => resolve(false) }))`;
  assert.ok(await page.evaluate(opensSocket));
}
