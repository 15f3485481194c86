import assert from "node:assert/strict";
import { startProgress } from "../../../../server/command/progress.ts";
import { createTerminal, eraseLine } from "../../../../server/command/terminal.ts";

/** Runs `use` with both streams on one terminal. @returns the lines that a person would see */
function screenAfter(use): string[] {
  const streams = [Deno.stdout, Deno.stderr];
  let written = "";
  const writeSync = (bytes) => {
    written += new TextDecoder().decode(bytes);
    return bytes.length;
  };
  for (const stream of streams) Object.assign(stream, { writeSync, isTerminal: () => true });
  try {
    use(createTerminal({ json: false, quiet: false }));
  } finally {
    for (const stream of streams) {
      delete stream.writeSync;
      delete stream.isTerminal;
    }
  }
  return written.split("\n").map((line) => line.split(eraseLine).at(-1));
}

Deno.test("a line that is printed during a transfer replaces the progress bar", () => {
  const screen = screenAfter((terminal) => {
    const progress = startProgress({ label: "2 files", total: 7, terminal, now: () => 0 });
    terminal.say("uploaded a.txt");
    progress.wait("waiting");
    terminal.warn("cannot read b.txt");
    progress.wait("waiting");
    progress.end();
  });
  assert.deepEqual(screen, ["uploaded a.txt", "skyring: cannot read b.txt", ""]);
});
