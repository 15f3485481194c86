// Answers in pieces of every size, and those after which a connection must not be used again.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { AnswerParser } from "../../../../../server/apps/gateway/answer_parser.ts";

function parsed(text: string, { step = Infinity, method = "GET" } = {}) {
  const found = { consents: 0, status: 0, name: null as string | null, body: "" };
  const parser = new AnswerParser(method, {
    consent: () => found.consents++,
    head: (status, headers) => Object.assign(found, { status, name: headers.get("name") }),
    piece: (bytes) => found.body += Buffer.from(bytes).toString("latin1"),
  });
  const bytes = Buffer.from(text, "latin1");
  for (let at = 0; at < bytes.length; at += step) parser.take(bytes.subarray(at, at + step));
  return { ...found, mayEnd: parser.mayEnd, mayKeep: parser.mayKeep };
}

const ok = "HTTP/1.1 200 OK\r\n";
const chunked = `${ok}Transfer-Encoding: chunked\r\n\r\n`;

Deno.test("AnswerParser reads the same answer from pieces of any size", () => {
  const name = `${"n".repeat(1_500)}\xc3\xa0`;
  const head = `HTTP/1.1 100 Continue\r\n\r\n${ok}Name:  ${name} \r\nname: b\r\n`;
  const bodies = [
    "Content-Length: 6\r\n\r\na\r\n\r\nb",
    "Transfer-Encoding: chunked\r\n\r\n5;x=y\r\na\r\n\r\n\r\n1\r\nb\r\n0\r\nSum: 1\r\n\r\n",
  ];
  const whole = { consents: 1, status: 200, name: `${name}, b`, body: "a\r\n\r\nb" };
  for (const text of bodies.map((body) => head + body)) {
    for (const step of [1, 2, 3, 5, 1_023, 1_024, Infinity]) {
      assert.deepEqual(parsed(text, { step }), { ...whole, mayEnd: true, mayKeep: true });
    }
    assert.equal(parsed(text.slice(0, -1)).mayEnd, false);
  }
});

Deno.test("AnswerParser keeps a connection only after an answer with a clear end", () => {
  const ends = (text: string, method = "GET") => {
    const { mayEnd, mayKeep } = parsed(text, { method });
    return [mayEnd, mayKeep];
  };
  assert.deepEqual(ends(`${ok}Content-Length: 9\r\n\r\n`, "HEAD"), [true, true]);
  assert.deepEqual(ends(chunked, "HEAD"), [true, true]);
  assert.deepEqual(ends("HTTP/1.1 304\r\nContent-Length: 9\r\n\r\n"), [true, true]);
  assert.deepEqual(ends(`${ok}\r\nuntil the end`), [true, false]);
  assert.deepEqual(ends(`${ok}Content-Length: 1\r\n\r\nab`), [true, false]);
  assert.deepEqual(ends(`${ok}Content-Length: 0\r\nConnection: close\r\n\r\n`), [true, false]);
  assert.deepEqual(ends("HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"), [true, false]);
});

Deno.test("AnswerParser refuses what is not one clear answer", () => {
  const broken = [
    "SSH-2.0\r\n\r\n",
    "HTTP/1.1 101 Switching Protocols\r\n\r\n",
    `${ok}Content-Length: 1\r\nContent-Length: 2\r\n\r\n`,
    `${ok}Content-Length: -1\r\n\r\n`,
    `${ok}Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n`,
    `${ok}Transfer-Encoding: gzip\r\n\r\n`,
    `${ok}Name: a\nOther: b\r\n\r\n`,
    `${ok}no colon\r\n\r\n`,
    `${ok}Name: ${"n".repeat(70_000)}`,
    `${chunked}x\r\n`,
    `${chunked}1\r\nab\r\n`,
  ];
  for (const text of broken) assert.throws(() => parsed(text), /not HTTP/, text.slice(0, 80));
});
