import assert from "node:assert/strict";
import { gatewayHeader, sealWord } from "../../../../../server/api/app/gateway_word.ts";
import { originsFor } from "../../../../../server/api/app/shared_urls.ts";
import { linkIn, sharedLinkIn } from "../../../../../server/command/command.ts";
import { createFixture, now } from "../../../../http/app_fixture.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import { stamped } from "../../../../http/html_forms.ts";

const poolCa = Array(32).fill("AB").join(":");
const host = "192.168.1.2:8080";
const lan = { loopback: false, poolCaFor: () => poolCa };
const overTls = { host, "x-forwarded-proto": "https" };
const atTerminal = {
  client: { url: `https://${host}` },
  terminal: { outputIsTerminal: true, remark() {} },
};

const shareBody = () => `${stamped({ _page: "/ui/file?name=a.txt", name: "a.txt", days: 1 })}`;

async function start(config = {}, headers = {}) {
  const { ask, askAsStranger, pool } = createFixture(config);
  await pool.push(new Blob(["a"]).stream(), { name: "a.txt" });
  const send = (path: string, body: string, type: string) =>
    ask(path, {
      method: "POST",
      body,
      headers: { ...headers, "content-type": `application/${type}` },
    });
  const post = async (path: string, body = {}) =>
    await (await send(path, JSON.stringify(body), "json")).json();
  const submit = async (path: string, body: string) => {
    const answer = await send(path, body, "x-www-form-urlencoded");
    const next = answer.headers.get("location");
    return await (next ? await ask(next, { headers }) : answer).text();
  };
  await post("/api/users", { name: "anna" });
  return { askAsStranger, post, submit };
}

Deno.test("links and invitations use HTTP if HTTPS would need the pool CA", async () => {
  const word = { origin: `https://${host}`, poolCa, client: "192.168.1.9", cluster: null };
  const viaGateway = { [gatewayHeader]: sealWord(word, testToken) };
  for (const [config, headers] of [[lan, overTls], [{}, viaGateway]]) {
    const { post, submit } = await start(config, headers);
    assert.ok((await submit("/ui/forms/file/share", shareBody())).includes(`http://${host}/s/`));
    const invite = `${stamped({ _page: "/ui/person?name=anna", name: "anna" })}`;
    assert.ok((await submit("/ui/forms/users/invite", invite)).includes(`http://${host}/invit`));
    const [invitation, client] = [await post("/api/users/anna/invitation"), { url: word.origin }];
    assert.equal(sharedLinkIn(invitation, atTerminal), `http://${host}${invitation.url}`);
    for (
      const terminal of [
        { outputIsTerminal: false, remark() {} },
        { outputIsTerminal: true, json: true },
      ]
    ) {
      assert.equal(sharedLinkIn(invitation, { client, terminal }), client.url + invitation.url);
    }
    assert.match(linkIn(await post("/api/logins"), client), /^https:/);
  }
});

Deno.test("links keep HTTPS with another certificate, a proxy or an advertised URL", async () => {
  const cases = [
    [{ loopback: false }, overTls],
    [lan, { ...overTls, "x-forwarded-for": "192.168.1.9" }],
    [{ ...lan, publicUrl: `https://${host}` }, overTls],
  ];
  for (const [config, headers] of cases) {
    const invitation = await (await start(config, headers)).post("/api/users/anna/invitation");
    assert.match(sharedLinkIn(invitation, atTerminal), /^https:/);
  }
});

Deno.test("with --https-lan, the API still returns the address of --advertise", async () => {
  const publicUrl = "http://nas.lan:8080";
  const { post } = await start({ ...lan, publicUrl }, overTls);
  const { url, address } = await post("/api/users/anna/invitation");
  assert.equal(address, publicUrl + url);
});

Deno.test("with --https-lan, password forms warn over HTTP and link to HTTPS", async () => {
  const { post, askAsStranger } = await start(lan);
  const link = await post("/api/links", {
    kind: "files",
    names: ["a.txt"],
    password: "sesame street",
    expires: now + 1_000,
  });
  for (const path of ["/", link.url, (await post("/api/users/anna/invitation")).url]) {
    const open = async (headers: object) =>
      await (await askAsStranger(path, { headers: { ...headers, accept: "text/html" } })).text();
    const page = await open({ host });
    assert.match(page, /could read a password[^]*type="password"/);
    assert.ok(page.includes(`href="https://${host}${path}"`), path);
    for (const safe of [overTls, {}]) assert.doesNotMatch(await open(safe), /not encrypted/);
  }
});

const poolUrl = "http://office.local:8080";
const poolOrigin = (visit?: object) => visit && { url: poolUrl, needsMdns: true };

Deno.test("people get the pool's mDNS name and a fallback, and scripts get the node", async () => {
  const { post, submit } = await start({ loopback: false, poolOrigin }, { host });
  const page = await submit("/ui/forms/file/share", shareBody());
  assert.match(page, RegExp(`${poolUrl}/s/[^]*cannot open this link[^]*http://[0-9.:]+/s/`));
  const invitation = await post("/api/users/anna/invitation");
  assert.equal(invitation.address, undefined);
  const [client, remarks] = [{ url: `http://${host}` }, []];
  const terminal = { outputIsTerminal: true, remark: (text) => remarks.push(text) };
  assert.equal(sharedLinkIn(invitation, { client, terminal }), poolUrl + invitation.url);
  assert.equal(remarks[0], `if a device cannot find office.local:8080, use ${host}`);
  assert.match(remarks[1], /works on this network only/);
  const pipe = { ...terminal, outputIsTerminal: false };
  assert.equal(sharedLinkIn(invitation, { client, terminal: pipe }), client.url + invitation.url);
  assert.deepEqual(remarks.slice(2), [remarks[1]]);
  const proxied = await start({ ...lan, poolOrigin }, { host, "x-forwarded-for": "192.168.1.9" });
  assert.equal((await proxied.post("/api/users/anna/invitation")).poolAddress, undefined);
});

Deno.test("a script on the node's machine gets a link that other machines can open", async () => {
  const [local, terminal] = ["127.0.0.1:8080", { outputIsTerminal: false, remark() {} }];
  const { post } = await start(
    { loopback: false, poolOrigin, nodeUrl: () => `http://${host}` },
    { host: local },
  );
  const invitation = await post("/api/users/anna/invitation");
  const printed = (url: string) => sharedLinkIn(invitation, { client: { url }, terminal });
  assert.equal(printed(`http://${local}`), `http://${host}${invitation.url}`);
  // A proxy may have replaced the Host header.
  assert.equal(printed("https://files.example.org"), `https://files.example.org${invitation.url}`);
});

Deno.test("a drive gets the mDNS name only with HTTPS, and never loses HTTPS", () => {
  const custom = (url: string) => ({ poolOrigin: () => ({ url, needsMdns: false }) });
  const cases = [
    [{ poolOrigin }, `http://${host}/`],
    [{ ...lan, poolOrigin }, "https://office.local:8080/"],
    [custom("http://files.lan"), "http://files.lan/"],
    [{ ...lan, ...custom("http://files.lan") }, `https://${host}/`],
    [{ ...lan, ...custom("https://files.example.org") }, "https://files.example.org/"],
  ];
  for (const [config, expected] of cases) {
    const request = new Request(`http://${host}/`);
    assert.equal(`${originsFor(request, config).device.url}/`, expected);
  }
});
