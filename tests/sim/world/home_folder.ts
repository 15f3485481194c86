// Gives each world its own SKYRING_HOME. The default is the checkout, where one run would find what
// an earlier or concurrent one has saved, such as the binding of a synced folder.

import { tmpdir } from "node:os";
import { join } from "node:path";
import { lockFolder, real, removeAll } from "./inodes.ts";
import type { Overrides } from "./overrides.ts";
import type { World } from "./world.ts";

/** Nodes send their start command to each other, so the folder's name must follow from the seed. */
export function isolateHomeFolder(overrides: Overrides, world: World, seed: number): void {
  const outer = real.env.get("SKYRING_HOME");
  const home = join(tmpdir(), `skyring-home-${real.uid()}-${`${seed}`.padStart(14, "0")}`);
  const lock = lockFolder(home);
  world.onReset = () => {
    for (const { name } of real.readDirSync(home)) removeAll(join(home, name));
    // All machines share these folders, so the power failure of one must not undo their creation.
    real.mkdirSync(join(home, "data", ".synced"), { recursive: true, mode: 0o700 });
  };
  world.onReset();
  real.env.set("SKYRING_HOME", home);
  overrides.defer(() => {
    if (outer === undefined) real.env.delete("SKYRING_HOME");
    else real.env.set("SKYRING_HOME", outer);
    removeAll(home);
    lock.close();
  });
}
