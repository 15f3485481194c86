// The page of access keys: only a form's result has a new secret, and a revoked key is unlisted.

import assert from "node:assert/strict";
import { createFixture, now } from "../../http/app_fixture.ts";
import { consentIn, stamped } from "../../http/html_forms.ts";

Deno.test("the page of access keys makes, lists and revokes them", async () => {
  const { ask } = createFixture();
  const post = async (verb: string, fields: Record<string, string>): Promise<Response> => {
    const answer = await ask(`/ui/forms/access-keys/${verb}`, {
      method: "POST",
      body: stamped({ _page: "/ui/access", ...fields }),
      headers: {
        "content-type": "application/x-www-form-urlencoded",
        "x-forwarded-proto": "https",
      },
    });
    const [next, _consent] = [answer.headers.get("location"), consentIn(await answer.text())];
    return next ? await ask(next) : _consent ? await post(verb, { ...fields, _consent }) : answer;
  };
  const page = async () => await (await ask("/ui/access")).text();
  assert.match(await page(), /No access keys\./);
  const made = await post("create", { bucket: " photos ", rights: "read", days: "30" });
  const html = await made.text();
  assert.equal(made.status, 200, html);
  assert.equal(made.headers.get("cache-control"), "no-store", "the page has a secret");
  assert.match(html, /Endpoint.*value="https:/s, "behind a proxy that ends TLS");
  const [, id = ""] = /export AWS_ACCESS_KEY_ID=(KEY\w{14}) /.exec(html) ?? [];
  const [, secret = ""] = / AWS_SECRET_ACCESS_KEY=([0-9a-f]{40}) /.exec(html) ?? [];
  assert.ok(id !== "" && secret !== "", html);
  const listed = await page();
  assert.ok(listed.includes(id) && listed.includes("1 access key.") && !listed.includes(secret));
  const { items } = await (await ask("/api/access")).json();
  assert.deepEqual(items, [
    { id, bucket: "photos", rights: "read", expires: now + 30 * 86_400_000, madeAt: now },
  ]);
  assert.equal((await post("create", { bucket: "photos/*.jpg", rights: "read" })).status, 422);
  assert.match(await (await post("revoke", { id })).text(), /key was revoked/);
  assert.match(await page(), /No access keys\./);
});
