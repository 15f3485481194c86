// A binding to the C interface of libheif, compiled to WebAssembly. The library's JavaScript
// interface can neither read embedded thumbnails nor decode one tile at a time.
//
// The library is under the LGPL, so packages ship it as a separate file (package_main.ts).
// Source: libheif's heif_image_handle.h, heif_decoding.h and heif_tiling.h

import {
  type EmbeddedProfile,
  profileBytesMax,
} from "../../../../shared/files/thumbnails/picture_header.ts";
import type { Size, Tile } from "../../../../shared/files/thumbnails/tile_scaling.ts";
import { createSandbox, type Sandbox } from "./libheif_sandbox.ts";

/** heif_colorspace_RGB and heif_chroma_interleaved_RGBA. */
const rgba = [1, 11];
const interleavedChannel = 10;
/** Enough for the largest output parameter, heif_image_tiling. */
const outputBytes = 256;
const errorBytes = 12;
const thumbnailsMax = 8;

/** The C functions of the Emscripten module. */
interface Library {
  readonly [name: `_${string}`]: (...parameters: number[]) => number;
}

/** An image in the file. Its size and pixels are those after rotation and cropping. */
export interface HeifImage extends Size {
  readonly handle: number;
  readonly hasAlpha: boolean;
}

let compiled: WebAssembly.Module | undefined;

/**
 * Opens a file in a new instance of the library, so that a malformed file can neither read nor
 * corrupt another picture. The instance's memory never grows beyond `memoryBytesMax`.
 */
export async function openHeif(bytes: Uint8Array, memoryBytesMax: number): Promise<HeifFile> {
  const { default: createLibrary } = await import("libheif-js");
  let sandbox: Sandbox | undefined;
  const library: Library = createLibrary({
    instantiateWasm(
      this: { readonly wasmBinary: BufferSource },
      _emscriptenImports: WebAssembly.Imports,
      receive: (instance: WebAssembly.Instance) => WebAssembly.Exports,
    ): WebAssembly.Exports {
      compiled ??= new WebAssembly.Module(this.wasmBinary);
      sandbox = createSandbox(compiled, memoryBytesMax);
      return receive(sandbox.instance);
    },
  });
  if (sandbox === undefined) throw new Error("Cannot load libheif: it has bypassed its sandbox");
  sandbox.seal();
  return new HeifFile(bytes, { library, memory: sandbox.memory });
}

/** An open file. Every method throws if the file is damaged or needs too much memory. */
export class HeifFile {
  readonly primary: HeifImage;
  readonly #library: Library;
  readonly #memory: WebAssembly.Memory;
  /** The addresses at which C functions store their error and their output parameter. */
  readonly #error: number;
  readonly #output: number;

  constructor(
    bytes: Uint8Array,
    { library, memory }: { readonly library: Library; readonly memory: WebAssembly.Memory },
  ) {
    this.#library = library;
    this.#memory = memory;
    this.#error = this.#allocate(errorBytes);
    this.#output = this.#allocate(outputBytes);
    const start = this.#allocate(bytes.length);
    new Uint8Array(memory.buffer).set(bytes, start);
    const context = this.#call("heif_context_alloc");
    this.#check("heif_context_read_from_memory_without_copy", context, start, bytes.length, 0);
    this.#check("heif_context_get_primary_image_handle", context, this.#output);
    this.primary = this.#outputImage();
  }

  /** The embedded thumbnails of the primary image. */
  thumbnails(): HeifImage[] {
    const { handle } = this.primary;
    const count = this.#call(
      "heif_image_handle_get_list_of_thumbnail_IDs",
      handle,
      this.#output,
      thumbnailsMax,
    );
    // A corrupted decoder can return any number.
    const length = Math.min(count, thumbnailsMax);
    return Array.from({ length }, (_, index) => this.#outputWord(index)).map((id) => {
      this.#check("heif_image_handle_get_thumbnail", handle, id, this.#output);
      return this.#outputImage();
    });
  }

  /** The ICC profile of an image, unless it is too large for a thumbnail. */
  profileOf({ handle }: HeifImage): EmbeddedProfile | undefined {
    const length = this.#call("heif_image_handle_get_raw_color_profile_size", handle);
    if (length <= 0 || length > profileBytesMax) return undefined;
    const start = this.#allocate(length);
    this.#check("heif_image_handle_get_raw_color_profile", handle, start);
    return { bytes: new Uint8Array(this.#memory.buffer, start, length).slice() };
  }

  /** Decodes an image. Each tile's pixels are valid only until the next tile is requested. */
  *tiles({ handle, width, height, hasAlpha }: HeifImage): Generator<Tile> {
    this.#check("heif_image_handle_get_image_tiling", handle, 1, this.#output);
    const grid = {
      columns: this.#outputWord(1),
      rows: this.#outputWord(2),
      tileWidth: this.#outputWord(3),
      tileHeight: this.#outputWord(4),
      isPaddedAtTop: this.#outputWord(7) > 0,
      isPaddedAtLeft: this.#outputWord(8) > 0,
    };
    const isCropped = width * height !==
      this.#call("heif_image_handle_get_ispe_width", handle) *
        this.#call("heif_image_handle_get_ispe_height", handle);
    // An alpha channel is a separate image, whose tiles may differ.
    if (grid.columns * grid.rows === 1 || hasAlpha || isCropped) {
      this.#check("heif_decode_image", handle, this.#output, ...rgba, 0);
      return yield* this.#outputTile({ left: 0, top: 0 });
    }
    // Rotation moves the grid's padding to the top or left. libheif reports the side correctly,
    // but its offset is the used part of the padded tile, not the padding.
    const leftPadding = grid.isPaddedAtLeft ? grid.columns * grid.tileWidth - width : 0;
    const topPadding = grid.isPaddedAtTop ? grid.rows * grid.tileHeight - height : 0;
    for (let row = 0; row < grid.rows; row++) {
      for (let column = 0; column < grid.columns; column++) {
        this.#check(
          "heif_image_handle_decode_image_tile",
          handle,
          this.#output,
          ...rgba,
          0,
          column,
          row,
        );
        yield* this.#outputTile({
          left: column * grid.tileWidth - leftPadding,
          top: row * grid.tileHeight - topPadding,
        });
      }
    }
  }

  *#outputTile(position: Pick<Tile, "left" | "top">): Generator<Tile> {
    const image = this.#outputWord(0);
    const start = this.#call(
      "heif_image_get_plane_readonly",
      image,
      interleavedChannel,
      this.#output,
    );
    yield {
      ...position,
      width: this.#call("heif_image_get_width", image, interleavedChannel),
      height: this.#call("heif_image_get_height", image, interleavedChannel),
      rowBytes: this.#outputWord(0),
      data: new Uint8Array(this.#memory.buffer, start),
    };
    this.#call("heif_image_release", image);
  }

  #outputImage(): HeifImage {
    const handle = this.#outputWord(0);
    return {
      handle,
      width: this.#call("heif_image_handle_get_width", handle),
      height: this.#call("heif_image_handle_get_height", handle),
      hasAlpha: this.#call("heif_image_handle_has_alpha_channel", handle) !== 0,
    };
  }

  #outputWord(index: number): number {
    return this.#wordAt(this.#output + 4 * index);
  }

  #wordAt(address: number): number {
    return new DataView(this.#memory.buffer).getUint32(address, true);
  }

  #allocate(bytes: number): number {
    const address = this.#call("malloc", bytes);
    if (address === 0) throw new RangeError(`Cannot allocate ${bytes} bytes for libheif`);
    return address;
  }

  /** Calls a function that returns a heif_error, which WebAssembly passes as a first parameter. */
  #check(name: string, ...parameters: number[]): void {
    this.#call(name, this.#error, ...parameters);
    const code = this.#wordAt(this.#error);
    if (code !== 0) throw new Error(`Cannot decode the picture: ${name} failed with code ${code}`);
  }

  #call(name: string, ...parameters: number[]): number {
    const exported = this.#library[`_${name}`];
    if (exported === undefined) throw new Error(`Cannot find ${name} in libheif`);
    return exported(...parameters);
  }
}
