import assert from "node:assert/strict";
import { orAccept, plainText, run, tools } from "../../../shared/upkeep/health/remedy.ts";
import { Advice } from "../../../web/pages/pool/status/advice.tsx";

Deno.test("a remedy names commands in a terminal, and links to pages in the dashboard", () => {
  const text = [run(tools.heal, "Run"), ". Run `skyring rescue` to see what they contain."];
  assert.equal(
    plainText(text),
    "Run `skyring heal`. Run `skyring rescue` to see what they contain.",
  );
  assert.equal(
    String(Advice({ text })),
    'Use <a href="/ui/maintenance#heal">Heal</a>. ' +
      "Run <code>deno task cli rescue</code> to see what they contain.",
  );
});

Deno.test("Advice() leaves out the commands whose buttons follow it", () => {
  const text = ["Add a node.", orAccept];
  assert.equal(String(Advice({ text, hasButtons: true })), "Add a node.");
  assert.match(String(Advice({ text })), /<code>deno task cli health --accept<\/code>/);
});

Deno.test("Advice() makes no link of plain text, which may quote a user's names", () => {
  const text = "Cannot move `skyring forget vm-3`.";
  assert.doesNotMatch(String(Advice({ text })), /<a /);
});
