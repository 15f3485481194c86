// The dashboard's pages of files over the real pool: the grid, "Select all", Markdown and editing.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import iconv from "iconv-lite";
import { renderMarkdown } from "../../server/api/app/markdown.ts";
import { now } from "./app_fixture.ts";
import { withRealFixture } from "./real_fixture.ts";
import { textOn } from "./computer_bench.ts";
import { withTeam } from "./team.ts";
import { postForm, sendForm, stamped } from "./html_forms.ts";

const form = (fields: Record<string, string>) => ({ body: stamped(fields) });

Deno.test("a folder of pictures is a grid in the order of people, and all can be selected", () =>
  withRealFixture(async ({ send }) => {
    for (const name of ["a/10.jpg", "a/9.JPG", "a/b.png", "a/in/x.txt", "ab.txt"]) {
      await send(`PUT /api/files/${name}`, { body: name });
    }
    const { text } = await send("GET /ui/files?prefix=a/");
    const shown = [...text.matchAll(/src="\/api\/files\/a\/(.*?)\?view=thumbnail/g)];
    assert.deepEqual(shown.map(([, name]) => name), ["9.JPG", "10.jpg", "b.png"]);
    assert.doesNotMatch((await send("GET /ui/files?prefix=a/&look=list")).text, /view=thumbnail/);
    assert.match((await send("GET /ui/files")).text, /table-files/);
    const one = (await send("GET /ui/file?name=a/10.jpg")).text;
    assert.match(one, /rel="prev" href="[^"]*9\.JPG".*rel="next" href="[^"]*b\.png"/s);
    const deleted = await postForm(send, "/ui/forms/files/delete", { all: "a/", folder: "a/" });
    assert.match(deleted.text, /4 files were deleted/);
    assert.equal((await send("GET /api/files/ab.txt")).status, 200);
  }));

Deno.test("a file's page names the node that accepted the upload", () =>
  withRealFixture(async ({ send }) => {
    await send("PUT /api/files/notes.txt", { body: "draft" });
    assert.match((await send("GET /ui/file?name=notes.txt")).text, / through a<\/dd>/);
  }));

Deno.test("Markdown runs nothing, and loads pictures only from the pool", async () => {
  const cases: [string, string][] = [
    ["<img src=x onerror=1>", "<p>&lt;img src=x onerror=1&gt;</p>"],
    ["[a](javascript:alert(1))", "<p>[a](javascript:alert(1))</p>"],
    ["[a](ssh://host)", "<p><a>a</a></p>"],
    ["[a](https://a.test)", '<p><a href="https://a.test" rel="noreferrer">a</a></p>'],
    ["[a](../b%20c.md)", '<p><a href="/ui/file?name=b%20c.md">a</a></p>'],
    ["![a](b.png)", '<p><img src="/api/files/in/b.png" alt="a" loading="lazy"></p>'],
    ["![<b>](//a.test/b.png)", "<p>&lt;b&gt;</p>"],
    ["![a](..%2F..%2Fhealth)", "<p>a</p>"],
    ["# a\n#### b", '<h2 id="user-content-a">a</h2>\n<h3 id="user-content-b">b</h3>'],
    ["---\n<b>: <i>\n---", '<hr>\n<h2 id="user-content-b-i">&lt;b&gt;: &lt;i&gt;</h2>'],
    ["a<br>b<br x>", "<p>a<br>\nb&lt;br x&gt;</p>"],
  ];
  for (const [text, html] of cases) {
    assert.equal((await renderMarkdown(text, "in/notes.md"))?.trim(), html);
  }
  // Markdown that references a long URL or title 200 times could expand to 2 MB of HTML. Check that
  // the renderer limits this expansion.
  const long = "x".repeat(10_000);
  for (const target of [`https://a.test/${long}`, `a.png "${long}"`]) {
    for (const use of ["[a] ", "![a] ", "[a]\n\n", "^[[a]] "]) {
      const html = await renderMarkdown(`[a]: ${target}\n\n${use.repeat(200)}`, "notes.md");
      assert.ok(html !== undefined && html.length < 200_000, use);
    }
  }
  const table = `${"|a".repeat(256)}\n${"|-".repeat(256)}\n${"a\n".repeat(256)}\n`;
  assert.equal(await renderMarkdown(table.repeat(80), "notes.md"), undefined, "5 million cells");
  assert.match(await renderMarkdown("|a|b|\n|-|-|\n|c|\n", "notes.md") ?? "", /<td>c<\/td>/);
});

Deno.test("an edit keeps the end of each line that it does not change", () =>
  withRealFixture(async ({ send, services: { pool } }) => {
    await send("PUT /api/files/a.txt", { body: "a\r\nb\n10 %\r20 %\nb\r\nlast" });
    const { cid } = await pool.stat("a.txt");
    const text = ["a", "new", "b", "10 %", "20 %", "b", "last"].join("\r\n");
    assert.equal(
      (await send("POST /ui/forms/file/save", form({ name: "a.txt", cid, text }))).status,
      303,
    );
    const saved = await send("GET /api/files/a.txt");
    assert.equal(saved.text, "a\r\nnew\r\nb\n10 %\r20 %\nb\r\nlast");
  }));

Deno.test("an edit replaces only the version that it began with, and never loses the text", () =>
  withRealFixture(async ({ send, ask, services: { pool } }) => {
    const name = "a.txt";
    const cidIn = (page: string) => /name="cid" value="(\w*)"/.exec(page)?.[1] ?? "none";
    const save = (cid: string, text: string) =>
      send("POST /ui/forms/file/save", form({ _page: `/ui/edit?name=${name}`, name, cid, text }));
    await send(`PUT /api/files/${name}?mode=100600&replicas=1`, { body: "\ufeffone\r\n" });
    await pool.setHeaders(name, () => ({ "x-amz-meta-a": "b", "skyring-sum": "crc32 old" }));
    const first = cidIn((await send(`GET /ui/edit?name=${name}`)).text);
    assert.equal((await save(first, "one\ntwo\r\n")).status, 303);
    assert.equal((await save(first, "one\ntwo\r\n")).status, 303, "a second click");
    const bytes = await (await ask(`/api/files/${name}`)).bytes();
    assert.deepEqual(bytes, new TextEncoder().encode("\ufeffone\r\ntwo\r\n"));
    const { mode, headers, replicas } = await pool.stat(name);
    assert.deepEqual([mode, headers, replicas.wanted], [0o100600, { "x-amz-meta-a": "b" }, 1]);

    const late = await save(first, "</textarea>mine");
    assert.equal(late.status, 412);
    assert.match(late.text, /somebody has changed.*&lt;\/textarea&gt;mine.*one\ntwo/s);
    const long = await save(cidIn(late.text), "x".repeat(300_000));
    assert.deepEqual([long.status, long.text.length > 300_000], [413, true]);
    await send(`DELETE /api/files/${name}`);
    const gone = await save(cidIn(late.text), "mine");
    assert.match(gone.text, /somebody has deleted/);
    assert.equal((await save(cidIn(gone.text), "mine")).status, 303);
    assert.equal((await send(`GET /api/files/${name}`)).text, "mine");

    await ask(`/api/files/${name}`, { method: "PUT", body: Uint8Array.of(0x4b, 0xfc, 0, 1) });
    assert.equal((await send(`GET /ui/edit?name=${name}`)).status, 400, "it is binary");
    assert.doesNotMatch((await send(`GET /ui/file?name=${name}`)).text, /ui\/edit/);
  }));

Deno.test("a save follows the rename of its folder, and a missing text saves nothing", () =>
  withRealFixture(async ({ send }) => {
    await send("PUT /api/files/old/a.txt", { body: "one" });
    const editor = {
      page: (await send("GET /ui/edit?name=old/a.txt")).text,
      action: "/ui/forms/file/save",
    };
    await send("POST /api/moves", { body: { from: "old/", to: "new/" } });
    assert.equal((await sendForm(send, { ...editor, edits: { text: undefined } })).status, 400);
    assert.match((await sendForm(send, { ...editor, edits: { text: "two" } })).text, /was saved/);
    assert.equal((await send("GET /api/files/new/a.txt")).text, "two");
    assert.equal((await send("GET /api/files/old/a.txt")).status, 404);
  }));

Deno.test("Markdown has front matter, links to headings, task boxes and footnotes", async () => {
  const text = "---\r\ntitle: 'A <b>'\r\ntags:\r\n  - x\r\n---\r\n" +
    "[a](#Größe-1) [b](b.md#end)[^1]\n\n- [x] map\n- [ ] tent\n\n# Größe\n# Größe\n[^1]: note";
  const html = await renderMarkdown(text, "notes.md") ?? "";
  assert.match(html, /^<table.*>title<\/th><td>A &lt;b&gt;<\/td>.*>tags<\/th><td> {2}- x<\/td>/);
  const [, target = ""] = /href="#([^"]*)"/.exec(html) ?? [];
  assert.ok(html.includes(`<h2 id="${decodeURIComponent(target)}">Größe`), html);
  assert.match(html, /href="\/ui\/file\?name=b\.md#user-content-end"/);
  const boxes = html.match(/<input[^>]*>/g) ?? [];
  assert.deepEqual(boxes.map((box) => box.includes("checked=")), [true, false]);
  assert.match(html, /class="footnotes".*note/s);
});

Deno.test("a text is shown and edited in its own encoding", () =>
  withRealFixture(async ({ send, ask, services: { pool } }) => {
    const wide = (text: string) => Buffer.from(text, "utf16le");
    const encodings = {
      "excel.csv": (text: string) => Buffer.from(text.replace("€", "\x80"), "latin1"),
      "notepad.txt": (text: string) => wide(`\ufeff${text}`),
      "big.txt": (text: string) => wide(`\ufeff${text}`).swap16(),
      "README": wide,
      "Makefile": (text: string) => Buffer.from(text),
    };
    const save = async (name: string, fields: Record<string, string>) =>
      await send(
        "POST /ui/forms/file/save",
        form({ _page: `/ui/edit?name=${name}`, name, cid: (await pool.stat(name)).cid, ...fields }),
      );
    const bytesOf = async (name: string) =>
      Buffer.from(await (await ask(`/api/files/${name}`)).bytes());
    for (const [name, encode] of Object.entries(encodings)) {
      await ask(`/api/files/${name}`, { method: "PUT", body: encode("Müller;5 €\r\n") });
      assert.equal((await send(`GET /ui/preview/${name}`)).text, "Müller;5 €\r\n", name);
      assert.match((await send(`GET /ui/file?name=${name}`)).text, /ui\/edit.*<iframe/s, name);
      assert.match((await send(`GET /ui/edit?name=${name}`)).text, /Müller;5 €/, name);
      await save(name, { text: "Müller;6 €\nJörg\n" });
      assert.deepEqual(await bytesOf(name), encode("Müller;6 €\r\nJörg\r\n"), name);
    }
    const refused = await save("excel.csv", { text: "Łukasz", encoding: "Windows-1252" });
    assert.match(refused.text, /cannot encode “Ł”.*Łukasz.*Save as UTF-8/s);
    await save("excel.csv", { text: "Łukasz", utf8: "" });
    assert.deepEqual(await bytesOf("excel.csv"), Buffer.from("\ufeffŁukasz"));
    await send("PUT /api/files/long.txt", { body: `a${"ü".repeat(200_000)}` });
    assert.match((await send("GET /ui/preview/long.txt")).text, /^aü+$/, "cut inside a character");
  }));

Deno.test("a guessed encoding is named, can be corrected, and survives an edit", () =>
  withRealFixture(async ({ send, ask }) => {
    const texts = [
      ["Windows-1251", "Протокол собрания: решение принято единогласно.", "Спасибо"],
      ["Windows-1250", "Zażółć gęślą jaźń, proszę pana.", "Dziękuję"],
      ["GB18030", "全体成员出席了今天的会议，并且一致通过了明年的工作计划。", "谢谢"],
      ["CP932", "すべてのメンバーが出席し、来年の計画を決めました。", "ありがとう"],
    ];
    const put = (body: Uint8Array) => ask("/api/files/a.txt", { method: "PUT", body });
    const stored = async () => Buffer.from(await (await ask("/api/files/a.txt")).bytes());
    const editor = { page: "/ui/edit?name=a.txt", action: "/ui/forms/file/save" };
    for (const [encoding, text, word] of texts) {
      await put(iconv.encode(text, encoding));
      assert.equal((await send("GET /ui/preview/a.txt")).text, text);
      const page = (await send("GET /ui/file?name=a.txt")).text;
      assert.match(page, new RegExp(`shown as ${encoding} .*is a guess`));
      await sendForm(send, { ...editor, edits: { text: text + word } });
      assert.deepEqual(await stored(), iconv.encode(text + word, encoding));
    }
    await put(iconv.encode("Ключ", "koi8-r"));
    const reopened = { ...editor, page: `${editor.page}&encoding=KOI8-R` };
    await sendForm(send, { ...reopened, edits: { utf8: "on" } });
    assert.equal(String(await stored()), "\ufeffКлюч");
    assert.doesNotMatch((await send("GET /ui/file?name=a.txt")).text, /is a guess/);
    await put(Buffer.from("Größe \x81 der Tür", "latin1"));
    const invalid = { ...editor, page: `${editor.page}&encoding=Windows-1252` };
    assert.match((await sendForm(send, { ...invalid, edits: { utf8: "on" } })).text, /not valid/);
    assert.equal((await send(`GET ${editor.page}&encoding=hex`)).status, 400);
  }));

Deno.test("an open file page says that its content is outdated", () =>
  withRealFixture(async ({ send }) => {
    await send("PUT /api/files/a.txt", { body: "one" });
    const [poll] = /\/ui\/part\/file\?[^"]*/.exec((await send("GET /ui/file?name=a.txt")).text);
    const isWarned = async () =>
      (await send(`GET ${poll.replaceAll("&amp;", "&")}`)).text.includes("This file has changed");
    assert.equal(await isWarned(), false);
    await send("PUT /api/files/a.txt", { body: "two" });
    assert.equal(await isWarned(), true);
  }));

Deno.test("a flaw spoils neither the rest of a text, nor the bytes of unedited lines", () =>
  withRealFixture(async ({ send, ask }) => {
    const editor = { page: "/ui/edit?name=a.log", action: "/ui/forms/file/save" };
    const put = (...parts) => ask("/api/files/a.log", { method: "PUT", body: bytesOf(...parts) });
    const bytesOf = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
    const stored = async () => Buffer.from(await (await ask("/api/files/a.log")).bytes());
    const log = "Die Kühltruhe läuft wieder, Tür geschlossen\n".repeat(24);
    for (const mark of ["", "\ufeff"]) {
      for (const flaw of [[0], [0xc3]]) {
        await put(mark, log, flaw);
        assert.equal((await send("GET /ui/preview/a.log")).text, `${log}\ufffd`);
        await sendForm(send, { ...editor, edits: { text: `Früher\n${log}\ufffd` } });
        assert.deepEqual(await stored(), bytesOf(mark, "Früher\n", log, flaw));
      }
    }
    // The two lines look the same, and the first one is edited.
    await put(log, "T", [0xfc], "r\nT", [0xf6], "r\r\n");
    const asUtf8 = { ...editor, page: `${editor.page}&encoding=UTF-8` };
    const lossy = await sendForm(send, { ...asUtf8, edits: { text: `${log}T\ufffdren\n` } });
    assert.match(lossy.text, /line 25 has bytes that are not valid in UTF-8/);
    await sendForm(send, { ...asUtf8, edits: { text: `${log}Tür\nT\ufffdr\n` } });
    assert.deepEqual(await stored(), bytesOf(log, "Tür\nT", [0xf6], "r\r\n"));
    // iconv-lite writes this wave dash with other bytes.
    const japanese = [...iconv.encode("こんにちは。今日は東京です。10", "EUC-JP"), 0xa1, 0xc1, 10];
    await put(japanese);
    const text = `${iconv.decode(Buffer.from(japanese), "EUC-JP")}end`;
    await sendForm(send, { ...editor, page: `${editor.page}&encoding=EUC-JP`, edits: { text } });
    assert.deepEqual(await stored(), bytesOf(japanese, "end"));
  }));

Deno.test("every page that shows a guessed encoding offers the others", () =>
  withRealFixture(async ({ send, ask }) => {
    for (const name of ["a.csv", "a.md"]) {
      await ask(`/api/files/${name}`, { method: "PUT", body: Buffer.from("£21.50\n", "latin1") });
    }
    for (const [encoding, sign] of [["Windows-1252", "£"], ["Windows-1250", "Ł"]]) {
      const pageAt = async (path: string) => {
        const { text } = await send(`GET ${path}&encoding=${encoding}`);
        assert.match(text, new RegExp(`shown as ${encoding} .*<option value="UTF-8"`, "s"), path);
        return text;
      };
      for (const path of ["/ui/file?name=a.csv", "/ui/past?name=a.csv"]) {
        const frame = /<iframe src="(.*?)"/.exec(await pageAt(path))[1].replaceAll("&amp;", "&");
        assert.equal((await send(`GET ${frame}`)).text, `${sign}21.50\n`, path);
      }
      const rendered = await pageAt("/ui/file?name=a.md");
      assert.match(rendered, new RegExp(`/ui/edit[^"]*encoding=${encoding}.*<p>${sign}21`, "s"));
      assert.match(await pageAt("/ui/edit?name=a.csv"), new RegExp(`appear here: <b>${sign}<`));
    }
  }));

Deno.test("a new text file exists once it is saved, also if the login ends in between", () =>
  withRealFixture(async ({ send, askAsStranger }) => {
    const create = () => send("POST /ui/forms/files/text", form({ folder: "a/", name: "b.md" }));
    assert.equal((await create()).status, 303);
    assert.match((await send("GET /ui/edit?name=a/b.md&new=1")).text, /name="cid" value=""/);
    const edit = form({ name: "a/b.md", cid: "", text: "</textarea>mine" });
    const late = await askAsStranger("/ui/forms/file/save", {
      method: "POST",
      headers: { accept: "text/html" },
      ...edit,
    });
    assert.equal(late.status, 401);
    assert.match(await late.text(), /not saved yet.*reload this\s+page/s);
    assert.equal((await send("GET /api/files/a/b.md")).status, 404);
    assert.equal((await send("POST /ui/forms/file/save", edit)).status, 303);
    assert.match((await create()).text, /a file with that name already exists/);
  }));

Deno.test("the page of a link shows thumbnails, and only while the link works", () =>
  withRealFixture(async ({ send, askAsStranger: ask }) => {
    for (const name of ["a/10.jpg", "a/9.jpg"]) {
      await send(`PUT /api/files/${name}`, { body: name });
    }
    for (const kind of ["files", "folder"]) {
      const body = { kind, names: ["a/"], expires: now + 60_000 };
      const { id, url } = JSON.parse((await send("POST /api/links", { body })).text);
      const page = await (await ask(url, { headers: { accept: "text/html" } })).text();
      const [first = "", second = ""] = page.match(/\/s\/[^"]*\?view=thumbnail/g) ?? [];
      assert.match(`${first} ${second}`, /\/9\.jpg\?.*\/10\.jpg\?/);
      assert.equal((await ask(first)).headers.get("content-type"), "image/jpeg");
      await send(`DELETE /api/links/${id}`);
      assert.equal((await ask(first)).status, 403);
    }
  }, { thumbnails: { of: () => Promise.resolve(Uint8Array.of(0xff)) } }));

Deno.test("People and Space show what a member has stored outside her own folder", () =>
  withTeam(async ({ admin, add }) => {
    const anna = await add("anna", { grants: [{ folder: "lab", access: "write" }] });
    await anna("PUT /api/files/anna/a", { body: "a".repeat(1_000) });
    assert.equal((await anna("PUT /api/files/lab/b", { body: "b".repeat(5_000) })).status, 201);
    await admin("PUT /api/files/lab/c", { body: "c".repeat(2_000) });
    await admin("POST /api/moves", { body: { from: "lab/", to: "study/" } });
    assert.match(await textOn(admin, "/ui/people"), /anna .* 1\.00 kB 6\.00 kB/);
    assert.match(await textOn(admin, "/ui/space"), /By person.* anna 6\.00 kB .*token 2\.00 kB/);
    assert.match(await textOn(admin, "/ui/space?folder=study/"), /By person.* anna 5\.00 kB/);
  }));
