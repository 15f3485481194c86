// One-way sync with restricted keys, and the saved direction. tests/sim/sync/ has the races.

import assert from "node:assert/strict";
import { join } from "node:path";
import { outerPath } from "../../server/sync/state_file.ts";
import { until } from "../e2e/until.ts";
import { type VerbBench, withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { change, failureOf, storedNames, textsOf } from "../unit/server/sync/synced_folders.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { textOn, withComputer } from "./computer_bench.ts";
import { asking } from "./team.ts";
import { testToken } from "./token_fetch.ts";

let writes = 0;

/** Writes a file that has already rested. */
function measure(root: string, name: string, text: string): void {
  change(root, name, text);
  Deno.utimeSync(join(root, name), 0, 1e9 + writes++);
}

async function poolTexts({ run, folder }: VerbBench): Promise<Record<string, string>> {
  const copy = Deno.makeTempDirSync({ dir: folder });
  await run("sync", "--once", "--download-only", copy, "runs");
  return textsOf(copy);
}

Deno.test("sync --upload-only replaces a file only by one that extends it", () =>
  withVerbs(async (bench) => {
    const out = join(bench.folder, "out");
    const sync = async (...flags: string[]) =>
      (await bench.run("sync", "--once", ...flags, out, "runs")).said;
    const long = "x".repeat(300_000);
    measure(out, "a.csv", "first");
    measure(out, "log", long);
    await sync("--upload-only");
    measure(out, "a.csv", "other, and longer");
    measure(out, "log", long + long);
    assert.match(await sync(), /uploaded a.csv as a \(2\).csv/);
    measure(out, "a.csv", "other, and longer still");
    await sync();
    const texts = { "a.csv": "first", "a (2).csv": "other, and longer still", "log": long + long };
    assert.deepEqual(await poolTexts(bench), texts);
    assert.equal(await sync("--reset"), "");

    await bench.run("mv", "runs/log", "done/log");
    assert.equal(await sync(), "", "a file that a pipeline has taken is not sent again");
    const { complaints } = await bench.run(
      "sync",
      "--once",
      "--upload-only",
      "--remove-after=0",
      out,
    );
    assert.match(complaints, /kept 1 local file \(no longer in runs\/.*: log/);
    assert.ok("log" in textsOf(out));
  }));

Deno.test("a direction outlasts --reset and damage, and ends without deletions", () =>
  withVerbs(async (bench) => {
    const out = join(bench.folder, "out");
    const sync = (...flags: string[]) => bench.run("sync", "--once", ...flags, out, "runs");
    for (const name of ["a", "b", "c"]) measure(out, name, name);
    await sync();
    change(out, "a", undefined);
    await sync("--upload-only");
    await sync("--reset");
    Deno.writeTextFileSync(join(out, ".skyring-sync"), "damaged ".repeat(100));
    assert.match((await sync()).complaints, /upload only, as before/);
    assert.deepEqual(textsOf(out), { b: "b", c: "c" });
    for (const flag of ["--download-only", "--two-way"]) {
      change(out, "b", undefined);
      await sync(flag);
      assert.deepEqual(textsOf(out), { a: "a", b: "b", c: "c" });
    }
    change(out, "b", undefined);
    await sync();
    assert.deepEqual(storedNames(bench), ["runs/a", "runs/c"]);
    assert.match(await failureOf(bench, "sync", "--remove-after=1h", out), /without --upload-only/);
    assert.match(await failureOf(bench, "sync", "--hide-names", out), /cannot encrypt.*upload -r/);
  }));

Deno.test("a running upload-only sync names a restless file, and outlasts its whole state", () =>
  withVerbs(async (bench) => {
    const out = join(bench.folder, "out");
    let skippedMs = 0;
    bench.extras.now = () => performance.now() + skippedMs;
    const isStored = (name: string) => storedNames(bench).includes(`runs/${name}`);
    await bench.store("runs/theirs", "1");
    measure(out, "a", "a");
    change(out, "log", "1");
    const writing = setInterval(() => Deno.utimeSync(join(out, "log"), 0, new Date()), 500);
    const running = bench.run("sync", "--upload-only", out, "runs");
    try {
      await until("the first upload", () => isStored("a"));
      await until("the remark", () => {
        skippedMs += 660_000;
        return /while still changing: log/.test(bench.warnings.join());
      });
      for (const path of [outerPath(out, "binding"), join(out, ".skyring-sync")]) {
        Deno.removeSync(path);
      }
      measure(out, "b", "b");
      await until("the next upload", () => isStored("b"));
      assert.match(Deno.readTextFileSync(outerPath(out, "binding")), /upload-only/);
      assert.ok(!("theirs" in textsOf(out)));
    } finally {
      clearInterval(writing);
      bench.interrupt();
      await running;
    }
  }));

Deno.test("sync --upload-only sends nothing to the new readers of a reused name", () =>
  withComputer(async (bench) => {
    const { office, office: { order }, run } = bench;
    const out = join(bench.folder, "camera");
    const words = ["sync", "--once", "--upload-only", out, "dora/camera"];
    const share = (folder: string) =>
      order("PUT /api/rights", { folder, user: "carl", access: "read" });
    const rename = (from: string, to: string) => order("POST /api/moves", { from, to });
    // The disk is cleared after each upload, so no synced file identifies a folder.
    const send = async (name: string) => {
      measure(out, name, name);
      await run(...words);
      change(out, name, undefined);
      await run(...words);
    };
    const stored = async (text: string) =>
      (await office.names()).filter((name) => name.includes(text));
    await order("PUT /api/files/dora/camera/inbox/theirs", "1");
    await share("dora/camera/inbox");
    for (const name of ["inbox/1", "trip/1"]) await send(name);
    for (const name of ["1", "theirs"]) await order(`DELETE /api/files/dora/camera/inbox/${name}`);
    await order("PUT /api/files/dora/camera/inbox/later", "2");
    await send("inbox/2");
    await share("dora/camera/trip");
    await send("trip/2");

    await rename("dora/camera/trip/", "dora/camera/private/");
    await order("PUT /api/files/dora/camera/trip/public", "public");
    await share("dora/camera/trip");
    measure(out, "trip/secret", "secret");
    for (let count = 0; count < 2; count++) {
      assert.match(await failureOf(bench, ...words), /camera\/trip\/ may .* other readers/);
    }
    assert.deepEqual(await stored("secret"), []);
    change(out, "trip/secret", undefined);
    await run(...words);
    measure(out, "trip/secret", "secret");
    assert.match(await failureOf(bench, ...words), /other readers/);
    change(out, "trip/secret", undefined);
    await run(...words, "--reset");
    await send("inbox/3");

    await rename("dora/camera/", "dora/old/");
    await order("PUT /api/files/dora/camera/public", "public");
    await share("dora/camera");
    for (const name of ["inbox/secret", "secret"]) await send(name);
    assert.deepEqual(await stored("secret"), ["dora/old/inbox/secret", "dora/old/secret"]);
  }));

Deno.test("one-way sync works with an append-only and a read-only key", inProcess, async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const [{ url }, { folder }] = [pool.node(0), pool];
  const admin = asking(url, { authorization: `Bearer ${testToken}` });
  await admin("POST /api/users", { body: { name: "anna" } });
  const runWith = async (token: string, line: string) => {
    const { code, text } = await runVerb(line.split(" "), { url, token, folder });
    assert.equal(code, 0, text);
    return text;
  };
  const userWith = async (label: string, flag: string) => {
    const text = await runWith(testToken, `key create ${label} --user anna ${flag}`);
    return (line: string) => runWith(/sky_\S+/.exec(text)?.[0] ?? "", line);
  };
  const instrument = await userWith("scope", "--allow=list,read,create:anna/");
  const compute = await userWith("compute", "--read");
  const [out, mirror] = [join(folder, "out"), join(folder, "mirror")];
  const removing = "sync --once --upload-only --remove-after=0 out anna/runs";
  measure(out, "day/log", "1");
  assert.match(await instrument(removing), /kept 1 local file \(the pool has only 1 of 3 copies/);
  await admin("PUT /api/settings/replicas?force=1", { body: { value: "1" } });
  measure(out, "day/log", "12");
  {
    using _writer = Deno.openSync(join(out, "day/log"), { write: true });
    assert.match(await instrument(removing), /uploaded day\/log as day\/log \(2\).*still open/s);
  }
  assert.match(await instrument("sync --once out"), /removed day\/log locally/);
  assert.deepEqual(textsOf(out), {});
  assert.match(await textOn(admin, "/ui/computers"), /anna\/runs \(upload only, removing local/);

  await compute("sync --once --download-only mirror anna/runs");
  change(mirror, "day/log", undefined);
  change(mirror, "day/log (2)", "an edit");
  change(mirror, "scratch/a", "scratch");
  assert.doesNotMatch(await compute("sync --once mirror"), /Cannot/);
  assert.match(await textOn(admin, "/ui/computers"), /anna\/runs \(download only/);
  const { "day/log": first, "day/log (2)": second, ...local } = textsOf(mirror);
  assert.deepEqual([first, second, Object.values(local)], ["1", "12", ["an edit", "scratch"]]);
});
