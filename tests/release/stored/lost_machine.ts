// What a pool stores after it has lost a machine: a backup from before, and a revocation. The
// revocation replaces the admin token and pauses most credentials, so these kinds have their own
// pool. Its last node is the lost one.

import assert from "node:assert/strict";
import { readdirSync, renameSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { cacheFolderOf } from "../../../server/backup/local_state.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { bearer, must } from "../../pool/revocation/credentials.ts";
import { textsOf } from "../../unit/server/sync/synced_folders.ts";
import { connectComputer, get, logIn, outcomeOf, post, put } from "../requests.ts";
import { type Kind, type Kinds, tomorrow } from "./kind.ts";

/** The admin token after the revocation. */
export const renewedToken = "the-token-after-the-revocation";

const anna = { name: "anna", password: "correct horse battery" };
/** A backup merges its indexes after this many runs. */
const runs = Array.from({ length: 16 }, (_, run) => `${run}`);

/** An encrypted backup with a merged index and a local cache is read, continued and pruned. */
const cachedBackup: Kind = {
  since: "0.9.0",
  async store({ pool, cli, folder }) {
    for (const run of runs) {
      await put(pool.node(0), `/api/files/saved/${run}`, run);
      await cli("backup", "--new-key", "--key-file=key", "vault");
    }
    for (const path of ["vault/merged", "backup-cache"]) {
      assert.notDeepEqual(readdirSync(join(folder, path)), [], path);
    }
  },
  async check({ pool, cli, folder }) {
    // A cache is named after the absolute path of its target, which differs from the frozen one.
    const cache = cacheFolderOf(folder, join(folder, "vault"));
    const caches = dirname(cache);
    const [frozen] = readdirSync(caches);
    renameSync(join(caches, frozen), cache);
    const runWithCache = async (...words: string[]) => {
      assert.doesNotMatch(await cli(...words, "--key-file=key", "vault"), /Continuing without it/);
      assert.deepEqual(readdirSync(caches), [basename(cache)]);
    };
    const assertRescued = async (to: string, names: readonly string[]) => {
      await runWithCache("rescue", "--folder=saved", `--to=${to}`);
      const texts = Object.fromEntries(names.map((name) => [name, name]));
      assert.deepEqual(textsOf(join(folder, to, "saved")), texts);
    };
    await assertRescued("before", runs);
    await must(bearer(pool.node(0).url, renewedToken), "PUT /api/files/saved/later", "later");
    await runWithCache("backup", "--check", "--keep=1");
    await assertRescued("after", [...runs, "later"]);
  },
};

/** The lost node and the revoked credentials stay shut out, and the paused ones can be resumed. */
const revocation: Kind = {
  since: "0.9.0",
  async store({ pool }) {
    const [node, lost] = [pool.node(0), pool.node(2)];
    await post(node, "/api/users", anna);
    await put(node, "/api/files/anna/a", "hers");
    const linkOf = (link: object) => post(node, "/api/links", { ...link, expires: tomorrow() });
    const fixed = await linkOf({ names: ["anna/a"] });
    const folder = await linkOf({ kind: "folder", names: ["anna/"] });
    const key = await post(node, "/api/users/anna/keys", { label: "script" });
    const path = "/api/files/anna/a";
    const withKey = (secret: string) => [path, { authorization: `Bearer ${secret}` }];
    const requests = {
      "old token": withKey(testToken),
      "session": [path, await logIn(node.url, anna)],
      "computer": withKey(await connectComputer(node.url, anna)),
      "fixed link": [fixed.url, {}],
      "folder link": [`${folder.url}a`, {}],
      "user key": withKey(key.secret),
    };
    const { id } = await get(lost, "/api/status");
    await lost.kill();
    const request = { nodes: [id], token: renewedToken, force: true, diskOnly: true };
    await post(node, "/api/revocation", request);
    for (const { url } of pool.nodes.slice(0, 2)) {
      await until("the end of the revocation", async () => {
        const { json } = await bearer(url, renewedToken)("GET /api/revocation");
        return json.state === "finished";
      });
    }
    return { requests, lostId: id, paused: [folder.id, key.id] };
  },
  async check({ pool }, { requests, lostId, paused }) {
    const { url } = pool.node(1);
    const admin = bearer(url, renewedToken);
    const working = async () => {
      const titles = [];
      for (const [title, [path, headers]] of Object.entries(requests)) {
        const outcome = await outcomeOf(url + path, { headers });
        assert.ok(["hers", 401, 403].includes(outcome), `${title}: ${outcome}`);
        if (outcome === "hers") titles.push(title);
      }
      return titles;
    };
    const status = await must(admin, "GET /api/revocation");
    assert.equal(status.state, "finished");
    assert.deepEqual(status.paused.map(({ id }) => id).sort(), paused.toSorted());
    assert.deepEqual(await working(), ["computer", "fixed link"]);
    for (const id of paused) {
      await must(admin, "POST /api/revocation/decisions", { id, action: "keep" });
    }
    assert.deepEqual(await working(), ["computer", "fixed link", "folder link", "user key"]);

    const lost = pool.node(2);
    await lost.start();
    await until("the refusal of the lost node", () => /wrong_secret/.test(lost.log.join("\n")));
    const { items } = await must(admin, "GET /api/nodes");
    assert.notEqual(items.find(({ id }) => id === lostId)?.state, "alive");
    await lost.stop();
  },
};

export const lostMachineKinds: Kinds = { cachedBackup, revocation };
