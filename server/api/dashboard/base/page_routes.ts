// How a route of the dashboard answers: with a whole page, a live part of it, or an error page.

import { reachOf } from "../../../../shared/access/address/reach.ts";
import type { RouteAccess } from "../../../../shared/api/endpoint.ts";
import {
  isRefusal,
  isSkyringError,
  SkyringError,
  undefinedIf,
} from "../../../../shared/base/errors.ts";
import { FailurePage } from "../../../../web/pages/base/failure.tsx";
import { type FrameView, LivePage, type PageProps } from "../../../../web/pages/base/frame.tsx";
import type { PageName } from "../../../../web/pages/base/menu.ts";
import {
  countUnseenUploads,
  linkUploads,
  unseenShares,
} from "../../../engine/access/people/user_activity.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import { httpsOffer } from "../../app/shared_urls.ts";
import { statusOf } from "../../http/problems.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import type { FileViews } from "../views/file_views.ts";
import { allowHttpsProbe, uiResponse } from "../../app/page_answer.ts";
import { sentOf } from "../views/page_forms.ts";
import type { Views } from "../views/pool_views.ts";
import { waitingComputers } from "../../../engine/team/computers/computer_list.ts";

/** Scanning a very large folder takes longer. A later page then shows the count. */
const countMsMax = 500;

/** For the pages that are not about files: why their subject may be missing, and its list. */
const missingSubjects: readonly (readonly [RegExp, string, Record<"href" | "label", string>])[] = [
  [/^\/ui\/node/, "The node may have left the pool.", { href: "/ui/nodes", label: "Nodes" }],
  [/^\/ui\/key$/, "The entry may have been deleted.", {
    href: "/ui/keys",
    label: "Key-value store",
  }],
  [/^\/ui\/set$/, "The set may have been deleted.", { href: "/ui/sets", label: "Sets" }],
  [/^\/ui\/(person|group)$/, "The name may have been removed.", {
    href: "/ui/people",
    label: "People",
  }],
  [/^\/ui\/computer$/, "The computer may have been removed from the list.", {
    href: "/ui/computers",
    label: "Computers",
  }],
  [/^\/ui\/backup\//, "The backup may have been turned off.", {
    href: "/ui/backup",
    label: "Backup",
  }],
  [/^\/ui\/buckets$/, "The bucket may have been renamed or deleted.", {
    href: "/ui/buckets",
    label: "S3 buckets",
  }],
];

export interface Ui {
  readonly services: Services;
  readonly views: Views;
  readonly files: FileViews;
}

/** The result of JSX: text, now or later. */
type Markup = { toString(): string } | Promise<{ toString(): string }>;

interface LiveRoute<View> {
  readonly path: string;
  readonly access?: RouteAccess;
  readonly read: (request: Request) => View | Promise<View>;
  readonly Page: (props: PageProps<View>) => Markup;
  readonly Part: (props: { readonly view: View }) => ReturnType<typeof LivePage>;
}

/** Adds a page and its part, for which open pages ask again. */
export function routeLive<View>(
  app: App,
  ui: Ui,
  { path, access = "admin", read, Page, Part }: LiveRoute<View>,
): void {
  openTo(app, access).get(`/ui/${path}`, async ({ req }) => {
    const view = await read(req.raw);
    return page(ui, req.raw, (frame) => Page({ view, frame }));
  });
  openTo(app, access).get(`/ui/part/${path}`, async ({ req }) => {
    return part(req.raw, Part({ view: await read(req.raw) }));
  });
}

/** Adds a page of the menu that consists only of its live part. */
export function routeLivePart<View>(
  app: App,
  ui: Ui,
  options: Omit<LiveRoute<View>, "Page"> & {
    readonly path: PageName;
    readonly title: string;
    readonly seconds?: number;
  },
): void {
  const { path, title, seconds, Part } = options;
  const live = { title, page: path, part: `/ui/part/${path}`, seconds };
  const Page = ({ view, frame }: PageProps<View>) =>
    LivePage({ ...live, view: frame, children: Part({ view }) });
  routeLive(app, ui, { ...options, Page });
}

/** A whole page. */
export async function page(
  ui: Ui,
  request: Request,
  make: (frame: ReturnType<Views["frame"]>) => Markup,
): Promise<Response> {
  const frame = await frameFor(ui, request);
  return allowHttpsProbe(uiResponse(String(await make(frame)), { request }), frame.https);
}

/** The frame of a page, with a member's counts of new shares and of uploads through links. */
export async function frameFor({ services, views }: Ui, request: Request): Promise<FrameView> {
  const visited = visitedOrigin(request, services.config);
  const plain = views.frame(request);
  const sent = await sentOf(services, request);
  // A move to HTTPS would discard the input of a refused form.
  const mayMove = request.method === "GET" && plain.forms.refused === undefined;
  const frame = {
    ...plain,
    forms: { ...plain.forms, sent },
    waitingComputers: waitingComputers(services),
    https: mayMove && sent?.result === undefined
      ? httpsOffer("/", request, services.config)
      : undefined,
    isInsecure: visited.startsWith("http:") && reachOf(visited) !== "machine",
  };
  if (!frame.user?.isMember) return frame;
  const countUploads = async () =>
    await countUnseenUploads(services, (await services.pool.recent([""], linkUploads)).items);
  const [shares, recent = 0] = await Promise.all([
    unlessRefused(unseenShares(services)),
    within(unlessRefused(countUploads()), countMsMax),
  ]);
  return { ...frame, unseen: { shared: shares?.length ?? 0, recent } };
}

/** For work that a page can do without, for example while the pool is read-only. */
export function unlessRefused<Result>(work: Promise<Result>): Promise<Result | undefined> {
  return undefinedIf(isSkyringError, work);
}

/** The message of an expected error, for a page that shows it in place. Rethrows other errors. */
export function refusalText(error: unknown): string {
  if (!isRefusal(error)) throw error;
  return `${error.message}.`;
}

/** The page that explains an error, with the error's own status. */
export function failure(ui: Ui, request: Request, error: SkyringError): Response {
  const status = statusOf(error.code);
  // A form is about the same subject as its page.
  const from = request.method === "POST" ? URL.parse(request.headers.get("referer") ?? "") : null;
  const { pathname } = from ?? new URL(request.url);
  const [, missing, list] = missingSubjects.find(([path]) => path.test(pathname)) ?? [];
  const needsUser = error.data["needs"] === "user";
  const given = error.data["advice"];
  const advice = typeof given === "string"
    ? given
    : needsUser
    ? "Create a user for yourself, with the admin role if you like, and log in as that user."
    : status === 404
    ? missing ??
      "The file or folder may have been renamed or deleted. Look for it in the list of files."
    : status === 403 && ui.services.caller.role !== "admin"
    ? "Ask the folder's owner or an admin for permission."
    : error.retriable || status === 429 || status >= 503
    ? "Try again in a few seconds. The pool may be busy with repairs, or full."
    : "Go back, change your input, and try again.";
  const next = needsUser
    ? { href: "/ui/people", label: "Create a user" }
    : status === 404
    ? list
    : undefined;
  const html = FailurePage({
    frame: ui.views.frame(request),
    message: error.message,
    advice,
    next,
  });
  return uiResponse(String(html), { request, status });
}

/** A part of a page. */
export async function part(request: Request, markup: Markup): Promise<Response> {
  return uiResponse(String(await markup), { request });
}
