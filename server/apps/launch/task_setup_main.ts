// The first import of a task's entry. It stops an old Deno with one sentence, before that fails on
// newer syntax. It also records the user's folder, because `deno task` runs in the checkout.

import { messageOf } from "../../../shared/base/errors.ts";
import { requireNewDeno } from "./deno_program.ts";

try {
  requireNewDeno();
} catch (error) {
  console.error(`skyring: ${messageOf(error)}`);
  Deno.exit(2);
}
Deno.env.set("SKYRING_CWD", Deno.env.get("INIT_CWD") ?? Deno.cwd());
