import assert from "node:assert/strict";
import { createFixture } from "./app_fixture.ts";

Deno.test("a link's page warns of blocked downloads only over plain HTTP from another machine", async () => {
  const { ask, askAsStranger, services } = createFixture({ loopback: false });
  const expires = services.now() + 3_600_000;
  for (const name of ["a.pdf", "b.pdf"]) {
    await ask(`/api/files/${name}`, { method: "PUT", body: "x" });
  }
  for (const names of [["a.pdf"], ["a.pdf", "b.pdf"]]) {
    const [headers, body] = [
      { "content-type": "application/json" },
      JSON.stringify({ names, expires }),
    ];
    const { url } = await (await ask("/api/links", { method: "POST", headers, body })).json();
    for (const origin of ["http://nas.local", "https://nas.local", "http://localhost"]) {
      const page = await askAsStranger(origin + url, {
        headers: { accept: "text/html" },
      });
      assert.equal((await page.text()).includes("“Keep”"), origin === "http://nas.local");
    }
  }
});
