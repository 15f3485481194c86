// Finding things in the dashboard: the menu, merged pages, Ctrl-K and Help.

import assert from "node:assert/strict";
import { listManualFiles } from "../../server/platform/program/manual_files.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { helpHref, pageTopics, pathTopics } from "../../web/pages/base/help_topics.ts";
import type { PageName } from "../../web/pages/base/menu.ts";
import { root } from "../manual/pages.ts";
import { createFixture } from "./app_fixture.ts";
import { withOffice } from "./office.ts";
import type { Ask } from "./team.ts";

/** The URL and the text of each link. */
function linksIn(html: string): [href: string, text: string][] {
  return [...html.matchAll(/<a [^>]*?href="([^"]*)"[^>]*>(.*?)<\/a>/gs)].map((
    [, href = "", text = ""],
  ) => [href.replaceAll("&amp;", "&"), text.replace(/<span class="badge">.*|<[^>]*>/g, "")]);
}

function menuIn(html: string, label: "Pages" | "More pages"): string[] {
  const [menu = ""] = new RegExp(`aria-label="${label}".*?</nav>`, "s").exec(html) ?? [];
  return linksIn(menu).map(([, text]) => text);
}

async function find(ask: Ask, words: string): Promise<[href: string, text: string][]> {
  return linksIn((await ask(`GET /ui/part/find?${new URLSearchParams({ q: words })}`)).text);
}

Deno.test("admins have six menu entries, and members four", () =>
  withOffice(async ({ admin, anna }) => {
    assert.deepEqual(
      menuIn((await admin("GET /ui/files")).text, "Pages"),
      ["Overview", "Files", "Nodes", "People", "Activity", "Settings"],
    );
    assert.deepEqual(
      menuIn((await anna("GET /ui/recent")).text, "Pages"),
      ["My files", "Shared with me", "Recent", "Links"],
    );
  }));

Deno.test("the menu lists sets and the key-value store once they have content", async () => {
  const counts = { set: 0, key: 0 };
  const { ask } = createFixture({}, { recordCount: (kind) => counts[kind] });
  const extras = async (path: string) =>
    menuIn(await (await ask(path)).text(), "More pages").slice(4);
  assert.deepEqual(await extras("/ui/files"), []);
  assert.deepEqual(await extras("/ui/sets"), ["Sets"], "the open page is always listed");
  counts.key = 1;
  assert.deepEqual(await extras("/ui/files"), ["Key-value store"]);
});

Deno.test("each URL of a merged page shows all its sections, to admins only", () =>
  withOffice(async ({ admin, anna, order }) => {
    await order("PUT /api/files/Holiday%202026/a.jpg", "a");
    const merged = [
      [["buckets", "access"], /id="buckets".*do not see <a[^>]*>Holiday 2026<.*id="keys"/s],
      [["jobs", "recent"], /id="jobs".*id="incidents".*id="recent".*a\.jpg/s],
      [["peers"], /id="peers".*id="workers"/s],
    ] as const;
    for (const [paths, sections] of merged) {
      for (const path of paths) assert.match((await admin(`GET /ui/${path}`)).text, sections, path);
    }
    assert.doesNotMatch((await anna("GET /ui/recent")).text, /id="(jobs|incidents)"|part\/jobs/);
  }));

Deno.test("jobs and access keys stay available while files cannot be listed", async () => {
  const refuse = () => Promise.reject(new SkyringError("no_quorum", "Cannot list: no quorum"));
  const pool = { ...createFixture().services.pool, recent: refuse, level: refuse };
  const { ask } = createFixture({}, { pool });
  assert.match(await (await ask("/ui/jobs")).text(), /id="jobs".*not available yet/s);
  assert.match(await (await ask("/ui/access")).text(), /cannot be listed.*No access keys/s);
});

Deno.test("Ctrl-K finds pages and actions, and only those that the visitor may open", () =>
  withOffice(async ({ admin, anna, order }) => {
    const [{ name }] = (await order("GET /api/nodes")).items;
    const first = async (ask: Ask, words: string) => (await find(ask, words))[0]?.[1];
    assert.equal(await first(admin, "trash"), "Trash");
    assert.equal(await first(admin, "HTTPS"), "Set up HTTPS");
    assert.match(await first(admin, "revoke") ?? "", /^Revoke the pool secret/);
    assert.equal(await first(admin, `kill ${name}`), `Kill ${name}`);
    assert.equal(await first(admin, "sets"), "Sets", "even while the menu omits it");
    assert.deepEqual((await find(admin, name)).map(([, text]) => text), [name]);
    assert.equal(await first(anna, "trash"), "Trash");
    for (const words of ["https", "kill", name]) assert.deepEqual(await find(anna, words), []);
    for (const ask of [admin, anna]) {
      const hrefs = new Set<string>();
      for (
        const words of [..."abcdefghijklmnopqrstuvwxyz", "revoke", "change", "set up", "re st"]
      ) {
        for (const [href] of await find(ask, words)) hrefs.add(href);
      }
      for (const href of hrefs) {
        const [path, id] = href.split("#");
        const { status, text } = await ask(`GET ${path}`);
        assert.equal(status, 200, href);
        if (id !== undefined) assert.ok(text.includes(` id="${id}"`), href);
      }
    }
  }));

Deno.test("every page's topic, and every link in the manual, opens in the dashboard", async () => {
  const { ask, app } = createFixture();
  for (const path of Object.keys(pathTopics)) {
    assert.ok(app.routes.some((route) => route.path === path), `${path} is no page`);
  }
  const hrefs = new Set([
    "/ui/help",
    ...Object.keys(pageTopics).map((page) => helpHref("/", page as PageName)),
    ...Object.keys(pathTopics).map((path) => helpHref(`${path}?a=b`, null)),
  ]);
  const pages = new Map<string, string>();
  for (const href of hrefs) {
    const [path = "", id] = href.split("#");
    if (!pages.has(path)) {
      const answer = await ask(path);
      assert.equal(answer.status, 200, path);
      const [article = ""] = /<article.*<\/article>/s.exec(await answer.text()) ?? [];
      pages.set(path, article);
      assert.doesNotMatch(article, /<[^>]* style="|&lt;!--/, path);
      for (const [, target = ""] of article.matchAll(/<(?:a|img) [^>]*?(?:href|src)="([^"]*)"/g)) {
        if (!/^https?:/.test(target)) hrefs.add(target);
      }
    }
    if (id !== undefined) assert.ok(pages.get(path)?.includes(` id="${id}"`), href);
  }
  const missed = listManualFiles(root)
    .filter((path) => /^docs\/.*\.md$/.test(path) && !pages.has(`/ui/help/${path}`));
  assert.deepEqual(missed, []);
});

Deno.test("Help opens the page's topic, and serves no other file of the checkout", () =>
  withOffice(async ({ anna, stranger }) => {
    const [href] =
      linksIn((await anna("GET /ui/trash")).text).find(([, text]) => text === "Help") ??
        [];
    assert.equal(href, "/ui/help/docs/files.md#help-trash");
    const { text: install } = await anna("GET /ui/help/docs/install.md");
    assert.ok(install.includes("markdown-alert-warning") && !install.includes("[!WARNING]"));
    const picture = await anna("GET /ui/help/web/static/pictures/file.webp");
    assert.equal(picture.headers.get("content-type"), "image/webp");
    assert.equal((await stranger("GET /ui/help")).status, 401);
    const others = ["deno.json", "docs/..%2Fdeno.json", "docs/none.md", "docs/", "server/main.ts"];
    for (const path of [...others, `docs/${"a".repeat(300)}.md`]) {
      assert.equal((await anna(`GET /ui/help/${path}`)).status, 404, path);
    }
  }));
