// Loads the simulator of erasure coding from a copy of the source with a ring of 512 slots, and
// leaves an eighth as large. At full size a run would spend its time on owners and hashes.

import { loadBroken, type Patch } from "../broken_copy.ts";
import type { runErasure } from "./run.ts";

const limits = "shared/base/limits.ts";
const slots = "shared/cluster/ring/slot.ts";
const smallSizes: readonly Patch[] = [
  { file: limits, from: "chunkBytesDefault = 256 * KiB;", to: "chunkBytesDefault = 32 * KiB;" },
  { file: limits, from: "chunkBytesLarge = 1 * MiB;", to: "chunkBytesLarge = 128 * KiB;" },
  { file: "shared/base/code_limits.ts", from: "1024 * 1024;", to: "128 * 1024;" },
  { file: limits, from: "slotCount = 16_384;", to: "slotCount = 512;" },
  { file: "shared/cluster/ring/token.ts", from: "slot * arcLength", to: "slot * 2 ** 30" },
  { file: slots, from: "slotBits = 14;", to: "slotBits = 9;" },
  { file: slots, from: "offsetBits = 30;", to: "offsetBits = 35;" },
  { file: slots, from: "(high << 6) | (low >> 2)", to: "(high << 1) | (low >> 7)" },
  {
    file: slots,
    from: "((digit(7) & 7) << 11) | (digit(8) << 6)",
    to: "((digit(7) & 7) << 6) | (digit(8) << 1)",
  },
  { file: slots, from: "(digit(9) << 1) | (digit(10) >> 4)", to: "(digit(9) >> 4)" },
];

/** The simulator, with these rules broken. @throws {Error} when a patch does not fit */
export async function loadErasure(patches: readonly Patch[] = []): Promise<typeof runErasure> {
  const [run] = await loadBroken({
    name: "erasure",
    folders: [
      ...["shared", "server/engine", "server/platform", "server/apps/node", "tests/sim"],
      ...["tests/unit/shared/blocks", "tests/unit/server/engine"],
    ],
    patched: "",
    patches: [...smallSizes, ...patches],
    files: ["tests/sim/erasure/run.ts"],
  });
  return (run as { readonly runErasure: typeof runErasure }).runErasure;
}
