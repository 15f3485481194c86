// Rare events that start from a settled office, such as a long absence or the loss of blocks.

import { isFolder, parentOf } from "../../../shared/base/paths.ts";
import { selectEverything } from "./choices.ts";
import { playPurge, playSuspension } from "./deletion_episodes.ts";
import { discardedBy, expectDeleted } from "./deletions.ts";
import { poolFolder } from "./ledger.ts";
import { type Office, settle } from "./office.ts";
import { loseBlocks, skipDays } from "./pool_faults.ts";
import { playReplacedFolder, playReplacedShare } from "./replacement_episodes.ts";
import { act, allActs, ignoreFile, nestedPattern, recording } from "./user.ts";

interface Episode {
  play(office: Office): Promise<void>;
  /** How likely it is in a run that is not harsh. */
  readonly probability: number;
}

/** The episodes in the order of a run. The last one removes most files. */
const episodes: Readonly<Record<string, Episode>> = {
  "late-pattern": { play: playLatePattern, probability: 0.3 },
  "purge": { play: playPurge, probability: 0.5 },
  "suspension": { play: playSuspension, probability: 0.25 },
  "absence": { play: playAbsence, probability: 0.3 },
  "replaced-folder": { play: playReplacedFolder, probability: 0.3 },
  "lost-blocks": { play: playLostBlocks, probability: 0.2 },
  "replaced-share": { play: playReplacedShare, probability: 0.2 },
};

/** Plays the episodes with these names, or else a random selection. */
export async function playEpisodes(office: Office, names?: readonly string[]): Promise<void> {
  const { isHarsh, world: { prng } } = office.ledger;
  const known = Object.keys(episodes);
  const unknown = names?.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`Cannot play ${unknown}: expected one of ${known}`);
  for (const [name, { play, probability }] of Object.entries(episodes)) {
    if (!(names?.includes(name) ?? (isHarsh || prng.chance(probability)))) continue;
    office.ledger.trace(`EPISODE ${name}`);
    await play(office);
  }
}

/** The computers are off for months, with unsent edits, while the colleague keeps working. */
async function playAbsence(office: Office): Promise<void> {
  const { ledger, ledger: { world: { prng } }, computers, colleague } = office;
  ledger.count("long absence");
  for (const { place } of computers) {
    for (let left = prng.int(4); left > 0; left--) act(ledger, place, ["create", "edit", "ignore"]);
  }
  await returnAfterMonths(office, async () => {
    for (let left = 2 + prng.int(6); left > 0; left--) {
      const acts = prng.chance(0.5) ? allActs : ["delete", "delete folder", "swap"] as const;
      await colleague.change((place) => act(ledger, place, acts));
    }
  });
  await settle(office);
}

/** Changes the pool, syncs months later, and checks that no discarded text has come back. */
export async function returnAfterMonths(office: Office, change: () => Promise<void>) {
  const { ledger: { world: { prng } }, computers } = office;
  const discarded = await discardedBy(office, change);
  await skipDays(office, 45 + prng.int(400));
  for (const computer of computers) {
    // A busy pool has trimmed its change log by now.
    const expires = prng.chance(0.7);
    computer.onEvent = (event) => {
      if (event === "GET /api/status") computer.isCursorExpired = expires;
    };
    await computer.sync("--once");
    computer.onEvent = undefined;
  }
  await expectDeleted(office, discarded);
}

/** Some or all nodes lose a synced file's blocks. A user frees its folder, and renames it. */
async function playLostBlocks(office: Office): Promise<void> {
  const { ledger, ledger: { world: { prng } }, pool, computers, colleague } = office;
  const anchor = (await colleague.contents()).keys().find((name) => name.endsWith("anchor-2"));
  const folder = `${parentOf(anchor)}damaged/`;
  const name = `${folder}f`;
  // The suffix keeps the text from being a part of any other.
  const text = `${ledger.newText("secret")} fragile`;
  ledger.wanted.delete(text.replace(" fragile", ""));
  await colleague.change(({ write }) => write(name, text));
  for (const computer of computers) await computer.sync("--once");
  const nodes = prng.chance(0.6) ? pool.nodes : pool.nodes.slice(1);
  await loseBlocks(office, { name, nodes });
  const computer = prng.pick(computers);
  await computer.sync("--once", `--free=${poolFolder}${folder}`);
  await selectEverything(office);
  ledger.check("loss", computer.place.contents().get(name) === text, `${text} was freed`);
  ledger.wanted.add(text);
  recording(ledger, computer.place).rename([name, `${folder}g`]);
  await settle(office);
}

/** A user excludes a new file during a pass, at the latest after its upload has been planned. */
async function playLatePattern(office: Office): Promise<void> {
  const { ledger, ledger: { world: { prng } }, computers } = office;
  const computer = prng.pick(computers);
  const user = recording(ledger, computer.place);
  const folder = `${prng.pick([...computer.place.contents().keys()].filter(isFolder))}late/`;
  ledger.count("late pattern");
  user.write(`${folder}late.env.key`, ledger.newText("ignored", { isLarge: prng.chance(0.3) }));
  const exclude = () => {
    computer.onEvent = undefined;
    user.write(folder + ignoreFile, nestedPattern);
  };
  computer.onEvent = (event) => {
    if (/fsync .*late\.env/.test(event) || prng.chance(0.02)) exclude();
  };
  await computer.sync("--once");
  // A parent folder's pattern may have excluded the file already.
  if (computer.onEvent !== undefined) exclude();
  await settle(office);
}
