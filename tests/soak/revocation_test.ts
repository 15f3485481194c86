// A lost machine on separate hosts, the same with broken rules of admission, and random stories.

import assert from "node:assert/strict";
import { join } from "node:path";
import { PeerKeys } from "../../server/platform/net/admission/peer_keys.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import { labSecret } from "../lab/lab_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { bearer, isAllowed } from "../pool/revocation/credentials.ts";
import {
  loseMachine,
  loseSimulatedMachine,
  restartBeforeRoster,
} from "../pool/revocation/lost_machine.ts";
import { tellRevocationStory } from "../pool/revocation/story.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

for (const meetsFirst of [true, false]) {
  const order = meetsFirst ? "the lost machine" : "the pool";
  Deno.test({
    ...needing(["ip"], `on five hosts, only the offline node rejoins, having met ${order} first`),
    async fn() {
      await using lab = new Lab();
      const lan = await lab.lan(5);
      await NodePool.with(
        {
          nodes: 5,
          flags: [labSecret],
          flagsOf: (index) => [`--zone=z${index}`],
          place: lan.place,
        },
        async ({ nodes, folder }) => {
          const { url } = nodes[0];
          const local = await Deno.makeTempDir({ dir: folder });
          const sync = async (token: string) => {
            const name = crypto.randomUUID();
            await Deno.writeTextFile(join(local, name), name);
            const { code, text } = await runVerb(["sync", "--once", local, "anna/desk"], {
              url,
              token,
              folder,
            });
            assert.equal(code, 0, text);
            assert.ok(await isAllowed(bearer(url, token), `/api/files/anna/desk/${name}`));
          };
          const cutOff = async () => {
            await lan.cut([0, 1, 2], [3, 4]);
            return () => lan.heal([0, 1, 2], [3, 4]);
          };
          await loseMachine({ nodes, folder, sync, ...meetsFirst && { cutOff } });
        },
      );
    },
  });
}

simulatedTest(
  "a simulated offline node meets the pool first",
  (_, world) => loseSimulatedMachine(world, { meetsFirst: false }),
);

simulatedTest(
  "a node that has heard of a revocation refuses the lost machine after a restart",
  (_, world) => restartBeforeRoster(world),
);

const { allows, replace, hear, resume } = PeerKeys.prototype;
const mutants = {
  "a later generation is ignored": { hear: () => false, play: restartBeforeRoster },
  "a restart forgets a later generation": { resume() {}, play: restartBeforeRoster },
  "connections outlive their key": { allows: () => true },
  "a retired key admits any node": {
    replace(current, revoked) {
      replace.call(this, { ...current, proofs: [...current.proofs, ...revoked.retired] }, revoked);
    },
  },
};

for (const [name, { play = loseSimulatedMachine, ...methods }] of Object.entries(mutants)) {
  simulatedTest(`the scenario catches a mutant: ${name}`, async (_, world) => {
    Object.assign(PeerKeys.prototype, methods);
    try {
      await assert.rejects(
        play(world, { meetsFirst: true }),
        /the lost machine is connected/,
      );
    } finally {
      Object.assign(PeerKeys.prototype, { allows, replace, hear, resume });
    }
  });
}

for (let story = 0; story < 10; story++) {
  simulatedTest(
    `story ${story} of revocations`,
    (_, world) => tellRevocationStory(world.prng.int(2 ** 31), 4),
  );
}
