// `user`, `group`, `key`, `audit`, `share` and `links`, against the real engine.

import assert from "node:assert/strict";
import { withRealFixture } from "../../../../../http/real_fixture.ts";
import { type VerbBench, withVerbs } from "../verb_bench.ts";

function withPool(
  use: (say: (line: string) => Promise<string>, bench: VerbBench) => Promise<void>,
) {
  return withRealFixture(({ services: { pool, own, accounts, links } }) =>
    withVerbs(
      (bench) => use(async (line) => (await bench.run(...line.split(" "))).said, bench),
      undefined,
      { services: { pool, own, accounts, links, now: Date.now } },
    )
  );
}

Deno.test("the verbs take a user from the invitation to the removal", () =>
  withPool(async (say, { answers }) => {
    assert.match(
      await say("user add anna --quota 5GB"),
      /folder anna\/.*\nhttp.*\/invitation\/anna~/,
    );
    await say("user add ben --admin");
    assert.match(
      await say("user grant anna read reports"),
      /folders +anna\/, reports\/ \(read only\)/,
    );
    assert.match(await say("user set anna --quota none --seed yes"), /member, may seed/);
    await say("group add office anna ben");
    assert.match(await say("group grant office write shared"), /office +anna, ben +shared\//);
    assert.match(await say("group remove office ben"), /office +anna +shared/);
    assert.match(await say("user"), /anna +member +0 B +password pending +office\nben +admin/);
    const [, id] = /^id +(SKY\w+)/m.exec(await say("key create nas --user anna --read")) ?? [];
    assert.match(await say("key --user anna"), /nas +read only +never +never/);
    await say(`key revoke ${id}`);
    assert.equal(await say("key --user anna"), "no keys");
    for (
      const [line, refusal] of [
        ["user remove anna", /--keep-folder or --trash-folder/],
        ["user add", /usage is user add NAME/],
        ["user add reports", /with --take-folder/],
        ["user show anna --admin", /Cannot use --admin with user show/],
        ["user grant anna all x", /expected read, write or none/],
        ["group grant ofice write x", /Cannot find group ofice/],
        [`key revoke ${id}`, /Cannot find key SKY\w+: no user has it/],
        ["key", /specify the key owner with --user/],
      ] as const
    ) await assert.rejects(say(line), refusal);
    answers.push("keep");
    assert.match(await say("user remove anna"), /anna\/ stays/);
    await say("group delete office");
    assert.match(await say("audit"), /admin token +user\.remove +anna +folder kept/);
  }));

Deno.test("user add names the permissions and keys that cover the new home folder", () =>
  withPool(async (say, { run }) => {
    assert.doesNotMatch((await run("user", "add", "ben")).complaints, /also applies/);
    await say("user grant ben read /");
    for (const line of ["access", "access an*", "access logs-*"]) await say(line);
    const lines = (await run("user", "add", "anna")).complaints.match(/also applies to anna.*?\)/g);
    assert.equal(lines?.length, 3, String(lines));
    assert.match(String(lines), /user ben may read \(all folders\)/);
  }));

Deno.test("share creates each kind of link, and links lists and ends them", () =>
  withPool(async (say, { folder }) => {
    await Deno.writeTextFile(`${folder}/word`, "sesame\n");
    const upload = await say("share --upload 1kB inbox");
    await (await fetch(`${upload}a.txt`, { method: "PUT", body: "hello" })).text();
    const live = await say("share --follow --password-file word inbox/");
    const headers = { authorization: `Basic ${btoa(":sesame")}` };
    assert.equal(await (await fetch(`${live}a.txt`, { headers })).text(), "hello");
    await say(`links end ${live}`);
    assert.match(await say("links"), /^id .*\n\S+ .* inbox\/ \(uploads, 5 B of 1\.00 kB\)$/);
    await assert.rejects(say("share --upload much inbox"), /Cannot use --upload much/);
  }));

Deno.test("setting a quota says that it also limits the folder's history", () =>
  withPool(async (say, { run }) => {
    await say("user add anna");
    const output = await run("user", "set", "anna", "--quota", "1MB");
    assert.match(Object.values(output).join(), /permanently deletes .* exceed 1\.00 MB/);
  }));

Deno.test("links, user logout and rm try every operand, even after an unknown one", () =>
  withPool(async (say, { store, warnings }) => {
    const fails = (line: string, message: string) =>
      assert.rejects(say(line), { message: `Cannot ${message}: see above` });
    for (const name of ["a", "b"]) await store(name, name);
    const link = await say("share a");
    const before = await say("links");
    await fails(`links renew --for 30d unknown ${link}`, "renew 1 of 2 links");
    assert.notEqual(await say("links"), before);
    await fails(`links end unknown ${link}`, "revoke 1 of 2 links");
    assert.equal(await say("links"), "no links");

    await say("user add anna");
    await fails("user logout nobody anna", "log out 1 of 2 users");
    assert.match(warnings.join(), /nobody was not logged out/);

    const missing = Array.from({ length: 40 }, (_, at) => `missing${at}`).join(" ");
    await fails(`rm ${missing} b`, "remove 40 of 41 files");
    await assert.rejects(say("stat b"), /Cannot find/);
  }));
