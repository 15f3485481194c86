// /api/ring: who owns which slots, and this node's pointers on the Chord ring; as JSON and
// Graphviz. Slots, owners and the order of the nodes come from the roster. With `?walk=1`, the node
// walks the Chord ring over the network, and answers with the successors that the nodes have.

import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { keyBytesMax } from "../../../../shared/base/limits.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { serve } from "../../app/serve.ts";
import { parseCid } from "../../http/requests.ts";
import type { Walk } from "../../../engine/cluster/chord/ring_walk.ts";
import type { App } from "../../app/routes.ts";
import { jsonResponse, textResponse } from "../../http/responses.ts";
import type { RingSnapshot, Services } from "../../app/services.ts";

/** Adds the routes. */
export function routeRing(app: App, services: Services): void {
  const { ring, lookup } = services;
  serve(app, healthApi.lookUpKey, async ({ query }) => {
    const { key } = query;
    if (key === "" || new TextEncoder().encode(key).length > keyBytesMax) {
      const text = `Cannot look up key: the 'key' parameter must be 1 to ${keyBytesMax} bytes`;
      throw new SkyringError("bad_setting", text, { data: { limit: keyBytesMax } });
    }
    return jsonResponse(await lookup(key, cidOf(key)));
  });
  serve(app, healthApi.getRing, async ({ query }) => {
    return jsonResponse(query.walk ? await walkOf(services) : ring());
  });
  serve(app, healthApi.getRingGraph, async ({ query }) => {
    const walk = query.walk ? await walkOf(services) : null;
    return textResponse(ringDot(ring(), walk), { type: "text/vnd.graphviz; charset=utf-8" });
  });
}

async function walkOf({ walk }: Services): Promise<Walk> {
  const walked = await walk();
  if (walked !== null) return walked;
  const text = "Cannot walk the ring: the node has not joined it yet";
  throw new SkyringError("not_ready", text, { retriable: true });
}

/** The key as a CID; else it must be a name. @throws {SkyringError} bad_name */
function cidOf(key: string) {
  try {
    return parseCid(key);
  } catch (error) {
    if (!(error instanceof SkyringError)) throw error;
    allowed(checkOldName(key));
    return undefined;
  }
}

/**
 * The nodes in ring order, with an edge to each one's successor: by a walk if there was one, else
 * by the roster. The place where the walk broke is a dashed edge. @throws never
 */
export function ringDot(ring: RingSnapshot, walk: Walk | null): string {
  const nodes = [...ring.nodes].sort((left, right) => left.position < right.position ? -1 : 1);
  const lines = nodes.map((node) => {
    const label = `${node.name}\\n${node.tokens} tokens`;
    return `  ${quoted(node.id)} [label=${quoted(label)}];`;
  });
  const edges = walk === null
    ? nodes.flatMap(({ id, successor }) => successor === null ? [] : [edge(id, successor)])
    : walkedEdges(walk);
  const source = `  // Edges: successors by ${
    walk === null ? "the roster" : "a walk over the Chord ring"
  }`;
  return ["digraph skyring {", "  layout=circo;", source, ...lines, ...edges, "}", ""].join("\n");
}

function walkedEdges({ steps, broken }: Walk): readonly string[] {
  const edges = steps.map(({ node }, index) =>
    edge(node, steps[(index + 1) % steps.length]?.node ?? node)
  );
  if (broken === null) return steps.length < 2 ? [] : edges;
  const look = `style=dashed, color=red, label=${quoted(broken.reason)}`;
  return [...edges.slice(0, -1), edge(broken.at, broken.next ?? broken.at, look)];
}

function edge(from: string, to: string, look = ""): string {
  return `  ${quoted(from)} -> ${quoted(to)}${look && ` [${look}]`};`;
}

/** A backslash stays only before `n`, the one escape used here. */
function quoted(text: string): string {
  return `"${text.replace(/\\(?!n)/g, "\\\\").replaceAll('"', '\\"')}"`;
}
