// The mechanism of declared forms, tried on "New link": refusals, repeats, and their receipts.

import assert from "node:assert/strict";
import { fieldsOfForm, sendForm, stamped } from "./html_forms.ts";
import { withOffice } from "./office.ts";

const action = "/ui/forms/links/create";
const page = "/ui/links?limit=50";

Deno.test("a refused form keeps its input, and a repeat acts once", () =>
  withOffice(async ({ anna }) => {
    await anna("PUT /api/files/anna/Trip/a.txt", { body: "a" });
    const links = async () => (await anna("GET /api/links")).json.items;
    const before = (await links()).length;
    const edits = { name: "Trp", password: 'a "b" <c>', days: "1" };
    const refused = await sendForm(anna, { page, action, edits });
    assert.match(refused.text, /<p id="refusal" class="field-refusal"[^>]*>Cannot/);
    const body = fieldsOfForm(refused.text, action);
    assert.deepEqual([body.get("password"), body.get("days")], [edits.password, "1"]);

    body.set("name", "Trip");
    const send = async () => (await anna(`POST ${action}`, { body })).headers.get("location");
    const places = [...await Promise.all([send(), send()]), await send()];
    assert.equal(new Set(places).size, 1);
    assert.ok(places[0]?.startsWith(page), `${places[0]}`);
    const [made] = (await links()).filter((link: { hasPassword: boolean }) => link.hasPassword);
    assert.deepEqual([(await links()).length, made.names], [before + 1, ["anna/Trip/"]]);
  }));

Deno.test("a form asks before it uses a folder that does not exist", () =>
  withOffice(async ({ anna }) => {
    const edits = { name: "My files/Inbx", kind: "upload" };
    const asked = await sendForm(anna, { page, action, edits });
    assert.match(asked.text, /anna\/Inbx\/ does not exist yet.*Do it anyway/s);
    const { text } = await sendForm(anna, { page: asked.text, action, accepts: true });
    assert.match(text, /Upload to anna\/Inbx\//);
  }));

Deno.test("a refused form shows no page that its sender may not open", () =>
  withOffice(async ({ anna }) => {
    for (const _page of ["/ui/nodes", "/ui/%6eodes", "//elsewhere.test/ui/nodes"]) {
      const { status, text } = await anna(`POST ${action}`, { body: stamped({ _page }) });
      assert.equal(status, 422);
      assert.match(text, /Enter a file or folder/);
      assert.doesNotMatch(text, /\/ui\/part\/nodes/);
    }
  }));
