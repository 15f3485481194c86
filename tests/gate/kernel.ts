// Compiles mix.wat into the text of a TypeScript module. The module is committed, so that a node
// needs no compiler, and a test compares it with its source.

import { Buffer } from "node:buffer";
import wabt from "../packages/wabt.ts";

/** Where the compiled kernel lies. */
export const kernelModuleUrl = new URL(
  "../../server/engine/blocks/shards/mix_wasm.ts",
  import.meta.url,
);

/** The text that mix_wasm.ts must have. */
export async function kernelModule(): Promise<string> {
  const source = await Deno.readTextFile(new URL("mix.wat", kernelModuleUrl));
  const parsed = (await wabt()).parseWat("mix.wat", source, { simd: true, relaxed_simd: true });
  const lines = Buffer.from(parsed.toBinary({}).buffer).toString("base64").match(/.{1,92}/g) ?? [];
  return [
    "// The compiled kernel. `deno task kernel` writes this file from mix.wat.",
    "",
    "/** The WebAssembly module, as base64. */",
    "export const mixWasm: string = [",
    ...lines.map((line) => `  "${line}",`),
    '].join("");',
    "",
  ].join("\n");
}
