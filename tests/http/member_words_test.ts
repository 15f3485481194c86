// Follows every link on the pages of a member and of a guest, and checks that they show no CID, key
// ID or grant syntax outside "Details".

import assert from "node:assert/strict";
import { PutObjectCommand } from "../packages/aws_s3.ts";
import { until } from "../e2e/until.ts";
import { type Office, withOffice } from "./office.ts";
import { type Ask, asking } from "./team.ts";
import { sendForm, stamped } from "./html_forms.ts";

const jargon = /\b(CID|baf[ky]|(SKY|KEY)[A-Z\d]{8}|rw?-\w+-\w|(session|job):\w|actions:prefix)\S*/g;
/** Members' routes that send no page of their own, and the manual. */
const notPages =
  /^\/ui\/(help|part\/|preview\/|events|account\/sso|files\/location|offline\/worker|login\.js)/;

/** What a visitor can read without opening "Details", including tooltips and fields. */
function shownText(html: string): string {
  return html.replace(/<(script|style)\b.*?<\/\1>|<details class="details" ?>.*?<\/details>/gs, "")
    .replace(/<[^>]*>/g, (tag) => {
      const isField = tag.startsWith('<input class="input"');
      const shown = isField ? /(value|placeholder)="[^"]*"/g : /(title|alt|aria-label)="[^"]*"/g;
      return ` ${tag.match(shown)?.join(" ") ?? ""} `;
    })
    // Secrets and links are random, so they could contain anything.
    .replace(/sky_\S+|\/(s|api\/package)\/\S+/g, "").replace(/\s+/g, " ");
}

/** Returns the text of each page that can be reached from `starts`, by its address. */
async function walk(ask: Ask, starts: readonly string[]): Promise<Map<string, string>> {
  const [queue, shapes, pages] = [[...starts], new Set<string>(), new Map<string, string>()];
  for (const address of queue) {
    // Addresses that differ only in a time, a sort order or a file's number show the same page.
    const shape = address.replace(/(?<=[=F/])\d+\b|&(order|look)=[^&]*/g, "");
    if (shapes.has(shape)) continue;
    shapes.add(shape);
    const { status, text, headers } = await ask(`GET ${address}`, {
      headers: { accept: "text/html" },
    });
    assert.ok(status < (starts.includes(address) ? 400 : 500), `${address}: ${status}`);
    if (status !== 200 || !headers.get("content-type")?.startsWith("text/html")) continue;
    pages.set(address, shownText(text));
    for (const [, href = ""] of text.matchAll(/ (?:href|hx-get)="([^"#]+)/g)) {
      const { pathname, search } = new URL(
        href.replaceAll("&amp;", "&"),
        `http://127.0.0.1${address}`,
      );
      // The manual is a reference, which defines these terms.
      if (/^\/(ui(?!\/help)|s)\//.test(pathname)) queue.push(pathname + search);
    }
  }
  return pages;
}

function assertPlain(pages: ReadonlyMap<string, string>): void {
  const found = [...pages].flatMap(([page, text]) =>
    (text.match(jargon) ?? []).map((words) => `${page}: ${words}`)
  );
  assert.deepEqual(found, []);
}

/** Changes dora's folder with a colleague's keys and an access key, which causes a hold. */
async function changeFolder({ admin, bob, order, keyOf, clientOf }: Office): Promise<void> {
  await order("PATCH /api/users/bob", { grants: [{ folder: "dora", access: "write" }] });
  await bob("PUT /api/files/dora/first.txt", { body: "b" });
  await (await keyOf("bob"))("PUT /api/files/dora/second.txt", { body: "b" });
  const key = await order("POST /api/access", { buckets: ["dora", "team"] });
  assert.ok(key.id.match(jargon) && bob.key.id.match(jargon), `the pattern finds ${key.id}`);
  const s3 = clientOf(key);
  for (let at = 0; at < 100; at++) await order(`PUT /api/files/dora/${at}.txt`, `text ${at}`);
  for (let at = 0; at < 100; at++) {
    await s3.send(new PutObjectCommand({ Bucket: "dora", Key: `${at}.txt`, Body: `\0\x01 ${at}` }));
  }
  // This fixture runs no watch, but a request to accept a change first scans the folder.
  await admin("DELETE /api/holds?folder=dora&change=none");
  await order("PATCH /api/buckets/team", { versioning: "Enabled" });
  await s3.send(new PutObjectCommand({ Bucket: "team", Key: "kept.txt", Body: "kept" }));
}

Deno.test("a member meets no CID, key ID or grant syntax outside Details", () =>
  withOffice(async (office) => {
    const { add, app, endpoint, link, stranger } = office;
    const login = { name: "dora", password: "correct horse battery" };
    const key = await add("dora", {
      ...login,
      maySeed: true,
      grants: [{ folder: "team", access: "write" }],
    });
    const { headers } = await stranger("POST /login", { body: new URLSearchParams(login) });
    const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
    const dora = asking(endpoint, { cookie, origin: endpoint });
    const post = (path: string, fields: Record<string, string>) =>
      dora(`POST ${path}`, { body: stamped(fields) });
    const at = String(Date.now());
    await until("the clock to move", () => Date.now() > Number(at), { everyMs: 1 });
    await key("PUT /api/files/dora/undone.txt", { body: "text" });
    const restore = await post("/ui/forms/undo/restore", {
      folder: "dora/",
      at,
      by: key.key.id,
      "trash-newer": "1",
    });
    const restorePage = restore.headers.get("location") ?? assert.fail(restore.text);
    await until(
      "the restore",
      async () => /data-state="done"/.test((await dora(`GET ${restorePage}`)).text),
    );
    await key("POST /api/syncs", {
      body: { id: "ab", computer: "desk", folder: "dora", isContinuous: true, failed: 2 },
    });
    await changeFolder(office);
    await link(dora, { kind: "folder", names: ["dora/"] });

    const pages = await walk(dora, [
      "/ui/files",
      "/ui/versions",
      "/ui/revocation",
      (await key("POST /api/device-logins", { body: { computer: "desk" } })).json.url,
      restorePage,
      restorePage.replace("undo-job", "job"),
      `/ui/undo?folder=dora/&at=${at}`,
      "/ui/account/second-factor",
    ]);
    for (const [path, verb] of [["/ui/account", "create"], ["/ui/devices", "device"]]) {
      const form = { page: path, action: `/ui/forms/user-keys/${verb}` };
      const { text } = await sendForm(dora, { ...form, edits: { label: "Laptop" } });
      assert.match(text, /sky_/);
      pages.set(`POST ${path}`, shownText(text));
    }
    assertPlain(pages);
    assert.match([...pages.values()].join(), /Recover from the changes by a program/);
    const visited = new Set([...pages.keys()].map((address) => address.split("?")[0]));
    const missed = [...app.access].filter(([route, access]) =>
      route.startsWith("GET /ui/") && access !== "admin"
    )
      .map(([route]) => route.slice("GET ".length))
      .filter((path) => !notPages.test(path) && !visited.has(path));
    assert.deepEqual(missed, [], "the walk reaches every page that a member may open");
  }));

Deno.test("a guest meets no CID outside Details", () =>
  withOffice(async ({ bob, link, stranger }) => {
    const starts = ["/login"];
    for (
      const wish of [
        { kind: "files", names: ["team/offers/a.txt"] },
        { kind: "files", names: ["team/offers/"] },
        { kind: "folder", names: ["team/"] },
        { kind: "upload", names: ["team/"], bytesMax: 100 },
      ]
    ) starts.push((await link(bob, wish)).url);
    const pages = await walk(stranger, starts);
    assert.ok([...pages.keys()].some((address) => address.endsWith("offers/sub/b.txt")));
    assertPlain(pages);
  }));
