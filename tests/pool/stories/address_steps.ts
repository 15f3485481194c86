// Steps that change the pool's address. Earlier links and logins must keep working.

import { allOf, pickAdmin, type Step, Violation } from "./step.ts";

const valid = ["https://files.example.org", "http://files.lan:8000", null];
/** No node of a story uses mDNS, so none can answer a .local name. */
const invalid = ["https://files.example.org/pool", "http://localhost", "office.local"];

export const setAddress: Step = {
  name: "set the pool's address",
  weight: 1,
  plan(model, dice) {
    const address = [...valid, ...invalid][dice.oneOf("address", [0, 1, 2, 3, 4, 5])] ?? null;
    const actor = pickAdmin(model, dice);
    return actor && {
      ...actor,
      says: `sets the pool's address to ${address}`,
      names: [],
      outcome: allOf(actor.outcome, valid.includes(address)),
      logs: { action: "address.set", subject: address ?? "automatic" },
      async perform(visitor) {
        const read = async () => (await visitor.admin.get("/api/address")).customUrl;
        const before = await read();
        const answer = actor.way === "cli"
          ? await visitor.cli("address", address ?? "--unset")
          : actor.way === "dashboard"
          ? await visitor.form("/ui/settings/address", { address: address ?? "" })
          : await visitor.json("PUT", "/api/address", { address });
        const after = await read();
        if (after === (answer.ok ? address : before)) return answer;
        throw new Violation("result", `the pool's address is ${after}`);
      },
      apply: () => undefined,
    };
  },
};
