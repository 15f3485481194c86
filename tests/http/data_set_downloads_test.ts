// `download URL DIR`, `verify` and openLink() trust only the CID in a data set's URL.

import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { openLink } from "../../web/library/skyring.ts";
import { type VerbBench, withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { type DataSetScene, files, publish, withDataSet } from "./data_set_scene.ts";

type Tamper = (body: Buffer<ArrayBuffer>, url: URL) => Uint8Array<ArrayBuffer> | Response;

interface Visit extends VerbBench {
  readonly scene: DataSetScene;
  /** The link, at a proxy that passes each successful response through `proxy.tamper`. */
  readonly link: string;
  readonly proxy: { tamper: Tamper; sentBytes: number };
}

function visitTest(title: string, test: (visit: Visit) => Promise<void>): void {
  Deno.test(title, () =>
    withDataSet((scene) => {
      const proxy: Visit["proxy"] = { tamper: (body) => body, sentBytes: 0 };
      return withVerbs(
        (bench) => test({ ...bench, scene, proxy, link: bench.url + scene.url }),
        async ({ url: asked, headers: sent }) => {
          const url = new URL(asked);
          const answer = await fetch(scene.endpoint + url.pathname + url.search, {
            headers: [...sent].filter(([name]) => ["authorization", "range"].includes(name)),
          });
          const whole = Buffer.from(await answer.arrayBuffer());
          const body = answer.ok ? proxy.tamper(whole, url) : whole;
          if (body instanceof Response) return body;
          proxy.sentBytes += body.length;
          const headers = [...answer.headers].filter(([name]) =>
            /^(content-type|etag)$/.test(name)
          );
          return new Response(body, { status: answer.status, headers });
        },
      );
    }));
}

function assertCopy(path: string): void {
  const expected = [...Object.keys(files), "nothing", "tables"].sort();
  assert.deepEqual(readdirSync(path, { recursive: true }).sort(), expected);
  for (const [name, text] of Object.entries(files)) {
    assert.ok(Deno.readTextFileSync(join(path, name)) === text, name);
  }
}

/** Changes the first byte of a text in a body. */
function altering(text: string): Tamper {
  return (body) =>
    body.includes(text) ? body.fill("!", body.indexOf(text), body.indexOf(text) + 1) : body;
}

visitTest("download fetches a data set or a subfolder into a free place", async (visit) => {
  const { run, link, folder, scene } = visit;
  assert.match((await run("download", link, "new/copy")).said, new RegExp(`7 files.*${scene.cid}`));
  assertCopy(join(folder, "new/copy"));
  assert.deepEqual(readdirSync(join(folder, "new")), ["copy"]);
  await assert.rejects(run("download", link, "new/copy"), /not an empty folder/);
  Deno.mkdirSync(join(folder, "empty"));
  await run("download", link.slice(0, -1), "empty");
  assertCopy(join(folder, "empty"));
  await run("download", `${link}tables/`, "tables");
  assert.match((await run("verify", "tables", `${link}tables/`)).said, /verified tables +3 files/);
  await assert.rejects(run("download", `${link}README.md`, "x"), /it names a file/);
  await assert.rejects(run("download", `${link}none/`, "x"), { exitCode: 3 });
  await assert.rejects(run("download", `${visit.url}/s/folder.a.b/`, "x"), /link to a data set/);

  const locked = visit.url + (await publish(scene.anna, { password: "sésame" })).json.url;
  await assert.rejects(run("download", locked, "x"), /use --password or --password-file/);
  assert.deepEqual(readdirSync(folder).sort(), ["empty", "new", "tables"]);
  Deno.writeTextFileSync(join(folder, "password"), "sésame\n");
  await run("download", "--password-file", "password", locked, "x");
  assertCopy(join(folder, "x"));
});

visitTest("download refuses wrong bytes, and the next run keeps what was right", async (visit) => {
  const { run, link, folder, proxy } = visit;
  const fail = async (text: string) => {
    proxy.tamper = altering(text);
    await assert.rejects(run("download", link, "copy"), /the server sent wrong bytes/);
    assert.ok(!existsSync(join(folder, "copy")));
    [proxy.tamper, proxy.sentBytes] = [(body) => body, 0];
  };
  await fail("large.bin");
  assert.deepEqual(readdirSync(folder), []);
  await fail("value\n2");
  assert.match((await run("download", link, "copy")).said, /3\.50 MB resumed/);
  assert.ok(proxy.sentBytes < 5_000, `${proxy.sentBytes} bytes`);
  assertCopy(join(folder, "copy"));

  // A power failure, or another program, can leave anything in the staging folder.
  Deno.removeSync(join(folder, "copy"), { recursive: true });
  await fail("value\n2");
  const staged = join(folder, readdirSync(folder)[0], "files");
  Deno.writeTextFileSync(join(staged, "README.md"), "more", { append: true });
  Deno.writeTextFileSync(join(staged, "extra"), "");
  const damaged = Buffer.from(files["large.bin"]).fill(0, 2 * MiB + 5, 2 * MiB + 9);
  Deno.writeFileSync(join(staged, "large.bin"), damaged);
  Deno.mkdirSync(join(folder, "private"));
  Deno.removeSync(join(staged, "tables"), { recursive: true });
  Deno.symlinkSync(join(folder, "private"), join(staged, "tables"));
  assert.match((await run("download", link, "copy")).said, /2\.10 MB resumed/);
  assertCopy(join(folder, "copy"));
  assert.deepEqual(readdirSync(join(folder, "private")), []);
});

visitTest("download survives an endless error, and a link in place of its stage", async (visit) => {
  const { run, link, folder, proxy } = visit;
  let mebibytes = 0;
  const endless = new ReadableStream({
    pull: (body) => ++mebibytes > 200 ? body.close() : body.enqueue(new Uint8Array(MiB)),
  });
  proxy.tamper = () => new Response(endless, { status: 400 });
  await assert.rejects(run("download", link, "copy"), /responded with 400/);
  assert.ok(mebibytes < 100, `${mebibytes} MiB`);

  proxy.tamper = altering("value\n2");
  await assert.rejects(run("download", link, "copy"), /wrong bytes/);
  const staged = join(folder, readdirSync(folder)[0], "files");
  Deno.renameSync(staged, join(folder, "private"));
  Deno.writeTextFileSync(join(folder, "private/thesis"), "");
  Deno.symlinkSync(join(folder, "private"), staged);
  await assert.rejects(run("download", link, "copy"));
  assert.ok(existsSync(join(folder, "private/thesis")));
});

visitTest("download continues after a short response and an outage", async (visit) => {
  const { run, link, folder, proxy } = visit;
  const faults: Tamper[] = [
    (body) => body.subarray(0, 1.5 * MiB),
    () => new Response("", { status: 502 }),
    (body) => body.subarray(0, -1),
  ];
  proxy.tamper = (body, url) => faults.shift()?.(body, url) ?? body;
  await run("download", link, "copy");
  assertCopy(join(folder, "copy"));
  assert.ok(faults.length === 0 && proxy.sentBytes < 4 * MiB, `${proxy.sentBytes} bytes`);
});

visitTest("download never gives up while each response brings one more file", async (visit) => {
  const { run, url, proxy, scene: { order } } = visit;
  for (let at = 10; at < 30; at++) await order(`PUT /api/files/many/${at}`, `file ${at}.`);
  await order("POST /api/freeze", { from: "many/", to: "cited/" });
  const link = await order("POST /api/links", { names: ["cited/"], expires: "never" });
  let responses = 0;
  proxy.tamper = (body) => body.subarray(0, body.indexOf(`file ${10 + responses++}.`) + 8);
  assert.match((await run("download", url + link.url, "copy")).said, /20 files/);
  assert.equal(responses, 20);
});

visitTest("verify finds every difference, and the link names them", async (visit) => {
  const { run, link, folder, proxy, scene: { cid }, warnings } = visit;
  await run("download", link, "copy");
  const path = (name: string) => join(folder, "copy", name);
  Deno.renameSync(path("tables/größe #1.csv"), path("tables/größe #1.csv".normalize("NFD")));
  proxy.sentBytes = 0;
  for (const by of [cid, link]) assert.match((await run("verify", "copy", by)).said, /7 files/);
  assert.equal(proxy.sentBytes, 0);
  await assert.rejects(run("verify", "copy", "bafy"), /expected a data set's link, or its CID/);
  await assert.rejects(run("verify", "none", cid), { exitCode: 3 });

  Deno.removeSync(path("nothing"));
  await assert.rejects(run("verify", "copy", cid), { exitCode: 1 });
  Deno.writeTextFileSync(path(".skyringignore"), "*\n");
  Deno.writeTextFileSync(path("large.bin"), `${files["large.bin"].slice(0, -1)}!`);
  Deno.removeSync(path("tables/copy.csv"));
  Deno.symlinkSync("a.csv", path("tables/copy.csv"));
  const { problem } = await run("verify", "copy", link).catch((error) => error);
  assert.deepEqual(problem.differences.map(({ kind, name }) => `${kind} ${name}`), [
    "extra .skyringignore",
    "changed large.bin",
    "missing nothing/",
    "changed tables/copy.csv",
  ]);
  proxy.tamper = altering("nothing");
  await assert.rejects(run("verify", "copy", link), /it differs from the data set/);
  assert.match(warnings.join(), /cannot list the differences.*wrong bytes/);
});

visitTest("openLink() proves that a file belongs to the CID in its URL", async (visit) => {
  const { link, proxy, scene } = visit;
  for (const name of ["large.bin", "tables/größe #1.csv", "empty"]) {
    const file = await openLink(link + name.replace("#", "%23"));
    assert.ok(await (await file.blob()).text() === files[name], name);
  }
  // The pool describes and sends another file, consistently.
  const other = await scene.stranger(`GET ${scene.url}index.html?view=info`);
  proxy.tamper = (body, { searchParams }) =>
    searchParams.has("format")
      ? body
      : Buffer.from(searchParams.has("view") ? other.text : files["index.html"]);
  await assert.rejects(openLink(`${link}tables/a.csv`), { code: "bad_block" });
  proxy.tamper = altering("copy.csv");
  await assert.rejects(openLink(`${link}tables/a.csv`), { code: "bad_block" });
  await assert.rejects(openLink(`${link.replace(scene.cid, "x")}empty`), { code: "not_found" });
});
