import assert from "node:assert/strict";
import { Advice } from "../../../web/pages/pool/status/advice.tsx";

Deno.test("Advice() links to the page that has the button, and spells other commands for here", () => {
  const text = "Run `skyring heal`. Run `skyring rescue` to see what they contain.";
  assert.equal(
    String(Advice({ text })),
    'Use <a href="/ui/maintenance#heal">Heal</a>. ' +
      "Run <code>deno task cli rescue</code> to see what they contain.",
  );
});

Deno.test("Advice() leaves out the commands whose buttons follow it", () => {
  const text =
    "They are kept. Undo the change with `skyring restore a.b/@2030-01-01T00:00:00.000Z`. " +
    "If it has left files, add `--trash-newer`. Add a node. Or run `skyring health --accept`.";
  assert.equal(String(Advice({ text, hasButtons: true })), "They are kept. Add a node.");
  const stalled = "It has stalled. Run `skyring heal`.";
  assert.equal(String(Advice({ text: stalled, hasButtons: true })), "It has stalled.");
});

Deno.test("Advice() links a node's `forget` to that node's dialogue", () => {
  assert.equal(
    String(Advice({ text: "Run `skyring forget vm-3`." })),
    'Use <a href="/ui/node?order=forget&amp;node=vm-3">Forget vm-3</a>.',
  );
  assert.match(String(Advice({ text: "Run `skyring forget --force NODE`." })), /Stop or remove/);
});
