// --https against Pebble, and --https-lan, on lab hosts that have no route to the internet.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { buffer } from "node:stream/consumers";
import { connect } from "node:tls";
import { MiB } from "../../shared/base/limits.ts";
import { needing } from "../gate/needs.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { labSecret } from "../lab/lab_pool.ts";
import { preparePebble, startPebble } from "../lab/pebble.ts";
import {
  browserOf,
  connectComputer,
  copied,
  inviteAnna,
  logInWithSecondFactor,
  mountDrive,
  mustRun,
  type Visit,
} from "./device_steps.ts";
import { until } from "./until.ts";

const name = "files.example";
const origin = `https://${name}`;
const common = `--token=${testToken}`;
const nodeFlags = `${labSecret} --no-mdns`;
const needs = ["ip", "openssl", "curl", "npm"] as const;

Deno.test(
  needing([...needs, "pebble"], "--https obtains, renews and shares a certificate"),
  async (t) => {
    await using lab = new Lab();
    const lan = await lab.lan(4);
    const [laptop, first, second, front] = [lan.host(0), lan.host(1), lan.host(2), lan.host(3)];
    const variables = await preparePebble(laptop);
    const start = (host: LabHost, words: string) =>
      host.start(
        `SKYRING_HOME=~ ${variables} skyring ${words} ${common} --https ${name},old.example`,
      );
    let pebble = await startPebble(laptop, { server: first, validSeconds: 9 });
    // The test's own requests and the gateway use plain HTTP. The laptop may not.
    const trusted = [first.address.replace(/\d+$/, "254"), front.address].join();
    const line = "--line-host 0.0.0.0 --line-port 7200";
    const reach = `--host 0.0.0.0 --https-lan --trusted-proxy ${trusted}`;
    const node = start(first, `node ${nodeFlags} ${reach} ${line}`);
    const [adminUrl, detail] = [`http://${first.address}:8080`, node.output];
    const health = async () => await (await fetchWithToken(`${adminUrl}/api/health`)).text();
    const trust = `export CURL_CA_BUNDLE=${pebble.rootFile} NODE_EXTRA_CA_CERTS=${pebble.rootFile}`;
    const visit = { host: laptop, origin, adminUrl, trust };
    await until("the first certificate", () => servedBy(first), { detail });

    await t.step("it is renewed during a download", () => renewDuringDownload(first));

    await t.step("a failed renewal keeps it, and shows in health", async () => {
      await pebble.stop();
      const problem = /certificate_failed.*files\.example, old\.example: cannot reach/;
      await until("the problem", async () => problem.test(await health()), { detail });
      assert.ok(await servedBy(first));
    });

    await t.step(
      "a gateway answers the challenge, and all servers share one certificate",
      async () => {
        const expired = await servedBy(first);
        const gateway = start(front, `gateway --nodes ${adminUrl}`);
        await until("the gateway", async () => await servedBy(front) === expired, {
          detail: gateway.output,
        });
        pebble = await startPebble(laptop, { server: front, validSeconds: 86_400 });
        await until("the renewal", async () => !(await health()).includes("certificate_"), {
          detail,
        });
        const other = start(second, `node ${nodeFlags} --join ${adminUrl}`);
        await until("one new certificate", async () => {
          const all = await Promise.all([first, second, front].map(servedBy));
          return all.every((one) => one !== undefined && one !== expired && one === all[0]);
        }, { detail: other.output });
        assert.equal(pebble.issued(), 1);
        await assert.rejects(fetch(`http://${second.address}:8080`), "--port stays on loopback");
      },
    );

    await t.step(
      "HTTP is redirected, and credentials are refused without TLS",
      () => checkRedirects(visit, first),
    );

    await t.step("a member with a second factor connects a computer", async () => {
      await inviteAnna(visit);
      await logInWithSecondFactor(visit);
      await connectComputer(visit);
    });

    await t.step("an admin renews it, even while one name is dead", async () => {
      // Pebble reuses one valid authorization in a hundred, even with PEBBLE_AUTHZREUSE=0. A new
      // instance has none, so it always tests the dead name.
      await pebble.stop();
      pebble = await startPebble(laptop, { server: front, validSeconds: 86_400 });
      await renewWithDeadName(visit, first);
      assert.equal(pebble.accounts(), 1, "the second renewal changes the key of the account");
    });
  },
);

Deno.test(needing(needs, "with --https-lan, the commands of Connect a device work"), async (t) => {
  await using lab = new Lab();
  const lan = await lab.lan(3);
  const [host, server] = [lan.host(0), lan.host(1)];
  const balancer = lan.host(2);
  const flags = ["--https-lan", `--proxy-protocol=${balancer.address}`];
  const node = server.node(flags);
  await node.start();
  const gateway = server.start(
    `SKYRING_HOME=~ skyring gateway ${common} --host 0.0.0.0 ${
      flags.join(" ")
    } --nodes ${node.url}`,
  );
  const entrances = [node.url, `http://${server.address}:8000`];
  const detail = () => node.output() + gateway.output();
  for (const url of entrances) {
    await until(
      "the CA",
      async () => (await host.run(`curl -f ${url}/skyring-ca.crt`)).code === 0,
      { detail },
    );
  }
  const visit = { host, origin: node.url, adminUrl: node.url, trust: "true" };
  await inviteAnna(visit);
  const invitation = await fetchWithToken(`${node.url}/api/users/anna/invitation`, {
    method: "POST",
  });
  const { url: path, address } = await invitation.json();
  assert.equal(address, node.url + path);
  for (const origin of entrances) {
    const secure = origin.replace("http", "https");
    const ready = new RegExp(`https_ready.*${secure}.*?((?:\\w\\w:){31}\\w\\w)`);
    const fingerprint = await until("the fingerprint", () => ready.exec(detail())?.[1], { detail });
    const invited = await browserOf({ ...visit, origin })(path);
    assert.ok(invited.includes(fingerprint.replaceAll(":", " ")));
    assert.ok(invited.includes(`href="${secure}${path}"`));
    const page = await browserOf({ ...visit, origin })("/ui/devices");
    const download = copied(page, /sha256sum/);
    assert.notEqual((await host.run(download.replace(/\w{64}/, "0".repeat(64)))).code, 0);
    await mustRun(host, download);
    await mustRun(
      host,
      `curl -fsS --cacert skyring-ca.pem ${secure}/health`,
    );
  }
  await t.step(
    "nodes and gateways read the PROXY header",
    () => checkProxyHeader(balancer, entrances),
  );
  const wrongCa = await host.run(
    `rm skyring-ca.*; skyring connect ${node.url} --ca ${"0".repeat(64)}`,
  );
  assert.match(wrongCa.text, /no pool CA with this fingerprint/);
  await connectComputer(visit, entrances[1]);
  await t.step({ ...needing(["rclone", "fuse"], "the cached drive"), fn: () => mountDrive(visit) });
  const replace = `skyring certificate replace-ca --node ${node.url} --token=${testToken}`;
  assert.equal((await server.run(replace)).code, 2);
  await mustRun(server, `${replace} --yes`);
  const visitWith = (ca: string) =>
    `curl -fsS --cacert ${ca} ${node.url.replace("http", "https")}/health`;
  await until("the new CA", async () => (await host.run(visitWith("skyring-ca.pem"))).code === 60);
  await mustRun(
    host,
    `curl -fsS ${node.url}/skyring-ca.crt | openssl x509 -inform der -out new.pem`,
  );
  await mustRun(host, visitWith("new.pem"));
  assert.equal(await node.stop(), 0);
});

/** The approval link of a device login shows which address the pool saw. */
async function checkProxyHeader(balancer: LabHost, urls: readonly string[]): Promise<void> {
  const body = '{"computer":"desk"}';
  for (const { host, hostname, port } of urls.map((url) => new URL(url))) {
    await Deno.writeTextFile(
      `${balancer.home}/request`,
      [
        `PROXY TCP4 203.0.113.9 ${hostname} 5000 ${port}`,
        "POST /api/device-logins HTTP/1.1",
        `Host: ${host}`,
        "Connection: close",
        "Content-Type: application/json",
        `Content-Length: ${body.length}`,
        "",
        body,
      ].join("\r\n"),
    );
    const response = await mustRun(balancer, `curl -sS telnet://${host} < request`);
    assert.match(response, /from=203\.0\.113\.9&/);
    assert.notEqual((await balancer.run(`curl -s http://${host}/health`)).code, 0);
  }
}

/** The fingerprint of the certificate on port 443, even if it has expired. */
async function servedBy({ address: host }: LabHost): Promise<string | undefined> {
  const socket = connect({ host, port: 443, servername: name, rejectUnauthorized: false });
  return await once(socket, "secureConnect")
    .then(() => socket.getPeerCertificate().fingerprint256, () => undefined)
    .finally(() => socket.destroy());
}

async function renewWithDeadName({ host, trust, adminUrl }: Visit, node: LabHost): Promise<void> {
  const dns = (action: string) => {
    const record = JSON.stringify({ host: "old.example", addresses: [host.address] });
    return mustRun(host, `curl -fsS -d '${record}' http://127.0.0.1:8055/${action}`);
  };
  const works = async (domain: string) => {
    const target = `--resolve ${domain}:443:${node.address} https://${domain}/health`;
    return (await host.run(`${trust}; curl -fsS ${target}`)).code === 0;
  };
  const renew = "SKYRING_HOME=~ skyring certificate renew";
  await dns("add-a");
  const { code, text } = await node.run(renew);
  assert.equal(code, 1, text);
  assert.match(text, /Cannot renew every name: old\.example: /);
  await until("a certificate from the new CA", () => works(name));
  assert.ok(!await works("old.example"));
  await until(
    "the problem",
    async () =>
      (await (await fetchWithToken(`${adminUrl}/api/health`)).text()).includes("(old.example: "),
  );
  await dns("clear-a");
  await mustRun(node, renew);
  await until("a certificate with both names", () => works("old.example"));
}

async function renewDuringDownload(server: LabHost): Promise<void> {
  // The file exceeds the socket buffers, so the download stays active while the client pauses.
  const [body, path] = [randomBytes(40 * MiB), "/api/files/film"];
  const url = `http://${server.address}:8080${path}`;
  const stored = await fetchWithToken(url, { method: "PUT", body });
  assert.ok(stored.ok, `${stored.status} ${await stored.text()}`);
  const options = {
    headers: { authorization: `Bearer ${testToken}` },
    servername: name,
    rejectUnauthorized: false,
    agent: false,
  };
  const response: IncomingMessage =
    (await once(get(`https://${server.address}${path}`, options), "response"))[0];
  const before = await servedBy(server);
  await until(
    "a new certificate",
    async () => ![before, undefined].includes(await servedBy(server)),
  );
  assert.equal(response.complete, false);
  assert.ok(body.equals(await buffer(response)));
}

async function checkRedirects({ host, trust, adminUrl }: Visit, node: LabHost): Promise<void> {
  const curl = (words: string) =>
    mustRun(host, `${trust}; curl -isS --resolve ${name}:8080:${node.address} ${words}`);
  const asBrowser = "-H 'Accept: text/html' -H 'Upgrade-Insecure-Requests: 1'";
  const asProgram = `-H 'Authorization: Bearer ${testToken}'`;
  assert.match(
    await curl(`${asProgram} http://${name}/api/me?a=b`),
    / 308 .*: https:\/\/files.example\/api\/me\?a=b\r/s,
  );
  assert.match(
    await curl(`-H 'Host: other.example' http://${name}/`),
    /: https:\/\/files.example\/\r/,
  );
  assert.match(
    await curl(`${asBrowser} http://${name}:8080/s/x`),
    / 307 .*: https:\/\/files.example\/s\/x\r/s,
  );
  for (const base of [origin, `${origin}:8080`]) {
    const response = await curl(`${asProgram} ${base}/api/me`);
    assert.match(response, /^HTTP\/1.1 200.*strict-transport-security: max-age=31536000/is);
  }
  for (const base of [`http://${name}:8080`, adminUrl]) {
    assert.match(await curl(`${asProgram} ${base}/api/me`), /^HTTP\/1.1 403.*--trusted-proxy/s);
    assert.match(await curl(`${base}/ready`), /^HTTP\/1.1 200/);
  }
  const line = await mustRun(
    host,
    `echo AUTH ${testToken} | curl -s telnet://${node.address}:7200`,
  );
  assert.match(line, /^ERR with --https/);
  // Clients fail over to the node's own address, with the certificate of the pool CA.
  const lanUrl = adminUrl.replace("http", "https");
  await mustRun(
    host,
    `curl -fsS ${adminUrl}/skyring-ca.crt | openssl x509 -inform der -out ca.pem`,
  );
  const offer = await curl(
    `${asProgram} -H 'Skyring-Addresses: none' --cacert ca.pem ${lanUrl}/api/me`,
  );
  assert.ok(offer.includes(`"urls":["${lanUrl}"]`), offer);
  const link = await mustRun(node, "SKYRING_HOME=~ skyring share film");
  assert.match(link, /^https:\/\/files.example\/s\//m);
}
