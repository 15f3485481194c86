// Tracks how well one owner passes blocks to another. Nodes advertise no rates, so a route gets one
// trial order, and stays in use while its orders finish in time. After a late or failed order it
// rests, for longer each time, and then gets another trial.

import { backoffMs } from "../base/backoff.ts";
import type { NodeId } from "../base/ids.ts";

const restBackoff = { firstMs: 15_000, maxMs: 1_800_000 };
/** So trials occupy a slow source for about a twentieth of the time at most. */
const restPerLateMs = 20;

/** The way from a source to a target. Only the functions here and the plan change it. */
export interface Route {
  readonly source: NodeId;
  readonly target: NodeId;
  /** Orders without an answer, including late ones. */
  orders: number;
  /** When the route began to work on its oldest order. */
  progressAt: number;
  /** Whether its last order finished in time. */
  isProven: boolean;
  rests: number;
  restsUntil: number;
}

/** All routes between the peers of one node. No method throws. */
export class ForwardRoutes {
  readonly #byTarget = new Map<NodeId, Map<NodeId, Route>>();

  get({ source, target }: { readonly source: NodeId; readonly target: NodeId }): Route {
    const routes = this.#byTarget.get(target) ?? new Map<NodeId, Route>();
    this.#byTarget.set(target, routes);
    const route = routes.get(source) ??
      {
        source,
        target,
        orders: 0,
        progressAt: 0,
        isProven: false,
        rests: 0,
        restsUntil: -Infinity,
      };
    routes.set(source, route);
    return route;
  }

  /** Drops the routes of a disconnected peer. It may return with another address or release. */
  forget(peer: NodeId): void {
    this.#byTarget.delete(peer);
    for (const routes of this.#byTarget.values()) routes.delete(peer);
  }
}

/** Stops using a route for a while. Orders that fail together count once. */
export function restRoute(route: Route, now: number): void {
  route.isProven = false;
  if (now >= route.restsUntil) route.restsUntil = now + backoffMs(route.rests++, restBackoff);
}

/** Extends the rest after a late order has finished, since it has filled the source's uplink. */
export function restSlowRoute(
  route: Route,
  { now, lateMs }: { now: number; lateMs: number },
): void {
  const restMs = Math.min(restBackoff.maxMs, restPerLateMs * lateMs);
  route.restsUntil = Math.max(route.restsUntil, now + restMs);
}

/** Records an order that finished in time. Each one forgives a part of an earlier failure. */
export function proveRoute(route: Route, now: number): void {
  if (now < route.restsUntil) return;
  route.isProven = true;
  route.rests = Math.max(0, route.rests - 1 / 8);
}
