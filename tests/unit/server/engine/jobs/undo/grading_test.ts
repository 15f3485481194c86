// Mass changes are told apart by author and by what they look like.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { type Caller, tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import {
  culpritOf,
  holdId,
  type HoldRecord,
  holdRecords,
} from "../../../../../../shared/jobs/undo/hold.ts";
import { Holds, type HoldsPorts } from "../../../../../../server/engine/jobs/undo/holds.ts";
import { sampleFile } from "../../../../../../server/engine/jobs/undo/change_grading.ts";
import { dayMs, times, undoPool } from "./undo_pool.ts";

const member = (name: string, folder: string): Caller => ({
  ...tokenHolder,
  kind: "user",
  role: "member",
  name,
  grants: [{ folder, access: "write" }],
});

/** The folder anna/ with 120 photos and 150 documents, a day old. */
async function office({ others = 0 } = {}) {
  const given = undoPool();
  const { pool, put, ports, own, signal } = given;
  const photos = (text: string, by = "anna") =>
    times(120, (at) => put(`anna/photos/${at}.gif`, `GIF89a ${text} ${at}`, { by }));
  const encrypt = (name: string, by = "anna") => {
    const bytes = createHash("shake256", { outputLength: 200 }).update(name).digest();
    return pool.push(ReadableStream.from([new Uint8Array(bytes)]), { name, by, keyId: "SKY1" });
  };
  await photos("original");
  await times(150, (at) => put(`anna/docs/${at}.txt`, `document ${at}`));
  await times(others, (at) => put(`anna/other/${at}`, "other"));
  given.pass(dayMs);
  const summary = (holds: ReturnType<Holds["all"]>) =>
    holds.map(({ grade, by, files }) => `${grade} ${by} ${files}`);
  return {
    ...given,
    photos,
    encrypt,
    told: async () => summary(await given.held()),
    /** The first step of the watch on a node that has just started. */
    async toldAfterRestart(callerOf: HoldsPorts["callerOf"] = () => Promise.resolve(undefined)) {
      const sample: HoldsPorts["sample"] = (file) => sampleFile(ports, file);
      const more = { own: () => own, capacity: () => Infinity, callerOf, sample };
      const holds = new Holds({ ...ports, ...more });
      await holds.look(signal);
      return summary(holds.all());
    },
  };
}

for (const by of ["ben", "anna"]) {
  Deno.test(`an attack by ${by} during anna's harmless change is a change of its own`, async () => {
    const { photos, encrypt, told, held, pass } = await office();
    await photos("again");
    const [harmless = assert.fail()] = await held();
    const before = pass(1);
    await times(150, async (at) => {
      await encrypt(`anna/docs/${at}.txt`, by);
      if (at < 12) await held();
    });
    assert.deepEqual(await told(), [`encrypted ${by} 150`, "ordinary anna 120"]);
    const [attack = assert.fail(), calm] = await held();
    assert.ok(attack.since > before && attack.since < before + 50, "it starts at its first file");
    assert.deepEqual([calm?.id, calm?.since, attack.keyId], [harmless.id, harmless.since, "SKY1"]);
  });
}

Deno.test("an attack on the files of a harmless change is found within one scan", async () => {
  const { photos, encrypt, told, held, pass, files, restore } = await office();
  await photos("again");
  const exported = await files("anna/");
  pass(1);
  await times(120, (at) => encrypt(`anna/photos/${at}.gif`));
  assert.deepEqual(await told(), ["encrypted anna 120", "ordinary anna 120"]);
  await restore("anna/", ((await held())[0]?.since ?? 0) - 1);
  assert.deepEqual(await files("anna/"), exported);
});

const attacks: Record<string, (given: Awaited<ReturnType<typeof office>>) => Promise<void>> = {
  "stores copies, then deletes": async ({ encrypt, pool }) => {
    await times(150, (at) => encrypt(`anna/docs/${at}.txt.locked`));
    await times(150, (at) => pool.remove(`anna/docs/${at}.txt`, { by: "anna" }));
  },
  "deletes, then stores copies": async ({ encrypt, pool, told }) => {
    await times(150, (at) => pool.remove(`anna/docs/${at}.txt`, { by: "anna" }));
    assert.deepEqual(await told(), ["ordinary anna 150"]);
    await times(150, async (at) => {
      await encrypt(`anna/docs/${149 - at}.txt.locked`);
      if (at % 30 === 0) await told();
    });
  },
  "gives its copies random names": ({ encrypt, pool }) =>
    times(150, async (at) => {
      await encrypt(`anna/docs/x${at * 7_919}.enc`);
      await pool.remove(`anna/docs/${at}.txt`, { by: "anna" });
    }),
};

for (const [how, attack] of Object.entries(attacks)) {
  Deno.test(`ransomware that ${how} raises an alarm that covers all its files`, async () => {
    const given = await office();
    const whole = await given.files("anna/");
    await attack(given);
    assert.deepEqual(await given.told(), ["encrypted anna 150"]);
    await given.restore("anna/", ((await given.held())[0]?.since ?? 0) - 1, true);
    assert.deepEqual(await given.files("anna/"), whole);
  });
}

Deno.test("ransomware that renames each file and then overwrites it raises an alarm", async () => {
  const { move, pool, held } = await office();
  await times(150, async (at) => {
    const name = `anna/docs/${at}.txt.locked`;
    await move(`anna/docs/${at}.txt`, name);
    await pool.push(ReadableStream.from([new Uint8Array(40).fill(at % 6)]), { name });
    if (at === 120) await held();
  });
  assert.deepEqual((await held()).map(({ grade, files }) => [grade, files]), [
    ["encrypted", 150],
  ]);
});

Deno.test("a change is measured against its author's share, or by its evidence", async () => {
  const { photos, encrypt, told, toldAfterRestart } = await office({ others: 600 });
  await photos("again", "ben");
  assert.deepEqual(await told(), [], "a seventh of the folder");
  const share = () => Promise.resolve(member("ben", "anna/photos/"));
  assert.deepEqual(await toldAfterRestart(share), ["ordinary ben 120"]);
  await times(100, (at) => encrypt(`anna/docs/${at}.txt`));
  assert.deepEqual(await told(), ["encrypted anna 100", "ordinary ben 120"]);
});

Deno.test("a restart hides no mass change, and takes no moved folder for one", async () => {
  const { encrypt, put, pool, toldAfterRestart } = await office();
  await times(120, (at) => put(`anna/moved/${at}.gif`, `GIF89a original ${at}`));
  await times(120, (at) => pool.remove(`anna/photos/${at}.gif`));
  await times(90, (at) => encrypt(`anna/docs/${at}.txt`));
  assert.deepEqual(await toldAfterRestart(), []);
  await times(20, (at) => encrypt(`anna/docs/${90 + at}.txt`));
  assert.deepEqual(await toldAfterRestart(), ["encrypted anna 110"]);
});

Deno.test("two authors who together reach the threshold are both reported", async () => {
  const { put, told } = await office();
  await times(110, (at) => put(`anna/docs/${at}.txt`, "junk", { by: at % 2 ? "anna" : "ben" }));
  assert.deepEqual(await told(), ["ordinary ben 55", "ordinary anna 55"]);
});

Deno.test("a member accepts only their own change, and only with a browser login", async () => {
  const { photos, encrypt, held, told, undoFor, ports } = await office();
  await photos("again");
  await times(150, (at) => encrypt(`anna/docs/${at}.txt`, "ben"));
  const [attack, own] = await held();
  const anna = member("anna", "anna/");
  const accept = (caller: Caller, id: string | undefined, always = false) =>
    undoFor(caller).accept("anna", { id, always });
  await assert.rejects(accept({ ...anna, keyId: "SKY1" }, own?.id), /a key cannot/);
  await assert.rejects(accept(anna, attack?.id), /only their own/);
  await assert.rejects(accept(anna, undefined), /only their own/);
  await assert.rejects(accept(anna, own?.id, true), /only admins/);
  await assert.rejects(accept(member("ben", "anna/"), attack?.id), /only their own/);
  await accept(anna, own?.id);
  await assert.rejects(accept(anna, own?.id), { code: "not_found" });
  assert.deepEqual(await told(), ["encrypted ben 150"]);
  assert.equal(ports.holds.since("anna/x"), attack?.since);
});

Deno.test("a page that showed a harmless change cannot accept the attack that it became", async () => {
  const { encrypt, pool, held, undo } = await office();
  await times(150, (at) => pool.remove(`anna/docs/${at}.txt`, { by: "anna" }));
  const [{ id } = assert.fail()] = await held();
  await times(150, (at) => encrypt(`anna/docs/${at}.txt.locked`));
  await assert.rejects(
    undo.accept("anna", { id, always: false }),
    /flagged as possible ransomware/,
  );
});

Deno.test("an attack that begins with files of an unknown format includes them", async () => {
  for (const isInPlace of [false, true]) {
    const { put, pool, encrypt, pass, told, held, restore, files } = await office();
    await times(60, (at) => put(`anna/cad/${at}.rvt`, `\x02\x02 drawing ${at}`));
    await put("anna/notes", "notes");
    const whole = await files("anna/cad/");
    pass(dayMs);
    const hit = async (name: string) => {
      await encrypt(isInPlace ? name : `${name}.locked`);
      if (!isInPlace) await pool.remove(name, { by: "anna", keyId: "SKY1" });
    };
    await times(60, async (at) => {
      if (at === 52) await put("anna/notes", "saved", { by: "anna", keyId: "SKY2" });
      await hit(`anna/cad/${at}.rvt`);
      pass(10_000);
    });
    await times(147, (at) => hit(`anna/docs/${at}.txt`));
    assert.deepEqual(await told(), ["encrypted anna 208"]);
    await restore("anna/", ((await held())[0]?.since ?? 0) - 1, true, "anna");
    assert.deepEqual(await files("anna/cad/"), whole);
  }
});

Deno.test("a second mass change after a pause, or with another key, is separate", async () => {
  for (const [pause, keyId] of [[2_700_000, undefined], [0, "SKY1"]] as const) {
    const { photos, pool, pass, held, told } = await office();
    await photos("again");
    const [first] = await held();
    const before = pass(pause);
    await times(150, async (at) => {
      await pool.remove(`anna/docs/${at}.txt`, { by: "anna", keyId });
      if (at === 50) assert.deepEqual(await told(), ["ordinary anna 171"]);
    });
    assert.deepEqual(await told(), ["ordinary anna 120", "ordinary anna 150"]);
    const [kept, second = assert.fail()] = await held();
    assert.deepEqual([kept?.id, second.keyId], [first?.id, keyId]);
    assert.ok(second.since > before);
  }
});

Deno.test("100 encrypted files raise an alarm after many ordinary edits", async () => {
  const { put, encrypt, told } = await office({ others: 1_100 });
  await times(160, (at) => put(`anna/other/${at}`, "edited", { by: "anna" }));
  assert.deepEqual(await told(), []);
  await times(100, (at) => encrypt(`anna/docs/${at}.txt`));
  assert.deepEqual(await told(), ["encrypted anna 100"]);
});

Deno.test("a change counts as undone only when the damage of all its keys is undone", async () => {
  const { put, encrypt, held, restore } = await office();
  await times(150, (at) => encrypt(`anna/docs/${at}.txt`));
  await times(10, (at) => put(`anna/photos/${at}.gif`, "\0", { by: "anna", keyId: "SKY2" }));
  await put("anna/photos/50.gif", "\0", { by: "anna", keyId: "SKY3" });
  const [{ since, keyId, otherKeyIds } = assert.fail()] = await held();
  assert.deepEqual([keyId, otherKeyIds], ["SKY1", ["SKY2"]]);
  for (const key of ["SKY3", "SKY1", "SKY2"]) {
    await restore("anna/", since - 1, true, key);
    assert.equal((await held())[0]?.undoneAt !== null, key === "SKY2");
  }
});

Deno.test("an attack is separate from a change whose grade 0.5.0 has dropped", async () => {
  const { photos, encrypt, held, told, own } = await office();
  await photos("again");
  const [first] = await held();
  const edit = (record: HoldRecord) => (
    { ...record, changes: record.changes.map(({ grade: _, ...change }) => change) }
  );
  await own.changeIfThere(holdRecords, { id: holdId("anna/"), edit });
  await times(150, (at) => encrypt(`anna/docs/${at}.txt`));
  assert.deepEqual(await told(), ["encrypted anna 150", "ordinary anna 120"]);
  assert.equal((await held())[1]?.id, first?.id);
});

Deno.test("files that could not be read are graded again without a further change", async () => {
  const { encrypt, ports, own, signal, pass } = await office({ others: 600 });
  await times(100, (at) => encrypt(`anna/docs/${at}.txt`));
  let isReadable = false;
  const holds = new Holds({
    ...ports,
    own: () => own,
    capacity: () => Infinity,
    callerOf: () => Promise.resolve(undefined),
    sample: (file) =>
      isReadable ? sampleFile(ports, file) : Promise.reject(new SkyringError("timeout", "late")),
  });
  await holds.look(signal);
  assert.equal(holds.isAny(), false);
  isReadable = true;
  pass(60_000);
  await holds.look(signal);
  assert.equal(holds.all()[0]?.grade, "encrypted");
});

Deno.test("an alarm names only the infected key, and holds its other folders", async () => {
  const { put, encrypt, held, pass } = await office();
  await put("team/a", "\x02 an unknown format");
  pass(dayMs);
  await encrypt("team/a");
  assert.deepEqual(await held(), []);
  await times(30, async (at) => {
    await encrypt(`anna/photos/${at}.gif`);
    await times(
      5,
      (more) => put(`anna/docs/${5 * at + more}.txt`, "edited", { by: "anna", keyId: "SKY2" }),
    );
  });
  const alarms = (await held()).map((hold) => [hold.folder, hold.grade, culpritOf(hold)].join(" "));
  assert.deepEqual(alarms, ["anna/ encrypted SKY1", "team/ encrypted SKY1"]);
});
