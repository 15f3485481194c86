// An office on three nodes, with two computers that sync. Four ordinary jobs raise no alarm. Then
// ransomware runs during a harmless hold, across a restart and between two colleagues' edits.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createCipheriv, randomBytes } from "node:crypto";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { crc32, deflateSync, gzipSync } from "node:zlib";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";

type Tree = Record<string, Buffer>;
type Office = Awaited<ReturnType<typeof openOffice>>;

/** The files below a folder, without those of `sync` itself. */
function readTree(root: string, below = ""): Tree {
  return Object.fromEntries([...Deno.readDirSync(join(root, below))].flatMap((entry) => {
    const path = join(below, entry.name);
    if (entry.name.startsWith(".skyring")) return [];
    if (entry.isDirectory) return Object.entries(readTree(root, path));
    return [[path, Buffer.from(Deno.readFileSync(join(root, path)))]];
  }));
}

function writeTree(root: string, tree: Tree): void {
  for (const [name, bytes] of Object.entries(tree)) {
    Deno.mkdirSync(join(root, name, ".."), { recursive: true });
    Deno.writeFileSync(join(root, name), bytes);
  }
}

function treeOf(count: number, file: (at: number) => readonly [string, Buffer]): Tree {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => file(at)));
}

/** A valid PNG of noise, which compresses as badly as a photo. */
function photo(): Buffer {
  const number = (value: number) => Buffer.from(value.toString(16).padStart(8, "0"), "hex");
  const chunk = (type: string, data: Buffer) => {
    const body = Buffer.concat([Buffer.from(type), data]);
    return Buffer.concat([number(data.length), body, number(crc32(body))]);
  };
  const rows = Array.from({ length: 48 }, () => [Buffer.of(0), randomBytes(64 * 3)]).flat();
  return Buffer.concat([
    Buffer.from("89504e470d0a1a0a", "hex"),
    chunk("IHDR", Buffer.concat([number(64), number(48), Buffer.of(8, 2, 0, 0, 0)])),
    chunk("IDAT", deflateSync(Buffer.concat(rows))),
    chunk("IEND", Buffer.alloc(0)),
  ]);
}

const sources = Object.values(readTree(fileURLToPath(new URL("../../server", import.meta.url))));
const text = (at: number, edition = "") =>
  Buffer.concat([Buffer.from(edition), sources[at] ?? assert.fail()]);
const photos = () => treeOf(120, (at) => [`photos/${at}.png`, photo()]);
const documents = treeOf(300, (at) => {
  if (at % 3 === 0) return [`docs/${at}.png`, photo()];
  return at % 3 === 1 ? [`docs/${at}.txt`, text(at)] : [`docs/${at}.gz`, gzipSync(text(at))];
});

/** What each folder has before and after an ordinary job. */
const jobs: Readonly<Record<string, readonly [Tree, Tree]>> = {
  archive: [
    treeOf(110, (at) => at % 2 ? [`${at}.md`, text(at)] : [`${at}.png`, photo()]),
    treeOf(110, (at) => at % 2 ? [`${at}.md`, text(at, "2nd\n")] : [`${at}.png`, photo()]),
  ],
  app: [
    treeOf(120, (at) => [`lib/${at}.js`, text(at, "// 1.0.0\n")]),
    treeOf(120, (at) => [`lib/${at}.${at % 4 ? "js" : "mjs"}`, text(at, "// 2.0.0\n")]),
  ],
  projects: [
    treeOf(111, (at) => [at === 0 ? "index.txt" : `done/${at}.txt`, text(at)]),
    { "index.txt": text(0) },
  ],
};

async function openOffice(pool: LocalPool) {
  const api = (method: string, path: string, body: object) =>
    pool.node(0).json(path, {
      method,
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    });
  const keys: Record<string, string> = { admin: testToken };
  const newKey = async (name: string) => {
    keys[name] = (await api("POST", `/api/users/${name}/keys`, { label: "laptop" })).secret;
  };
  const grants = ["office", ...Object.keys(jobs)].map((folder) => ({ folder, access: "write" }));
  const people = ["anna", "ben", "carl"];
  for (const name of people) {
    await api("POST", "/api/users", { name, grants });
    await newKey(name);
  }
  const run = (who: string, ...words: string[]) => {
    const { url } = pool.node(Math.max(0, people.indexOf(who)));
    return runVerb(words, { url, token: keys[who] ?? "", folder: pool.folder });
  };
  const cli = async (who: string, ...words: string[]) => {
    const { code, text } = await run(who, ...words);
    assert.equal(code, 0, `${who}: ${words.join(" ")}: ${text.slice(-2_000)}`);
    return text;
  };
  return {
    newKey,
    run,
    cli,
    disk: (who: string, folder = "office") => join(pool.folder, who, folder),
    sync: (who: string, folder = "office", ...flags: string[]) =>
      cli(who, "sync", "--once", ...flags, join(who, folder), folder),
  };
}

async function doOrdinaryJobs({ disk, sync }: Office): Promise<void> {
  for (const [folder, [before, after]] of Object.entries(jobs)) {
    const root = disk("anna", folder);
    writeTree(root, before);
    await sync("anna", folder);
    for (const name of Object.keys(before)) if (!(name in after)) Deno.removeSync(join(root, name));
    writeTree(root, after);
    await sync("anna", folder, "--force");
  }
  writeTree(disk("anna"), photos());
  await sync("anna");
}

/** Encrypts files as ransomware does: some in place, and some as a copy with another name. */
function encrypt(root: string, names: readonly string[]): void {
  for (const [at, name] of names.entries()) {
    const cipher = createCipheriv("aes-256-ctr", randomBytes(32), randomBytes(16));
    const bytes = cipher.update(Deno.readFileSync(join(root, name)));
    Deno.writeFileSync(join(root, at % 2 ? `${name}.locked` : name), bytes);
    if (at % 2) Deno.removeSync(join(root, name));
  }
}

/** Follows the manual. The infected computer continues after it has lost its key. */
async function recover(office: Office, rest: readonly string[]): Promise<void> {
  const { cli, run, sync, disk, newKey } = office;
  const listed = await cli("admin", "holds");
  const [, restore = "", accept = ""] =
    /ALARM.*?to undo +skyring ([^\n]*)\nto accept +skyring ([^\n]*)/s.exec(listed) ?? [];
  const [, revoke = ""] = /ALARM.*?to revoke +skyring ([^\n]*)/s.exec(listed) ?? [];
  await cli("admin", ...revoke.split(" "));
  encrypt(disk("anna"), rest);
  await cli("admin", ...restore.split(" "), "--force");
  await cli("admin", ...accept.split(" "));
  await sync("ben");
  await newKey("anna");
  assert.notEqual((await run("anna", "sync", "--once", "anna/office", "office")).code, 0);
  await sync("anna", "office", "--after-undo", "replace");
}

Deno.test({
  ...inProcess,
  name: "an attack is reported and undone, and the work of colleagues and ordinary jobs is kept",
  async fn() {
    const posts: { severity: string; message: string; at: number }[] = [];
    await using hook = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (to) => {
      const post = await to.json();
      if (post.code === "mass_change") posts.push({ ...post, at: Date.now() });
      return new Response();
    });
    const flags = [`--notify=http://127.0.0.1:${hook.addr.port}/`];
    await using pool = await LocalPool.start({ nodes: 3, flags });
    const office = await openOffice(pool);
    const { cli, sync, disk } = office;
    const detail = () => JSON.stringify(posts);
    writeTree(disk("anna"), { ...documents, ...photos() });
    Deno.mkdirSync(disk("ben"), { recursive: true });
    await sync("anna");
    await doOrdinaryJobs(office);
    await until("a notice for each job", () => posts.length >= 4, { detail });
    assert.deepEqual(posts.map(({ severity }) => severity), Array(4).fill("info"), detail());

    await sync("ben");
    writeTree(disk("ben"), { "docs/1.txt": Buffer.from("ben, before the attack") });
    await sync("ben");
    await sync("anna");
    const [good, names] = [readTree(disk("anna")), Object.keys(documents)];
    encrypt(disk("anna"), names.slice(0, 8));
    await sync("anna");
    for (const node of pool.nodes) {
      await node.stop();
      await node.start();
      await pool.settled({ membersOnly: true });
    }
    const resumedAt = Date.now();
    encrypt(disk("anna"), names.slice(8, 240));
    writeTree(disk("anna"), { "docs/READ_ME.txt": Buffer.from("pay") });
    await sync("anna");
    const alarm = () => posts.find(({ severity }) => severity === "warning");
    await until("the alarm", () => alarm() !== undefined, { detail });
    assert.match(alarm()?.message ?? "", /in office\/ .* by anna\. The files look encrypted/);
    assert.ok((alarm()?.at ?? Infinity) - resumedAt < 60_000, "it arrives within a minute");

    const edits = { "docs/298.txt": Buffer.from("ben, after"), "offer.txt": Buffer.from("carl") };
    writeTree(disk("ben"), { "docs/298.txt": edits["docs/298.txt"] });
    await sync("ben");
    writeTree(disk("carl"), { "offer.txt": edits["offer.txt"] });
    await cli("carl", "upload", "carl/office/offer.txt", "office/offer.txt");
    await recover(office, names.slice(240, 290));

    await cli("admin", "download", "-r", "office/", "pool/office");
    for (const place of ["pool", "ben", "anna"]) {
      const [found, wanted] = [readTree(disk(place)), { ...good, ...edits } as Tree];
      const wrong = Object.keys({ ...found, ...wanted })
        .filter((name) => !found[name] || !wanted[name]?.equals(found[name]));
      assert.deepEqual(wrong, [], place);
    }
    const left = await cli("admin", "holds");
    assert.match(left, /120 files in office\/ were replaced/, "the harmless hold is separate");
    assert.doesNotMatch(left, /ALARM/);
    console.log(`the alarm came ${(alarm()?.at ?? 0) - resumedAt} ms after the restart`);
  },
});
