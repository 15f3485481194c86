// What has happened lately, one line an incident: nodes that came and went with what followed from
// it, and files by folder.

import type { Incident } from "../../../../shared/cluster/membership/pool_history.ts";
import type { Sign } from "../../../charts/glyph.ts";
import { filesHref } from "../../files/file_list.tsx";
import { nodeHref } from "./node_sign.ts";
import { Ago, Glyph } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { fileHref, sinceText, whole } from "../../base/words.ts";
import { describeFinished } from "../../../../shared/upkeep/health/outage_words.ts";

interface Said {
  readonly sign: Sign;
  readonly subject: string;
  readonly href: string | null;
  readonly words: string;
  readonly at: number;
}

type Lately = Pick<PoolView, "incidents" | "nodes" | "now">;

/** The list, newest first; at most `limit` lines. */
export function IncidentList(
  { incidents, limit, ...view }: Lately & { readonly limit: number },
) {
  if (incidents.length === 0) {
    return <p class="caption">No recent changes to nodes or files.</p>;
  }
  return (
    <ol class="events">
      {incidents.slice(0, limit).map((incident) => said(incident, view)).map((line) => (
        <li>
          <Glyph sign={line.sign} />
          <span class="said">
            <b>{line.href === null ? line.subject : <a href={line.href}>{line.subject}</a>}</b>{" "}
            {line.words}
          </span>
          <Ago at={line.at} now={view.now} />
        </li>
      ))}
    </ol>
  );
}

function said(incident: Incident, { nodes, now }: Omit<Lately, "incidents">): Said {
  const node = nodes.find(({ name }) => name === incident.name);
  // A node that has left has no page.
  const href = node === undefined ? null : nodeHref(node, nodes);
  switch (incident.kind) {
    case "away":
      return { href, ...awaySaid(incident, now) };
    case "joined":
      return {
        sign: "joining",
        subject: incident.name,
        href,
        at: incident.from,
        words: "joined the pool.",
      };
    case "left": {
      const { name, from, until } = incident;
      const tookMs = until - from;
      return {
        sign: "leaving",
        subject: name,
        href,
        at: until,
        words: tookMs < 1_000
          ? "left the pool."
          : `moved its copies to other nodes in ${sinceText(tookMs)} and left the pool.`,
      };
    }
    case "revoked":
      return {
        sign: "dead",
        subject: incident.name,
        href,
        at: incident.until,
        words: "was revoked, and can no longer connect to the pool.",
      };
    case "files":
      return filesSaid(incident);
  }
}

function awaySaid(
  incident: Extract<Incident, { kind: "away" }>,
  now: number,
): Omit<Said, "href"> {
  const { name: subject, from, until, expelledAt, repaired } = incident;
  const at = repaired?.at ?? until ?? from;
  const line = { subject, at };
  if (until === null) {
    return { ...line, sign: "dead", words: `has been offline for ${sinceText(now - from)}.` };
  }
  const away = `was offline for ${sinceText(until - from)}`;
  if (expelledAt === null) return { ...line, sign: "seeding", words: `${away}.` };
  const after = repaired === null ? "." : `; ${describeFinished(repaired)}.`;
  const sign = repaired === null ? "dead" : "seeding";
  return { ...line, sign, words: `${away} and was removed from the pool${after}` };
}

function filesSaid(incident: Extract<Incident, { kind: "files" }>): Said {
  const { folder, name, deleted, count, until: at } = incident;
  const deed = (deleted ? "deleted" : incident.arrival ?? "stored") +
    (incident.by ? ` by ${incident.by}` : "");
  const sign = deleted ? "leaving" : "seeding";
  if (count === 1) {
    return {
      sign,
      at,
      subject: name,
      href: deleted ? null : fileHref(name),
      words: `was ${deed}.`,
    };
  }
  return {
    sign,
    at,
    subject: name,
    href: filesHref({ prefix: folder }),
    words: `and ${whole(count - 1)} more${folder === "" ? "" : ` in ${folder}`} were ${deed}.`,
  };
}
