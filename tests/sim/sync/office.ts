// A pool, the computers that sync with it, a colleague who works in the pool, and a guest who can
// read one shared folder. These invariants must hold:
//
//   convergence   all disks and the pool get the same files, and a further pass does nothing
//   loss          every text that no user has discarded still exists
//   deletion      a deleted text returns only if a user agrees to that (deletions.ts)
//   audience      the guest can never read a secret
//   history       nor is there a secret in the trash or versions that the guest can read
//   ignored       a file that was ignored when it was written never reaches the pool
//   share         the share is still on the folder that it was given to
//   error         sync keeps running, and reports no internal error (computer.ts)
//   transfer      renames and copies by a single user transfer no content (computer.ts)
//   sole writer   if only one user made changes, the result is exactly that user's files (run.ts)
//   state         every local file is synced, ignored by a rule, or reported (file_states.ts)
//   delay         a small save does not wait for a long transfer (scenarios.ts)
//   cost          a download is flushed once (scenarios.ts)
//   choice        a freed folder keeps only its unsent files, even after renames (choices.ts)
//   identity      a file's ID and links follow it, and never reach another file (file_ids.ts)
//   upload only   every uploaded text stays in a current file, and the disk changes only by the
//                 removal of such files (one_way_scenarios.ts)
//   download only sync only reads the pool, the disk gets all of its files, and local edits stay

import { join } from "node:path";
import type { Verb } from "../../../server/command/verb.ts";
import { bare, isFolder } from "../../../shared/base/paths.ts";
import { SkyringClient } from "../../../web/client/skyring_client.ts";
import { LocalPool } from "../../pool/local_pool.ts";
import { testToken } from "../../http/token_fetch.ts";
import { Computer } from "./computer.ts";
import { syncAndCheckStates } from "./file_states.ts";
import { type Ledger, poolFolder, textOf } from "./ledger.ts";
import { PoolUser } from "./pool_user.ts";
import { ignoreFile, isIgnored, pattern, type Place, sharedAnchor } from "./user.ts";

export interface Office {
  readonly ledger: Ledger;
  readonly pool: LocalPool;
  readonly computers: readonly Computer[];
  readonly colleague: PoolUser;
  readonly guest: PoolUser;
  readContent(cid: string): Promise<string>;
  /** Sets the quota of the synced folder. A full one rejects every write that adds bytes. */
  setQuota(state: "full" | "ample"): Promise<void>;
}

const names = [`a/${sharedAnchor}`, "a/x/f", "b/anchor-1", "b/x/f", "b/x/y/g", "c/anchor-2"];
/** Longer than sync waits before it repeats a failed pass. */
const quietMs = 8_000;
/** A small folder is scanned every minute. */
const rescanMs = 70_000;
const settleMsMax = 300_000;

/**
 * Starts a pool, and syncs its first files to one computer for each of `verbs`. The colleague and
 * the guest use the first node, which does not crash. Computers prefer the others.
 */
export async function openOffice(
  ledger: Ledger,
  verbs: readonly Verb[],
  { hasBirthTimes = true, lastSyncsAll = false, nodes = 1 } = {},
): Promise<Office> {
  const pool = await LocalPool.start({ nodes });
  if (nodes > 1) await pool.settled();
  const { url } = pool.node(0);
  const headers = { "content-type": "application/json" };
  const post = (path: string, body: object) =>
    pool.node(0).json(path, { method: "POST", headers, body: JSON.stringify(body) });
  const addUser = async (name: string, grant: object): Promise<string> => {
    await post("/api/users", { name, grants: [grant] });
    return (await post(`/api/users/${name}/keys`, { label: name })).secret;
  };
  const userWith = (token: string) => new PoolUser(ledger, new SkyringClient(url, { token }));
  const colleague = userWith(testToken);
  await colleague.change(({ write }) => {
    for (const name of names) write(name, ledger.newText(name < "b" ? "public" : "secret"));
    write(ignoreFile, pattern);
  });
  void colleague.watch((text, name) => {
    ledger.stored.add(text);
    if (!ledger.counts["ignored file"]) return;
    ledger.check("ignored", !text.startsWith("ignored"), `${text} was uploaded as ${name}`);
  });
  // The guest changes nothing, but only a write permission shows the trash and earlier versions.
  const guest = userWith(await addUser("guest", { folder: `${poolFolder}a`, access: "write" }));
  void guest.watch((text, name) => {
    if (text === "") return;
    ledger.check("audience", !text.startsWith("secret"), `${text} is readable as ${name}`);
  });
  const token = await addUser("owner", { folder: poolFolder.slice(0, -1), access: "write" });
  const computers = verbs.map((verb, at) => {
    const name = "ABC".charAt(at);
    const others = pool.nodes.slice(1).map((node) => node.url);
    const [preferred, ...fallbacks] = [...at % 2 ? others.reverse() : others, url];
    return new Computer(ledger, {
      name,
      root: join(pool.folder, name),
      url: preferred,
      fallbacks,
      token,
      verb,
      hasBirthTimes,
      syncsAll: lastSyncsAll && at === verbs.length - 1,
    });
  });
  await Promise.all(computers.map((computer) => computer.sync("--once")));
  const setQuota: Office["setQuota"] = async (state) => {
    ledger.trace(`QUOTA ${state}`);
    if (state === "full") ledger.count("full quota");
    const body = JSON.stringify({ quota: state === "full" ? 1 : 2 ** 40 });
    await pool.node(0).json(`/api/buckets/${bare(poolFolder)}?force=1`, {
      method: "PATCH",
      headers,
      body,
    });
  };
  const readContent = async (cid: string) =>
    textOf(await (await pool.node(0).fetch(`/ipfs/${cid}`)).bytes());
  return { ledger, pool, computers, colleague, guest, readContent, setQuota };
}

/** Lets sync run without faults until all agree, stops it, and checks the invariants. */
export async function settle(office: Office, writer?: Place): Promise<void> {
  const { ledger, computers, colleague } = office;
  ledger.trace("SETTLING");
  await ledger.endFaults();
  await converge(office, writer);
  for (const computer of computers) computer.kill();
  const contents = await colleague.contents();
  const local = computers.flatMap(({ place }) => [...place.contents()])
    .filter(([name]) => isIgnored(name));
  const texts = new Set([...contents, ...local].map(([, text]) => text));
  for (const text of ledger.wanted) ledger.check("loss", texts.has(text), `${text} is gone`);
  await checkHistory(office);
  const { attached } = await colleague.client.folders.info(poolFolder);
  const shares = attached.filter(({ text }) => text.includes("guest"))
    .map(({ folder }) => folder.slice(poolFolder.length));
  const isInPlace = shares.length === 1 && contents.has(shares[0] + sharedAnchor);
  ledger.check("share", isInPlace, `it is on [${shares}]`);
  for (const computer of computers) {
    const { code, text } = await syncAndCheckStates(computer, () => colleague.contents());
    const isIdle = code === 0 && text.includes('"changes":0') && !/"changes":[1-9]/.test(text);
    ledger.check(
      "convergence",
      isIdle,
      `a further pass on ${computer.place.owner} reports ${text}`,
    );
  }
}

/** Requires that no file, version or deleted file that the guest can read is a secret. */
export async function checkHistory({ ledger, guest, readContent }: Office): Promise<void> {
  for (const { name, cid } of await guest.history()) {
    const text = await readContent(cid);
    const details = `${text} is readable in the past of ${name}`;
    ledger.check("history", !text.startsWith("secret"), details);
  }
}

/** Describes how the synced files of a disk differ from the pool's, or returns "". */
export function differenceOf(place: Place, pool: ReadonlyMap<string, string>): string {
  const linesOf = (contents: ReadonlyMap<string, string>) =>
    new Set(
      [...contents].filter(([name]) => !isFolder(name) && !isIgnored(name))
        .map((pair) => pair.join("=")),
    );
  const [local, remote] = [linesOf(place.contents()), linesOf(pool)];
  if (local.symmetricDifference(remote).size === 0) return "";
  return `only ${place.owner} has [${[...local.difference(remote)]}], only the pool ` +
    `[${[...remote.difference(local)]}]`;
}

async function converge(office: Office, writer?: Place): Promise<void> {
  const { ledger, ledger: { world }, computers, colleague } = office;
  let difference: string | undefined;
  for (const end = world.now + settleMsMax; world.now < end; await world.root.sleep(3_000)) {
    for (const computer of computers) {
      if (computer.awaitsAnswer) await computer.sync("--once");
      if (!computer.isRunning) void computer.sync();
    }
    const rescannedAt = Math.max(...computers.map(({ lostEventAt }) => lostEventAt)) + rescanMs;
    if (world.now < Math.max(rescannedAt, ledger.activeAt + quietMs)) continue;
    const pool = await colleague.contents();
    difference = computers.map(({ place }) => differenceOf(place, pool)).find(Boolean);
    if (difference === undefined) return;
    for (const { place, takenNames } of computers) {
      for (const name of takenNames) {
        if (!place.contents().has(`${name}/`)) continue;
        ledger.trace(`USER ${place.owner}: renames ${name}, whose name is taken`);
        (writer?.owner === place.owner ? writer : place).rename([
          name,
          `${name}-${Math.floor(world.now)}`,
        ]);
      }
      takenNames.clear();
    }
  }
  ledger.violate("convergence", difference ?? "sync never rests");
}
