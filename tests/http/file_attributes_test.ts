// Modification times over S3 and through upload links, and permission bits in ZIP archives.

import assert from "node:assert/strict";
import * as sdk from "../packages/aws_s3.ts";
import { mtimeInMetadata } from "../../shared/files/buckets/metadata_dates.ts";
import { needing } from "../gate/needs.ts";
import { rootKey } from "./s3_server.ts";
import { withTeam } from "./team.ts";

const taken = 1_089_300_000_123;
const inAnHour = () => Date.now() + 3_600_000;

async function scratchFolder() {
  const path = await Deno.makeTempDir();
  return {
    path,
    async run(program: string, ...args: string[]) {
      const env = { PATH: Deno.env.get("PATH"), HOME: path, AWS_EC2_METADATA_DISABLED: "true" };
      const result = await new Deno.Command(program, { args, cwd: path, env, clearEnv: true })
        .output();
      assert.ok(result.success, new TextDecoder().decode(result.stderr));
    },
    [Symbol.asyncDispose]: () => Deno.remove(path, { recursive: true }),
  };
}

Deno.test("mtimeInMetadata() reads seconds, and ignores other values", () => {
  const read = (text: string) => mtimeInMetadata({ "x-amz-meta-mtime": text });
  assert.deepEqual(["1089300000.123999999", "12.5", "-0.25", "-0"].map(read), [
    taken,
    12_500,
    -250,
    0,
  ]);
  for (const text of ["", "noon", `${taken}`, "1e9", "1,2", "2004-07-08"]) {
    assert.equal(read(text), undefined, text);
  }
  assert.equal(mtimeInMetadata({ "x-amz-meta-s3cmd-attrs": "atime:1/mtime:2/uid:0" }), 2_000);
  assert.equal(mtimeInMetadata({ "x-amz-meta-mc-attrs": "mtime:3#500/uid:0" }), 3_000);
});

Deno.test("a modification time changes neither LastModified nor an object's metadata", () =>
  withTeam(async ({ s3, admin }) => {
    const Bucket = "photos";
    const head = (Key: string) => s3.send(new sdk.HeadObjectCommand({ Bucket, Key }));
    const copy = (from: string, Key: string) =>
      s3.send(new sdk.CopyObjectCommand({ Bucket, Key, CopySource: `photos/${from}` }));
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    for (const Metadata of [{}, { mtime: "noon" }, { mtime: "1089300000.123456789" }]) {
      await s3.send(new sdk.PutObjectCommand({ Bucket, Key: "a", Body: "a", Metadata }));
      await copy("a", "b");
      for (const object of [await head("a"), await head("b")]) {
        assert.deepEqual(object.Metadata, Metadata);
        assert.ok(object.LastModified.getFullYear() > 2020);
      }
    }
    assert.equal((await admin("GET /api/files/photos/b?view=info")).json.mtime, taken);
    await admin(`PUT /api/files/photos/c?mtime=${taken}`, { body: "c" });
    await copy("c", "d");
    assert.deepEqual((await head("d")).Metadata, { mtime: "1089300000.123" });
  }));

Deno.test(
  needing(["rclone"], "rclone keeps modification times over S3, in both directions"),
  () =>
    withTeam(async ({ admin, endpoint }) => {
      await using folder = await scratchFolder();
      const rclone = (...args: string[]) =>
        folder.run(
          "rclone",
          "--s3-provider=Other",
          `--s3-endpoint=${endpoint}`,
          `--s3-access-key-id=${rootKey.id}`,
          `--s3-secret-access-key=${rootKey.secret}`,
          "--s3-upload-cutoff=1k",
          ...args,
        );
      const sizes = { whole: 10, multipart: 2_000 };
      await Deno.mkdir(`${folder.path}/in`);
      // The second pass changes only the dates.
      for (const date of [new Date(taken), new Date(taken + 60_000)]) {
        for (const [name, size] of Object.entries(sizes)) {
          await Deno.writeFile(`${folder.path}/in/${name}`, new Uint8Array(size));
          await Deno.utime(`${folder.path}/in/${name}`, date, date);
        }
        await rclone("copy", "in", ":s3:photos");
        const { items } = (await admin("GET /api/files?prefix=photos/")).json;
        assert.deepEqual(items.filter(({ size }) => size > 0).map(({ mtime }) => mtime), [
          +date,
          +date,
        ]);
      }
      await admin(`PUT /api/files/photos/other?mtime=${taken}`, { body: "other" });
      await rclone("copy", ":s3:photos", "out");
      assert.equal(+(await Deno.stat(`${folder.path}/out/other`)).mtime, taken);
    }),
);

Deno.test("an upload link keeps the modification time, but takes no mode", () =>
  withTeam(async ({ admin, stranger }) => {
    const body = { kind: "upload", names: ["in/"], bytesMax: 99, expires: inAnHour() };
    const { url } = (await admin("POST /api/links", { body })).json;
    const query = `?mtime=${taken}&mode=120777`;
    await stranger(`PUT ${url}whole${query}`, { body: "a" });
    const parts = url.replace(/([^/]+)\/$/, "parts/$1");
    const { id } = (await stranger(`POST ${parts}`, { body: { name: "parts", size: 1 } })).json;
    const { cid } = (await stranger(`PUT ${parts}/${id}/1`, { body: "a" })).json;
    const complete = (query) => stranger(`POST ${parts}/${id}${query}`, { body: { parts: [cid] } });
    assert.match((await complete(query)).text, /Cannot use the parameter mode/);
    const completed = await complete(`?mtime=${taken}`);
    assert.equal(completed.status, 201, completed.text);
    for (const name of ["whole", "parts"]) {
      const { mtime, mode } = (await admin(`GET /api/files/in/${name}?view=info`)).json;
      assert.deepEqual({ mtime, mode }, { mtime: taken, mode: undefined });
    }
    assert.equal(
      (await stranger(`PUT ${url}b?mtime=noon`, { body: "a" })).json.code,
      "bad_setting",
    );
  }));

Deno.test(
  needing(["unzip"], "a ZIP archive keeps permissions, but has no symbolic links"),
  () =>
    withTeam(async ({ admin, endpoint }) => {
      const modes = { "104755": "100755", "100600": "100600", "120777": "100644" };
      for (const mode in modes) {
        await admin(`PUT /api/files/a/${mode}?mode=${mode}`, { body: ".." });
      }
      const files = Object.keys(modes).map((mode) => `a/${mode}`);
      for (const link of [{ kind: "folder", names: ["a/"] }, { names: files }]) {
        await using folder = await scratchFolder();
        const { json } = await admin("POST /api/links", { body: { ...link, expires: inAnHour() } });
        await Deno.writeFile(`${folder.path}/a.zip`, (await fetch(endpoint + json.url)).body);
        await folder.run("unzip", "-K", "-j", "a.zip");
        for (const [name, expected] of Object.entries(modes)) {
          assert.equal((await Deno.lstat(`${folder.path}/${name}`)).mode.toString(8), expected);
        }
      }
    }),
);
