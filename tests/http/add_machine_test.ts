import assert from "node:assert/strict";
import { encodeInvite } from "../../shared/peer/invite.ts";
import { createFixture } from "./app_fixture.ts";
import { askBy, sendForm } from "./html_forms.ts";

async function submit(body: string, address = "/ip4/192.168.1.2/tcp/10090"): Promise<string> {
  const token = encodeInvite({ group: "home", addresses: [address], secret: "sesame" });
  const { ask } = createFixture({}, { invite: () => Promise.resolve(token) });
  const edits = Object.fromEntries(new URLSearchParams(body));
  const form = { page: "/ui/node/add", action: "/ui/forms/nodes/invite", edits };
  return (await sendForm(askBy(ask), form)).text;
}

Deno.test("Add a machine asks for a forwarded port before it invites another home", async () => {
  const before = await submit("system=linux&site=remote");
  assert.match(before, /--advertise \/dns4\/NAME\/tcp\/10090[^]*value="remote" selected/);
  assert.doesNotMatch(before, /--join/);
  const after = await submit("system=linux&site=remote", "/dns4/home.example/tcp/10090");
  assert.match(
    after,
    /href="\/api\/package\/[^]*\/opt\/skyring \.\/skyring\.tgz[^]*--join -[^]*sky1/,
  );
});

Deno.test("Add a machine starts a Windows node at boot, and opens its ports", async () => {
  const windows = /as administrator[^]*localport=8080,10090,10091[^]*--system --block-port 10091/;
  assert.match(await submit("system=windows"), windows);
  assert.match(await submit("system=linux"), /http\S+tgz[^]*sudo skyring service install --host/);
});

Deno.test("Add a machine offers --stale-reads for a pool's second machine", async () => {
  const form = await (await createFixture().ask("/ui/node/add")).text();
  assert.match(form, /<input type="checkbox" name="staleReads"/);
  assert.match(await submit("system=linux&staleReads=on"), /service install --stale-reads --host/);
  assert.doesNotMatch(await submit("system=linux"), /--stale-reads/);
});

Deno.test("Add a machine refuses a name that the node would refuse", async () => {
  assert.match(await submit("name=my attic"), /value="my attic".*Cannot use my attic: expected/s);
  assert.match(await submit("system=linux&name=attic-2"), /--name attic-2/);
});
