// What a member's pages show: their files, what is shared with them, and what has changed.

import assert from "node:assert/strict";
import { withOffice } from "./office.ts";
import { move, put } from "./past_steps.ts";
import type { Ask } from "./team.ts";
import { postForm, sendForm, uploadBody } from "./html_forms.ts";

/** The words of a page, without those that wait under "Details". */
async function wordsOn(ask: Ask, path: string): Promise<string> {
  const { status, text } = await ask(`GET ${path}`);
  assert.equal(status, 200, path);
  return (/<main.*<\/main>/s.exec(text)?.[0] ?? "")
    .replace(/<details class="details">.*?<\/details>/gs, "").replace(/<[^>]*>/g, " ")
    .replace(/\s+/g, " ").replaceAll(" ,", ",");
}

Deno.test("a member starts in their own folder, and hears nothing of blocks or commands", () =>
  withOffice(async ({ anna, admin }) => {
    assert.equal((await anna("GET /")).headers.get("location"), "/ui/files?prefix=anna%2F");
    assert.match(await wordsOn(anna, "/ui/files?prefix=anna/"), /My files Only you.*Upload files/);
    await anna("PATCH /api/me", { body: { displayName: "Anna Meier" } });
    for (const body of ["one", "two"]) await anna("PUT /api/files/anna/a.txt", { body });
    await anna("DELETE /api/files/team/offers/a.txt");
    assert.match(await wordsOn(anna, "/ui/files?prefix=anna/"), /a\.txt 3 B .* ago Anna Meier/);
    assert.match((await anna("GET /ui/file?name=anna/a.txt")).text, /<h1>a\.txt<\/h1>/);
    const pages = [
      "files",
      "files?prefix=anna/",
      "file?name=anna/a.txt",
      "trash",
      "recent",
      "space",
      "shared",
      "sharing?name=anna/",
      "past?prefix=anna/",
      "links",
    ];
    for (const page of pages) {
      assert.doesNotMatch(
        await wordsOn(anna, `/ui/${page}`),
        /block|copies|node|baf[ky]|skyring |cli /i,
        page,
      );
    }
    assert.match(await wordsOn(admin, "/ui/files?prefix=anna/"), /Name (Shared with )?Copies Size/);
  }));

Deno.test("Recent says who changed what, and only in the visitor's folders", () =>
  withOffice(async ({ anna, bob, carl, stranger, link, order }) => {
    await order("PATCH /api/users/bob", { displayName: "Bob Ross" });
    for (const name of "abcde") {
      await bob(`PUT /api/files/team/offers/new/${name}?mtime=1000`, { body: name });
    }
    await bob("PUT /api/files/team/secret.txt", { body: "s" });
    await bob("DELETE /api/files/team/offers/a.txt");
    const { url } = await link(anna, { kind: "upload", names: ["anna/"], bytesMax: 100 });
    await stranger(`PUT ${url}cv.pdf`, { body: "cv" });
    const words = await wordsOn(anna, "/ui/recent");
    assert.match(words, /A visitor used an upload link for cv\.pdf in My files/);
    assert.match(words, /Bob Ross deleted a\.txt in team\/offers/);
    assert.match(words, /Bob Ross saved \w, \w, \w and 2 more files in team\/offers\/new/);
    assert.doesNotMatch(words, /secret/);
    assert.match(await wordsOn(carl, "/ui/recent"), /Nothing has been stored yet/);
  }));

Deno.test("a purged folder leaves Shared with me until it exists again", () =>
  withOffice(async ({ anna, carl, order, ports }) => {
    await anna("PUT /api/files/anna/trip/a.txt", { body: "a" });
    await order("PATCH /api/users/carl", { grants: [{ folder: "planned", access: "write" }] });
    const share = { folder: "anna/trip/", holder: "user:carl", access: "write" };
    await postForm(anna, "/ui/forms/sharing/grant", share);
    const listed = async () => (await wordsOn(carl, "/ui/shared")).match(/planned|trip/g)?.join();
    for (const name of ["a.txt", ""]) await ports.pool.remove(`anna/trip/${name}`);
    assert.equal(await listed(), "planned,trip");
    await anna("DELETE /api/trash?prefix=anna/");
    assert.equal(await listed(), "planned");
    await anna("PUT /api/files/anna/trip/b.txt", { body: "b" });
    assert.equal(await listed(), "planned,trip");
  }));

Deno.test("a folder is shared, found and left by forms, and says who can reach it", () =>
  withOffice(async ({ anna, carl, link, order }) => {
    const page = "/ui/sharing?name=anna/trip/";
    const send = (ask: Ask, verb: string, edits: Record<string, string>) =>
      sendForm(ask, { page, action: `/ui/forms/sharing/${verb}`, edits });
    await anna("PUT /api/files/anna/trip/a.txt", { body: "a" });
    assert.match(
      (await send(anna, "grant", { holder: "user:carl", access: "read" })).text,
      /is now shared/,
    );
    assert.match(await wordsOn(carl, "/ui/shared"), /trip new anna read only 1 B/);
    const shown = await wordsOn(carl, "/ui/files?prefix=anna/trip/");
    assert.match(shown, /You have read-only access\. Also accessible to anna/);
    await link(carl, { kind: "folder", names: ["anna/trip/"] });
    await order("POST /api/access", { buckets: ["anna"] });
    await order("PATCH /api/buckets/anna", { public: "download" });
    const reach = /Open to the public, carl, 1 link and 1 access key/;
    assert.match(await wordsOn(anna, "/ui/files?prefix=anna/trip/"), reach);
    assert.match(
      await wordsOn(anna, page),
      /You: owner.*carl: read only this folder Revoke.*A link of carl/,
    );
    assert.match(
      await wordsOn(carl, page),
      /only from their own folder.*You: read only this folder Leave/,
    );
    assert.match((await send(carl, "revoke", { holder: "user:carl" })).text, /You have left/);
    assert.match(await wordsOn(carl, "/ui/shared"), /Nobody has shared/);
    assert.equal((await carl(`GET ${page}`)).status, 403);
  }));

Deno.test("a browser without script uploads by a form, which replaces nothing", () =>
  withOffice(async ({ anna, endpoint }) => {
    const upload = async (folder: string, text: string) => {
      const body = uploadBody(folder, new File([text], "Größe.txt"));
      const headers = { authorization: `Bearer ${anna.key.secret}` };
      const answer = await fetch(`${endpoint}/ui/forms/files/upload`, {
        method: "POST",
        headers,
        body,
      });
      return `${answer.status} ${await answer.text()}`;
    };
    assert.match(await upload("anna/", "one"), /^200 .*1 file was uploaded/s);
    assert.match(await upload("anna/", "two"), /^409 .*a file with that name already exists/s);
    assert.match(await upload("bob/", "two"), /^403/);
    assert.equal((await anna("GET /api/files/anna/Größe.txt")).text, "one");
  }));

Deno.test("Connect a device makes a key that opens the drive", () =>
  withOffice(async (office) => {
    const { anna, stranger } = office;
    const { text } = await postForm(anna, "/ui/forms/user-keys/device", {
      _page: "/ui/devices",
      label: "Laptop",
    });
    assert.match(text, /Map network drive.*\/dav\//s);
    assert.doesNotMatch(
      text,
      /rclone config[^<]*sky_/,
      "the shell's history would keep the secret",
    );
    const [secret = ""] = /sky_\w+/.exec(text) ?? [];
    const headers = { authorization: `Basic ${btoa(`anna:${secret}`)}`, depth: "0" };
    assert.equal((await stranger("PROPFIND /dav/anna/", { headers })).status, 207);
  }));

Deno.test("on a phone, Connect a device starts with its app, and links to a web manifest", () =>
  withOffice(async ({ anna }) => {
    const pageFor = async (agent: string) =>
      (await anna("GET /ui/devices", { headers: { "user-agent": agent } })).text;
    const orderFor = async (agent: string) =>
      [...new Set((await pageFor(agent)).match(/FolderSync|PhotoSync|Node\.js/g))].join();
    assert.equal(await orderFor("(Linux; Android 10; K)"), "FolderSync,Node.js");
    assert.equal(await orderFor("(iPhone; CPU iPhone OS 18_0 like Mac OS X)"), "PhotoSync,Node.js");
    assert.equal(await orderFor("(X11; Linux x86_64)"), "Node.js,FolderSync,PhotoSync");
    const phone: Ask = (request, asked) =>
      anna(request, { ...asked, headers: { "user-agent": "(iPhone)" } });
    const { text } = await postForm(phone, "/ui/forms/user-keys/device", {
      _page: "/ui/devices",
      label: "Phone",
    });
    assert.match(text, /The key for Phone.*PhotoSync/s, "a new secret is on the first screen");
    const [, path] = /rel="manifest" href="(.*?)"/.exec(await pageFor("")) ?? [];
    const [icon] = (await anna(`GET ${path}`)).json.icons;
    const { width, height } = await createImageBitmap(await (await fetch(icon.src)).blob());
    assert.equal(`${width}x${height}`, icon.sizes);
  }));

Deno.test("Connect a device offers the program of this node, and lists who syncs", () =>
  withOffice(async ({ anna, bob, stranger, endpoint }) => {
    const [path = ""] = /\/api\/package\/\S+?tgz/.exec((await anna("GET /ui/devices")).text) ?? [];
    assert.equal((await stranger(`GET ${path.replace("package/", "package/0")}`)).status, 404);
    const tar = new Deno.Command("tar", { args: ["-tvzf", "-"], stdin: "piped", stdout: "piped" })
      .spawn();
    const [{ stdout, success }] = await Promise.all([
      tar.output(),
      (await fetch(endpoint + path)).body?.pipeTo(tar.stdin),
    ]);
    const listing = new TextDecoder().decode(stdout);
    const paths = listing.match(/ package\/.*/g) ?? [];
    assert.ok(success);
    assert.match(listing, /^-rwxr-xr-x .* package\/server\/apps\/package\/npm_command\.js$/m);
    assert.match(listing, /^-rw-r--r-- .* package\/LICENSE$/m);
    assert.deepEqual(
      [...new Set(paths.map((one) => one.split("/")[1]))].sort(),
      [
        ...JSON.parse(await Deno.readTextFile(new URL("../../package.json", import.meta.url)))
          .files,
        "LICENSE",
        "package.json",
      ].sort(),
    );

    const body = { id: "ab", computer: "desk", folder: "anna", isContinuous: true, failed: 2 };
    assert.equal((await anna("POST /api/syncs", { body })).status, 204);
    assert.match(
      await wordsOn(anna, "/ui/devices"),
      /desk cannot sync some files syncs anna .* ago 2 errors/,
    );
    assert.doesNotMatch(await wordsOn(bob, "/ui/devices"), /desk/);
    await anna("POST /api/syncs", { body: { ...body, isWaiting: true } });
    assert.match(await wordsOn(anna, "/ui/devices"), /desk has stopped syncing some changes/);
    const { id } = (await anna("GET /api/me")).json;
    await postForm(anna, "/ui/forms/computers/remove", { name: `${id}.ab` });
    assert.doesNotMatch(await wordsOn(anna, "/ui/devices"), /desk/);
  }));

Deno.test("the menu counts new shares and uploads through links until they are seen", () =>
  withOffice(async ({ anna, stranger, link }) => {
    const counts = async () =>
      [...(await anna("GET /ui/account")).text.matchAll(/>([\w ]+)<span class="badge">(\d+)/g)]
        .map(([, page, count]) => `${page} ${count}`);
    const { url } = await link(anna, { kind: "upload", names: ["anna/"], bytesMax: 100 });
    await stranger(`PUT ${url}cv.pdf`, { body: "cv" });
    await anna("PUT /api/files/anna/own.txt", { body: "own" });
    assert.deepEqual(await counts(), ["Shared with me 1", "Recent 1"]);
    assert.match(await wordsOn(anna, "/ui/shared"), /offers new/);
    assert.deepEqual(await counts(), ["Recent 1"]);
    await anna("GET /ui/recent");
    assert.deepEqual(await counts(), []);
    for (const names of ["abcde", "f"]) {
      for (const name of names) await stranger(`PUT ${url}${name}`, { body: name });
      assert.deepEqual(await counts(), [`Recent ${names.length}`]);
      await anna("GET /ui/recent");
    }
  }));

Deno.test("a new text gets the name that was typed, or else Notes.md", () =>
  withOffice(async ({ anna }) => {
    assert.doesNotMatch((await anna("GET /ui/files?prefix=anna/")).text, /value="Notes/);
    for (const [name, made] of [["README", "README"], [" ", "Notes.md"]] as const) {
      const body = new URLSearchParams({ folder: "anna/", name });
      const next = (await postForm(anna, "/ui/forms/files/text", body)).location;
      assert.equal(next, `/ui/edit?name=anna%2F${made}&new=1`);
    }
  }));

Deno.test("a folder tells of links to its files, and nobody passes for another", () =>
  withOffice(async ({ anna, bob, link }) => {
    await anna("PUT /api/files/anna/trip/a.txt", { body: "a" });
    await link(anna, { kind: "files", names: ["anna/trip/"] });
    assert.match(await wordsOn(anna, "/ui/files?prefix=anna/trip/"), /some items are shared/);
    for (const ask of [anna, bob]) await ask("PATCH /api/me", { body: { displayName: "Anna M" } });
    await bob("DELETE /api/files/team/offers/a.txt");
    assert.match(await wordsOn(anna, "/ui/recent"), /Anna M \(bob\) deleted/);
  }));

Deno.test("an old address leads to the new name, for users who can read it", () =>
  withOffice(async ({ anna, bob, carl }) => {
    const target = async (ask: Ask, path: string) => {
      const { headers } = await ask(`GET /ui/${path}`);
      return decodeURIComponent(headers.get("location") ?? headers.get("hx-redirect") ?? "");
    };
    await move(bob, "team/offers/", "team/quotes/");
    await move(bob, "team/quotes/a.txt", "team/quotes/terms.txt");
    await put(bob, { "team/quotes/a.txt": "another file" });
    for (const part of ["", "part/"]) {
      const address = await target(anna, `${part}files?prefix=team/offers/sub/`);
      assert.match(await wordsOn(anna, address), /renamed to team\/quotes\/sub\/.*b\.txt/);
      assert.equal(
        await target(anna, `${part}file?name=team/offers/a.txt`),
        "/ui/file?name=team/quotes/terms.txt",
      );
    }
    assert.equal(await target(carl, "files?prefix=team/offers/"), "");
    await move(bob, "team/quotes/sub/", "bob/secret/");
    assert.equal(await target(anna, "files?prefix=team/offers/sub/"), "");
    assert.equal(await target(anna, "file?name=team/offers/sub/b.txt"), "");
    assert.match(await target(bob, "files?prefix=team/offers/sub/"), /bob\/secret/);
    await put(bob, { "team/offers/new": "n" });
    assert.equal(await target(bob, "files?prefix=team/offers/"), "");
  }));

Deno.test("Recent shows a folder's rename once, and no private name", () =>
  withOffice(async ({ anna, bob }) => {
    await move(bob, "team/offers/", "team/quotes/");
    const words = await wordsOn(anna, "/ui/recent");
    assert.match(await wordsOn(bob, "/ui/recent"), /You renamed team\/offers to team\/quotes/);
    assert.doesNotMatch(words, /bob saved|offers/);
    await put(bob, { "bob/secret/a": "a" });
    await move(bob, "bob/secret/", "team/quotes/in/");
    await move(bob, "team/quotes/sub/", "bob/secret2/");
    assert.match(await wordsOn(anna, "/ui/recent"), /bob moved a folder to team\/quotes\/in/);
    assert.doesNotMatch(await wordsOn(anna, "/ui/recent"), /secret/);
  }));

Deno.test("Recent shows an upload as one row, and filters by person and folder", () =>
  withOffice(async ({ anna, bob }) => {
    await put(bob, { "team/offers/a.txt": "edited", "team/secret": "s" });
    for (let at = 0; at < 12; at++) await put(bob, { [`team/offers/tree/${at % 2}/${at}/f`]: "f" });
    await put(anna, { "anna/mine": "m" });
    const changes = async (query: string) =>
      (await wordsOn(anna, `/ui/recent?${query}`)).split(" Filter ")[1];
    const byBob = await changes("by=bob");
    assert.match(byBob, /^bob saved f and 11 more files in team\/offers\/tree .*bob saved a\.txt/);
    assert.doesNotMatch(byBob, /mine|b\.txt|secret/);
    assert.doesNotMatch(await wordsOn(anna, "/ui/recent?folder=team"), /mine|secret/);
    assert.equal((await changes("folder=team/offers/tree/&details=1")).match(/saved/g).length, 12);
    assert.match(
      await changes("by=admin+token"),
      /^Saved b\.txt/,
    );
    assert.match(await changes("by=bob&folder=anna/"), /No changes were found/);
    for (
      const [query, status] of [["folder=bob/", 403], ["folder=.skyring/", 403], ["before=x", 422]]
    ) {
      assert.equal((await anna(`GET /ui/recent?${query}`)).status, status, query);
    }
  }));

Deno.test("Recent expands an upload into its files, whatever their dates", () =>
  withOffice(async ({ anna, bob, carl }) => {
    await put(anna, { "team/offers/roll/other": "o" });
    const names = Array.from({ length: 105 }, (_, at) => `old${at}`);
    for (const name of names) {
      await bob(`PUT /api/files/team/offers/roll/${name}?mtime=1000`, { body: "x" });
    }
    const linkIn = (text, pattern) => pattern.exec(text)?.[1].replaceAll("&amp;", "&");
    const more = linkIn((await anna("GET /ui/recent")).text, /href="([^"]*)">\d+ more files/);
    const listed = [];
    for (let path = more; path;) {
      const { text } = await anna(`GET ${path}`);
      listed.push(...text.match(/(?<=>)(old\d+|other)(?=<\/a>)/g) ?? []);
      path = linkIn(text, /rel="next" href="(.*?)"/);
    }
    assert.deepEqual(listed.toSorted(), names.toSorted());
    assert.doesNotMatch((await carl(`GET ${more}`)).text, /old\d/);
    await put(bob, { "team/secret": "s" });
    const parent = await anna("GET /ui/recent?folder=team/&by=bob&details=files");
    assert.doesNotMatch(parent.text, /secret/);
  }));

Deno.test("Recent offers a member's own folders, whichever rows it shows", () =>
  withOffice(async ({ anna }) => {
    await put(anna, { "anna/Taxes/a": "a" });
    assert.match((await anna("GET /ui/recent?by=bob")).text, /<option value="anna\/Taxes\/"/);
  }));

Deno.test("Recent lists each rename on exactly one page", () =>
  withOffice(async ({ anna }) => {
    for (let at = 0; at < 55; at++) {
      await put(anna, { [`anna/old${at}/f`]: "f" });
      await move(anna, `anna/old${at}/`, `anna/new${at}/`);
    }
    const { text } = await anna("GET /ui/recent?by=anna");
    const older = await anna(
      `GET ${/rel="next" href="(.*?)"/.exec(text)[1].replace("&amp;", "&")}`,
    );
    const renames = (text + older.text).match(/renamed My files\/old\d+/g);
    assert.deepEqual([renames.length, new Set(renames).size], [55, 55]);
    assert.doesNotMatch(older.text, /rel="next"/);
    assert.doesNotMatch(await wordsOn(anna, "/ui/recent?by=bob"), /renamed/);
  }));

Deno.test("the search covers all readable folders by default, and understands wildcards", () =>
  withOffice(async ({ anna, bob }) => {
    await put(bob, { "team/offers/x.PDF": "x", "team/offers/y.pdf.txt": "y", "team/z.pdf": "z" });
    const form = /<search>.*<\/search>/s.exec((await anna("GET /ui/files?prefix=anna/")).text)[0];
    assert.doesNotMatch(form, /type="hidden"|checked/);
    assert.match(await wordsOn(anna, "/ui/files?q=*.pdf"), /1 result for .*x\.PDF/);
    assert.match(await wordsOn(anna, "/ui/files?q=*"), /4 results/);
    assert.match(await wordsOn(anna, "/ui/files?q=*.pdf&prefix=anna/"), /No results/);
    await put(anna, { "anna/Taxes/bill": "b" });
    assert.match(await wordsOn(anna, "/ui/files?q=bill"), /Search results.*My files\/Taxes\//);
    assert.match((await anna("GET /ui/part/find?q=*.pdf")).text, /x\.PDF/);
    assert.deepEqual((await anna("GET /api/files?words=*")).json.items, []);
    await bob("DELETE /api/files/team/offers/x.PDF");
    assert.match(await wordsOn(anna, "/ui/trash?q=*.pdf"), /1 result for “\*\.pdf”/);
  }));

Deno.test("Space draws folders and the remaining files to one scale", () =>
  withOffice(async ({ anna }) => {
    await put(anna, { "anna/taxes/a": "x".repeat(10), "anna/film": "x".repeat(1_000) });
    const [list] = /class="folder-sizes".*?<\/ul>/s.exec((await anna("GET /ui/space")).text);
    assert.deepEqual(list.match(/(?<=p-held" d="M0 0h)\d+/g), ["10", "1000"]);
  }));

Deno.test("Space and Recent agree with the trash after a folder was moved out of reach", () =>
  withOffice(async ({ anna, admin }) => {
    await put(anna, { "anna/old/hidden/a": "12345", "anna/old/b": "b", "anna/mine": "123" });
    for (const name of ["old/hidden/a", "mine"]) await anna(`DELETE /api/files/anna/${name}`);
    await move(admin, "anna/old/", "bob/taken/");
    // The owner's trash keeps a copy of whatever someone else moves away.
    assert.match(await wordsOn(anna, "/ui/trash?prefix=anna/"), /\b9 B/);
    assert.match(await wordsOn(anna, "/ui/space"), /My files: 0 B of files, 9 B in all/);
    const words = await wordsOn(anna, `/ui/recent?before=${Date.now() + 60_000}`);
    assert.match(words, /You deleted mine/);
    assert.doesNotMatch(words, /taken/);
  }));
