// Dates of files: how clients of the drive set them, and conditions by date in all APIs.

import assert from "node:assert/strict";
import { parseHttpDate } from "../../server/api/http/conditions.ts";
import { now } from "./app_fixture.ts";
import { withRealFixture } from "./real_fixture.ts";

const dateAt = (seconds: number) => new Date(now + seconds * 1_000).toUTCString();
const march = "Sun, 13 Mar 2011 07:06:40 GMT";

Deno.test("parseHttpDate() reads the three forms of RFC 9110, and nothing else", () => {
  const forms = [
    "Sun, 06 Nov 1994 08:49:37 GMT",
    "Sunday, 06-Nov-94 08:49:37 GMT",
    "Sun Nov  6 08:49:37 1994",
  ];
  for (const text of forms) assert.equal(parseHttpDate(text), 784_111_777_000, text);
  for (
    const text of ["", "5", "2030-01-01", `${march}, ${march}`, "Sun, 66 Nov 1994 08:49:37 GMT"]
  ) {
    assert.equal(parseHttpDate(text), undefined, text);
  }
});

Deno.test("a drive keeps the dates that Explorer, ownCloud's apps and rclone send", () =>
  withRealFixture(async ({ send }) => {
    const dateOf = async (name: string) =>
      (await send(`HEAD /dav/${name}`)).headers.get("last-modified");
    const put = (mtime: string) =>
      send("PUT /dav/app", { headers: { "x-oc-mtime": mtime }, body: mtime });
    assert.equal((await put("1300000000.25")).headers.get("x-oc-mtime"), "accepted");
    assert.equal((await put("soon")).status, 400);
    assert.equal(await dateOf("app"), march);
    const patch = async (property: string) => {
      const body =
        `<propertyupdate xmlns="DAV:"><set><prop>${property}</prop></set></propertyupdate>`;
      return (await send("PROPPATCH /dav/win", { body })).text;
    };
    const win = (date: string) =>
      `<Win32LastModifiedTime xmlns="urn:schemas-microsoft-com:">${date}</Win32LastModifiedTime>`;
    await send("PUT /dav/win", { body: "1" });
    assert.match(await patch(win(march)), / 200 OK/);
    assert.match(await patch(win("never")), / 409 /);
    assert.equal(await dateOf("win"), march);
    assert.match(await patch(`<lastmodified>${now / 1_000 - 5}</lastmodified>`), / 200 OK/);
    const body = `<propfind xmlns="DAV:"><prop>${win("")}</prop></propfind>`;
    const { text } = await send("PROPFIND /dav/win", { headers: { depth: "0" }, body });
    assert.ok(text.includes(win(dateAt(-5))), text);
  }));

Deno.test("a body that is shorter than Finder announced replaces nothing", () =>
  withRealFixture(async ({ send }) => {
    const put = async (body: string, more = {}) =>
      (await send("PUT /dav/a", { headers: { "x-expected-entity-length": "5", ...more }, body }))
        .status;
    assert.equal(await put("whole"), 201);
    assert.deepEqual(
      [await put("cut"), await put("", { "content-length": "0" }), await put("longer")],
      [400, 400, 400],
    );
    assert.equal((await send("GET /dav/a")).text, "whole");
  }));

for (const path of ["/api/files/a", "/dav/a"]) {
  Deno.test(`conditions by date hold for ${path}`, () =>
    withRealFixture(async (fixture) => {
      const status = async (method: string, headers: Record<string, string>, body?: string) =>
        (await fixture.send(`${method} ${path}`, { headers, ...(body && { body }) })).status;
      await status("PUT", {}, "first");
      const range = "bytes=0-1";
      const reads: readonly (readonly [Record<string, string>, number])[] = [
        [{ "if-modified-since": dateAt(-1) }, 200],
        [{ "if-modified-since": dateAt(0) }, 304],
        [{ "if-modified-since": dateAt(1) }, 304],
        [{ "if-modified-since": "2099" }, 200],
        [{ "if-modified-since": dateAt(0), "if-none-match": '"other"' }, 200],
        [{ "if-unmodified-since": dateAt(-1) }, 412],
        [{ "if-unmodified-since": dateAt(0) }, 200],
        [{ "if-unmodified-since": dateAt(-1), "if-match": "*" }, 200],
        [{ range, "if-range": dateAt(0) }, 206],
        [{ range, "if-range": dateAt(1) }, 200],
      ];
      for (const [headers, expected] of reads) {
        assert.equal(await status("GET", headers), expected, JSON.stringify(headers));
      }
      await status("PUT", {}, "in the same second");
      assert.equal(await status("GET", { "if-modified-since": dateAt(0) }), 200);
      assert.equal(await status("GET", { range, "if-range": dateAt(0) }), 200);
      fixture.time += 5_000;
      const seen = { "if-unmodified-since": dateAt(0) };
      assert.ok(await status("PUT", { ...seen, "x-oc-mtime": "1300000000" }, "older") < 300);
      assert.equal(await status("GET", { "if-modified-since": dateAt(0) }), 200);
      assert.deepEqual(
        [await status("PUT", seen, "late"), await status("DELETE", seen)],
        [412, 412],
      );
      assert.equal(await status("DELETE", { "if-unmodified-since": dateAt(5) }), 204);
    }));
}

Deno.test("conditions by date hold for keys, and for a move on the drive", () =>
  withRealFixture(async ({ send }) => {
    const status = async (request: string, name: string, seconds: number, more = {}) =>
      (await send(request, { headers: { [name]: dateAt(seconds), ...more } })).status;
    for (const path of ["/api/kv/a", "/dav/a"]) await send(`PUT ${path}`, { body: "1" });
    assert.equal(await status("GET /api/kv/a", "if-modified-since", 1), 304);
    assert.equal(
      await status("GET /api/kv/a", "if-modified-since", 0),
      200,
      "it may have changed in that second",
    );
    assert.equal(await status("DELETE /api/kv/a", "if-unmodified-since", -1), 412);
    assert.equal(await status("DELETE /api/kv/a", "if-unmodified-since", 0), 204);
    assert.equal(
      await status("MOVE /dav/a", "if-unmodified-since", -1, { destination: "/dav/b" }),
      412,
    );
  }));
