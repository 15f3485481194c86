// The episodes in which a deletion leaves no trace, because it is purged or because a node misses
// it. No deleted text may return to the pool before a user has agreed to that.

import { isFolder, parentOf } from "../../../shared/base/paths.ts";
import type { Computer } from "./computer.ts";
import { discardedBy, expectDeleted, withoutConsent } from "./deletions.ts";
import { type Office, settle } from "./office.ts";
import { suspendNode } from "./pool_faults.ts";
import { act, allActs, ignoreFile, recording } from "./user.ts";

const upload = /^response to (PUT .api.files|POST .api.uploads)/;

/** Uploads are interrupted, and the colleague then deletes and purges files, mostly those. */
export async function playPurge(office: Office): Promise<void> {
  const { ledger, ledger: { world: { prng } }, computers, colleague } = office;
  const storedBefore = new Set(ledger.stored);
  for (const computer of computers) {
    // A power failure must not undo an earlier rename, which would make a deleted file look new.
    computer.machine.disk.flushAll();
    for (let left = prng.int(5); left > 0; left--) act(ledger, computer.place, ["create", "edit"]);
    if (prng.chance(0.2)) await computer.sync("--once");
    else await loseResponses(computer);
  }
  const deleted: string[] = [];
  const discarded = await discardedBy(office, async () => {
    await colleague.change((place) => {
      for (const [name, text] of place.contents()) {
        if (isFolder(name) || name.includes("anchor") || name.includes(ignoreFile)) continue;
        if (!prng.chance(storedBefore.has(text) ? 0.25 : 0.8)) continue;
        if (!storedBefore.has(text)) ledger.count("purged upload");
        recording(ledger, place).remove(name);
        deleted.push(name);
      }
    });
    await colleague.purge(prng.chance(0.7) ? "" : parentOf(prng.pick(deleted) ?? ""));
    for (let left = prng.int(3); left > 0; left--) {
      ledger.hotName = prng.pick(deleted) ?? "";
      await colleague.change((place) => act(ledger, place, ["create", "rename top", "swap"]));
      if (prng.chance(0.3)) await colleague.purge();
    }
  });
  await withoutConsent(office, async () => {
    for (const computer of [...computers, ...prng.shuffle(computers)]) {
      computer.isCursorExpired = prng.chance(0.3);
      await computer.sync("--once");
      await expectDeleted(office, discarded);
    }
  });
  await settle(office);
}

/** Runs a pass whose uploads reach the pool, but whose responses are lost from some point on. */
async function loseResponses(computer: Computer): Promise<void> {
  const { ledger, ledger: { world: { prng, root } } } = computer;
  const fault = prng.pick(["kill", "cutPower", "offline"] as const);
  let hasLost = false;
  computer.stall = (event) => {
    if (upload.test(event) && (hasLost || prng.chance(0.7))) {
      ledger.trace(`${computer.setup.name} loses the ${event}`);
      ledger.count("lost response");
      hasLost = true;
    } else if (!hasLost || fault !== "offline") return undefined;
    if (fault !== "offline") return new Promise(() => {});
    throw new TypeError("fetch failed", { cause: new Error("connection reset") });
  };
  void computer.sync("--once");
  while (computer.isRunning && (!hasLost || fault === "offline")) await root.sleep(200);
  await root.sleep(prng.between(500, 4_000));
  computer[fault === "cutPower" ? fault : "kill"]();
  computer.stall = undefined;
  // The nodes finish the requests that they have received.
  await root.sleep(1_000);
}

/**
 * One node is suspended for longer than the others remember a deletion. The computers that prefer
 * it contact it as soon as it resumes, with unsent files.
 */
export async function playSuspension(office: Office): Promise<void> {
  const { ledger, ledger: { world, world: { prng, root } }, pool, computers, colleague } = office;
  const node = prng.pick(pool.nodes.slice(1));
  if (node === undefined) return;
  ledger.count("long suspension");
  const resume = suspendNode(office, node);
  await root.sleep(prng.between(0, 5_000));
  for (const { place } of computers) {
    for (let left = prng.int(3); left > 0; left--) act(ledger, place, ["create", "edit"]);
  }
  const discarded = await discardedBy(office, async () => {
    for (let left = 2 + prng.int(6); left > 0; left--) {
      const acts = prng.chance(0.5) ? allActs : ["delete", "delete folder", "swap"] as const;
      await colleague.change((place) => act(ledger, place, acts));
    }
    if (prng.chance(0.3)) await colleague.purge();
  });
  await withoutConsent(office, async () => {
    for (const computer of computers) if (prng.chance(0.4)) await computer.sync("--once");
    // After a longer jump, the other nodes would assume that they too were suspended.
    for (let left = 4 + prng.int(2); left > 0; left--) {
      ledger.trace("10 DAYS pass");
      world.epochMs += 10 * 86_400_000;
      await root.sleep(11_000);
    }
    const resumed = resume();
    await Promise.all(computers.map((computer) => computer.sync("--once")));
    await resumed;
    for (const computer of computers) await computer.sync("--once");
    await expectDeleted(office, discarded);
  });
  await settle(office);
}
