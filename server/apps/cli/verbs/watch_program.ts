// Runs the program of `watch --exec` for one file. Other people choose the names of files, so no
// shell is involved: the name is one argument, and the value of a variable.

import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { reasonOf } from "../../../transfer/local/local_entry.ts";
import type { ArrivedFile } from "../../../sync/watch/folder_watch.ts";

/** @throws {CliFailure} if the program cannot be started; {Error} if it fails for this file */
export async function runForFile(
  { terminal, userFolder, signal }: Pick<Command, "terminal" | "userFolder" | "signal">,
  { words: [program = "", ...args], file }: { words: readonly string[]; file: ArrivedFile },
): Promise<void> {
  let child: Deno.ChildProcess;
  try {
    child = new Deno.Command(program, {
      args: [...args, file.name],
      cwd: userFolder,
      env: {
        SKYRING_FILE: file.name,
        SKYRING_CID: file.cid,
        SKYRING_SIZE: String(file.size),
        // Otherwise a `skyring` that the program calls would ignore the program's current folder.
        SKYRING_CWD: "",
      },
      stdin: "null",
      stdout: terminal.json ? "piped" : "inherit",
      signal,
    }).spawn();
  } catch (cause) {
    const why = cause instanceof Deno.errors.NotCapable
      ? "this sandbox starts no programs; use the installed skyring command"
      : cause instanceof Deno.errors.NotFound
      ? "no such program"
      : reasonOf(cause);
    throw new CliFailure(exitCodes.failed, `Cannot run ${program}: ${why}`, { cause });
  }
  // With --json, standard output has only the files.
  const output = terminal.json ? child.stdout.pipeThrough(new TextDecoderStream()) : [];
  for await (const text of output) terminal.complain(text);
  const { success, code, signal: killedBy } = await child.status;
  // A program that is asked to stop may exit with 0 before it has finished.
  signal.throwIfAborted();
  if (success) return;
  throw new Error(`${program} ${killedBy ? `was ended by ${killedBy}` : `exited with ${code}`}`);
}
