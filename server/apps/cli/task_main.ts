// Entry of `deno task cli`. It runs the built client if that matches the sources, and otherwise the
// sources. It builds nothing itself, because it may start no program.

import "../launch/task_setup_main.ts";
import { pathToFileURL } from "node:url";
import { clientFile, quickestOf } from "../../platform/program/program.ts";

await import(pathToFileURL(quickestOf(clientFile())).href);
