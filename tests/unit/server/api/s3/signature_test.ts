// Signatures, chunks and sums against worked examples, which were computed with other programs.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { checkedBody } from "../../../../../server/api/s3/checked_body.ts";
import { createSum } from "../../../../../server/api/s3/checksums.ts";
import {
  checkSignature,
  checkTime,
  readClaim,
  type WireRequest,
} from "../../../../../server/api/s3/signature.ts";

const secrets = ["skyring-example-secret"];
const date = "20260102T030405Z";
const credential = "skyring/20260102/us-east-1/s3/aws4_request";
const host = ["host", "127.0.0.1:8080"] as const;
const empty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

function signed(
  request: Omit<WireRequest, "headers">,
  headers: WireRequest["headers"],
  signature: string,
): WireRequest {
  const names = headers.map(([name]) => name).join(";");
  const claim = `Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`;
  return { ...request, headers: [...headers, ["authorization", `AWS4-HMAC-SHA256 ${claim}`]] };
}

const check = (request: WireRequest) =>
  checkSignature(request, { claim: readClaim(request), secrets });

const get = signed(
  {
    method: "GET",
    target: "/photos/a%20b/%C3%BC%2B%26.txt?x-id=GetObject&response-content-type=text%2Fplain",
  },
  [host, ["x-amz-content-sha256", empty], ["x-amz-date", date]],
  "4390f55e6c6422d9279e79c949536422f62efa5f04339fb8e08b2cdb2a0e41b5",
);

Deno.test("checkSignature() takes the examples, and nothing that was changed since", () => {
  check(get);
  const presigned = "/photos/hello.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" +
    `${encodeURIComponent(credential)}&X-Amz-Date=${date}&X-Amz-Expires=3600&` +
    "X-Amz-SignedHeaders=host&X-Amz-Signature=" +
    "14f9b1cc823bce3a4a7509b542528c2ea0248c663479443b086b7fe7988569cb";
  check({ method: "GET", target: presigned, headers: [host] });
  const changed: readonly WireRequest[] = [
    { ...get, method: "DELETE" },
    { ...get, target: get.target.replace("photos", "photoz") },
    { ...get, target: `${get.target}&more=1` },
    { ...get, headers: get.headers.map(([name, value]) => [name, value.replace("8080", "8081")]) },
    { method: "GET", target: presigned.replace("3600", "9999"), headers: [host] },
  ];
  for (const request of changed) {
    assert.throws(() => check(request), { code: "SignatureDoesNotMatch" });
  }
  const unsigned: WireRequest = { ...get, headers: [...get.headers, ["x-amz-acl", "private"]] };
  assert.throws(() => check(unsigned), { code: "AccessDenied" });
});

Deno.test("checkTime() refuses what is not of now", () => {
  const at = Date.UTC(2026, 0, 2, 3, 4, 5);
  const claim = readClaim(get);
  checkTime(claim, at + 14 * 60_000);
  assert.throws(() => checkTime(claim, at + 16 * 60_000), { code: "RequestTimeTooSkewed" });
  checkTime({ ...claim, expires: 3_600 }, at + 59 * 60_000);
  assert.throws(() => checkTime({ ...claim, expires: 3_600 }, at + 61 * 60_000), {
    code: "AccessDenied",
  });
});

const put = signed({ method: "PUT", target: "/photos/hello.txt" }, [
  host,
  ["x-amz-content-sha256", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER"],
  ["x-amz-date", date],
  ["x-amz-decoded-content-length", "11"],
  ["x-amz-trailer", "x-amz-checksum-crc32"],
], "f17f11e81fdf6428f51595b0b21742f1826b1803ef75c7108195349ec3712d57");
const framed = [
  "6;chunk-signature=1915a0c13952044c73dfa89a83ab48e92ab9c57de413db79434c8543d0c23b4a",
  "hello ",
  "5;chunk-signature=e973d119ac3e4f8fccd6b8a7c7e253a0cc8899e7725561cc3019090ee120575f",
  "world",
  "0;chunk-signature=f6280bdb44f5d3033aa03b0f486c3508c4054fb17559be06dd3419b162080bdc",
  "x-amz-checksum-crc32:DUoRhQ==",
  "x-amz-trailer-signature:bd991ffbbf085c401f8ae070ddce96815f7be5387e856cff9d6ce019b1476343",
  "",
  "",
].join("\r\n");

/** The bytes inside a body that comes in pieces of `step` bytes, and their MD5. */
async function taken(text: string, step: number): Promise<readonly [string, string | undefined]> {
  const bytes = new TextEncoder().encode(text);
  const pieces = Array.from(
    { length: Math.ceil(bytes.length / step) },
    (_, index) => bytes.slice(index * step, (index + 1) * step),
  );
  const request = { ...put, body: ReadableStream.from(pieces) };
  const options = { claim: readClaim(put), seal: check(put) };
  const body = checkedBody(request, options);
  const found = Buffer.concat(await Array.fromAsync(body.bytes)).toString();
  return [found, body.md5()];
}

Deno.test("checkedBody() takes signed chunks in pieces of any size, and refuses changed ones", async () => {
  for (const step of [1, 7, 64, 1_000]) {
    assert.deepEqual(await taken(framed, step), [
      "hello world",
      "5eb63bbbe01eeed093cb22bb8f5acdc3",
    ]);
  }
  await assert.rejects(taken(framed.replace("world", "wurld"), 64), {
    code: "SignatureDoesNotMatch",
  });
  await assert.rejects(taken(framed.replace("DUoR", "DUoS"), 64), {
    code: "SignatureDoesNotMatch",
  });
  await assert.rejects(taken(framed.slice(0, 100), 64), { code: "IncompleteBody" });
});

Deno.test("checkedBody() makes the MD5 of a body, and checks the one that a client sent", async () => {
  const md5Of = async (...sent: WireRequest["headers"]) => {
    const body = ReadableStream.from([new TextEncoder().encode("hello world")]);
    const headers = [["content-length", "11"], ...sent] as const;
    const claim = { ...readClaim(put), payload: "UNSIGNED-PAYLOAD" };
    const options = { claim, seal: check(put) };
    const checked = checkedBody({ ...put, headers, body }, options);
    for await (const _ of checked.bytes) continue;
    return checked.md5();
  };
  assert.equal(await md5Of(), "5eb63bbbe01eeed093cb22bb8f5acdc3");
  const right = ["content-md5", "XrY7u+Ae7tCTyyK7j1rNww=="] as const;
  assert.equal(await md5Of(right), "5eb63bbbe01eeed093cb22bb8f5acdc3");
  await assert.rejects(md5Of(["content-md5", "1B2M2Y8AsgTpgAmY7PhCfg=="]), {
    code: "BadDigest",
  });
});

Deno.test("createSum() gives the sums that are published for 123456789", async () => {
  const bytes = new TextEncoder().encode("123456789");
  const sums = {
    crc32: "y/Q5Jg==",
    crc32c: "4waSgw==",
    crc64nvme: "rosUhgp5mIg=",
    xxhash64: "jLhB20DmroM=",
    xxhash3: "ctyxi2ehff8=",
    xxhash128: "MxGUd+3l3NXpcWQnaB1YYA==",
  } as const;
  for (const [name, expected] of Object.entries(sums)) {
    for (const cut of [0, 1, 8]) {
      const sum = await createSum(name as keyof typeof sums);
      sum.update(bytes.subarray(0, cut));
      // Sums of one algorithm share a WebAssembly instance.
      (await createSum(name as keyof typeof sums)).update(bytes);
      sum.update(bytes.subarray(cut));
      assert.equal(Buffer.from(sum.digest()).toString("base64"), expected);
    }
  }
});
