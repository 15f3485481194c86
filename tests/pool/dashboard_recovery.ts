// A lost pool is recovered twice from one backup: by the dashboard, and by the command.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { type Edits, sendForm } from "../http/html_forms.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { assertAccess, giveAccess, operate, type Operator } from "./backup_fixture.ts";
import { startBackup, testTarget } from "./backup_setup.ts";
import { LocalPool } from "./local_pool.ts";

interface Place {
  /** The fields of the set-up form. */
  readonly form: Edits;
  /** The flags of each node, and those by which the command finds the target. */
  readonly flags: readonly string[];
  readonly target: string;
  /** Makes the target unavailable while `use` runs. */
  readonly unplugged?: (use: () => Promise<void>) => Promise<void>;
}

/** Backs a pool up from the dashboard, and checks that both restores give the same pool. */
export async function assertRecovers({ form, flags, target, unplugged }: Place): Promise<void> {
  const { key, access } = await withAdmin(flags, async (lost) => {
    const access = await giveAccess(lost);
    await lost.run("bucket records --create --force --lock compliance:30d");
    await lost.run("policy team 1 --force");
    await lost.run("settings set maintenance-time 10:00Asia/Tokyo");
    await lost.run("kv set lamp on");
    await lost.send("PUT /api/sets/trip/files/0?count=1", "member");
    for (const name of ["records/a", "team/gone"]) await lost.send(`PUT /api/files/${name}`, name);
    await lost.send("DELETE /api/files/team/gone");
    const { key } = await startBackup(lost.ask, await testTarget(lost.ask, form));
    await lost.see(/The last backup succeeded.*Back up now/);
    return { key, access };
  });
  const byCommand = await withAdmin(flags, async (admin) => {
    await Deno.writeTextFile(`${admin.folder}/key`, key);
    await admin.run(`backup --restore --key-file key ${target}`);
    return await stateOf(admin);
  });
  await withAdmin(flags, async (admin) => {
    const { ask, see } = admin;
    await unplugged?.(async () => {
      assert.match(await testTarget(ask, { ...form, key }), /disk is connected.*key empty/);
    });
    assert.match(await testTarget(ask, { ...form, key }), /The key opens the existing backup/);
    await see(/An existing backup is connected.*It had 1 run when it was connected/);
    const [{ id }] = (await admin.send("GET /api/backups")).items;
    const browse = (pattern: RegExp) =>
      until(
        String(pattern),
        async () => pattern.exec((await ask(`GET /ui/backup/browse?id=${id}`)).text) ?? false,
      );
    await unplugged?.(async () => void await browse(/Cannot find a backup at.*disk is connected/));
    const [, href] = await browse(/href="([^"]*)">Restore the whole pool/);
    const page = href.replaceAll("&amp;", "&");
    await sendForm(ask, { page, action: "/ui/forms/backup/restore", edits: {} });
    await see(/restore of the whole pool succeeded.*Restored 2 files.*1 key, 1 set, \d+ pool rec/);
    await see(/^The restore succeeded\..*; added .*\d+ users?\b/);
    assert.deepEqual(await stateOf(admin), byCommand);
    await assertAccess(admin, access);
    assert.match(await admin.run("bucket records"), /compliance/i);
    for (const page of ["settings", "node/settings"]) {
      assert.match(
        (await ask(`GET /ui/${page}`)).text,
        /frozen by the object lock of bucket records/,
      );
    }
    assert.match((await ask("GET /ui/maintenance")).text, /next on [^.]*, 01:00:00 UTC/);
  });
}

async function withAdmin<Result>(
  flags: readonly string[],
  use: (admin: ReturnType<typeof adminOf>) => Promise<Result>,
): Promise<Result> {
  await using pool = await LocalPool.start({ nodes: 0 });
  await pool.add([...flags]);
  await pool.settled();
  return await use(adminOf(pool));
}

function adminOf(pool: LocalPool) {
  const ask = asking(pool.node(0).url, { authorization: `Bearer ${testToken}` });
  const see = (pattern: RegExp) => {
    let text = "";
    const read = async () => text = (await ask("GET /ui/part/backup")).text.replace(/<[^>]*>/g, "");
    return until(String(pattern), async () => pattern.test(await read()), { detail: () => text });
  };
  return { ...operate(pool), folder: pool.folder, ask, see };
}

/** What the API lists, without the times and versions that a restore assigns. */
async function stateOf({ send }: Operator): Promise<unknown> {
  const lists =
    "files trash kv sets users groups access links buckets buckets/records policies settings";
  const answers = await Promise.all(lists.split(" ").map((list) => send(`GET /api/${list}`)));
  const isAssigned = (name: string) => /^(etag|version|now|url|modifiedAt)$/.test(name);
  return JSON.parse(JSON.stringify(answers, (name, value) => isAssigned(name) ? undefined : value));
}
