// Who may do what through a gateway, and what it passes on unchanged: sessions, events, upgrades.

import assert from "node:assert/strict";
import { postForm, stamped } from "../../../../http/html_forms.ts";
import { teamAt } from "../../../../http/team.ts";
import { rawSocket } from "../../../../http/socket.ts";
import { fetchWithToken, testToken, tokenHeader } from "../../../../http/token_fetch.ts";
import { store, withGateway } from "./gateway_bench.ts";

Deno.test("the gateway judges Host, Origin and token as a node does", async () => {
  await withGateway([{}], async ({ base, port, nodes }) => {
    const ask = async (path: string, headers: Record<string, string>, method = "GET") => {
      const socket = await rawSocket(port);
      const lines = Object.entries({ host: `127.0.0.1:${port}`, ...tokenHeader, ...headers });
      socket.write(`${method} ${path} HTTP/1.1\r\nConnection: close\r\nContent-Length: 0\r\n`);
      socket.write(`${lines.map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n`);
      return Number(/^HTTP\/1\.1 (\d+)/.exec(await socket.closed())?.[1]);
    };
    assert.equal(await ask("/api/status", { host: "evil.example" }), 403);
    // Other origins may use WebDAV with a key, but never with what the browser adds by itself.
    const cookie = "session=1";
    assert.equal(await ask("/dav/f", { origin: "http://evil.example", cookie }, "DELETE"), 403);
    assert.equal(await ask("/dav/f", { "sec-fetch-site": "cross-site", cookie }, "PUT"), 403);
    assert.equal(await ask("/dav/f", { origin: "http://evil.example" }, "POST"), 403);
    assert.equal(await ask("/api/status", { authorization: "" }), 401);
    assert.deepEqual(nodes[0]?.asked, []);
    assert.equal(
      await ask("/api/files/f", { origin: base, "sec-fetch-site": "same-origin" }, "PUT"),
      201,
    );
    assert.equal(await ask("/api/files/../x", {}), 422);
  });
});

Deno.test("a session of the gateway is one of its nodes, which see nothing of a stranger", async () => {
  await withGateway([{}], async ({ base, port, nodes }) => {
    assert.equal((await fetch(`${base}/api/status`)).status, 401);
    assert.equal((await fetch(`${base}/?token=wrong`)).status, 401);
    assert.deepEqual(nodes[0]?.asked, []);
    const made = await fetchWithToken(`${base}/api/logins`, { method: "POST" });
    const { url } = await made.json();
    const login = await fetch(base + url, { redirect: "manual" });
    const cookie = (login.headers.get("set-cookie") ?? "").split(";")[0] ?? "";
    assert.equal(login.status, 303);
    assert.ok(cookie.startsWith(`skyring-${port}=`), cookie);
    assert.equal((await fetch(base + url, { redirect: "manual" })).status, 401, "it was good once");
    for (const place of [base, nodes[0]?.base]) {
      const headers = { cookie, referer: `${place}/ui/nodes` };
      const status = await fetch(`${place}/api/status`, { headers });
      assert.equal(status.status, 200);
      await status.body?.cancel();
    }
    const link = await fetch(`${base}/?token=${testToken}`, { redirect: "manual" });
    assert.equal(link.status, 303);
  });
});

Deno.test("a share link opens its page through a gateway, for one file and for several", async () => {
  await withGateway([{}], async ({ base, nodes }) => {
    for (const name of ["a.txt", "b.txt"]) await store(nodes, name, new TextEncoder().encode(name));
    const headers = { "sec-fetch-dest": "document" };
    const page = async (url: string) => await (await fetch(url, { headers })).text();
    const form = async (path: string, fields: string[][]) => {
      const answer = await fetchWithToken(base + path, {
        method: "POST",
        body: stamped(new URLSearchParams(fields)),
      });
      return /value="(http[^"]+)"/.exec(await answer.text())?.[1] ?? "";
    };
    const one = await form("/ui/forms/file/share", [
      ["_page", "/ui/file?name=a.txt"],
      ["name", "a.txt"],
      ["days", "1"],
    ]);
    assert.match(await page(one), /<h1>a\.txt<\/h1>/);
    const picks = [["pick", "a.txt"], ["pick", "b.txt"]];
    const several = await form("/ui/forms/files/share", [...picks, ["days", "1"]]);
    assert.match(await page(several), /<h1>2 files<\/h1>/);
    const archive = await fetch(`${several}?download=1`, { headers });
    assert.equal(archive.headers.get("content-type"), "application/zip");
    await archive.body?.cancel();
  });
});

Deno.test("a refusal that is a page arrives whole, although it is compressed", async () => {
  const instead = (_: Request, answer: Response) =>
    new Response(answer.body, { status: 503, headers: answer.headers });
  await withGateway([{ instead }], async ({ base }) => {
    const page = await fetchWithToken(`${base}/ui/files`, { headers: { accept: "text/html" } });
    assert.equal(page.status, 503);
    assert.match(await page.text(), /<\/html>$/);
  });
});

Deno.test("a gateway adds no authority, and hides who stands before it", async () => {
  await withGateway([{}], async ({ base, nodes }) => {
    const headers = { "x-forwarded-for": "1.2.3.4" };
    const shared = await fetch(`${base}/s/none/none`, { headers });
    assert.equal(shared.status, 403);
    await shared.body?.cancel();
    const [asked] = nodes[0]?.asked ?? [];
    assert.ok(asked !== undefined);
    assert.ok(!asked.headers.has("authorization") && !asked.headers.has("x-forwarded-for"));
  });
});

Deno.test("events stream through as they happen, and end when the client leaves", async () => {
  await withGateway([{}], async ({ base }) => {
    const response = await fetchWithToken(`${base}/api/events`);
    assert.equal(response.headers.get("content-type"), "text/event-stream");
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    assert.match((await reader?.read())?.value ?? "", /^: skyring/);
    await reader?.cancel();
  });
});

Deno.test("an event stream ends normally when its node fails", async () => {
  const failure = Promise.withResolvers();
  const instead = (request, answer) => {
    if (!request.url.endsWith("/api/events")) return answer;
    answer.body.cancel();
    const body = new ReadableStream({
      start: (controller) => controller.enqueue(new TextEncoder().encode(": skyring\n\n")),
      pull: () => failure.promise,
    });
    return new Response(body, { headers: answer.headers });
  };
  await withGateway([{ instead }], async ({ base }) => {
    const reader = (await fetchWithToken(`${base}/api/events`)).body.getReader();
    assert.equal((await reader.read()).done, false);
    failure.reject(new Error("the node failed"));
    assert.equal((await reader.read()).done, true);
  });
});

Deno.test("upgrades are joined to a node both ways; foreign pages are not", async () => {
  await withGateway([{}], async ({ port, nodes }) => {
    nodes[0]?.http.node.on("upgrade", (request, socket) => {
      socket.write(
        `HTTP/1.1 101 Switching Protocols\r\nX-Origin: ${request.headers.origin}\r\n` +
          `X-Mark: ${request.headers.forwarded}\r\n\r\n`,
      );
      socket.on("data", (bytes: Uint8Array) => socket.write(bytes));
      socket.on("end", () => socket.destroy());
      socket.on("error", () => socket.destroy());
    });
    const upgrade = async (headers: string, host = `127.0.0.1:${port}`) => {
      const socket = await rawSocket(port);
      socket.write(`GET / HTTP/1.1\r\nHost: ${host}\r\nConnection: Upgrade\r\n${headers}`);
      socket.write("Upgrade: websocket\r\n\r\n");
      return socket;
    };
    const own = await upgrade(`Origin: http://127.0.0.1:${port}\r\n`);
    const head = await own.until(/\r\n\r\n/);
    assert.match(
      head,
      new RegExp(`^HTTP/1.1 101 .*X-Origin: http://127.0.0.1:${nodes[0]?.port}`, "s"),
    );
    assert.match(head, /X-Mark: undefined/);
    own.write("echo");
    await own.until(/echo$/);
    own.socket.destroy();
    assert.match(
      await (await upgrade("Origin: http://evil.example\r\n")).closed(),
      /^HTTP\/1\.1 403/,
    );
    const proxied = await upgrade("X-Forwarded-For: 1.2.3.4\r\n");
    assert.match(await proxied.until(/\r\n\r\n/), /^HTTP\/1\.1 101 .*X-Mark: for=unknown/s);
    proxied.socket.destroy();
    assert.match(await (await upgrade("", "evil.example")).closed(), /^HTTP\/1\.1 403/);
  });
});

Deno.test("uploads, folders and passwords of links pass a gateway", async () => {
  await withGateway([{}], async ({ base }) => {
    const create = async (fields: Record<string, string>) => {
      const body = { _page: "/ui/links", name: "in", days: "1", size: "100", ...fields };
      const { text } = await postForm(teamAt(base).admin, "/ui/forms/links/create", body, {
        accepts: true,
      });
      return /value="(http[^"]+)"/.exec(text)?.[1] ?? "";
    };
    const upload = await create({ kind: "upload" });
    const stored = await fetch(`${upload}a.txt`, { method: "PUT", body: "hello" });
    assert.deepEqual(await stored.json(), { size: 5 });
    const file = `${await create({ kind: "folder", password: "sesame" })}a.txt`;
    const body = new URLSearchParams({ password: "sesame" });
    const entered = await fetch(file, { method: "POST", body, redirect: "manual" });
    const cookie = entered.headers.get("set-cookie")?.split(";")[0] ?? "";
    assert.equal(await (await fetch(file, { headers: { cookie } })).text(), "hello");
    const page = await fetch(file, { headers: { cookie, accept: "text/html" } });
    assert.match(await page.text(), /<h1>a\.txt<\/h1>/);
  });
});

Deno.test("a gateway without nodes creates a login URL that works once", async () => {
  await withGateway([], async ({ base }) => {
    const { url } = await (await fetchWithToken(`${base}/api/logins`, { method: "POST" })).json();
    for (const status of [303, 401]) {
      assert.equal((await fetch(base + url, { redirect: "manual" })).status, status);
    }
  });
});
