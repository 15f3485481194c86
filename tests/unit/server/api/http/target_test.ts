import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import { isHost, targetReader } from "../../../../../server/api/http/target.ts";

const readTarget = targetReader({ encrypted: false });

Deno.test("targetReader() keeps every segment that it accepts, in order and as written", () => {
  const segment = fc.stringMatching(/^[a-z0-9%._~-]{0,6}$/);
  fc.assert(fc.property(fc.array(segment, { minLength: 1, maxLength: 5 }), (segments) => {
    const raw = `/${segments.join("/")}`;
    const target = readTarget(raw, "localhost:1");
    const dotted = segments.some((each) => /^(\.|%2e){1,2}$/i.test(each));
    assert.equal(target.ok, !dotted);
    // The router sees the path as it came.
    if (target.ok) assert.equal(target.url.pathname, raw);
  }));
});

Deno.test("targetReader() never lets a target choose another host than Host", () => {
  fc.assert(fc.property(fc.string(), fc.webAuthority(), (path, authority) => {
    for (const raw of [path, `/${path}`, `//${authority}/${path}`, `http://${authority}/${path}`]) {
      const target = readTarget(raw, "localhost:1");
      if (target.ok) assert.equal(target.url.host, "localhost:1");
    }
  }));
});

Deno.test("targetReader() refuses a fragment, which would name more than was meant", () => {
  assert.equal(readTarget("/dav/a/#b", "localhost:1").ok, false);
  assert.equal(readTarget("/dav/a/%23b", "localhost:1").ok, true);
});

Deno.test("isHost() takes one name or address and nothing around it", () => {
  for (const host of ["localhost", "a.b:80", "[::1]:7000", "127.0.0.1"]) assert.ok(isHost(host));
  const bad = ["", "a,b", "a b", "user@a", "a/b", "a:", "a:999999", "::1", "[a]b", "a\r\nb"];
  for (const host of bad) assert.ok(!isHost(host), host);
});

Deno.test("targetReader() treats the scheme's default port as no port", () => {
  assert.ok(readTarget("https://a:443/b", "a").ok && readTarget("http://a/b", "a:80").ok);
  assert.ok(!readTarget("http://a:443/b", "a").ok && !readTarget("http://a/b", "a:8080").ok);
});
