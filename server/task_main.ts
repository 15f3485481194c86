// Entry of `deno task node`, `cluster` and `gateway`: the command `skyring`, run from a checkout.
// It loads the command only after Deno's version has been checked.

import "./apps/launch/task_setup_main.ts";

await import("./skyring_main.ts");
