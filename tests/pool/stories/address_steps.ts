// Steps that change the pool's address, or reach it through a proxy. Earlier
// links and logins must keep working.

import type { Content, Way } from "./model.ts";
import { allOf, cidOf, filePath, pickAdmin, type Step, Violation } from "./step.ts";
import type { Answer, Visitor } from "./visitor.ts";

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
          ? await visitor.form("/ui/forms/settings/address", { address: address ?? "" })
          : await visitor.json("PUT", "/api/address", { address });
        const after = await read();
        if (after === (answer.ok ? address : before)) return answer;
        throw new Violation("result", `the pool's address is ${after}`);
      },
      apply: () => undefined,
    };
  },
};

/** Checks that a page or API response shows a new link under the pool's address, if it has one. */
export async function checkLinkAddress(visitor: Visitor, { text }: Answer): Promise<void> {
  const { customUrl } = await visitor.admin.get("/api/address");
  if (customUrl === null) return;
  const reach = customUrl.includes(".lan") ? "on this network only" : "is a public address";
  const isPage = visitor.who.kind === "login";
  if (text.includes(`${customUrl}/s/`) && (!isPage || text.includes(reach))) return;
  throw new Violation("result", `the link lacks the address ${customUrl}, or who can reach it`);
}

/** Replaces a file on the condition of its ETag, as nginx (API) or Apache (WebDAV) alters it. */
export async function saveThroughProxy(
  visitor: Visitor,
  { name, content, way }: { name: string; content: Content; way: Way },
): Promise<Answer> {
  const cid = await cidOf(visitor, name);
  const tag = way === "dav" ? `"${cid}-gzip"` : `W/"${cid}"`;
  const sent = { body: content, headers: { "if-match": tag, "x-forwarded-for": "203.0.113.9" } };
  return await (way === "dav"
    ? visitor.dav("PUT", name, sent)
    : visitor.api("PUT", filePath(name), sent));
}
