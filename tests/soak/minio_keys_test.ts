// A MinIO with ordinary keys, locks and policies moves in over a line that drops requests. Each old
// key must then get the same answers as before, unless `access --import` has named it.

import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import * as sdk from "../packages/aws_s3.ts";
import { bytesOf } from "../e2e/content.ts";
import { skyring } from "../e2e/disaster_steps.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { needing } from "../gate/needs.ts";
import { type Move, root, withMinio } from "./minio_server.ts";

const buckets = ["app-one", "docs", "logs", "safe"];
const folders = ["", "up/", "home/"];
const secret = "an-old-secret";
const large = bytesOf(1, 17 * 2 ** 20);

function allow(actions: string, resources: string, more = {}): object {
  const Action = actions.split(" ").map((action) => `s3:${action}`);
  const Resource = resources.split(" ").map((resource) => `arn:aws:s3:::${resource}`);
  return { Effect: "Allow", Action, Resource, ...more };
}

/** By the names of their users. Those without statements are MinIO's own. */
const policies: Readonly<Record<string, readonly object[]>> = {
  readonly: [],
  writeonly: [],
  readwrite: [],
  appends: [allow("GetObject PutObject ListBucket", "logs logs/*")],
  pattern: [allow("*", "app-* app-*/*")],
  folder: [
    allow("GetObject ListBucket", "docs docs/*"),
    allow("PutObject DeleteObject", "docs/up/*"),
  ],
  mixed: [allow("*", "logs/*"), allow("GetObject ListBucket", "safe safe/*")],
  home: [
    allow("GetObject PutObject DeleteObject", "docs/${aws:username}/*"),
    allow("ListBucket", "docs", { Condition: { StringLike: { "s3:prefix": ["home/*"] } } }),
  ],
  pictures: [allow("GetObject", "docs/*.jpg")],
  denied: [allow("*", "docs/*"), allow("GetObject", "docs/up/*", { Effect: "Deny" })],
};

async function fill({ mc, folder, endpoint }: Move): Promise<void> {
  await mc("mb old/app-one old/docs old/logs");
  await mc("mb --with-lock old/safe");
  await mc("retention set --default compliance 2d old/safe");
  await mc("version enable old/docs");
  await mc("anonymous set download old/app-one/open");
  await mc("quota set old/logs --size 1GiB");
  const old = sdkClient({ endpoint, ...root });
  for (const Bucket of buckets) {
    for (const Key of folders.map((one) => `${one}a.jpg`)) {
      await old.send(new sdk.PutObjectCommand({ Bucket, Key, Body: Key, Tagging: "a=1" }));
    }
  }
  old.destroy();
  await Deno.writeFile(join(folder, "large"), large);
  await mc("cp --checksum SHA256 large old/docs/large");
  await mc("cp secret old/app-one/open/a");
  await mc("legalhold set old/safe/a.jpg");
  for (const [name, Statement] of Object.entries(policies)) {
    const document = JSON.stringify({ Version: "2012-10-17", Statement });
    await Deno.writeTextFile(join(folder, "policy"), document);
    if (Statement.length > 0) await mc(`admin policy create old ${name} policy`);
    await mc(`admin user add old ${name} ${secret}`);
    await mc(`admin policy attach old ${name} --user ${name}`);
  }
  await mc("admin cluster iam export old");
}

/** Drops every fourth request, answers every seventh with 503, and cuts long answers. */
async function badLine(endpoint: string): Promise<AsyncDisposable & { readonly url: string }> {
  let requests = 0;
  const server = createServer((near) => {
    const far = connect(Number(new URL(endpoint).port), "127.0.0.1");
    for (const end of [near, far]) {
      for (const event of ["error", "close"]) end.on(event, () => [near.destroy(), far.destroy()]);
    }
    near.on("data", (request) => {
      if (++requests % 4 === 0) near.destroy();
      else if (requests % 7 === 0) {
        near.write("HTTP/1.1 503 Slow Down\r\ncontent-length: 0\r\n\r\n");
      } else far.write(request);
    });
    far.on("data", (bytes) => far.bytesRead > 3 * 2 ** 20 ? near.end() : near.write(bytes));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

/** What a key is allowed, as one line for each request. */
async function answersOf(endpoint: string, id: string): Promise<string[]> {
  const s3 = sdkClient({ endpoint, id, secret });
  const lines: string[] = [];
  const note = async (what: string, asked: Promise<unknown>) => {
    const status = await asked.then(() => "ok", (error) => error.$metadata.httpStatusCode);
    lines.push(`${id}: ${what}: ${status}`);
  };
  for (const Bucket of buckets) {
    for (const Prefix of folders) {
      const [old, fresh] = ["a.jpg", id].map((name) => ({ Bucket, Key: Prefix + name }));
      assert.ok(old && fresh);
      const at = `${Bucket}/${Prefix}`;
      const get = s3.send(new sdk.GetObjectCommand(old));
      await note(`get ${at}`, get.then(({ Body }) => Body?.transformToString()));
      await note(`list ${at}`, s3.send(new sdk.ListObjectsV2Command({ Bucket, Prefix })));
      for (const what of ["create", "replace"]) {
        await note(`${what} ${at}`, s3.send(new sdk.PutObjectCommand({ ...fresh, Body: what })));
      }
      await note(`delete ${at}`, s3.send(new sdk.DeleteObjectCommand(fresh)));
    }
    const VersioningConfiguration = { Status: "Enabled" } as const;
    const change = new sdk.PutBucketVersioningCommand({ Bucket, VersioningConfiguration });
    await note(`change ${Bucket}`, s3.send(change));
  }
  s3.destroy();
  return lines;
}

Deno.test({
  ...needing(["minio", "mc"], "old keys get the same answers after a move over a bad line"),
  fn: () =>
    withMinio(async (move) => {
      const { node, endpoint, mc } = move;
      await fill(move);
      await using line = await badLine(endpoint);
      const words = ["import", "--id", root.id, "--secret-file", "secret", line.url];
      const losses = async (...more: string[]) =>
        (await skyring(node, ...words, ...more)).text.match(/not imported: .*/g)?.join("\n");
      const announced = await losses("--dry-run");
      assert.match(announced ?? "", /^not imported: quota of logs: .* --quota 1073741824$/);
      assert.equal(await losses(), announced);
      await skyring(node, "bucket", "logs", "--quota", "1GiB");
      await mc("retention set compliance 9d old/safe/up/a.jpg");
      await mc("tag set old/logs/a.jpg late=yes");
      const last = await skyring(node, ...words);
      assert.equal(last.code, 0, last.text);

      for (const ask of ["retention info", "legalhold info", "tag list"]) {
        for (const name of ["safe/a.jpg", "safe/up/a.jpg"]) {
          const [here, there] = [await mc(`${ask} root/${name}`), await mc(`${ask} old/${name}`)];
          const facts = (text: string) => text.match(/COMPLIANCE.*|\bON\b|a +: 1/g);
          assert.deepEqual(facts(here), facts(there), `${ask} ${name}`);
        }
      }
      assert.match(await mc("tag list root/logs/a.jpg"), /late +: yes/);
      await mc("cp root/docs/large back");
      assert.deepEqual(await Deno.readFile(join(move.folder, "back")), new Uint8Array(large));
      assert.equal((await fetch(`${node.url}/app-one/open/a`, { method: "HEAD" })).status, 200);

      const { code, text } = await skyring(node, "access", "--import", "old-iam-info.zip");
      const named = new Set(text.match(/(?<=(different permissions|not imported): )\w+/g));
      assert.deepEqual([code, [...named].sort()], [1, ["denied", "pictures"]], text);
      for (const id of Object.keys(policies).filter((one) => !named.has(one))) {
        // Above its prefix a key gets a list of its own names here, where MinIO refuses.
        const before = (await answersOf(endpoint, id))
          .map((line) => line.replace("home: list docs/: 403", "home: list docs/: ok"));
        assert.deepEqual(await answersOf(node.url, id), before);
      }
      const home = sdkClient({ endpoint: node.url, id: "home", secret });
      const { Contents } = await home.send(new sdk.ListObjectsV2Command({ Bucket: "docs" }));
      assert.deepEqual(Contents?.map(({ Key }) => Key), ["home/a.jpg", "home/writeonly"]);
      home.destroy();
    }),
});
