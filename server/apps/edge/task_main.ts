// Entry of `deno task edge`. It loads the edge node only after Deno's version has been checked.

import "../launch/task_setup_main.ts";

await import("./main.ts");
