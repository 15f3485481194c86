// Moves in from a real MinIO, as docs/coming-from.md says, and uses the old keys and URLs.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import {
  GetObjectCommand,
  GetObjectTaggingCommand,
  ListObjectVersionsCommand,
  PutObjectCommand,
  type S3Client,
} from "../packages/aws_s3.ts";
import { bytesOf } from "../e2e/content.ts";
import { skyring } from "../e2e/disaster_steps.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { needing } from "../gate/needs.ts";
import { send } from "../http/s3_server.ts";
import { app, type Mc, root, withMinio } from "./minio_server.ts";

/** All that clients can learn of the versions in a bucket. */
async function contentsOf(s3: S3Client, Bucket: string): Promise<unknown> {
  const { Versions = [], DeleteMarkers = [] } = await s3.send(
    new ListObjectVersionsCommand({ Bucket }),
  );
  const found: unknown[] = DeleteMarkers.map((
    one,
  ) => [one.Key, one.VersionId, one.IsLatest, one.LastModified]);
  for (const { Key, VersionId, IsLatest, LastModified, ETag } of Versions) {
    const got = await s3.send(
      new GetObjectCommand({ Bucket, Key, VersionId, ChecksumMode: "ENABLED" }),
    );
    const { TagSet } = await s3.send(new GetObjectTaggingCommand({ Bucket, Key, VersionId }));
    const bytes = Buffer.from(await got.Body?.transformToByteArray() ?? []).toString("base64");
    found.push([Key, VersionId, IsLatest, LastModified, ETag, TagSet, bytes, got.ContentType]);
    found.push([
      got.Metadata,
      got.ContentEncoding,
      got.ChecksumCRC32,
      got.ObjectLockMode,
      got.ObjectLockRetainUntilDate,
    ]);
  }
  return found;
}

/** Fills MinIO, and exports its keys. @returns a presigned URL */
async function fill(
  old: S3Client,
  { mc, folder }: { readonly mc: Mc; readonly folder: string },
): Promise<string> {
  const put = (Bucket: string, Key: string, more: object) =>
    old.send(new PutObjectCommand({ Bucket, Key, Body: `${Key} ${Math.random()}`, ...more }));
  await mc("mb old/media old/plain");
  await mc("mb --with-lock old/safe");
  await put("media", "cat.txt", {});
  await mc("version enable old/media");
  await mc("anonymous set download old/media");
  await mc("ilm rule add --expire-days 400 old/plain");
  await mc("retention set --default governance 2d old/safe");
  await put("media", "cat.txt", { Tagging: "kind=cat%20food", Metadata: { by: "ann" } });
  await put("media", "cat.txt", { Body: "purr", ContentType: "text/x-cat" });
  await put("media", "ä b+c (1).gz", { Body: gzipSync("packed"), ContentEncoding: "gzip" });
  await put("media", "gone", {});
  await mc("rm old/media/gone");
  await put("plain", "empty", { Body: "" });
  await put("safe", "books", {});
  await Deno.writeFile(join(folder, "parts"), bytesOf(1, 17 * 2 ** 20));
  await mc("cp parts old/plain/parts");
  await put("plain", "folder/", { Body: "" });
  for (let at = 0; at < 25; at++) await put("safe", "busy", {});
  await mc("legalhold set old/safe/busy");
  const shared = /^Share: (\S+)/m.exec(await mc("share download old/safe/books"))?.[1] ?? "";
  await mc(`admin user add old ${app.id} ${app.secret}`);
  await mc(`admin policy attach old readwrite --user ${app.id}`);
  await mc(
    `admin user svcacct add old ${app.id} --access-key old-job --secret-key old-job-secret`,
  );
  await mc("admin cluster iam export old");
  return shared;
}

/** The verbs of mc for versions and locks, on what has moved in. */
async function useVersions(mc: Mc): Promise<void> {
  await mc("mb root/fresh");
  await mc("version enable root/fresh");
  await mc("version suspend root/fresh");
  assert.match(await mc("version info root/fresh"), /suspended/);
  await mc("retention set --default compliance 1d root/safe");
  assert.match(await mc("retention info --default root/safe"), /COMPLIANCE/);
  await mc("retention set governance 3d new/safe/books");
  await assert.rejects(mc("rm --versions --force new/safe/books"), /locked until/);
  await mc("retention clear root/safe/books");
  await mc("rm --versions --force new/safe/books");
  await mc("undo new/media/gone");
  assert.match(await mc("cat new/media/gone"), /^gone /);
  await mc("rb --force root/media");
}

Deno.test({
  ...needing(["minio", "mc"], "buckets move in from MinIO with versions, tags, locks and keys"),
  fn: () =>
    withMinio(async ({ node, endpoint, folder, mc }) => {
      const old = sdkClient({ endpoint, ...root });
      const shared = await fill(old, { mc, folder });

      const run = async (...words: string[]) => {
        const { code, text } = await skyring(node, ...words);
        assert.equal(code, 0, text);
        return text;
      };
      const line = ["import", "--id", root.id, "--secret-file", "secret", endpoint];
      assert.match(await run(...line), /media: imported 6 versions/);
      await old.send(new PutObjectCommand({ Bucket: "plain", Key: "late", Body: "late" }));
      assert.match(await run(...line), /media: imported 0 versions[^]*plain: imported 1 version/);
      assert.match(await run("access", "--import", "old-iam-info.zip"), /old-job +admin/);

      const moved = sdkClient({ endpoint: node.url, ...app });
      for (const bucket of ["media", "plain", "safe"]) {
        assert.deepEqual(await contentsOf(moved, bucket), await contentsOf(old, bucket));
      }
      assert.equal(await (await fetch(`${node.url}/media/cat.txt`)).text(), "purr");
      assert.match(await mc("version info new/media"), /enabled/);
      assert.match(await mc("retention info new/safe/books"), /GOVERNANCE/);
      assert.match(await mc("ilm rule ls new/plain"), /400/);
      assert.match(await mc("legalhold info new/safe/busy"), /ON/);
      // The pool takes over the old address, for which the URL was signed.
      const headers = { host: new URL(endpoint).host };
      assert.match((await send(shared.replace(endpoint, node.url), { headers })).text, /^books /);

      await useVersions(mc);
      for (const client of [old, moved]) client.destroy();
    }),
});
