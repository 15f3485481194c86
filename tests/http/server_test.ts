// The HTTP server over raw sockets: half-open, short, slow and leaving clients.

import assert from "node:assert/strict";
import { createHttpServer } from "../../server/api/http/server.ts";
import type { FetchHandler } from "../../server/api/http/adapter.ts";
import { standingStill, until } from "../e2e/until.ts";
import { text, withServer } from "./bare_server.ts";
import { rawSocket } from "./socket.ts";
import { unreadLog } from "./test_logs.ts";
import { needing } from "../gate/needs.ts";

const KiB = 1024;

Deno.test("createHttpServer() closes half-open clients while others are served", async () => {
  await withServer(() => Promise.resolve(text("ok")), async (port) => {
    const slow = await Promise.all(Array.from({ length: 40 }, () => rawSocket(port)));
    slow.forEach((client, index) =>
      client.write(index % 2 === 0 ? "" : "GET / HTTP/1.1\r\nHost: x\r\nA: ")
    );
    const trickle = setInterval(
      () => slow.forEach((each, index) => index % 2 && each.write("b")),
      300,
    );
    try {
      const answer = await fetch(`http://127.0.0.1:${port}/`);
      assert.equal(await answer.text(), "ok");
      await Promise.all(slow.map((client) => client.closed()));
    } finally {
      clearInterval(trickle);
      slow.forEach((client) => client.socket.destroy());
    }
  }, { headersMs: 2_000 });
});

Deno.test("createListener() frees the body of a refused upload as it arrives", async () => {
  await withServer(() => Promise.resolve(text("busy", 429)), async (port, server) => {
    const pieces: Uint8Array[] = [];
    server.node.on(
      "request",
      (incoming) =>
        incoming.once("resume", () => incoming.on("data", (piece) => pieces.push(piece))),
    );
    const bytes = 8_192 * KiB;
    const client = await rawSocket(port);
    client.write(`PUT /x HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\nContent-Length: ${bytes}\r\n\r\n`);
    client.write("a".repeat(bytes));
    assert.match(await client.closed(), /^HTTP\/1.1 429/);
    const keptBytes = pieces.reduce((sum, { length }) => sum + length, 0);
    assert.ok(pieces.length > 0 && keptBytes < bytes / 4, `${keptBytes} bytes are kept`);
  });
});

Deno.test("createListener() gives a late reader no part of a discarded body", async () => {
  const received = Promise.withResolvers<Request>();
  const handler = (request: Request) => {
    received.resolve(request);
    return Promise.resolve(text("busy", 429));
  };
  await withServer(handler, async (port, server) => {
    const discarded = new Promise((resolve) =>
      server.node.on(
        "request",
        (incoming) => incoming.once("resume", () => incoming.once("data", resolve)),
      )
    );
    const client = await rawSocket(port);
    client.write(
      `PUT /x HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\nTransfer-Encoding: chunked\r\n\r\n`,
    );
    client.write("4\r\nlost\r\n");
    await discarded;
    const refused = assert.rejects((await received.promise).text(), { code: "short_body" });
    client.write("4\r\nrest\r\n0\r\n\r\n");
    await refused;
    await client.closed();
  });
});

Deno.test("createListener() lets other work run during a body that never waits", async () => {
  let hasRun = false;
  function* pieces(): Generator<Uint8Array> {
    yield Uint8Array.of(0);
    setTimeout(() => hasRun = true, 5);
    for (let count = 0; count < 200 && !hasRun; count++) {
      for (const end = performance.now() + 5; performance.now() < end;);
      yield Uint8Array.of(0);
    }
    yield Uint8Array.of(hasRun ? 1 : 0);
  }
  const answer = () => Promise.resolve(new Response(ReadableStream.from(pieces())));
  await withServer(answer, async (port) => {
    assert.equal((await (await fetch(`http://127.0.0.1:${port}/`)).bytes()).at(-1), 1);
  });
});

Deno.test("createListener() breaks the connection when a body fails midway", async () => {
  const failing = (headers: Record<string, string>, seen: Promise<void>) => {
    let sent = 0;
    const body = new ReadableStream<Uint8Array>({
      async pull(controller) {
        if (sent++ < 2) return controller.enqueue(new Uint8Array(1_000).fill(97));
        await seen;
        controller.error(new Error("a secret inner message"));
      },
    });
    return new Response(body, { headers });
  };
  for (const headers of [{}, { "content-length": "5000" }]) {
    const seen = Promise.withResolvers<void>();
    await withServer(() => Promise.resolve(failing(headers, seen.promise)), async (port) => {
      const client = await rawSocket(port);
      client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
      await client.until(/a{1000}/);
      seen.resolve();
      const got = await client.closed();
      assert.match(got, /^HTTP\/1\.1 200 /);
      assert.doesNotMatch(got, /\r\n0\r\n\r\n$/);
      assert.doesNotMatch(got, /secret/);
    });
  }
});

Deno.test("createListener() fails a body with short_body when it ends early", async () => {
  for (const framing of ["Content-Length: 1000", "Transfer-Encoding: chunked"]) {
    const failed = Promise.withResolvers<unknown>();
    const handler: FetchHandler = async (request) => {
      try {
        await request.arrayBuffer();
        failed.resolve("ended cleanly");
      } catch (error) {
        failed.resolve(error);
      }
      return text("late");
    };
    await withServer(handler, async (port) => {
      const client = await rawSocket(port);
      const start = framing.startsWith("Content") ? "abc" : "3\r\nabc\r\n";
      client.write(`PUT / HTTP/1.1\r\nHost: x\r\n${framing}\r\n\r\n${start}`);
      client.socket.end();
      const error = await failed.promise;
      assert.ok(error instanceof Error, String(error));
      assert.equal(Reflect.get(error, "code"), "short_body");
      client.socket.destroy();
    });
  }
});

Deno.test("createListener() sends 100 Continue on the first read only", async () => {
  const handler: FetchHandler = async (request) =>
    request.url.endsWith("/refuse") ? text("no", 507) : text(await request.text());
  await withServer(handler, async (port) => {
    const head = (path: string) =>
      `PUT ${path} HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n`;
    const taken = await rawSocket(port);
    taken.write(head("/take"));
    await taken.until(/^HTTP\/1\.1 100 Continue\r\n\r\n/);
    taken.write("hello");
    await taken.until(/HTTP\/1\.1 200 [^]*hello$/);
    taken.socket.destroy();
    // Otherwise the client's next bytes would count as the body.
    for (const late of ["", "hello"]) {
      const refused = await rawSocket(port);
      refused.write(head("/refuse"));
      const got = await refused.until(/no$/);
      assert.match(got, /^HTTP\/1\.1 507 [^]*\r\nconnection: close\r\n/i);
      refused.write(late);
      await refused.closed();
    }
  });
});

Deno.test("createListener() closes the connection when it answers before the body has come", async () => {
  await withServer(() => Promise.resolve(text("no", 403)), async (port) => {
    const client = await rawSocket(port);
    client.write("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n");
    assert.match(await client.until(/no$/), /\r\nconnection: close\r\n/i);
    client.write("hello");
    await client.closed();
  });
});

Deno.test(
  needing(["curl"], "createListener() gets an early answer to curl in the middle of an upload"),
  async () => {
    const handler: FetchHandler = async (request) => {
      const reader = request.body?.getReader();
      for (let taken = 0; reader && taken < 256 * KiB;) {
        taken += (await reader.read()).value?.length ?? 0;
      }
      return text("full", 507);
    };
    await withServer(handler, async (port) => {
      const curl = new Deno.Command("curl", {
        args: [
          "-sS",
          "-m",
          "20",
          "-w",
          "%{http_code}",
          "-H",
          "Expect:",
          "-T",
          "-",
          `http://127.0.0.1:${port}/x`,
        ],
        stdin: "piped",
        stdout: "piped",
        stderr: "piped",
      }).spawn();
      const writer = curl.stdin.getWriter();
      const feed = (async () => {
        const chunk = new Uint8Array(256 * KiB);
        for (let count = 0; count < 1_000; count++) await writer.write(chunk);
      })().catch(() => undefined); // curl stops reading when it has its answer
      const output = await curl.output();
      await feed;
      await writer.close().catch(() => undefined); // the pipe broke when curl ended
      assert.match(new TextDecoder().decode(output.stdout), /507$/);
    });
  },
);

Deno.test("createListener() aborts signal and body when the client leaves", async () => {
  let cancelled = 0;
  let aborted = 0;
  const handler: FetchHandler = (request) => {
    request.signal.addEventListener("abort", () => aborted++);
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => controller.enqueue(new Uint8Array(10)),
      cancel: () => void cancelled++,
    });
    return Promise.resolve(new Response(body));
  };
  await withServer(handler, async (port) => {
    const client = await rawSocket(port);
    client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n".repeat(2));
    await client.until(/200/);
    client.socket.destroy();
    await until("abort and cancel", () => cancelled > 0 && aborted > 0);
  });
  assert.deepEqual([cancelled, aborted], [1, 1], "the second request never starts");
});

Deno.test("createListener() produces no more than a client reads", async () => {
  let produced = 0;
  const handler: FetchHandler = () => {
    const chunk = new Uint8Array(256 * KiB);
    const pull = (controller: ReadableStreamDefaultController<Uint8Array>) => {
      produced += chunk.length;
      // Ends an answer that would never end without back-pressure.
      if (produced > 64 * KiB * KiB) controller.error(new Error("nobody reads this"));
      else controller.enqueue(chunk);
    };
    return Promise.resolve(new Response(new ReadableStream({ pull }, { highWaterMark: 0 })));
  };
  await withServer(handler, async (port) => {
    const client = await rawSocket(port);
    client.socket.pause();
    client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    // The buffers of the sockets are full by now.
    await standingStill("what is produced", () => produced);
    assert.ok(produced < 64 * KiB * KiB, `${produced} bytes for a client that reads none`);
    client.socket.destroy();
  });
});

Deno.test("createListener() reads an upload no faster than the handler does", async () => {
  const release = Promise.withResolvers<void>();
  const handler: FetchHandler = async (request) => {
    await request.body?.getReader().read();
    await release.promise;
    return text("done");
  };
  await withServer(handler, async (port) => {
    const client = await rawSocket(port);
    client.write("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000000\r\n\r\n");
    const chunk = new Uint8Array(256 * KiB);
    let accepted = 0;
    const pour = () => {
      while (!client.socket.destroyed && client.socket.writableLength < KiB * KiB) {
        accepted += chunk.length;
        client.socket.write(chunk);
      }
    };
    client.socket.on("drain", pour);
    pour();
    await standingStill("what is accepted", () => accepted);
    assert.ok(accepted < 64 * KiB * KiB, `took ${accepted} bytes that nobody read`);
    release.resolve();
    await client.until(/done$/);
    client.socket.destroy();
  });
});

Deno.test("createListener() refuses targets and hosts that do not agree", async () => {
  const handler: FetchHandler = (request) => Promise.resolve(text(new URL(request.url).pathname));
  await withServer(handler, async (port) => {
    const host = `127.0.0.1:${port}`;
    const rows: readonly (readonly [string, string, number])[] = [
      ["/a", host, 200],
      [`http://${host}/a`, host, 200],
      ["http://evil.example/a", host, 400],
      [`http://${host}/a`, "evil.example", 400],
      ["/a/../../etc/passwd", host, 400],
      ["/a/%2e%2E/b", host, 400],
      ["/api/files/a/../b", host, 422],
      ["/a", "", 400],
      ["/a", "a,b", 400],
      ["/a", "user@127.0.0.1", 400],
      ["a", host, 400],
      ["/a\\b", host, 400],
    ];
    for (const [target, host, status] of rows) {
      const client = await rawSocket(port);
      client.write(`GET ${target} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`);
      const got = await client.closed();
      assert.equal(got.slice(9, 12), String(status), `${target} at ${host}: ${got}`);
    }
    const client = await rawSocket(port);
    client.write("GET /a HTTP/1.1\r\nConnection: close\r\n\r\n");
    assert.match(await client.closed(), /^HTTP\/1\.1 400/);
  });
});

Deno.test("createListener() cuts off a body that trickles, not one that waits for us", async () => {
  const outcome = Promise.withResolvers<unknown>();
  const handler: FetchHandler = async (request) => {
    if (request.url.endsWith("/patient")) {
      // Twice the timeout passes on our side, which is not the client's fault.
      await new Promise((resolve) => setTimeout(resolve, 600));
      return text(String((await request.arrayBuffer()).byteLength));
    }
    await request.arrayBuffer().catch(outcome.resolve);
    return text("never seen");
  };
  await withServer(handler, async (port) => {
    const head = (path: string, length: number) =>
      `PUT ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: ${length}\r\n\r\n`;
    const trickle = await rawSocket(port);
    trickle.write(head("/trickle", 1_000));
    const drip = setInterval(() => trickle.write("x"), 50);
    const patient = await rawSocket(port);
    patient.write(`${head("/patient", 5)}hello`);
    try {
      await trickle.closed();
      assert.equal(Reflect.get(Object(await outcome.promise), "code"), "timeout");
      await patient.until(/\r\n\r\n5$/);
    } finally {
      clearInterval(drip);
      patient.socket.destroy();
    }
  }, { idleMs: 60_000, bodyWindowMs: 300 });
});

Deno.test("createHttpServer() closes a client that stops reading its download", async () => {
  let cancelled = false;
  const handler: FetchHandler = () => {
    const body = new ReadableStream<Uint8Array>(
      {
        pull: (controller) => controller.enqueue(new Uint8Array(256 * KiB)),
        cancel: () => void (cancelled = true),
      },
      { highWaterMark: 0 },
    );
    return Promise.resolve(new Response(body));
  };
  await withServer(handler, async (port) => {
    const client = await rawSocket(port);
    client.socket.pause();
    client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await until("the body of an idle client is cancelled", () => cancelled);
    client.socket.destroy();
  }, { idleMs: 500, bodyWindowMs: 20_000 });
});

Deno.test("stop() ends streams under way and refuses new connections", async () => {
  const handler: FetchHandler = () => Promise.resolve(new Response(new ReadableStream()));
  const server = createHttpServer(handler, { host: "127.0.0.1", port: 0, log: unreadLog });
  const port = await server.start();
  const client = await rawSocket(port);
  client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  await client.until(/200/);
  await server.stop();
  await client.closed();
  await assert.rejects(rawSocket(port));
});

Deno.test("start() says which port is in use", async () => {
  await withServer(() => Promise.resolve(text("ok")), async (port) => {
    const other = createHttpServer(() => Promise.resolve(text("no")), {
      host: "127.0.0.1",
      port,
      log: unreadLog,
    });
    await assert.rejects(other.start(), (error: Error) => error.message.includes(String(port)));
  });
});

Deno.test("createHttpServer() refuses requests that parsers read differently", async () => {
  let handled = 0;
  const handler: FetchHandler = () => {
    handled++;
    return Promise.resolve(text("ok"));
  };
  await withServer(handler, async (port) => {
    const start = `PUT /x HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\n`;
    const rows: readonly (readonly [string, string])[] = [
      ["400", `${start}Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n`],
      ["400", `${start}Content-Length: 5\r\nContent-Length: 6\r\n\r\nhello`],
      ["400", `${start}Content-Length: -5\r\n\r\nhello`],
      ["400", `${start}X : y\r\n\r\n`],
      ["400", "\x16\x03\x01\r\n\r\n"],
      ["431", `${start}X: ${"a".repeat(20 * KiB)}\r\n\r\n`],
    ];
    for (const [status, request] of rows) {
      const client = await rawSocket(port);
      client.write(request);
      const got = await client.closed();
      assert.equal(got.slice(9, 12), status, request.slice(0, 120));
      assert.equal(got.match(/HTTP\/1\.1 /g)?.length, 1);
      assert.equal(got.includes("exceed 16 KiB"), status === "431");
    }
    assert.equal(handled, 0);
  });
});

Deno.test("createHttpServer() never writes an error into an answer under way", async () => {
  const handler: FetchHandler = () => {
    const start = (controller: ReadableStreamDefaultController<Uint8Array>) =>
      controller.enqueue(new Uint8Array(10).fill(97));
    return Promise.resolve(new Response(new ReadableStream({ start })));
  };
  await withServer(handler, async (port) => {
    const client = await rawSocket(port);
    client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await client.until(/a{10}/);
    client.write("\x00garbage\r\n\r\n");
    const got = await client.closed();
    assert.equal(got.match(/HTTP\/1\.1 /g)?.length, 1, got);
    assert.doesNotMatch(got, /\r\n0\r\n/);
  });
});

Deno.test("a body with an unknown transfer coding is refused", async () => {
  await withServer(async (request) => text(await request.text()), async (port) => {
    for (
      const [coding, status] of [
        ["gzip, chunked", /^501/],
        ["gzip\r\nTransfer-Encoding: chunked", /^501/],
        // Such a body has no known end, so the server may just close the connection.
        ["gzip", /^($|400|501)/],
        ["chunked, gzip", /^($|400|501)/],
        ["Chunked", /^200/],
      ] as const
    ) {
      const client = await rawSocket(port);
      const head = `PUT / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nTransfer-Encoding: ${coding}`;
      client.write(`${head}\r\n\r\n1\r\na\r\n0\r\n\r\n`);
      assert.match((await client.closed()).slice(9), status, coding);
    }
  });
});
