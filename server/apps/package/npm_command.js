#!/usr/bin/env node
// The command `skyring` where npm has installed the sources. If npm was told to run no scripts, the
// first use builds it.

import { existsSync } from "node:fs";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { build, commandPath, root } from "./npm_build.js";

if (!existsSync(commandPath)) {
  console.error("skyring: building the command for first use, because npm skipped that step");
  try {
    build();
  } catch (error) {
    const advice = error.code === "EACCES" ? `; run it once as the owner of ${root}` : "";
    console.error(`skyring: Cannot build the command: ${error.message}${advice}`);
    process.exit(1);
  }
}
await import(pathToFileURL(commandPath).href);
