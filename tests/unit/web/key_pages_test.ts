// The pages of keys over a real key service: search, change of a text, hostile keys, deletion.

import assert from "node:assert/strict";
import { createFixture } from "../../http/app_fixture.ts";
import { createKeyPool } from "../server/engine/files/keys/key_pool.ts";
import { fieldsOfForm } from "../../http/html_forms.ts";

Deno.test("the pages of keys show, change and delete a value, but no newer one", async () => {
  const { ask } = createFixture();
  const key = '<u>"a&b/x';
  const bytesOf = async () => await (await ask(`/api/kv/${encodeURIComponent(key)}`)).text();
  const page = async (path: string) => {
    const answer = await ask(path);
    const html = await answer.text();
    assert.ok(!html.includes("<u>"), `${path} shows the key as text`);
    return { html, status: answer.status };
  };
  const post = (html: string, verb: string, value?: string) => {
    const action = `/ui/forms/entries/${verb}`;
    const body = fieldsOfForm(html, action);
    if (value !== undefined) body.set("value", value);
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    return ask(action, { method: "POST", body, headers });
  };
  const one = `/ui/key?${new URLSearchParams({ key })}`;
  const put = await ask(`/api/kv/${encodeURIComponent(key)}`, {
    method: "PUT",
    body: "\nfirst\n</textarea><b>",
    headers: { "content-type": "text/plain" },
  });
  assert.equal(put.status, 201);
  await ask("/api/kv/lamp", { method: "PUT", body: "on" });
  assert.match((await page("/ui/keys")).html, /2 keys\./);
  assert.match((await page("/ui/keys?prefix=%3Cu")).html, /1 key\./);
  assert.match((await page("/ui/keys?prefix=other")).html, /No keys\./);
  const { html } = await page(one);
  assert.match(html, />\n\nfirst\n&lt;\/textarea&gt;&lt;b&gt;<\/textarea>/);
  const saved = await post(html, "save", "a\r\nb");
  assert.equal(saved.status, 303, await saved.text());
  assert.equal(await bytesOf(), "a\nb");
  assert.match(await (await post(html, "save", "late")).text(), /late<\/textarea>.*Someone else/s);
  assert.match(await (await post(html, "delete")).text(), /Someone else has changed this key/);
  assert.equal(await bytesOf(), "a\nb", "the page showed an older version");
  const deleted = await post((await page(one)).html, "delete");
  assert.match(deleted.headers.get("location") ?? "", /^\/ui\/keys\?/);
  const missing = await page(one);
  assert.equal(missing.status, 404);
  assert.match(missing.html, /The entry may have been deleted/);
  const create = async (value: string) =>
    await post(
      (await page(`/ui/keys?${new URLSearchParams({ prefix: key })}`)).html,
      "create",
      value,
    );
  assert.equal((await create("new\r\n")).status, 303);
  assert.match(await (await create("other")).text(), /already exists.*other<\/textarea>/s);
  assert.equal(await bytesOf(), "new\n");
});

Deno.test("the page of a key shows the value that is known when too few nodes answer", async () => {
  const pool = createKeyPool();
  const { ask } = createFixture({}, { keys: pool.keys });
  await ask("/api/kv/lamp", { method: "PUT", body: "on" });
  const page = async () => await (await ask("/ui/key?key=lamp")).text();
  assert.ok(!(await page()).includes("may be an older value"));
  pool.isCut = true;
  assert.match(await page(), /This may be an older value\..*>\s*on<\/textarea>/s);
});
