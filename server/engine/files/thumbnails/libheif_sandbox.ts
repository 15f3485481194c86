// Instantiates libheif's WebAssembly module without any of Emscripten's imports. The decoder has
// known heap overflows, and those imports would let a crafted picture create JavaScript objects and
// call their methods. The C interface needs only the three functions below, which touch nothing but
// the instance's own memory.

const pageBytes = 65_536;
/** WASI's ENOSYS. */
const notImplemented = 52;

/**
 * The minified names of the imports in libheif-js 1.23.7. Check them at each upgrade: a wrong name
 * makes decoding fail, but cannot expose anything.
 */
const importNames = { memcpy: "I", resizeHeap: "D", fdWrite: "p" } as const;

/** An instance of the library. */
export interface Sandbox {
  readonly instance: WebAssembly.Instance;
  readonly memory: WebAssembly.Memory;
  /** Makes every other import throw. Call it after the library's constructors have run. */
  seal(): void;
}

/** Creates an instance whose memory never grows beyond `memoryBytesMax`. */
export function createSandbox(module: WebAssembly.Module, memoryBytesMax: number): Sandbox {
  let isSealed = false;
  const provided: Readonly<Record<string, (...parameters: number[]) => number | void>> = {
    [importNames.memcpy]: (target, source, length) =>
      void new Uint8Array(memory.buffer).copyWithin(target, source, source + length),
    [importNames.resizeHeap]: (bytes) => Number(growTo(memory, bytes >>> 0, memoryBytesMax)),
    // The library prints warnings about files that it can still decode.
    [importNames.fdWrite]: () => notImplemented,
  };
  const disabled = (name: string) => (): number => {
    // The constructors register the JavaScript interface and read the environment. Both can fail.
    if (!isSealed) return notImplemented;
    throw new Error(`Cannot decode the picture: libheif called the disabled import ${name}`);
  };
  const imports: WebAssembly.Imports = {};
  for (const { module: group, name } of WebAssembly.Module.imports(module)) {
    (imports[group] ??= {})[name] = provided[name] ?? disabled(name);
  }
  const instance = new WebAssembly.Instance(module, imports);
  const memory = memoryOf(instance);
  return { instance, memory, seal: () => void (isSealed = true) };
}

/** @returns false if the limit forbids it, in which case the library's malloc() returns null */
function growTo(memory: WebAssembly.Memory, bytes: number, bytesMax: number): boolean {
  const pages = Math.ceil(bytes / pageBytes);
  if (pages * pageBytes > bytesMax) return false;
  memory.grow(Math.max(0, pages - memory.buffer.byteLength / pageBytes));
  return true;
}

function memoryOf({ exports }: WebAssembly.Instance): WebAssembly.Memory {
  const memory = Object.values(exports).find((one) => one instanceof WebAssembly.Memory);
  if (memory === undefined) throw new Error("Cannot find the memory of libheif");
  return memory;
}
