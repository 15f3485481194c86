// deno task kernel: compiles the kernel of the erasure code, and writes it as a constant.

import { kernelModule, kernelModuleUrl } from "./kernel.ts";

await Deno.writeTextFile(kernelModuleUrl, await kernelModule());
