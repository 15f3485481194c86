// A pool of two machines whose first one is off, so the second can confirm no read.

import assert from "node:assert/strict";
import { join } from "node:path";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { getSignedUrl } from "../packages/aws_presigner.ts";
import { GetObjectCommand } from "../packages/aws_s3.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { sdkClient } from "./fetch_sdk.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { stamped } from "../http/html_forms.ts";

const [name, text] = ["docs/a.txt", "the text"];
const path = `/api/files/${name}`;
const hint = /--stale, \?stale=1 or the library's `stale` option/;
const archive = /^200 PK.*a\.txt.*the text/s;
const asPage = { headers: { accept: "text/html" } };

interface Site {
  readonly node: LocalNode;
  readonly folder: string;
  readonly cid: string;
  readonly fixedLink: string;
  readonly folderLink: string;
  /** The URLs of a drive, a following link, a folder link and S3, none of which can opt in. */
  readonly unasking: readonly string[];
}

simulatedTest("without a quorum, a read by name fails unless it opts in", async (test) => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const site = await fill(pool);
  const { node } = site;
  const advised = async () =>
    ((await node.json("/api/health")).advice ?? []).find(({ code }) => code === "reads_need_both");
  assert.match((await until("the advice", advised)).action, /start n1 with --stale-reads/);
  await pool.node(0).stop();
  await until(
    "read-only",
    async () => !(await node.json("/api/status")).writable,
  );
  for (const step of [readByApi, readByLibrary, readByCommands, readInDashboard, readFixed]) {
    await test.step(step.name, () => step(site));
  }
  await test.step("drives, links and S3 need --stale-reads, which our clients ignore", async () => {
    for (const url of site.unasking) assert.match(await read(node, url), /^503 .*--stale-reads/s);
    assert.doesNotMatch(await read(node, site.unasking[1]), /docs/, "a link hides the folder");
    assert.doesNotMatch(await read(node, site.unasking[1]), /stale=1/, "a link ignores that");
    for (const url of [site.unasking[1], site.folderLink]) {
      assert.match(await read(node, url, asPage), /^503 .*cannot be confirmed.*--stale-reads/s);
    }
    assert.match(await read(node, site.folderLink), /^503 .*--stale-reads/s);
    await pool.node(0).start();
    await node.stop();
    await node.start(["--stale-reads"]);
    await pool.settled();
    await until("the advice to end", async () => await advised() === undefined);
    await pool.node(0).stop();
    for (const url of [...site.unasking, path]) assert.equal(await read(node, url), `200 ${text}`);
    assert.match(await read(node, site.folderLink, asPage), /^200 .*a\.txt/s);
    assert.match(await read(node, site.folderLink), archive);
    assert.match(await read(node, `${path}?stale=0`), /^503/);
    await readByLibrary(site);
  });
});

async function fill(pool: LocalPool): Promise<Site> {
  const node = pool.node(1);
  const client = new SkyringClient(node.url, { token: testToken });
  const { cid } = await client.files.put(name, text);
  await client.keys.set("lamp", "on");
  await client.sets.put("set", [new TextEncoder().encode("member")]);
  const pathOf = ({ address }: { readonly address: string }) => new URL(address).pathname;
  const key = await client.json("POST", "/api/access", { json: {} });
  const object = new GetObjectCommand({ Bucket: "docs", Key: "a.txt" });
  const folderLink = pathOf(await client.links.toFolder("docs"));
  const unasking = [
    `/dav/${name}`,
    pathOf(await client.links.followFile(name)),
    `${folderLink}a.txt`,
    await getSignedUrl(sdkClient({ ...key, endpoint: node.url }), object, { expiresIn: 86_400 }),
  ];
  const fixedLink = pathOf(await client.links.toFiles(name));
  await pool.settled();
  return { node, folder: pool.folder, cid, fixedLink, folderLink, unasking };
}

async function read(node: LocalNode, url: string, init?: RequestInit): Promise<string> {
  const response = await (url.startsWith("/") ? node.fetch(url, init) : fetch(url, init));
  return `${response.status} ${await response.text()}`;
}

async function readByApi({ node, cid }: Site): Promise<void> {
  const views = ["info", "blocks", "versions"].map((view) => `${path}?view=${view}`);
  const others = ["/api/kv/lamp?", "/api/sets/set?", "/api/sets/set/files/0?"];
  const past = `${path}?at=${Date.now()}`;
  for (const url of [`${path}?`, ...views, ...others, past, `/ui/preview/${name}?`]) {
    const refusal = await read(node, url);
    assert.match(refusal, /^503 .*"no_quorum"/, url);
    assert.match(refusal, hint, url);
    const response = await node.fetch(`${url}&stale=1`);
    await response.body?.cancel();
    assert.deepEqual([response.status, response.headers.get("skyring-stale")], [200, "1"], url);
  }
  assert.equal(await read(node, path, { method: "HEAD" }), "503 ");
  // A stale copy judges no condition.
  const conditional = (header: string) =>
    read(node, `${path}?stale=1`, { headers: { [header]: `"${cid}"` } });
  assert.equal(await conditional("if-none-match"), `200 ${text}`);
  assert.match(await conditional("if-match"), /^503/);
}

async function readByLibrary({ node }: Site): Promise<void> {
  const options = { token: testToken, patienceMs: 0 };
  const { files } = new SkyringClient(node.url, options);
  const refusal = { code: "no_quorum", message: hint };
  await assert.rejects(files.get(name), refusal);
  await assert.rejects(files.info(name), refusal);
  await assert.rejects(files.find([name]), refusal);
  const asked = await files.get(name, { stale: true });
  assert.deepEqual([asked.stale, await asked.text()], [true, text]);
  const lenient = new SkyringClient(node.url, { ...options, stale: true });
  assert.equal((await lenient.files.info(name)).stale, true);
}

async function readByCommands({ node, folder }: Site): Promise<void> {
  const run = (line: string) =>
    runVerb(line.split(" "), { url: node.url, token: testToken, folder });
  const lines = [`download ${name}`, "download -r docs", `stat ${name}`, `versions ${name}`];
  for (const line of [
    ...lines,
    "ls docs/",
    "kv get lamp",
    `export ${name}`,
    "backup --files-only last",
  ]) {
    const refused = await run(line);
    assert.notEqual(refused.code, 0, `${line}: ${refused.text}`);
    assert.match(refused.text, /--stale/, line);
    const { code, text } = await run(`${line} --stale`);
    assert.equal(code, 0, `${line}: ${text}`);
  }
  assert.equal(await Deno.readTextFile(join(folder, name)), text);
  const warned = (await run("download -r --stale docs")).text;
  assert.match(warned, /may have more files: too few nodes respond(?!.*try again)/);
  const whole = await run("download -r --stale / all");
  assert.deepEqual([whole.code, /skyring rescue/.test(whole.text)], [2, true], whole.text);
  assert.match((await run("backup --list last")).text, /\b1\b.*\b8 B/);
  const upload = await run("upload -r docs");
  assert.notEqual(upload.code, 0, "an unconfirmed file does not count as stored");
}

async function readInDashboard({ node }: Site): Promise<void> {
  const pages = [`/ui/file?name=${name}`, "/ui/files?prefix=docs/", `/ui/files/menu?name=${name}`];
  for (const url of pages) {
    const page = await read(node, url);
    assert.match(page, /^200 .*This may be an older/s, url);
    const sources = [...page.matchAll(/(?:href|src)="(\/(?:api\/files|ui\/preview)\/[^"]*)"/g)];
    assert.ok(sources.length > 0, url);
    for (const [, source] of sources) {
      assert.equal(await read(node, source.replaceAll("&amp;", "&")), `200 ${text}`, source);
    }
  }
  assert.match(await read(node, "/ui/files/menu?name=docs/"), /This may be an older list/);
  const body = stamped({ pick: "docs/" });
  assert.match(await read(node, "/ui/forms/files/archive", { method: "POST", body }), archive);
}

async function readFixed({ node, cid, fixedLink }: Site): Promise<void> {
  for (const url of [`/ipfs/${cid}`, `${path}?version=${cid}`, fixedLink]) {
    assert.equal(await read(node, url), `200 ${text}`, url);
  }
}
