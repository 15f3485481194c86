// The pages of the dashboard, and where each is in the menu.

/** A page of the menu. The header lists the groups, and the current group's pages are below it. */
export interface Place {
  readonly page: PageName;
  readonly href: string;
  readonly name: string;
  readonly group: string;
}

/** What decides which pages a visitor gets. */
export interface Visitor {
  /** Whether the node has the scripts of the page "This tab", and the visitor may use them. */
  readonly canSeed: boolean;
  /** Who is logged in; null for the admin token. */
  readonly user: {
    readonly name: string;
    readonly displayName: string;
    readonly isMember: boolean;
    /** The folder that is "My files" to a member; undefined for an admin. */
    readonly home: string | undefined;
  } | null;
}

const pages = [
  { page: "overview", href: "/", name: "Overview", group: "Overview" },
  { page: "files", href: "/ui/files", name: "Files", group: "Files" },
  { page: "links", href: "/ui/links", name: "Links", group: "Files" },
  { page: "space", href: "/ui/space", name: "Space", group: "Files" },
  { page: "buckets", href: "/ui/buckets", name: "S3 buckets", group: "Files" },
  { page: "sets", href: "/ui/sets", name: "Sets", group: "Files" },
  { page: "keys", href: "/ui/keys", name: "Key-value store", group: "Files" },
  { page: "nodes", href: "/ui/nodes", name: "Nodes", group: "Nodes" },
  { page: "wanted", href: "/ui/wanted", name: "Wanted", group: "Nodes" },
  { page: "maintenance", href: "/ui/maintenance", name: "Maintenance", group: "Nodes" },
  { page: "ring", href: "/ui/ring", name: "Ring", group: "Nodes" },
  { page: "peers", href: "/ui/peers", name: "Peers and workers", group: "Nodes" },
  { page: "people", href: "/ui/people", name: "People", group: "People" },
  { page: "computers", href: "/ui/computers", name: "Computers", group: "People" },
  { page: "audit", href: "/ui/audit", name: "Audit log", group: "People" },
  { page: "activity", href: "/ui/jobs", name: "Activity", group: "Activity" },
  { page: "settings", href: "/ui/settings", name: "Settings", group: "Settings" },
  { page: "network", href: "/ui/network", name: "Network access", group: "Settings" },
  { page: "policies", href: "/ui/policies", name: "Storage policies", group: "Settings" },
  { page: "backup", href: "/ui/backup", name: "Backup", group: "Settings" },
  { page: "tab", href: "/ui/tab", name: "This tab", group: "This tab" },
  { page: "account", href: "/ui/account", name: "Account", group: "Account" },
  { page: "devices", href: "/ui/devices", name: "Connect a device", group: "Account" },
] as const;

/** Only members have the pages "shared" and "recent". */
export type PageName = (typeof pages)[number]["page"] | "shared" | "recent";

/** The pages that this node can show to this visitor. */
export function placesOf({ canSeed, user }: Visitor): readonly Place[] {
  const shown = pages.filter(({ page, group }) =>
    (page !== "tab" || canSeed) && (group !== "Account" || user !== null)
  );
  if (!user?.isMember) return shown;
  const only = (...wanted: PageName[]) =>
    wanted.flatMap((one) => shown.filter(({ page }) => page === one));
  const own: Omit<Place, "group">[] = [
    { page: "files", href: homeHref(user.home), name: "My files" },
    { page: "shared", href: "/ui/shared", name: "Shared with me" },
    { page: "recent", href: "/ui/recent", name: "Recent" },
    ...only("links"),
  ];
  return [
    ...own.map((place) => ({ ...place, group: place.name })),
    ...only("account", "space", "computers", "devices", "tab").map((place) => ({
      ...place,
      group: "Account",
    })),
  ];
}

/** Where a visitor's files begin. */
export function homeHref(home: string | undefined): string {
  return home === undefined ? "/ui/files" : `/ui/files?${new URLSearchParams({ prefix: home })}`;
}
