// Uses a mock ACME server for what Pebble 2.4 lacks: ARI, rate limits and paused names.

import assert from "node:assert/strict";
import { orderCertificate } from "../../../../../../server/engine/access/https/acme_order.ts";
import { parseChain } from "../../../../../../server/engine/access/https/pem.ts";
import { createCa, signLeaf } from "../../../../../../server/engine/access/https/pool_ca.ts";

const ca = await createCa();
const names = ["files.example", "old.files.example"];
const { cert } = await signLeaf(ca, names);
const now = Date.UTC(2027, 0, 1);

interface NewOrder {
  readonly identifiers: readonly { value: string }[];
  readonly replaces?: string;
}

async function orderFromMock(refuse: (order: NewOrder) => Response | undefined) {
  const orders: NewOrder[] = [];
  const checked: string[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { origin, pathname } = new URL(request.url);
      const headers = { "replay-nonce": "n", location: `${origin}/object` };
      if (pathname === "/cert") return new Response(cert);
      if (pathname.startsWith("/renewalInfo/")) {
        checked.push(pathname.split("/")[2]);
        const suggestedWindow = { start: new Date(now), end: new Date(now + 9) };
        return Response.json({ suggestedWindow }, { headers: { "retry-after": "600" } });
      }
      if (pathname === "/newOrder") {
        const payload = Uint8Array.fromBase64((await request.json()).payload, {
          alphabet: "base64url",
        });
        const order = JSON.parse(new TextDecoder().decode(payload));
        orders.push(order);
        return refuse(order) ?? Response.json({ finalize: origin }, { status: 201, headers });
      }
      const body = pathname === "/dir"
        ? Object.fromEntries(
          ["newNonce", "newAccount", "newOrder", "renewalInfo"].map((
            key,
          ) => [key, `${origin}/${key}`]),
        )
        : { status: "valid", certificate: `${origin}/cert` };
      return Response.json(body, { headers });
    },
  );
  const directory = `http://127.0.0.1:${server.addr.port}/dir`;
  const need = { covered: names, isDue: true, isUrgent: true };
  const order = { names, directory, accountKey: ca.key, need, replaces: cert, now };
  return { ...await orderCertificate(order), orders, checked };
}

Deno.test("an order names the certificate that it replaces, and reads the renewal window", async () => {
  const { orders, checked, window, checkAfterMs, failure } = await orderFromMock(({ replaces }) =>
    replaces ? Response.json({ detail: "already replaced" }, { status: 409 }) : undefined
  );
  assert.deepEqual(
    [failure, window, checkAfterMs],
    [undefined, { from: now, to: now + 9 }, 600_000],
  );
  assert.deepEqual(orders.map(({ replaces }) => replaces), [checked[0], undefined]);
  const [keyId, serial] = checked[0].split(".").map((part) =>
    Uint8Array.fromBase64(part, { alphabet: "base64url" })
  );
  const [leaf, issuer] = parseChain(cert);
  assert.ok(keyId.length === 20 && issuer.raw.includes(keyId));
  assert.equal(BigInt(`0x${serial.toHex()}`), BigInt(`0x${leaf.serialNumber}`));
});

Deno.test("an order stops at a Retry-After, in seconds or as a date", async () => {
  for (
    const [status, after] of [
      [429, "7200"],
      [503, new Date(now + 7_200_000).toUTCString()],
    ] as const
  ) {
    const { orders, retryAfterMs, failure } = await orderFromMock(() =>
      Response.json({ detail: "too many" }, { status, headers: { "retry-after": after } })
    );
    assert.deepEqual([orders.length, retryAfterMs], [1, 7_200_000]);
    assert.match(failure ?? "", /too many/);
  }
});

Deno.test("an order leaves out a name that the CA refuses", async () => {
  const detail = "Paused for old.files.example.";
  const { pair, orders, failure } = await orderFromMock(({ identifiers }) =>
    identifiers.length > 1 ? Response.json({ detail }, { status: 429 }) : undefined
  );
  assert.deepEqual([pair?.cert, failure], [cert, `old.files.example: ${detail}`]);
  assert.deepEqual(orders.at(-1)?.identifiers.map(({ value }) => value), ["files.example"]);
});
