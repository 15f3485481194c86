// What the Ring page and the tab's page say about the route of a lookup.

/** Why a route may end at a node that is not an owner. */
export const routeNote: string = "The last node is the key's neighbour on the ring. It names the " +
  "owners, which depend on capacities and zones, and need not be one of them.";
