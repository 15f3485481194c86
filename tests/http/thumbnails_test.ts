// Thumbnails through the API, made by the real thread from files of the real pool.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { crc32, deflateSync, inflateSync } from "node:zlib";
import { fc } from "../property.ts";
import { Thumbnails } from "../../server/engine/files/thumbnails/thumbnails.ts";
import { ThumbnailCache } from "../../server/engine/files/thumbnails/thumbnail_cache.ts";
import { asCid } from "../../shared/base/ids.ts";
import { readPictureHeader } from "../../shared/files/thumbnails/picture_header.ts";
import { thumbnailWidth, versionMarkOf } from "../../shared/files/thumbnails/thumbnail_rules.ts";
import { looksOf, mediaSample, oriented, pictureOf } from "./pictures.ts";
import { withRealFixture } from "./real_fixture.ts";
import { sampleOf } from "../repetitions.ts";

// Source: CIPA DC-008 (Exif), the tag Orientation
const upright = ["rgbw", "grwb", "wbgr", "bwrg", "rbgw", "brwg", "wgbr", "gwrb"];

async function withFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  await use(folder).finally(() => Deno.remove(folder, { recursive: true }));
}

Deno.test("a thumbnail is small and upright, and a file that has none gets 404", () =>
  withFolder(async (folder) => {
    const thumbnails = new Thumbnails(folder);
    await withRealFixture(async ({ ask, askAsStranger }) => {
      const path = "/api/files/a.jpg";
      const thumbnailOf = async (body: Uint8Array<ArrayBuffer>) => {
        await ask(path, { method: "PUT", body });
        const answer = await ask(`${path}?view=thumbnail`);
        return answer.ok ? await looksOf(await answer.bytes()) : answer.status;
      };
      const jpeg = await pictureOf();
      for (const [index, quarters] of upright.entries()) {
        const size = index < 4 ? "96x64" : "64x96";
        assert.equal(await thumbnailOf(oriented(jpeg, index + 1)), `${size} ${quarters}`);
      }
      const stray = Uint8Array.of(...jpeg.subarray(0, 20), 7, 0xff, 0, ...jpeg.subarray(20));
      assert.equal(await thumbnailOf(stray), "96x64 rgbw");
      const png = await pictureOf({ width: 600, height: 400, type: "image/png" });
      const huge = jpeg.slice();
      huge.fill(0x7f, ...[5, 9].map((by) => huge.indexOf(0xc0) - 1 + by));
      assert.equal(readPictureHeader(huge)?.width, 0x7f7f);
      for (const bad of [huge, png.slice(0, 60), jpeg.slice(0, 5), new Uint8Array(0)]) {
        assert.equal(await thumbnailOf(bad), 404);
      }
      assert.equal(await thumbnailOf(png), "480x320 rgbw");
      assert.equal((await askAsStranger(`${path}?view=thumbnail`)).status, 401);

      await thumbnails.stop(); // from here on, only the cache can answer
      const { cid } = await (await ask(`${path}?view=info`)).json();
      const kept = await ask(`${path}?view=thumbnail&v=${versionMarkOf(cid)}`);
      assert.match(kept.headers.get("cache-control") ?? "", /^private, .*immutable/);
      const older = await ask(`${path}?view=thumbnail&v=older`);
      assert.equal(older.headers.get("cache-control"), "private, no-cache");
      const headers = { "if-none-match": kept.headers.get("etag") ?? "" };
      assert.equal((await ask(`${path}?view=thumbnail`, { headers })).status, 304);
      await ask(path, { method: "DELETE" });
      assert.equal((await ask(`${path}?view=thumbnail`)).status, 404);
    }, { thumbnails }).finally(() => thumbnails.stop());
  }));

Deno.test("a small machine makes the thumbnails of large photos, but of no large PNG", () =>
  withFolder(async (folder) => {
    const size = { width: 3_840, height: 2_560 };
    const thumbnails = new Thumbnails(folder, 384 * 2 ** 20);
    const thumbnailOf = (name: string, bytes: Uint8Array) =>
      thumbnails.of({
        info: { cid: asCid(name), size: bytes.length },
        read: () => ReadableStream.from([bytes])[Symbol.asyncIterator](),
      });
    try {
      const jpeg = await pictureOf(size);
      for (const [index, quarters] of sampleOf([...upright.entries()], 3)) {
        const made = await thumbnailOf(`j${index}`, oriented(jpeg, index + 1));
        const looks = await looksOf(Uint8Array.from(made ?? []));
        assert.equal(looks, `${index < 4 ? "480x320" : "320x480"} ${quarters}`);
      }
      assert.equal(
        await thumbnailOf("p", await pictureOf({ ...size, type: "image/png" })),
        undefined,
      );
    } finally {
      await thumbnails.stop();
    }
  }));

Deno.test("a thumbnail keeps an RGB colour profile of a limited size", () =>
  withFolder(async (folder) => {
    const thumbnails = new Thumbnails(folder);
    let count = 0;
    const profileIn = async (...parts: Uint8Array[]) => {
      const bytes = Buffer.concat(parts);
      const made = Uint8Array.from(
        await thumbnails.of({
          info: { cid: asCid(`p${count++}`), size: bytes.length },
          read: () => ReadableStream.from([bytes])[Symbol.asyncIterator](),
        }) ?? [],
      );
      const header = readPictureHeader(made);
      assert.match(await looksOf(header.bytes), / rgbw$/);
      const { bytes: stored = [], isDeflated } = header.profile ?? {};
      return Buffer.from(isDeflated ? inflateSync(stored) : stored).toString("latin1");
    };
    const word = (value: number) => Buffer.from(value.toString(16).padStart(8, "0"), "hex");
    const [jpeg, png] = [await pictureOf(), await pictureOf({ type: "image/png" })];
    const ofJpeg = (profile: string) => {
      const head = Buffer.from(`ICC_PROFILE\0\x01\x01${profile}`);
      const length = word(head.length + 2).subarray(2);
      return profileIn(jpeg.subarray(0, 2), Buffer.of(0xff, 0xe2), length, head, jpeg.subarray(2));
    };
    const ofPng = (profile: string) => {
      const chunk = Buffer.concat([Buffer.from("iCCPa\0\0"), deflateSync(profile)]);
      const added = [word(chunk.length - 4), chunk, word(crc32(chunk))];
      return profileIn(png.subarray(0, 33), ...added, png.subarray(33));
    };
    const rgb = `${" ".repeat(16)}RGB and the rest`;
    try {
      assert.deepEqual([await ofJpeg(rgb), await ofPng(rgb)], [rgb, rgb]);
      assert.equal(await ofJpeg(rgb.replace("RGB ", "CMYK")), "");
      assert.equal(await ofPng(rgb + " ".repeat(1e6)), "");
      assert.match(await profileIn(mediaSample("p3.heic")), /^.{16}RGB XYZ .{12}acsp/s);
    } finally {
      await thumbnails.stop();
    }
  }));

Deno.test("the cache of thumbnails keeps to its size, also after a restart", () =>
  withFolder(async (folder) => {
    const bytes = new Uint8Array(10_000);
    const names = () => [...Deno.readDirSync(folder)].map(({ name }) => name).sort().join("");
    const cache = new ThumbnailCache(folder, 30_000);
    for (const name of "ab") await cache.set(asCid(name), bytes);
    assert.deepEqual(await cache.get(asCid("a")), bytes);
    await cache.set(asCid("c"), bytes);
    assert.equal(names(), "ac");
    await Deno.utime(`${folder}/a`, 1, 1);
    await new ThumbnailCache(folder, 30_000).set(asCid("d"), bytes);
    assert.equal(names(), "cd");
  }));

Deno.test("thumbnailWidth() takes the photos of phones, and nothing that needs more memory", () => {
  assert.equal(thumbnailWidth({ width: 8_160, height: 6_120, pixelBytes: 3 }), 427);
  assert.equal(thumbnailWidth({ width: 8_160, height: 6_120, pixelBytes: 9 }), undefined);
  assert.equal(thumbnailWidth({ width: 16_000, height: 2_000, pixelBytes: 3 }), 2_560);
  assert.equal(thumbnailWidth({ width: 1, height: 20_000, pixelBytes: 3 }), undefined);
});

Deno.test("readPictureHeader() ends without an error, whatever follows a signature", () => {
  const starts = ["ffd8ff", "89504e470d0a1a0a0000000d49484452", "474946383961", "424d"];
  starts.push(...["20", "4c", "58"].map((kind) => `524946460000000057454250565038${kind}`));
  fc.assert(
    fc.property(fc.constantFrom(...starts), fc.uint8Array({ size: "medium" }), (hex, rest) => {
      const header = readPictureHeader(Uint8Array.from([...Uint8Array.fromHex(hex), ...rest]));
      return header === undefined || (header.width > 0 && header.height > 0);
    }),
  );
});
