// The pages and actions that Ctrl-K finds. Each is found by its name, and by other words that
// people might type for it.

import { foldForSearch } from "../../../shared/names/search_fold.ts";
import { helpPath } from "./help_topics.ts";
import { type PageName, placesOf, type Visitor } from "./menu.ts";

/** A link among the search results. */
export type Destination = readonly [href: string, name: string];

type Entry = readonly [href: string, name: string, keywords: string];

/** A node that the visitor may manage. */
interface ManagedNode {
  readonly id: string;
  readonly name: string;
  readonly href: string;
}

const pageKeywords: Readonly<Partial<Record<PageName, string>>> = {
  overview: "health status",
  files: "upload download",
  links: "share revoke expire",
  space: "usage purge versions",
  buckets: "quota versioning lifecycle object lock website",
  keys: "kv entry",
  wanted: "missing copies blocks repair",
  maintenance: "doctor",
  ring: "lookup chord slots",
  peers: "connections",
  people: "users groups invite permissions quota suspend",
  computers: "sync",
  activity: "jobs events recent changes",
  network: "https tls certificate proxy tunnel internet",
  policies: "erasure code copies voters",
  backup: "restore",
  tab: "seed browser peer",
  account: "password sessions second factor 2fa",
  devices: "sync webdav drive phone",
};

const commonActions: readonly Entry[] = [
  ["/ui/trash", "Trash", "restore deleted undelete empty"],
  [helpPath, "Help", "manual documentation docs"],
];

const userActions: readonly Entry[] = [
  ["/ui/account#keys", "Create or revoke your keys", "user key"],
];

const adminActions: readonly Entry[] = [
  ["/ui/network", "Set up HTTPS", ""],
  ["/ui/node/add", "Add a machine", "node invite invitation join"],
  ["/ui/node/disk", "Add a disk", "node"],
  ["/ui/node/restart?node=all", "Restart all nodes", ""],
  ["/ui/maintenance#heal", "Heal missing and damaged copies", "repair scrub verify"],
  ["/ui/maintenance#collect", "Delete unused blocks", "collect garbage reclaim"],
  ["/ui/revoke", "Revoke the pool secret and admin token", "replace rotate credentials"],
  ["/ui/access#keys", "Create or revoke an S3 access key", "keys"],
  ["/ui/settings#token", "Change the admin token", "new rotate"],
  ["/ui/settings#notifications", "Set up notifications", "alerts webhook ntfy slack"],
  ["/ui/settings#storage", "Change retention, copies and timeouts", "replicas grace versions"],
  ["/ui/settings#storage", "Change the daily maintenance time", "window night scrub"],
  ["/ui/settings#address", "Change the pool address", "url dns domain"],
  ["/ui/settings#repair", "Limit the repair rate", "bandwidth"],
  ["/ui/people#sso", "Set up single sign-on", "sso oidc openid"],
  ["/ui/edge", "Edge nodes", "cache"],
  ["/api/docs", "API reference", "openapi"],
];

/** The destinations that match every typed word, and that the visitor may open; best first. */
export function findDestinations(
  typed: readonly string[],
  { visitor, nodes, former }: {
    readonly visitor: Visitor;
    readonly nodes: readonly ManagedNode[];
    /** Removed nodes, which can still be revoked. */
    readonly former: readonly Omit<ManagedNode, "href">[];
  },
): Destination[] {
  const words = typed.map(foldForSearch);
  const isAdmin = !visitor.user?.isMember;
  const entries: Entry[] = [
    ...placesOf(visitor).map((
      { page, href, name },
    ): Entry => [href, name, pageKeywords[page] ?? ""]),
    ...isAdmin ? nodes.map(({ href, name }): Entry => [href, name, ""]) : [],
    ...commonActions,
    ...isAdmin ? adminActions : [],
    ...isAdmin ? former.map(revocationOf) : [],
    ...visitor.user === null ? [] : userActions,
  ];
  // A node's name alone finds the node, and not each of its actions.
  const nodeActions = (isAdmin ? nodes : []).flatMap((node) =>
    words.every((word) => foldForSearch(node.name).includes(word)) ? [] : actionsOf(node)
  );
  const isInName = ([, name]: Entry, word: string): boolean => foldForSearch(name).includes(word);
  const isKeyword = ([, , keywords]: Entry, word: string): boolean =>
    ` ${keywords}`.includes(` ${word}`);
  const isNamed = (entry: Entry): boolean => words.every((word) => isInName(entry, word));
  const found = [...entries, ...nodeActions]
    .filter((entry) => words.every((word) => isInName(entry, word) || isKeyword(entry, word)))
    .sort((one, other) => Number(isNamed(other)) - Number(isNamed(one)));
  return found.filter(([href], index) => found.findIndex(([first]) => first === href) === index)
    .map(([href, name]) => [href, name]);
}

function revocationOf({ id, name }: Omit<ManagedNode, "href">): Entry {
  return [`/ui/revoke?node=${id}`, `Revoke access for ${name}`, "lost stolen machine"];
}

function actionsOf({ id, name }: ManagedNode): Entry[] {
  return [
    [`/ui/node?node=${id}&order=resize`, `Resize ${name}`, "capacity"],
    [`/ui/node?node=${id}&order=kill`, `Kill ${name}`, "crash drill"],
    [`/ui/node?node=${id}`, `Stop or remove ${name}`, "forget leave retire"],
    revocationOf({ id, name }),
    [`/ui/node/restart?node=${id}`, `Restart ${name}`, ""],
    [`/ui/node/log?node=${id}`, `Log of ${name}`, "logs"],
  ];
}
