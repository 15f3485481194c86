import assert from "node:assert/strict";
import {
  awaitsStart,
  listenForStart,
  requestStart,
} from "../../../../../../server/apps/node/base/start_requests.ts";
import { freePort } from "../../../../../e2e/free_port.ts";

Deno.test("listenForStart() starts only the named node, and only for the admin token", async () => {
  const port = freePort();
  const started = Promise.withResolvers();
  let starts = 0;
  const onStart = () => started.resolve(++starts);
  const listener = { host: "127.0.0.1", port, id: "a", token: "right", log: console, onStart };
  const addresses = [freePort(), port, port].map((each) => `/ip4/127.0.0.1/tcp/${each}`);
  const request = { id: "a", name: "attic", addresses, tokens: ["wrong", "right"] };
  const close = await listenForStart(listener);
  try {
    await assert.rejects(fetch(`http://127.0.0.1:${port}/health`));
    await assert.rejects(requestStart({ ...request, id: "b" }), /not waiting in a failure drill/);
    await assert.rejects(requestStart({ ...request, tokens: ["wrong"] }), /current admin token/);
    assert.equal(await awaitsStart(request), true);
    assert.equal(await awaitsStart({ ...request, id: "b" }), false);
    assert.equal(starts, 0);
    await requestStart(request);
    await started.promise;
  } finally {
    await close();
  }
  await assert.rejects(requestStart(request), /Cannot start attic/);
  assert.equal(await awaitsStart(request), false);
});
