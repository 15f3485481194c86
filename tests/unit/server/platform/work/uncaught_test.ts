import assert from "node:assert/strict";

const modules = ["uncaught.ts", "log.ts"].map((file) =>
  new URL(`../../../../../server/platform/work/${file}`, import.meta.url)
);

/** Runs `code` in a process with the last handler. */
async function run(code: string): Promise<{ code: number; lines: Record<string, unknown>[] }> {
  const [uncaught, log] = modules;
  const program = `import { logUncaught } from "${uncaught}";
    import { createStderrLog } from "${log}";
    logUncaught(createStderrLog({ format: "json", level: "info" }));
    ${code}`;
  const { code: status, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--quiet", "--no-check", program],
  }).output();
  const lines = new TextDecoder().decode(stderr).trim().split("\n");
  return { code: status, lines: lines.filter(Boolean).map((line) => JSON.parse(line)) };
}

Deno.test("logUncaught() logs an error that nobody caught, then the process ends", async () => {
  const { code, lines } = await run(`setTimeout(() => { throw new Error("lost"); }, 0);
    setTimeout(() => console.error("goes on"), 1_000);`);
  assert.equal(code, 1);
  assert.deepEqual(lines.map(({ event, error }) => [event, error]), [["uncaught_error", "lost"]]);
  assert.match(String(lines[0]?.["stack"]), /lost/);
});

Deno.test("logUncaught() logs a rejection that nobody awaited, and the process goes on", async () => {
  const { code, lines } = await run(`Promise.reject(new Error("lost"));
    addEventListener("unhandledrejection", () => setTimeout(() => Deno.exit(7), 10));`);
  assert.equal(code, 7);
  assert.deepEqual(lines.map(({ event, error }) => [event, error]), [
    ["unhandled_rejection", "lost"],
  ]);
});
