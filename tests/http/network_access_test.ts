// Every URL that the pool hands out, by each way of reaching it, and the page that sets those up.

import assert from "node:assert/strict";
import { checkPublicName } from "../../server/engine/access/https/address_check.ts";
import { answerAtEntrance } from "../../server/apps/gateway/entrance.ts";
import { gatewayHeader } from "../../server/api/app/gateway_word.ts";
import { sharedLinkIn } from "../../server/command/command.ts";
import { reachOf } from "../../shared/access/address/reach.ts";
import {
  proxyConfigurations,
  tunnelCommand,
  tunnelConfiguration,
  tunnelServiceCommands,
} from "../../shared/upkeep/admin/access_recipes.ts";
import { tokenHolder } from "../../shared/access/people/rights.ts";
import { createFixture, now } from "./app_fixture.ts";
import { testToken } from "./token_fetch.ts";
import { stamped } from "./html_forms.ts";

const name = "files.example.org";
const [lan, outside] = ["http://192.168.1.2:8080", `https://${name}`];
const proxied = { "x-forwarded-proto": "https", "x-forwarded-for": "203.0.113.9" };
const notes = {
  machine: /works only on the computer that runs Skyring/,
  network: /works on this network only/,
  anyone: /is a public address/,
  unconfirmed: /only if files.example.org is open/,
};
const poolCaFor = () => Array(32).fill("AB").join(":");
const mdns = "http://office.local:8080";
const secure = (url) => url.replace("http", "https");

/** Returns a function that sends a request to `url` as an admin, or with another token. */
function connect({ url, config = {}, headers = {}, hasGateway = false }) {
  const { askAsStranger, services } = createFixture({
    loopback: false,
    nodeUrl: () => lan,
    ...config,
  });
  const { host } = new URL(url);
  return (path, { token = testToken, method = "POST", body, more = {} } = {}) => {
    const isJson = body?.constructor === Object;
    const init = {
      method: body === undefined ? "GET" : method,
      body: isJson ? JSON.stringify(body) : body,
      headers: {
        host,
        authorization: `Bearer ${token}`,
        ...isJson && { "content-type": "application/json" },
        ...headers,
        ...more,
      },
    };
    if (!hasGateway) return askAsStranger(`http://${host}${path}`, init);
    return answerAtEntrance(new Request(`http://${host}${path}`, init), {
      desk: { config: { token: testToken }, now: services.now },
      caller: tokenHolder,
      client: "127.0.0.1",
      cluster: null,
      pass(word, request) {
        const passed = [...request.headers].filter(([key]) => !/^(host|x-forwarded)/.test(key));
        return askAsStranger(lan + path, {
          ...init,
          headers: [...passed, [gatewayHeader, word ?? ""]],
        });
      },
    });
  };
}

const visits = {
  "on loopback": {
    url: "http://127.0.0.1:8080",
    config: { nodeUrl: () => "http://127.0.0.1:8080" },
    reach: "machine",
  },
  "directly": { url: lan, reach: "network" },
  "through a gateway": { url: "http://gateway.lan:8000", hasGateway: true, reach: "network" },
  "behind a TLS proxy": { url: outside, headers: proxied, reach: "unconfirmed" },
  "behind a TLS proxy and a gateway": {
    url: outside,
    headers: proxied,
    hasGateway: true,
    reach: "unconfirmed",
  },
  "beside a public name": {
    url: lan,
    config: { publicUrl: outside },
    links: [outside],
    reach: "anyone",
    deviceReach: "network",
  },
  "with the pool's address": {
    url: lan,
    config: { poolOrigin: () => ({ url: outside, needsMdns: false }) },
    links: [outside],
    devices: [outside],
    reach: "anyone",
  },
  "with the mDNS name and --https-lan": {
    url: secure(lan),
    headers: { "x-forwarded-proto": "https" },
    config: { poolCaFor, hasLanHttps: true, poolOrigin: () => ({ url: mdns, needsMdns: true }) },
    links: [mdns, lan],
    // The CA is downloaded over HTTP.
    machines: [lan, secure(lan)],
    devices: [lan, secure(lan), secure(mdns)],
    reach: "network",
  },
};

for (const [how, visit] of Object.entries(visits)) {
  Deno.test(`every printed URL is right ${how}`, async () => {
    const { url, links = [url], machines = [url], devices = [url], reach, deviceReach = reach } =
      visit;
    const ask = connect(visit);
    const post = async (path, body = {}) => await (await ask(path, { body })).json();
    await ask("/api/files/a.txt", { method: "PUT", body: "a" });
    await post("/api/users", { name: "anna" });
    const { secret, endpoint } = await post("/api/users/anna/keys", { label: "desk" });
    assert.equal(endpoint, url);
    for (
      const { path, form, token, expected, note } of [
        {
          path: "/ui/forms/file/share",
          form: stamped({ _page: "/ui/file?name=a.txt", name: "a.txt", days: 1 }),
          expected: links,
          note: notes[reach],
        },
        {
          path: "/ui/forms/users/invite",
          form: stamped({ _page: "/ui/person?name=anna", name: "anna" }),
          expected: links,
          note: notes[reach],
        },
        {
          path: "/ui/forms/nodes/invite",
          form: stamped({ _page: "/ui/node/add", system: "linux" }),
          expected: machines,
        },
        { path: "/ui/devices", token: secret, expected: devices, note: notes[deviceReach] },
      ]
    ) {
      const answer = await ask(path, { token, body: form && new URLSearchParams(form) });
      const next = answer.headers.get("location");
      const page = await (next ? await ask(next) : answer).text();
      const origins = (page.match(/\b(http|dav)s?:\/\/[\w.:-]+/g) ?? [])
        .filter((one) => !/(nodejs|rclone|w3)\.org/.test(one))
        .map((one) => one.replace(/^dav/, "http"));
      assert.deepEqual(new Set(origins), new Set(expected), path);
      if (note) assert.match(page, note, path);
      if (["machine", "network"].includes(reach)) assert.doesNotMatch(page, /Ready to share/);
    }
    const link = await post("/api/links", {
      kind: "files",
      names: ["a.txt"],
      expires: now + 9_000,
    });
    for (const answer of [link, await post("/api/users/anna/invitation")]) {
      const print = (terminal) => sharedLinkIn(answer, { client: { url }, terminal });
      assert.equal(print({ outputIsTerminal: true, remark() {} }), links[0] + answer.url);
      assert.equal(print({ remark() {} }), url + answer.url);
    }
    const overview = await (await ask("/")).text();
    const step = reach === "machine" ? "Open to my network" : "Set up network access";
    assert.equal(overview.includes(step), reach !== "anyone");
  });
}

Deno.test("a tag that a compressing proxy altered saves once, and resumes no range", async () => {
  for (const hasGateway of [false, true]) {
    const ask = connect({ url: outside, headers: proxied, hasGateway });
    for (const alter of [(tag) => `W/${tag}`, (tag) => tag.replace(/"$/, '-gzip"')]) {
      for (
        const [path, header] of [
          ["/api/files/a", "if-match"],
          ["/dav/a", "if-match"],
          ["/dav/a", "if"],
        ]
      ) {
        const save = async (body, more) => (await ask(path, { method: "PUT", body, more })).status;
        await save("first");
        const tag = alter((await ask(path)).headers.get("etag"));
        const range = "bytes=1-";
        assert.equal((await ask(path, { more: { range, "if-range": tag } })).status, 200);
        assert.equal((await ask(path, { more: { range, "if-match": tag } })).status, 412);
        const condition = { [header]: header === "if" ? `([${tag}])` : tag };
        assert.ok(await save("second", condition) < 300, `${path} ${tag}`);
        assert.equal(await save("outdated", condition), 412);
      }
    }
  }
});

Deno.test("reachOf() tells private hosts from public ones that resemble them", () => {
  const hosts = {
    machine: "localhost a.localhost 127.1.2.3 [::1]",
    network: "nas nas.local. nas.fritz.box nas.a.ts.net 172.31.0.1 100.64.0.1 [fd00::1] [fe80::1]",
    anyone: "172.32.0.1 100.128.0.1 10.1.1.1.example.org local.example.org [2001:db8::1]",
  };
  for (const [reach, list] of Object.entries(hosts)) {
    for (const host of list.split(" ")) assert.equal(reachOf(`http://${host}`), reach, host);
  }
});

Deno.test("Network access shows each way's steps, and accepts only a public name", async () => {
  const { ask, services } = createFixture();
  const steps = {
    lan: "This network",
    port: `--https=${name}`,
    proxy: `ServerName ${name}`,
    tunnel: "--proxy-protocol",
  };
  for (const [way, text] of Object.entries(steps)) {
    assert.ok(
      (await (await ask(`/ui/network?way=${way}&name=${name}`)).text()).includes(text),
      way,
    );
  }
  const use = (name) =>
    ask("/ui/forms/network/use-name", { method: "POST", body: stamped({ name }) });
  for (const bad of ["", "nas.local", "203.0.113.9", `${name}/files`, `${name}:8443`, "a;b.org"]) {
    assert.match(await (await use(bad)).text(), /Cannot use that name/, bad);
  }
  assert.equal(services.address.status().customUrl, null);
  assert.equal((await use("https://Files.example.org/")).status, 303);
  assert.equal(services.address.status().customUrl, outside);
});

Deno.test("Network access has untried recipes for two tunnel services", async () => {
  const { ask, services } = createFixture();
  const pageOf = async (query) => await (await ask(`/ui/network?${query}`)).text();
  assert.match(
    await pageOf(`way=tunnel&name=${name}`),
    /<summary>Tailscale Funnel[^]*not been tried[^]*cloudflared tunnel run/,
  );
  assert.doesNotMatch(await pageOf(`way=proxy&name=${name}`), /cloudflared/);
  const funnel = "attic.tail1234.ts.net";
  for (const way of ["port", "proxy", "tunnel"]) {
    const page = await pageOf(`way=${way}&name=${funnel}`);
    assert.match(page, /not been tried[^]*tailscale funnel --bg http:/);
    assert.doesNotMatch(page, /--https=|--proxy-protocol|reverse_proxy/);
  }
  const body = stamped({ name: funnel });
  await ask("/ui/forms/network/use-name", { method: "POST", body });
  assert.equal(services.address.status().customUrl, `https://${funnel}`);
});

Deno.test("the command that deploys an edge node keeps the Worker's variables", async () => {
  assert.match(
    await (await createFixture().ask("/ui/edge")).text(),
    /wrangler deploy.*--keep-vars/,
  );
});

Deno.test("the check of a public name reports each fault", async () => {
  const addressKeys = () => ["key"];
  const { app } = createFixture({ loopback: false }, { addressKeys });
  const proxy = (headers, remoteAddress = "127.0.0.1") => ({
    request: (url) => app.request(url.replace("https", "http"), { headers }, { remoteAddress }),
  });
  const rejecting = (text) => ({ request: () => Promise.reject(new Error(text)) });
  const resolve = () => Promise.resolve([{ address: "203.0.113.1" }]);
  for (
    const [ports, expected] of [
      [{}, /^$/],
      [{ resolve: () => Promise.reject(new Error()) }, /^failed.*does not resolve/],
      [{ resolve: () => Promise.resolve([{ address: "10.0.0.1" }]) }, /^unknown.*private/],
      [{ addressKeys: () => ["other"] }, /^failed.*different pool/],
      [proxy({ "x-forwarded-for": "203.0.113.9" }), /^failed.*X-Forwarded-Proto/],
      [proxy({ "x-forwarded-proto": "https" }), /^failed.*one IP address/],
      [proxy(proxied, "172.17.0.1"), /^failed.*--trusted-proxy/],
      [proxy({ ...proxied, "x-forwarded-for": "10.0.0.10" }, "10.0.0.1"), /^failed.*one IP/],
      [proxy({ "x-forwarded-proto": "https" }, "172.17.0.1"), /^unknown.*private address/],
      [{ request: () => new Response("", { status: 502 }) }, /^failed.*502/],
      [rejecting("invalid peer certificate"), /^failed.*certificate/],
      [rejecting("tcp connect error: Connection refused"), /^unknown Port 443 refused/],
      [rejecting("timed out"), /^unknown.*cannot connect/],
    ]
  ) {
    const findings = await checkPublicName(name, {
      addressKeys,
      resolve,
      ...proxy(proxied),
      ...ports,
    });
    const faults = findings.filter(({ state }) => state !== "passed");
    assert.match(faults.map(({ state, text }) => `${state} ${text}`).join(), expected);
  }
});

Deno.test("the manual shows the same configurations as the dashboard", async () => {
  const manual = await Deno.readTextFile(new URL("../../docs/network.md", import.meta.url));
  const proxies = Object.values(proxyConfigurations({ name, target: "127.0.0.1:8080" }));
  const services = Object.values(tunnelServiceCommands({ name, target: "127.0.0.1:8080" }));
  for (const text of [...proxies, ...services, tunnelConfiguration, tunnelCommand(name)]) {
    assert.ok(manual.includes(`\n${text}\n`), text);
  }
});
