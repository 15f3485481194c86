// A binding to libjpeg-turbo, compiled to WebAssembly. It scales a picture while it decodes it,
// which the package's own script does not offer. No import of the module can do anything but fail.
// Source: libjpeg-turbo's turbojpeg.h; the WebAssembly specification, 5.5.8 (memory section)

import binary from "libjpeg-turbo" with { type: "bytes" };
import { joined } from "../../../../shared/base/bytes.ts";
import type { Pixels } from "../../../../shared/files/thumbnails/resampling.ts";
import type { Size } from "../../../../shared/files/thumbnails/tile_scaling.ts";

/** TJPF_RGBA and TJPF_CMYK. */
const pixelFormats = { rgba: 7, cmyk: 11 } as const;
const pageBytes = 65_536;
/** The memory section of @cwasm/jpeg-turbo@0.1.3: one memory of two pages, without a maximum. */
const memorySection = { start: 665, hex: "0503010002" } as const;
/** The library's constructor asks for the environment, and errors jump back to a setjmp(). */
const ignoredImports: ReadonlySet<string> = new Set(["environ_sizes_get", "setjmp"]);

type Call = (...parameters: number[]) => number;
type Library =
  & Readonly<Record<"malloc" | "tjInitDecompress" | "tjDecompress2", Call>>
  & { readonly memory: WebAssembly.Memory };

const compiled = new Map<number, WebAssembly.Module>();

/**
 * Decodes a file in a new instance of the library, so that a malformed file can neither read nor
 * corrupt another picture. `to` is a whole number of eighths of its size, rounded up. The missing
 * part of a truncated file is grey.
 * @throws if the file is damaged, or needs more than `memoryBytesMax`
 */
export function decompress(
  bytes: Uint8Array,
  { to, format, memoryBytesMax }: {
    readonly to: Size;
    readonly format: keyof typeof pixelFormats;
    readonly memoryBytesMax: number;
  },
): Pixels {
  const library = instantiate(memoryBytesMax);
  const { width, height } = to;
  const input = library.malloc(bytes.length);
  const output = library.malloc(4 * width * height);
  const handle = library.tjInitDecompress();
  if (input === 0 || output === 0 || handle === 0) {
    throw new RangeError(`Cannot decode the picture: it needs more than ${memoryBytesMax} bytes`);
  }
  new Uint8Array(library.memory.buffer).set(bytes, input);
  const target = [output, width, 4 * width, height, pixelFormats[format]];
  const status = library.tjDecompress2(handle, input, bytes.length, ...target, 0);
  const data = new Uint8ClampedArray(library.memory.buffer, output, 4 * width * height);
  // The status is the same after a mere warning, but then the pixels have been written.
  if (status !== 0 && data.every((byte) => byte === 0)) {
    throw new Error("Cannot decode the picture: libjpeg has returned no pixels");
  }
  return { width, height, data };
}

function instantiate(memoryBytesMax: number): Library {
  const pagesMax = Math.floor(memoryBytesMax / pageBytes);
  const module = compiled.get(pagesMax) ?? new WebAssembly.Module(withMemoryLimit(pagesMax));
  compiled.set(pagesMax, module);
  const imports: WebAssembly.Imports = {};
  for (const { module: group, name } of WebAssembly.Module.imports(module)) {
    (imports[group] ??= {})[name] = (): number => {
      if (ignoredImports.has(name)) return 0;
      throw new Error(`Cannot decode the picture: libjpeg has called ${name}`);
    };
  }
  return new WebAssembly.Instance(module, imports).exports as unknown as Library;
}

/** The module grows its memory without an import, so only its own declaration can limit that. */
function withMemoryLimit(pagesMax: number): Uint8Array<ArrayBuffer> {
  const { start, hex } = memorySection;
  const end = start + hex.length / 2;
  if (binary.subarray(start, end).toHex() !== hex) {
    throw new Error("Cannot limit the memory of libjpeg: its memory section has changed");
  }
  const maximum = [0x80 | pagesMax & 0x7f, 0x80 | pagesMax >> 7 & 0x7f, pagesMax >> 14];
  const section = Uint8Array.from([...Uint8Array.fromHex("0506010102"), ...maximum]);
  return joined([binary.subarray(0, start), section, binary.subarray(end)]);
}
