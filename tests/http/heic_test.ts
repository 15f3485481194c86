// HEIC thumbnails and screen-sized previews, with the real decoder.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { decodeHeic } from "../../server/engine/files/thumbnails/heic_picture.ts";
import { openHeif } from "../../server/engine/files/thumbnails/libheif.ts";
import { Thumbnails } from "../../server/engine/files/thumbnails/thumbnails.ts";
import { MiB } from "../../shared/base/limits.ts";
import { thumbnailWidth } from "../../shared/files/thumbnails/thumbnail_rules.ts";
import { looksOf, mediaSample, oriented, pictureOf } from "./pictures.ts";
import { withRealFixture } from "./real_fixture.ts";

Deno.test("HEIC and JPEG photos have a thumbnail, and a preview for each screen", async () => {
  const folder = await Deno.makeTempDir();
  await using cleanup = new AsyncDisposableStack();
  const thumbnails = new Thumbnails(folder);
  cleanup.defer(() => thumbnails.stop().then(() => Deno.remove(folder, { recursive: true })));
  await withRealFixture(async ({ ask, send, askAsStranger }) => {
    const path = "/api/files/a.HEIC";
    const put = (body: Uint8Array) => ask(path, { method: "PUT", body });
    const view = async (query: string) => {
      const response = await ask(`${path}?view=${query}`);
      return response.ok ? await looksOf(await response.bytes()) : response.status;
    };
    for (const length of [12, 300, 800]) {
      await put(mediaSample("tiled.heic").slice(0, length));
      assert.equal(await view("thumbnail"), 404);
    }
    await put(mediaSample("with_thumbnail.heic"));
    assert.equal(await view("thumbnail"), "320x240 rgbw", "the embedded thumbnail");
    assert.equal(await view("preview"), "640x480 rgbw");
    assert.match((await send("GET /ui/file?name=a.HEIC")).text, /<img src="[^"]*view=preview"/);
    await put(oriented(await pictureOf({ width: 1_600, height: 1_600 }), 6));
    assert.equal(await view("preview&screen=1170"), "1280x1280 brwg");
    assert.equal(await view("preview&screen=2160"), "1600x1600 brwg");
    assert.equal(await view("thumbnail"), "320x320 brwg");
    assert.match((await send(`GET ${path}?view=preview&screen=big`)).text, /bad_setting/);
    assert.equal((await askAsStranger(`${path}?view=preview`)).status, 401);
  }, { thumbnails });
});

Deno.test("decodeHeic() fills the whole picture with its tiles, in any orientation", async () => {
  const orientations = {
    "irot\x00": "rgbw",
    "irot\x01": "gwrb",
    "irot\x02": "wbgr",
    "irot\x03": "brwg",
    "imir\x00": "bwrg",
    "imir\x01": "grwb",
  };
  const names = { "1001": "r", "0101": "g", "0011": "b", "1111": "w" };
  for (const [box, expected] of Object.entries(orientations)) {
    const file = Buffer.from(mediaSample("tiled.heic"));
    file.write(box, file.indexOf("irot"));
    const { pixels } = await decodeHeic(file, { shortSide: 300, decodedBytes: 24 * MiB });
    const { width, height, data } = pixels;
    const colourOf = (index: number) =>
      names[data.slice(4 * index, 4 * index + 4).map((value) => value >> 7).join("")];
    const corners = [0, width - 1, width * (height - 1), width * height - 1];
    assert.equal(corners.map(colourOf).join(""), expected, box);
    // The red tiles cover 1,024 by 768 pixels of the original, and none of the padding.
    const red = new Uint32Array(data.buffer).filter((pixel) => (pixel & 0x808080) === 0x80).length;
    assert.ok(Math.abs(red / (1_024 * 768 / 25) - 1) < 0.015, `${box}: ${red} red pixels`);
  }
});

Deno.test("HEIC photos and previews stay within the memory budget", async () => {
  await assert.rejects(openHeif(new Uint8Array(25 * MiB), 24 * MiB), /Cannot allocate/);
  const smallMachine = { shortSide: 320, decodedBytes: 16 * MiB };
  await assert.rejects(decodeHeic(mediaSample("tiled.heic"), smallMachine), /too little memory/);
  const photo = { width: 4_032, height: 3_024, pixelBytes: 3 };
  assert.equal(thumbnailWidth(photo, { shortSide: 1_280, decodedBytes: 48 * MiB }), undefined);
  assert.equal(thumbnailWidth(photo, { shortSide: 1_280, decodedBytes: 96 * MiB }), 1_707);
});

Deno.test("the HEIC decoder can call nothing outside its own memory", async () => {
  const { Instance } = WebAssembly;
  const created: { imports: WebAssembly.Imports; instance: WebAssembly.Instance }[] = [];
  using cleanup = new DisposableStack();
  cleanup.defer(() => void (WebAssembly.Instance = Instance));
  WebAssembly.Instance = class extends Instance {
    constructor(module: WebAssembly.Module, imports: WebAssembly.Imports) {
      super(module, imports);
      created.push({ imports, instance: this });
    }
  };
  const file = await openHeif(mediaSample("with_thumbnail.heic"), 24 * MiB);
  const [{ imports, instance }] = created;
  const functions = Object.assign({}, ...Object.values(imports));
  const { I: copy, D: resize, p: write, ...others } = functions;
  assert.deepEqual([created.length, Object.keys(others).length], [1, 39]);
  for (const [name, call] of Object.entries<() => unknown>(others)) {
    assert.throws(call, new RegExp(`disabled import ${name}$`));
  }

  const memory = Object.values(instance.exports).find((one) => one instanceof WebAssembly.Memory);
  const before = Buffer.from(memory.buffer.slice(0));
  for (const outside of [before.length, 2 ** 31 - 1]) copy(outside, 1_024, 64);
  assert.equal(write(2, 1_024, 1, 2_048), 52, "nothing is printed");
  assert.deepEqual([resize(24 * MiB + 1), resize(-1), resize(0)], [0, 0, 1]);
  assert.ok(before.equals(new Uint8Array(memory.buffer)));
  assert.equal([...file.tiles(file.primary)][0].width, 640);
});
