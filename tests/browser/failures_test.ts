// Makes every button and form of the dashboard fail, and checks that the user is told. The pages
// come from the table of permissions and from links, so new ones are covered automatically.

import assert from "node:assert/strict";
import { logIn, password } from "../aged/aged_records.ts";
import { needing } from "../gate/needs.ts";
import { type Ask, teamAt } from "../http/team.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { manageAccount } from "./account_journey.ts";
import { shoot, withBrowser, withPage } from "./chromium.ts";

const table = Deno.readTextFileSync(new URL("../golden/rights_table.txt", import.meta.url));
const notPages = /\/(part|preview|events|offline|sso|export|archive|location)\b|\.svg/;
/** These would end the test's login or node, or contact another server. */
const notSent =
  /logout|logins\/end|token|sso|notify|network|\/revo(ke|cation)$|\/node\/|suspend|cluster/;

/** Returns one URL for each kind of page that has a control which no earlier page has. */
async function findPages(ask: Ask): Promise<string[]> {
  const queue: string[] = [
    "/",
    "/ui/file?name=team/a.txt",
    "/ui/network?way=proxy&name=files.example.org",
    ...table.match(/(?<=^GET )\/ui\/\S*(?=: )/gm),
  ];
  const kinds = new Set<string>();
  const controls = new Set<string>();
  const pages: string[] = [];
  for (const path of queue) {
    const kind = path.replace(/(name|prefix|folder|node|at|by|id|key|cid|from)=[^&]*/g, "$1");
    if (notPages.test(path) || kinds.has(kind)) continue;
    const { status, text } = await ask(`GET ${path}`);
    if (status !== 200) continue;
    kinds.add(kind);
    const known = controls.size;
    for (const [one] of text.matchAll(/(action|hx-post)="[^"?]*|hx-trigger="(?!every)[^"]*/g)) {
      controls.add(one);
    }
    if (controls.size > known) pages.push(path);
    for (const [, link] of text.matchAll(/href="(\/ui\/[^"#]*)/g)) {
      queue.push(link.replaceAll("&amp;", "&"));
    }
  }
  return pages;
}

/** Runs in the page. Operates each control with each failure, and lists those that stay silent. */
async function operateControls() {
  const failures = [
    ["No quorum", () => Response.json({ detail: "No quorum" }, { status: 503 })],
    ["HTTP 502|not responding", () => new Response("<h1>Bad Gateway</h1>", { status: 502 })],
    ["not respond", () => Promise.reject(new TypeError("offline"))],
  ];
  const waitUntil = async (isDone) => {
    for (let tries = 0; tries < 2_000 && !isDone(); tries++) {
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  };
  // The node's response to an earlier poll would replace controls while they are operated.
  globalThis.fetch = () => Promise.reject(new TypeError("offline"));
  await waitUntil(() => document.querySelector(".htmx-request:not(#stream)") === null);
  let isNative = false;
  addEventListener("submit", (event) => {
    // The browser would replace the page with the response, which the second step checks.
    isNative = !event.defaultPrevented;
    event.preventDefault();
  });
  const isShown = (pattern) =>
    [...document.querySelectorAll("#failure, [data-heal-says]")]
      .some((one) => one.checkVisibility() && new RegExp(pattern).test(one.textContent));
  const silent = [];
  const forms = {};
  const selector = "button, [hx-trigger^='input']:not(form), [hx-trigger^='toggle']";
  for (const control of document.querySelectorAll(selector)) {
    const form = control.type === "submit" ? control.form : null;
    const action = control.getAttribute("formaction") ?? form?.getAttribute("action");
    if (control.disabled || !action && !control.matches("[hx-trigger], [data-heal]")) continue;
    if (form) form.noValidate = true;
    if (form?.method === "post") {
      forms[action] = String(new URLSearchParams(new FormData(form, control)));
    }
    control.closest("dialog")?.showModal();
    for (const [pattern, respond] of control.matches("details") ? failures.slice(0, 1) : failures) {
      // An earlier message would pass for this control's, whose own would then hide the next.
      document.getElementById("failure")?.remove();
      for (const one of document.querySelectorAll("[data-heal-says]")) one.textContent = "";
      globalThis.fetch = () => Promise.resolve(respond());
      isNative = false;
      if (control.matches("details")) control.open = true;
      else if (control.matches("button")) control.click();
      else {
        control.value += "1";
        control.dispatchEvent(new Event("input", { bubbles: true }));
      }
      await waitUntil(() => isNative || isShown(pattern));
      if (isNative || isShown(pattern)) continue;
      silent.push(`${location.pathname}: ${action ?? control.outerHTML}: ${pattern}`);
      break;
    }
    control.closest("dialog")?.close();
  }
  return { silent, forms };
}

async function fillPool(url: string): Promise<void> {
  const { admin, add } = teamAt(url);
  await add("anna", { password });
  await add("boss", { password, role: "admin" });
  await admin("PATCH /api/groups/staff", { body: { add: ["anna"] } });
  for (const name of ["a.txt", "a.txt", "gone.txt", "sub/b.txt"]) {
    await admin(`PUT /api/files/team/${name}`, { body: crypto.randomUUID() });
  }
  await admin("DELETE /api/files/team/gone.txt");
  const expires = Date.now() + 86_400_000;
  await admin("POST /api/links", { body: { kind: "folder", names: ["team/"], expires } });
}

async function submitWhileUnreachable(page, url: string): Promise<void> {
  await page.goto(`${url}/ui/files`);
  await page.context().setOffline(true);
  await page.locator("#cut:not([hidden])").waitFor();
  await page.getByLabel("Words in the name").fill("typed");
  await page.getByLabel("Words in the name").press("Enter");
  assert.match(await page.locator("#failure").innerText(), /node did not respond/);
  assert.equal(await page.getByLabel("Words in the name").inputValue(), "typed");
  await shoot(page, "failure-plain-form");
  // The form is sent if the node is back, even before the page has noticed that.
  await page.context().setOffline(false);
  await page.evaluate(() => {
    document.body.classList.add("is-cut");
    document.querySelector("search button").click();
  });
  await page.waitForURL("**/ui/files?q=typed");
}

/** The node does not return a stranger's text, so the browser must keep it. */
async function saveAfterLogout({ page, context }, url: string, hasScripts: boolean): Promise<void> {
  const logIn = () => context.request.post(`${url}/login`, { form: { name: "boss", password } });
  const [name, text] = [`team/late-${hasScripts}.txt`, 'two "lines"\n</textarea> & ü'];
  await logIn();
  await page.goto(`${url}/ui/edit?name=${name}&new=1`);
  await page.getByLabel("Text", { exact: true }).fill(text);
  await context.clearCookies();
  const save = () => page.getByRole("button", { name: "Save", exact: true }).click();
  await save();
  await page.getByText("Your login has expired.").waitFor();
  assert.equal(await page.getByRole("link", { name: /^Log in/ }).getAttribute("target"), "_blank");
  await shoot(page, `unsaved-${hasScripts ? "with" : "without"}-scripts`);
  await logIn();
  await (hasScripts ? save() : page.reload());
  await page.waitForURL("**/ui/file?**");
  assert.equal((await teamAt(url).admin(`GET /api/files/${name}`)).text, text);
}

function editAfterLogouts(url: string): Promise<void> {
  return withBrowser(async (browser) => {
    for (const javaScript of [true, false]) {
      const view = { width: javaScript ? 390 : 1_280, javaScript };
      await withPage(browser, view, (watched) => saveAfterLogout(watched, url, javaScript));
    }
  });
}

async function manageNewAccount(url: string): Promise<void> {
  const account = { url, name: "dora", password };
  await teamAt(url).add(account.name, { password });
  await withBrowser((browser) => withPage(browser, {}, ({ page }) => manageAccount(page, account)));
}

Deno.test({
  ...needing(["chromium"], "every button and form shows a failure"),
  ...inProcess,
  async fn(test) {
    await using pool = await LocalPool.start({ nodes: 1 });
    const { url } = pool.node(0);
    await fillPool(url);
    const boss = await logIn(url, "boss");
    const forms: Record<string, string> = {};

    await test.step("if a script sends it", () =>
      withBrowser((browser) =>
        withPage(browser, { width: 390 }, async ({ page, context }) => {
          await context.clearCookies();
          await context.request.post(`${url}/login`, { form: { name: "boss", password } });
          const silent: string[] = [];
          const operate = async () => {
            const result = await page.evaluate(operateControls);
            silent.push(...result.silent);
            Object.assign(forms, result.forms);
          };
          for (const path of await findPages(boss)) {
            await page.goto(url + path);
            await operate();
          }
          await page.goto(`${url}/ui/files/menu?name=team/a.txt&folder=team/`);
          await page.getByRole("button", { name: /^Move/ }).click();
          await operate();
          assert.deepEqual(silent, []);

          await page.goto(`${url}/ui/file?name=team/sub/b.txt`);
          await page.route("**/ui/forms/file/share", async (route) => {
            await route.continue({ postData: "name=team/sub/b.txt&days=7" });
          });
          await page.getByRole("button", { name: "Create link" }).click();
          assert.match(await page.locator("#failure").innerText(), /Cannot use this form/);
          await shoot(page, "failure");
          await submitWhileUnreachable(page, url);
        })
      ));

    await test.step("if the node refuses a key or a password", () => manageNewAccount(url));

    await test.step("if the login ends while a text is edited", () => editAfterLogouts(url));

    await test.step("if the browser sends it, and the node refuses", async () => {
      const anna = await logIn(url, "anna");
      const silent: string[] = [];
      let refused = 0;
      // Some forms appear only in other states of the pool, such as during a hold.
      for (const action of table.match(/(?<=^POST )\/ui\/[\w/-]*(?=: )/gm)) forms[action] ??= "";
      for (const ask of [anna, boss]) {
        for (const [action, fields] of Object.entries(forms)) {
          if (notSent.test(action)) continue;
          // The name selects the page that shows the error. All other values are made invalid.
          const body = new URLSearchParams(
            [...new URLSearchParams(fields)].map((
              [key, value],
            ) => [key, key === "name" ? value : "../"]),
          );
          const { status, text } = await ask(`POST ${action}`, {
            body,
            headers: { accept: "text/html" },
          });
          if (status < 400) continue;
          refused++;
          if (/<main[^>]*failure|<main.*(notice is-risk|role="alert").*<\/main>/s.test(text)) {
            continue;
          }
          silent.push(`${action}: ${status} ${text.slice(0, 200)}`);
        }
      }
      assert.deepEqual(silent, []);
      assert.ok(refused > 50, `only ${refused} forms were refused`);
    });
  },
});
