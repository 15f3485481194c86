import assert from "node:assert/strict";
import { openPort, wouldShadow } from "../../../../../../server/platform/net/sockets/free_port.ts";

/** A system on which a bind to `failing` throws, and any other succeeds. */
const system = (os: string, failing: string, error: Error) => ({
  os,
  listen({ hostname, port }: { hostname: string; port: number }) {
    if (hostname === failing) throw error;
    return { addr: { port }, close() {} };
  },
});

Deno.test("openPort() refuses a port whose local requests another program would get", () => {
  const mac = system("darwin", "127.0.0.1", new Deno.errors.AddrInUse());
  assert.equal(openPort("0.0.0.0", 8080, mac), undefined);
  assert.equal(openPort("::", 8080, mac), undefined);
  assert.equal(openPort("192.168.1.2", 8080, mac), 8080);
});

Deno.test("openPort() skips a port that Windows reserves, and explains other errors", () => {
  const [host, denied] = ["10.0.0.9", new Deno.errors.PermissionDenied()];
  assert.equal(openPort(host, 8080, system("windows", host, denied)), undefined);
  assert.throws(() => openPort(host, 80, system("linux", host, denied)), /port above 1023/);
  const missing = system("linux", host, new Deno.errors.AddrNotAvailable());
  assert.throws(() => openPort(host, 8080, missing), /this machine has no address 10\.0\.0\.9/);
});

Deno.test("wouldShadow() finds a program that already answers at the address", async () => {
  const other = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const place = { hostname: "127.0.0.1", port: other.addr.port };
  const whileListening = await wouldShadow(place, "darwin");
  other.close();
  assert.deepEqual([whileListening, await wouldShadow(place, "darwin")], [true, false]);
});
