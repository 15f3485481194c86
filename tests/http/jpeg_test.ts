// JPEG thumbnails and previews, with the real decoder.

import assert from "node:assert/strict";
import { decodeJpeg } from "../../server/engine/files/thumbnails/jpeg_picture.ts";
import { decompress } from "../../server/engine/files/thumbnails/libjpeg.ts";
import { MiB } from "../../shared/base/limits.ts";
import { readPictureHeader } from "../../shared/files/thumbnails/picture_header.ts";
import { reducedJpeg } from "../../shared/files/thumbnails/reduced_jpeg.ts";
import { type Pixels, resample } from "../../shared/files/thumbnails/resampling.ts";
import { needing } from "../gate/needs.ts";
import { fc } from "../property.ts";
import { looksOfPixels, mediaSample, oriented, pictureOf } from "./pictures.ts";

function decode(bytes: Uint8Array, { shortSide = 320, decodedBytes = 48 * MiB } = {}): Pixels {
  const header = readPictureHeader(bytes);
  assert.ok(header?.jpeg);
  return decodeJpeg({ ...header, ...header.jpeg }, { shortSide, decodedBytes });
}

/** A copy whose header claims another size. The rest of the picture is then missing. */
function claiming(jpeg: Uint8Array, width: number, height: number): Uint8Array {
  const copy = jpeg.slice();
  const at = copy.findIndex((byte, at) => byte === 0xff && [0xc0, 0xc2].includes(copy[at + 1]));
  copy.set([height >> 8, height, width >> 8, width], at + 5);
  return copy;
}

async function filtered(program: string, args: string[], input: Uint8Array): Promise<Uint8Array> {
  const child = new Deno.Command(program, { args, stdin: "piped", stdout: "piped" }).spawn();
  const [{ stdout }] = await Promise.all([
    child.output(),
    ReadableStream.from([input]).pipeTo(child.stdin),
  ]);
  return stdout;
}

Deno.test("decodeJpeg() gives an upright picture at each scale, for each kind", async () => {
  for (const jpeg of [await pictureOf(), mediaSample("progressive.jpg"), mediaSample("cmyk.jpg")]) {
    for (let shortSide = 8; shortSide <= 64; shortSide += 8) {
      const long = 1.5 * shortSide;
      assert.equal(looksOfPixels(decode(jpeg, { shortSide })), `${long}x${shortSide} rgbw`);
      const turned = decode(oriented(jpeg, 6), { shortSide });
      assert.equal(looksOfPixels(turned), `${shortSide}x${long} brwg`);
    }
  }
});

Deno.test("decodeJpeg() shows the first part of a truncated file", async () => {
  const jpeg = await pictureOf({ width: 640, height: 480 });
  assert.equal(looksOfPixels(decode(jpeg.slice(0, 0.6 * jpeg.length))), "427x320 rg");
});

Deno.test("decodeJpeg() shows a progressive file without its last scan", () => {
  const jpeg = mediaSample("progressive.jpg");
  const last = jpeg.findLastIndex((byte, at) => byte === 0xff && jpeg[at + 1] === 0xda);
  for (const length of [last, jpeg.length - 3]) {
    assert.equal(looksOfPixels(decode(jpeg.slice(0, length))), "96x64 rgbw");
    assert.equal(looksOfPixels(decode(jpeg.slice(0, length), { shortSide: 8 })), "12x8 rgbw");
  }
});

Deno.test("decodeJpeg() stays within the limits of a machine with 512 MiB", async () => {
  const [baseline, progressive] = [await pictureOf(), mediaSample("progressive.jpg")];
  for (const jpeg of [baseline, progressive]) {
    assert.equal(decode(claiming(jpeg, 9_200, 6_900)).height, 320);
    assert.throws(() => decode(claiming(jpeg, 9_600, 7_200)), /too large/);
  }
  const photo = claiming(baseline, 4_000, 3_000);
  assert.equal(decode(photo, { shortSide: 1_280 }).height, 1_280);
  assert.throws(() => decode(photo, { shortSide: 1_920 }), /too large/);
  const huge = claiming(progressive, 9_200, 6_900);
  assert.throws(() => decode(huge, { shortSide: 1_280 }), /libjpeg has called longjmp/);
});

Deno.test("the JPEG decoder has its own limited memory for each picture, and no working import", () => {
  const { Instance } = WebAssembly;
  const created: { imports: WebAssembly.Imports; memory: WebAssembly.Memory }[] = [];
  using cleanup = new DisposableStack();
  cleanup.defer(() => Reflect.set(WebAssembly, "Instance", Instance));
  Reflect.set(
    WebAssembly,
    "Instance",
    class extends Instance {
      constructor(module: WebAssembly.Module, imports: WebAssembly.Imports) {
        super(module, imports);
        created.push({ imports, memory: this.exports.memory as WebAssembly.Memory });
      }
    },
  );
  const options = { to: { width: 96, height: 64 }, format: "cmyk", memoryBytesMax: MiB } as const;
  for (const _ of [1, 2]) decompress(mediaSample("cmyk.jpg"), options);
  assert.throws(() => decompress(new Uint8Array(MiB), options), /needs more than/);
  const [{ imports, memory }, second] = created;
  assert.notEqual(memory, second.memory);
  memory.grow((MiB - memory.buffer.byteLength) / 65_536);
  assert.throws(() => memory.grow(1), RangeError);
  for (const [name, call] of Object.values(imports).flatMap(Object.entries)) {
    if (["setjmp", "environ_sizes_get"].includes(name)) assert.equal(call(1, 1), 0);
    else assert.throws(call, /libjpeg has called/);
  }
});

Deno.test("resample() keeps a gradient, and averages a pattern that is too fine", () => {
  const grey = (width: number, valueAt: (x: number) => number): Pixels => ({
    width,
    height: 1,
    data: new Uint8ClampedArray(4 * width).map((_, at) => valueAt(at >> 2)),
  });
  const scaled = (source: Pixels, width: number) =>
    resample(source, { to: { width, height: 1 }, orientation: 1 });
  assert.deepEqual(scaled(grey(60, (x) => 4 * x), 40), grey(40, (x) => 6 * x + 1));
  assert.deepEqual(scaled(grey(80, (x) => x % 8 === 0 ? 240 : 0), 10), grey(10, () => 30));
});

Deno.test({
  ...needing(["cjpeg"], "both decoders give what libjpeg gives at an eighth, for each kind"),
  fn: async () => {
    const [width, height] = [336, 208];
    const pixels = new Uint8Array(width * height * 3).map((_, at) =>
      40 + at / 3 % width * (at % 3) / 6 + at / width / 12 + (at * at * 7_919 % 41)
    );
    const picture = Uint8Array.from([
      ...new TextEncoder().encode(`P6 ${width} ${height} 255\n`),
      ...pixels,
    ]);
    const kinds = [
      "-sample 1x1",
      "-sample 2x2",
      "-sample 2x1 -restart 3B",
      "-sample 1x2 -quality 100",
      "-grayscale",
      "-rgb",
      "-optimize -quality 30",
    ];
    for (const kind of kinds.flatMap((kind) => [kind, `${kind} -progressive`])) {
      const jpeg = await filtered("cjpeg", kind.split(" "), picture);
      const wanted = (await filtered("djpeg", ["-scale", "1/8", "-rgb"], jpeg)).slice(-42 * 26 * 3);
      assert.equal(reducedJpeg(jpeg) !== undefined, /(?<!rgb) -progressive/.test(kind), kind);
      const made = decode(jpeg, { shortSide: 26 });
      assert.deepEqual([made.width, made.height], [42, 26], kind);
      const colours = made.data.filter((_, at) => at % 4 < 3);
      // libjpeg keeps more detail of colours that are stored at half the size.
      const off = Math.max(...wanted.map((value, at) => Math.abs(value - colours[at])));
      assert.ok(off <= (/1x1|gray|rgb/.test(kind) ? 2 : 12), `${kind}: off by ${off}`);
    }
  },
});

Deno.test("reducedJpeg() ends without an error, whatever is damaged", () => {
  const jpeg = oriented(mediaSample("progressive.jpg"), 6);
  const damage = fc.array(fc.tuple(fc.nat(jpeg.length - 1), fc.nat(255)), { maxLength: 6 });
  fc.assert(
    fc.property(damage, fc.nat(2 * jpeg.length), (changes, length) => {
      const bytes = jpeg.slice(0, length);
      for (const [at, value] of changes) bytes[at] = value;
      const header = readPictureHeader(bytes);
      const made = header && header.width * header.height < 1e6 ? reducedJpeg(bytes) : undefined;
      return made === undefined || made.data.length === made.width * made.height * 4;
    }),
    { numRuns: 1_000 },
  );
});
