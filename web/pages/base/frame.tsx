// The frame of every page: head, navigation, live parts, and the footer with the theme.

import { raw } from "hono/html";
import type { Child } from "hono/jsx";
import { groupDefault } from "../../../shared/base/limits.ts";
import { FindBox, FindButton } from "./find.tsx";
import { buttonForm, Form, withFormNotice } from "./form.tsx";
import { type PageForms, stampMarks } from "./form_spec.ts";
import { helpHref } from "./help_topics.ts";
import { type PageName, type Place, placesOf, type Visitor } from "./menu.ts";
import { PoolState, type PoolStateView, TitleAndIcon } from "./pool_state.tsx";
import { MissingScriptsNotice } from "./script_build.tsx";
import { Glyph } from "./picture.tsx";
import { unbroken } from "./unbroken.tsx";
import { capital, plainDownloadAdvice } from "./words.ts";
import { themeForm } from "./theme_form.ts";

/** The script of the worker that seeds. */
export const workerPath = "/static/tab-worker.js";
export type Theme = "auto" | "light" | "dark";

export interface FrameView extends Omit<PoolStateView, "user">, Visitor {
  readonly version: string;
  readonly group: string;
  readonly theme: Theme;
  /** The pages that the menu omits, because they have no content yet. */
  readonly emptyPages?: readonly PageName[];
  /** How many things on these pages are new to a member. */
  readonly unseen?: Partial<Record<PageName, number>>;
  /** The visitor's computers on which sync is waiting for the visitor to make a decision. */
  readonly waitingComputers?: readonly { readonly id: string; readonly name: string }[] | undefined;
  /** Identifies this browser's login to the script that keeps video frames. */
  readonly loginMark?: string;
  /** Says whose drafts the browser may restore. A later user of the same name has another. */
  readonly userId?: string;
  /** Whether the node runs from a checkout whose browser scripts could not be built. */
  readonly lacksScripts?: boolean;
  /** The address of this page; a form returns to it. */
  readonly here: string;
  readonly forms: PageForms;
  /** The HTTPS base URL to which this page moves, if the browser trusts the pool CA. */
  readonly https?: { readonly url: string } | undefined;
  /** True over HTTP from another machine, where browsers allow no service worker. */
  readonly isInsecure?: boolean;
  /** Addresses of scripts and style, with the hash of their content. */
  readonly assets: {
    readonly style: string;
    readonly homeIcon: string;
    readonly manifest: string;
    readonly scripts: readonly string[];
    readonly offline?: string | undefined;
  };
}

export interface FrameProps {
  readonly view: FrameView;
  readonly title: string;
  /** This page's entry in the navigation; null for other pages. */
  readonly page: PageName | null;
  /** Scripts of this page only. */
  readonly scripts?: readonly string[];
  readonly children?: Child;
}

/** What most pages get: their data and the frame. */
export interface PageProps<View> {
  readonly view: View;
  readonly frame: FrameView;
}

/** Returns the URL of a syncing computer's status page. */
export function computerHref(id: string): string {
  return `/ui/computer?${new URLSearchParams({ name: id })}`;
}

/** The entry of the navigation to which a file or folder belongs. */
export function pageOfName(name: string, { user }: FrameView): PageName {
  return user?.home === undefined || name.startsWith(user.home) ? "files" : "shared";
}

/** htmx must not run text as code or add inline styles; the policy forbids both. */
const htmxConfig = JSON.stringify({
  includeIndicatorCSS: false,
  history: false,
  // A poll must not close the details that the visitor has opened. The first entry is the default.
  morphIgnore: ["data-htmx-powered", "open"],
  defaultTimeout: 15_000,
  // failures.ts shows the reason of an error instead.
  noSwap: [204, 304, "4xx", "5xx"],
});

/** The whole document. */
export function Frame({ view, title, page, scripts = [], children }: FrameProps) {
  return (
    <>
      {raw("<!doctype html>")}
      <html lang="en" data-theme={view.theme === "auto" ? undefined : view.theme}>
        <head>
          <meta charset="utf-8" />
          <meta name="viewport" content="width=device-width, initial-scale=1" />
          <meta name="color-scheme" content="light dark" />
          <meta name="htmx-config" content={htmxConfig} />
          <TitleAndIcon view={view} title={title} />
          <link rel="apple-touch-icon" href={view.assets.homeIcon} />
          <link rel="manifest" href={view.assets.manifest} crossorigin="use-credentials" />
          <link rel="stylesheet" href={view.assets.style} />
          {[...view.assets.scripts, ...scripts].map((source) => (
            <script src={source} defer></script>
          ))}
        </head>
        <body
          class={view.lacksScripts ? "lacks-scripts" : undefined}
          data-user={view.userId}
          data-login-mark={view.loginMark}
          data-offline-script={view.assets.offline}
          data-https={view.https ? view.https.url + view.here.slice(1) : ""}
        >
          <a class="skip" href="#main">Skip to content</a>
          <Top view={view} page={page} title={title} />
          <Group view={view} page={page} />
          <CutNotice name={view.node.name} />
          <SyncQuestionNotice view={view} />
          {view.lacksScripts && <MissingScriptsNotice isMember={view.user?.isMember === true} />}
          {withFormNotice(children, view)}
          <Foot view={view} />
          <FindBox />
          <p id="page-title" class="sr" aria-live="assertive" hx-preserve></p>
          <p id="plain-download" aria-live="polite" data-text={plainDownloadAdvice}></p>
          <section
            id="uploads"
            class="ups"
            aria-label="Uploads"
            data-member={view.user?.isMember ? "" : undefined}
            hx-preserve
            hidden
          ></section>
          <div
            id="stream"
            hx-preserve
            hx-sse:connect="/ui/events"
            hx-trigger="skyring-watch"
            hx-swap="none"
            hidden
          ></div>
        </body>
      </html>
    </>
  );
}

function menuOf({ view, page }: Pick<FrameProps, "view" | "page">): readonly Place[] {
  return placesOf(view).filter((each) =>
    each.page === page || !view.emptyPages?.includes(each.page)
  );
}

function Top({ view, page, title }: Pick<FrameProps, "view" | "page" | "title">) {
  const groups = Map.groupBy(menuOf({ view, page }), ({ group }) => group);
  const isOnAccount = groups.get("Account")?.some((each) => each.page === page);
  // These two have their own links at the end of the header.
  groups.delete("Account");
  groups.delete("This tab");
  return (
    <header class="top">
      <a class="brand" href="/">
        {raw(logo)}
        <span class="brand-name">Skyring</span>{" "}
        {view.group !== groupDefault && <span class="quiet clip hide-s">{view.group}</span>}
      </a>
      <nav class="nav" aria-label="Pages">
        <ul>
          {[...groups].map(([label, group]) => {
            const isHere = group.some((each) => each.page === page);
            const current = group[0]?.page === page ? "page" : "true";
            const isOpen = view.here.split("?")[0] === group[0]?.href;
            const unseen = isOpen ? 0 : view.unseen?.[group[0]?.page ?? "files"] ?? 0;
            return (
              <li>
                <a href={group[0]?.href} aria-current={isHere ? current : undefined}>
                  {label}
                  {unseen > 0 && (
                    <span class="badge">
                      {unseen > 99 ? "99+" : unseen}
                      <span class="sr">&nbsp;new</span>
                    </span>
                  )}
                </a>
              </li>
            );
          })}
        </ul>
      </nav>
      <span class="top-gap"></span>
      {view.canSeed && <TabLink view={view} page={page} />}
      <PoolState view={view} title={title} />
      <FindButton />
      <a class="help" href={helpHref(view.here, page)}>Help</a>
      {view.user !== null && (
        <a class="account clip" href="/ui/account" aria-current={isOnAccount ? "true" : undefined}>
          <span class="sr">Account of</span> {view.user.displayName}
        </a>
      )}
    </header>
  );
}

/** seeding.ts keeps its text up to date. Members see it only while their tab seeds. */
function TabLink({ view, page }: Pick<FrameProps, "view" | "page">) {
  const isMember = view.user?.isMember === true;
  return (
    <a
      id="seeding"
      class="seeding"
      href="/ui/tab"
      aria-current={page === "tab" ? "page" : undefined}
      data-worker={workerPath}
      data-hides={isMember ? "" : undefined}
      hidden={isMember}
    >
      <Glyph sign="tab" />
      <span>This tab</span>
    </a>
  );
}

/** The pages of the current group, if it has several. */
function Group({ view, page }: Pick<FrameProps, "view" | "page">) {
  const menu = menuOf({ view, page });
  const group = menu.find((each) => each.page === page)?.group;
  const present = menu.filter((each) => each.group === group);
  if (present.length < 2) return null;
  return (
    <nav class="nav nav-group" aria-label="More pages">
      <ul>
        {present.map((each) => (
          <li>
            <a href={each.href} aria-current={each.page === page ? "page" : undefined}>
              {each.name}
            </a>
          </li>
        ))}
      </ul>
    </nav>
  );
}

/** The script shows this notice when polls fail. */
function CutNotice({ name }: { readonly name: string }) {
  return (
    <div id="cut" class="cut" role="alert" hidden>
      <div class="notice">
        <Glyph sign="looking" tone="off" />
        <p>
          <b>The node “{name}” is not responding.</b> This page is{" "}
          <span data-cut-age>a few seconds</span>{"  "}old. Retrying every 2 s.
          <OfflineFilesButton />
        </p>
        <button class="btn" type="button" data-try>Try now</button>
      </div>
    </div>
  );
}

/** Opens the list of offline files. It is visible only in a browser that keeps some. */
export function OfflineFilesButton() {
  return (
    <span class="links offline-link">
      <button type="button" data-offline="">Offline files</button>
    </span>
  );
}

function SyncQuestionNotice({ view }: { readonly view: FrameView }) {
  const [first] = view.waitingComputers ?? [];
  if (first === undefined) return null;
  return (
    <aside class="sync-question" aria-label="Sync">
      <div class="notice is-wanted">
        <Glyph sign="suspect" tone="wanted" />
        <p>
          <b>{first.name} is waiting for your decision.</b>{" "}
          Some changes are not synced until you answer.
        </p>
        <a class="btn" href={computerHref(first.id)}>Review</a>
      </div>
    </aside>
  );
}

function Foot({ view }: { readonly view: FrameView }) {
  return (
    <footer class="foot">
      <div>
        <span>Skyring {view.version}</span>
        {!view.user?.isMember && (
          <>
            <a href="/api/docs">API</a>
            <a href="/metrics">Metrics</a>
          </>
        )}
        <form class="links" method="post" action="/logout">
          <button type="submit">Log out{view.user !== null && ` ${view.user.name}`}</button>
        </form>
        <Form {...buttonForm(themeForm, {})} look="links theme" aria-label="Theme">
          {themeForm.fields.theme.options.map((theme) => (
            <button
              type="submit"
              name="theme"
              value={theme}
              aria-pressed={String(view.theme === theme)}
            >
              {capital(theme)}
            </button>
          ))}
        </Form>
      </div>
    </footer>
  );
}

const logo = `<svg viewBox="-12 -12 24 24" aria-hidden="true"><circle r="9.2" fill="none" ` +
  `stroke="currentColor" stroke-width="1.5"/><path d="M0 -9.2L8 4.6L-8 4.6z" fill="none" ` +
  `stroke="currentColor" stroke-width=".9" opacity=".6"/><g class="is-held">` +
  `<circle class="gs" r="3" cy="-9.2"/><circle class="gs" r="3" cx="8" cy="4.6"/>` +
  `<circle class="gs" r="3" cx="-8" cy="4.6"/></g></svg>`;

/** The frame around a page's main part. `look` are further classes of that part. */
export function Page({ look = "", children, ...frame }: FrameProps & { readonly look?: string }) {
  return (
    <Frame {...frame}>
      <main id="main" class={`main on-page ${look}`}>{children}</main>
    </Frame>
  );
}

/** A page that has only a live part. */
export function LivePage(
  { part, seconds = 2, children, ...frame }: FrameProps & {
    readonly part: string;
    readonly seconds?: number | undefined;
  },
) {
  return (
    <Page {...frame}>
      <Live part={part} seconds={seconds}>{children}</Live>
    </Page>
  );
}

/** Where a page is: the list to which it belongs, and its own name. */
export function Crumbs(
  { href, group, here = "" }: {
    readonly href: string;
    readonly group: string;
    readonly here?: string;
  },
) {
  return (
    <p class="crumbs">
      <a href={href}>{group}</a> / {here}
    </p>
  );
}

/** The head of a page: a sentence, what it means, and orders beside it. */
export function Head({ above, title, says, children }: {
  /** Where the page is, as links. */
  readonly above?: Child;
  readonly title: Child;
  readonly says?: Child;
  readonly children?: Child;
}) {
  return (
    <div class="head">
      <div>
        {above}
        <h1>{unbroken(title)}</h1>
        {says !== undefined && <p>{unbroken(says)}</p>}
      </div>
      {children}
    </div>
  );
}

/** A part of a page that is requested every `seconds`, and at once when the pool changes. */
export function Live(
  { id = "live", part, seconds = 2, include, children }: {
    /** Only the second live part of a page needs one. */
    readonly id?: string | undefined;
    readonly part: string;
    /** Fields whose values go with each request, as a selector. */
    readonly include?: string;
    readonly seconds?: number;
    readonly children?: Child;
  },
) {
  return (
    <div
      id={id}
      hx-get={part}
      hx-trigger={`every ${seconds}s, pool-changed`}
      hx-include={include}
      hx-headers={stampMarks.live}
      hx-swap="innerMorph"
      data-live
    >
      {children}
    </div>
  );
}
