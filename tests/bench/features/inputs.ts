// The files that the rows of `bench features` work on. A seed determines their names and content.

import assert from "node:assert/strict";
import { createCipheriv, hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, utimesSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { MiB } from "../../../shared/base/limits.ts";
import { succeed } from "../../release/releases.ts";

export interface Sizes {
  /** The number of small files, and of keys. */
  readonly files: number;
  /** The size of the large file. */
  readonly mib: number;
}

/** A folder of input files. `names` are their paths in it. */
export interface Input {
  readonly path: string;
  readonly names: readonly string[];
  read(name: string): Uint8Array<ArrayBuffer>;
}

const words = "summer lake invoice draft notes scan report garden school trip budget".split(" ");
const filesPerFolder = 25;
const smallBytesMedian = 6_000;
const smallBytesMax = 900_000;
/** With the default size, they have 1 GiB together. */
const warmFiles = 4;
const filesPerPhoto = 375;
const photo = { width: 4_000, height: 3_008, scale: 16 };
/** Some programs read a recently changed file twice, so the files are dated in the past. */
const modifiedSeconds = 1.7e9;

/** Writes each input when a row first asks for it. */
export class Inputs {
  readonly #folder: string;
  readonly #seed: number;
  readonly sizes: Sizes;

  constructor(folder: string, { seed, sizes }: { seed: number; sizes: Sizes }) {
    this.#folder = folder;
    this.#seed = seed;
    this.sizes = sizes;
  }

  /** Files with a log-normal size, in two levels of folders. */
  small(): Promise<Input> {
    return this.#made("small", (path) => {
      const bytes = this.noise("small");
      const random = () => (bytes(4).readUInt32LE() + 0.5) / 2 ** 32;
      const pick = (items: readonly string[]) => items[Math.floor(random() * items.length)];
      const length = Math.ceil(this.sizes.files / filesPerFolder);
      const folders = Array.from({ length }, (_, at) => `${pick(words)}/${pick(words)}-${at}`);
      for (let at = 0; at < this.sizes.files; at++) {
        // Source: Box and Muller, "A Note on the Generation of Random Normal Deviates", 1958
        const normal = Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random());
        const size = Math.min(Math.ceil(smallBytesMedian * Math.exp(1.2 * normal)), smallBytesMax);
        write(join(path, `${pick(folders)}/${pick(words)}-${at}.dat`), bytes(size));
      }
    });
  }

  large(): Promise<Input> {
    const content = () => this.noise("large")(this.sizes.mib * MiB);
    return this.#made("large", (path) => write(join(path, "film.bin"), content()));
  }

  /** More files of the large one's size, for servers that have already transferred that one. */
  warm(): Promise<Input> {
    return this.#made("warm", (path) => {
      const bytes = this.noise("warm");
      for (let at = 0; at < warmFiles; at++) {
        write(join(path, `film-${at}.bin`), bytes(this.sizes.mib * MiB));
      }
    });
  }

  /** JPEG files of 12 megapixels. Smooth colours with noise compress as a camera's photos do. */
  photos(): Promise<Input> {
    return this.#made("photos", async (path) => {
      const vips = (line: string) => succeed("vips", line.split(" "), { cwd: this.#folder });
      const { width, height, scale } = photo;
      const [columns, rows, bytes] = [width / scale, height / scale, this.noise("photos")];
      await vips(`gaussnoise noise.v ${width} ${height} --mean 0 --sigma 6 --seed ${this.#seed}`);
      mkdirSync(path);
      for (let at = 0; at <= Math.ceil(this.sizes.files / filesPerPhoto); at++) {
        const pixels = [Buffer.from(`P6\n${columns} ${rows}\n255\n`), bytes(columns * rows * 3)];
        write(join(this.#folder, "colours.ppm"), Buffer.concat(pixels));
        await vips(`resize colours.ppm smooth.v ${scale}`);
        await vips(`add smooth.v noise.v photos/${at}.jpg[Q=88]`);
      }
    });
  }

  /** A source of incompressible bytes, which differs for each `purpose`. */
  noise(purpose: string): (bytes: number) => Buffer {
    const key = hash("sha256", `${this.#seed} ${purpose}`, "buffer");
    const cipher = createCipheriv("aes-256-ctr", key, new Uint8Array(16));
    return (bytes) => cipher.update(new Uint8Array(bytes));
  }

  async #made(kind: string, make: (path: string) => Promise<void> | void): Promise<Input> {
    const path = join(this.#folder, kind);
    mkdirSync(this.#folder, { recursive: true });
    if (!existsSync(path)) await make(path);
    return { path, names: namesIn(path), read: (name) => Deno.readFileSync(join(path, name)) };
  }
}

/** The sorted paths of the files in a folder, without the hidden state of sync programs. */
export function namesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)))
    .filter((name) => !/(^|\/)\./.test(name))
    .sort();
}

/** @throws unless each of `folders` has exactly the files of `input` */
export function assertCopies(input: Input, folders: readonly string[]): void {
  for (const folder of folders) {
    assert.deepEqual(namesIn(folder), input.names, `the files in ${folder}`);
    for (const name of input.names) assertContent(input, name, readFileSync(join(folder, name)));
  }
}

/** @throws unless `found` is the content of that input file */
export function assertContent(input: Input, name: string, found: Uint8Array): void {
  assert.equal(Buffer.compare(found, input.read(name)), 0, `the content of ${name}`);
}

function write(path: string, content: Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true });
  Deno.writeFileSync(path, content);
  utimesSync(path, modifiedSeconds, modifiedSeconds);
}
