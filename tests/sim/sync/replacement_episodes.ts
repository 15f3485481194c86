// The episodes in which the colleague replaces a folder with an unrelated one that the guest can
// read, while computers have unsent secrets in it. Those must neither leak nor be lost.

import { foldersAbove, parentOf } from "../../../shared/base/paths.ts";
import { selectEverything, selectUntilCrash } from "./choices.ts";
import type { Computer } from "./computer.ts";
import { withoutConsent } from "./deletions.ts";
import { poolFolder } from "./ledger.ts";
import { checkHistory, type Office, settle } from "./office.ts";
import { recording, sharedAnchor } from "./user.ts";

interface Replacement {
  /** The folder that is replaced. "" is the whole synced folder. */
  readonly folder: string;
  /** The files that computers may have written without sending them. */
  readonly unsent: readonly string[];
  /** The files of the new folder. */
  readonly files: readonly string[];
}

/** Long enough for every node to learn of a change. Until then, an upload would be concurrent. */
const spreadMs = 3_000;

/** Replaces a subfolder, which may have been shared with someone else. */
export async function playReplacedFolder(office: Office): Promise<void> {
  const { ledger, ledger: { world: { prng } }, computers, colleague } = office;
  const folder = `${await topWith(office, "anchor-2")}${prng.pick(["", "trips/"])}trip/`;
  const inside = (...names: string[]) => names.map((name) => folder + name);
  ledger.count("replaced folder");
  await colleague.change((place) => {
    for (const name of inside("f", "x/f")) {
      recording(ledger, place).write(name, ledger.newText("public"));
    }
  });
  const wasShared = prng.chance(0.5);
  if (wasShared) {
    await colleague.client.request("POST", "/api/users", { json: { name: "friend" } });
    await colleague.share(folder, { user: "friend", access: "read" });
  }
  await ledger.world.root.sleep(spreadMs);
  for (const computer of computers) await computer.sync("--once");
  const files = prng.shuffle(inside("f", "g", "x/f", "y/f")).slice(prng.int(4));
  await replace(office, { folder, unsent: inside("f", "g", "x/g", "y/g"), files });
  if (wasShared) await colleague.share(folder, { user: "friend", access: "none" });
  await settle(office);
}

/** Replaces the whole synced folder, which is a share for `sync --all`. */
export async function playReplacedShare(office: Office): Promise<void> {
  const [shared, own] = [await topWith(office, sharedAnchor), await topWith(office, "anchor-2")];
  office.ledger.count("replaced share");
  await replace(office, {
    folder: "",
    unsent: ["diary", `${own}f`, `${own}new/f`],
    files: [shared + sharedAnchor, `${own}anchor-2`, `${own}f`],
  });
  await settle(office);
}

/** The guest can read the new folder until every computer has synced it without consent. */
async function replace(office: Office, { folder, unsent, files }: Replacement): Promise<void> {
  const { ledger, ledger: { world: { prng, root } }, computers, colleague } = office;
  const deselecting: Computer[] = [];
  for (const computer of computers) {
    for (const name of prng.shuffle(unsent).slice(prng.int(unsent.length + 1))) {
      recording(ledger, computer.place).write(name, ledger.newText("secret"));
    }
    computer.machine.disk.flushAll();
    const choices = [...foldersAbove(`${folder}f`), ...computer.setup.syncsAll ? [""] : []];
    if (choices.length === 0 || prng.chance(0.5)) continue;
    const action = prng.pick(["free", "deselect"]);
    await computer.sync("--once", `--${action}=${poolFolder}${prng.pick(choices)}`);
    deselecting.push(computer);
  }
  // Only a computer that sends nothing can watch the replacement without becoming a part of it.
  const maybeSync = async () => {
    for (const computer of deselecting) if (prng.chance(0.3)) await computer.sync("--once");
  };
  await withoutConsent(office, async () => {
    await colleague.change((place) => {
      const tops = [...place.contents().keys()].filter((name) => /^[^/]+\/?$/.test(name));
      for (const name of folder ? [folder] : tops) recording(ledger, place).remove(name);
    });
    // The guest must not find the earlier secrets in the trash.
    if (folder === "" || prng.chance(0.5)) await colleague.purge(folder);
    await maybeSync();
    await colleague.change((place) => {
      for (const name of files) recording(ledger, place).write(name, ledger.newText("public"));
    });
    await maybeSync();
    await colleague.share(folder, { user: "guest", access: "read" });
    await root.sleep(spreadMs);
    for (const computer of computers) {
      computer.isCursorExpired = prng.chance(0.3);
      if (prng.chance(0.5)) await selectUntilCrash(computer, "");
    }
    await selectEverything(office);
    for (const computer of computers) await computer.sync("--once");
    await root.sleep(spreadMs);
  });
  await checkHistory(office);
  await colleague.share(folder, { user: "guest", access: "none" });
  await root.sleep(spreadMs);
}

/** The current name of the top folder with this anchor. */
async function topWith({ colleague }: Office, anchor: string): Promise<string> {
  const names = (await colleague.contents()).keys();
  return parentOf(names.find((name) => name.endsWith(anchor)) ?? "");
}
