// One-way sync under random actions and faults, which depend on the seed. See scenarios.ts. Each
// ends with --two-way, which must not delete what the user has only removed from the disk.

import { isFolder } from "../../../shared/base/paths.ts";
import { allFaults } from "./ledger.ts";
import { failNode } from "./pool_faults.ts";
import type { Scenarios, Scene } from "./scene.ts";
import { type Act, act, allActs, ignoreFile, mirrored, type Place } from "./user.ts";

/** A one-way sync goes by names, so renaming a top folder would rightly change its readers. */
const acts = allActs.filter((one) => !/ignore|swap|rename top/.test(one));
/** Long enough for a file to rest, and for a full scan after a lost event. */
const quietMs = 100_000;
const readingRequest = /^(GET|HEAD) |^POST \/api\/(syncs|backup\/blocks|files)$/;

export const oneWayScenarios: Scenarios = {
  "upload-only": (scene) => playInstrument(scene, []),
  "upload-only-and-remove": (scene) => playInstrument(scene, ["--remove-after=15s"]),
  "download-only": playMirror,
  async "all-upload-only"({ office, ledger, computer }) {
    await computer.sync("--once", "--upload-only");
    computer.place.remove("b/x/");
    await computer.sync("--once");
    const isKept = (await office.colleague.contents()).has("b/x/f");
    ledger.check("upload only", isKept, "a share does not follow the home folder's direction");
    await computer.sync("--once", "--two-way");
  },
  async "edit-before-removal"(scene) {
    const { office, ledger, computer, user, syncWith } = scene;
    await fitCopies(scene);
    user.write("b/new", ledger.newText("secret"));
    await computer.sync("--once", "--upload-only", "--remove-after=1h");
    ledger.world.epochMs += 7_200_000;
    await office.pool.settled({ membersOnly: true });
    await syncWith(
      /^GET .api.files.home.b.new/,
      () => user.write("b/new", ledger.newText("secret")),
    );
    await computer.sync("--once", "--two-way");
  },
};

async function playInstrument(scene: Scene, flags: readonly string[]): Promise<void> {
  const { office: { colleague }, ledger, ledger: { world: { prng } }, computer } = scene;
  const removes = flags.length > 0;
  await fitCopies(scene);
  await computer.sync("--once", "--upload-only", ...flags);
  const expected = mirrored(ledger, computer.place);
  const isStored = (text: string, pool: ReadonlyMap<string, string>) =>
    pool.values().some((one) => one.startsWith(text));
  const write = (name: string, text: string) => {
    ledger.wanted.add(text);
    scene.user.write(name, text);
    computer.place.flush();
  };
  await playFaults(scene, {
    onRequest: (event) =>
      ledger.check("upload only", !/^DELETE .api.files|^POST .api.moves/.test(event), event),
    async onTurn() {
      const name = `b/${prng.pick(["x/", "new/", ""])}${prng.pick(["run.csv", "run (2).csv"])}`;
      const old = computer.place.contents().get(name);
      if (prng.chance(0.15)) {
        await scene.colleague(({ write }) => write(`c/${prng.int(1e9)}`, ledger.newText("secret")));
      } else if (!removes) {
        act(ledger, expected, prng.chance(0.5) ? acts : ["edit", "delete"]);
        computer.place.flush();
      } else write(name, old && prng.chance(0.5) ? `${old} +` : ledger.newText("secret"));
    },
  });
  const [pool, local] = [await colleague.contents(), filesOf(computer.place)];
  for (const text of new Set([...ledger.stored, ...ledger.wanted, ...local.values()])) {
    ledger.check("upload only", isStored(text, pool), `${text} is not a current file`);
  }
  const [found, wanted] = [local, removes ? new Map() : filesOf(expected)]
    .map((files) => `${[...files].filter(([name]) => /run/.test(name) || !removes)}`);
  ledger.check("upload only", found === wanted, `the disk has ${found}, and not ${wanted}`);
  await endOneWay(scene, "upload only");
}

async function playMirror(scene: Scene): Promise<void> {
  const { office: { colleague }, ledger, ledger: { world: { prng } }, computer } = scene;
  await computer.sync("--once", "--download-only");
  const edits = new Set<string>();
  const actOn = (place: Place, choices: readonly Act[]) => act(ledger, place, choices);
  await playFaults(scene, {
    onRequest: (event) => ledger.check("download only", readingRequest.test(event), event),
    async onTurn() {
      if (prng.chance(0.5)) {
        return await colleague.change((place) => actOn(place, [...acts, "rename top", "swap"]));
      }
      const before = new Set(ledger.wanted);
      actOn(computer.place, acts);
      computer.place.flush();
      for (const text of ledger.wanted.difference(before)) edits.add(text);
    },
  });
  const [pool, local] = [await colleague.contents(), filesOf(computer.place)];
  for (const [name, text] of pool) {
    const isMirrored = isFolder(name) || name === ignoreFile || local.get(name) === text;
    ledger.check("download only", isMirrored, `${name} is ${local.get(name)}, and not ${text}`);
  }
  for (const text of edits.intersection(ledger.wanted)) {
    const isKept = local.values().some((one) => one === text);
    ledger.check("download only", isKept, `the local edit ${text} is gone`);
  }
  await endOneWay(scene, "download only");
}

/** Restarts sync without its flags, between actions and crashes, and then lets it finish. */
async function playFaults(
  { office, ledger, ledger: { world: { prng, root } }, computer }: Scene,
  { onRequest, onTurn }: { onRequest(event: string): void; onTurn(): Promise<void> },
): Promise<void> {
  ledger.faults = allFaults.filter(() => prng.chance(0.6));
  computer.onEvent = (event) => {
    if (/^[A-Z]+ \//.test(event)) onRequest(event);
    if (ledger.fault("kill", 0.005)) computer.kill();
    if (ledger.fault("power failure", 0.003)) computer.cutPower();
  };
  for (let turn = 0; turn < 24; turn++) {
    if (ledger.fault("expired cursor", 0.1)) computer.isCursorExpired = true;
    if (ledger.fault("node failure", 0.1)) failNode(office);
    if (!computer.isRunning) void computer.sync(...prng.chance(0.3) ? ["--once"] : []);
    await onTurn();
    await root.sleep(prng.chance(0.4) ? 12_000 : prng.between(0, 2_000));
  }
  await ledger.endFaults();
  void computer.sync();
  await root.sleep(quietMs);
  computer.kill();
  const { code, text } = await computer.sync("--once");
  ledger.check("error", code === 0, text);
  computer.onEvent = undefined;
}

async function endOneWay(
  { office: { colleague }, ledger, computer }: Scene,
  invariant: "upload only" | "download only",
): Promise<void> {
  const before = await colleague.contents();
  for (const name of filesOf(computer.place).keys()) {
    const isStored = before.get(name) === computer.place.contents().get(name);
    if (isStored && name.includes("/x/")) computer.place.remove(name);
  }
  await computer.sync("--once", "--two-way");
  const after = await colleague.contents();
  for (const [name, text] of before) {
    const isKept = isFolder(name) || after.get(name) === text;
    ledger.check(invariant, isKept, `--two-way has changed ${name} in the pool`);
  }
}

/** A file is removed only once it has all its copies, and the pool may have a single node. */
async function fitCopies({ office: { pool } }: Scene): Promise<void> {
  await pool.node(0).json("/api/settings/replicas?force=1", {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ value: String(Math.min(3, pool.nodes.length)) }),
  });
}

function filesOf(place: Place): Map<string, string> {
  return new Map([...place.contents()].filter(([name]) => !isFolder(name) && name !== ignoreFile));
}
