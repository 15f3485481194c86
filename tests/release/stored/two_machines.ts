// What 0.11.0 was the first to store, apart from deleted files and their access (withdrawn.ts). The
// second placement rule needs three nodes in one zone and a fourth in another, so these kinds have
// their own pool.

import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { runVerb } from "../../pool/local_verbs.ts";
import { textsOf } from "../../unit/server/sync/synced_folders.ts";
import { passphrase } from "../releases.ts";
import { ask, get, put } from "../requests.ts";
import type { Kind, Kinds } from "./kind.ts";
import * as withdrawn from "./withdrawn.ts";

const since = "0.11.0";
const spread = Array.from({ length: 12 }, (_, index) => `${index}`);

/** The small second machine has a copy of every block, and all rows have checksums. */
const secondZone: Kind = {
  since,
  async store({ pool }) {
    await until("the features", async () => {
      const { features } = (await get(pool.node(0), "/api/status")).roster;
      return features.includes("second-zone") && features.includes("checksums");
    });
    for (const text of spread) await put(pool.node(0), `/api/files/spread/${text}`, text);
  },
  async check({ pool }) {
    const node = pool.node(3);
    assert.ok((await get(node, "/api/status")).roster.features.includes("second-zone"));
    for (const text of spread) {
      assert.equal(await (await ask(node, `/api/files/spread/${text}`)).text(), text);
    }
    // The owners of each block include the second machine, so it has nothing to hand over.
    const { items } = await get(node, "/api/nodes");
    const { held, surplus } = items.find(({ name }) => name === node.name).blocks;
    assert.ok(held >= spread.length && surplus === 0, `${held} held, ${surplus} surplus`);
  },
};

const unencryptedBackup: Kind = {
  since,
  until: since,
  async store({ pool, cli }) {
    await put(pool.node(0), "/api/files/saved/a", "saved");
    await cli("backup", "plain");
  },
  async check({ cli, folder }) {
    await cli("rescue", "--folder=saved", "--to=rescued", "plain");
    assert.deepEqual(textsOf(join(folder, "rescued/saved")), { a: "saved" });
  },
};

/** `--hide-names` encrypted only the name. */
const plainFileUnderHiddenName: Kind = {
  since,
  until: since,
  async store({ cli, folder }) {
    await Deno.writeTextFile(join(folder, "diary.txt"), "dear diary");
    await cli("upload", "--hide-names", "diary.txt");
    await Deno.remove(join(folder, "diary.txt"));
  },
  async check({ pool, folder }) {
    const user = { url: pool.node(0).url, token: testToken, folder, nameSecret: passphrase };
    const result = await runVerb(["download", "--hide-names", "diary.txt", "-"], user);
    assert.deepEqual(result, { code: 0, text: "dear diary" });
  },
};

const keyPairFile: Kind = {
  since,
  async store({ cli, folder }) {
    await Deno.writeTextFile(join(folder, "pair.txt"), "for a key pair");
    await cli("upload", "--encrypt", "--key-pair", "pair.txt");
    await Deno.remove(join(folder, "pair.txt"));
  },
  async check({ cli }) {
    assert.equal(await cli("download", "--decrypt", "pair.txt", "-"), "for a key pair");
  },
};

const mediaType: Kind = {
  since,
  async store({ pool }) {
    await put(pool.node(0), "/api/files/typed.bin?type=image/png", "x");
  },
  async check({ pool }) {
    const { headers } = await ask(pool.node(1), "/api/files/typed.bin");
    assert.equal(headers.get("content-type"), "image/png");
  },
};

export const twoMachineKinds: Kinds = {
  secondZone,
  unencryptedBackup,
  plainFileUnderHiddenName,
  keyPairFile,
  mediaType,
  ...withdrawn,
};

/** The flags of each node. By its fair share, the last one would have few blocks. */
export const twoMachines = [[], [], [], ["--zone=second", "--capacity=1GiB"]];
