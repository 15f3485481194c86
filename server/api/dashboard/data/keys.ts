// The pages of keys: the list, one key with its value, and the forms that change or delete it. A
// form changes only the version that its page showed.

import { KeyPage } from "../../../../web/pages/data/key.tsx";
import { keyHref } from "../../../../web/pages/data/key_view.ts";
import { KeysPage } from "../../../../web/pages/data/keys.tsx";
import { encodeCursor, pageOf } from "../../http/requests.ts";
import type { App } from "../../app/routes.ts";
import { seeOther } from "../../app/page_answer.ts";
import { readForm } from "../../app/form_fields.ts";
import { page, type Ui } from "../base/page_routes.ts";

/** A longer value is not shown in the form, in bytes. */
const shownBytesMax = 16_384;

/** Adds the pages. @throws never */
export function routeKeyPages(app: App, ui: Ui): void {
  const { keys, now } = ui.services;
  app.get("/ui/keys", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const asked = new URL(req.url).searchParams;
      const prefix = asked.get("prefix") ?? "";
      const { items, next, stale } = await keys.list({ prefix, ...pageOf(req.url) });
      const cursor = asked.get("cursor");
      const view = { now: now(), prefix, cursor, items, next: encodeCursor(next), stale };
      return KeysPage({ view, frame });
    }));
  app.get("/ui/key", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const key = new URL(req.url).searchParams.get("key") ?? "";
      const { signal } = req.raw;
      // In an outage, the known value is shown after a second. Programs get an error after five.
      const { bytes, version, stale, ...row } = await keys.get(key, { stale: true, signal });
      const view = { now: now(), row: { ...row, key }, version, stale, text: textOf(bytes) };
      return KeyPage({ view, frame });
    }));
  /** Runs a form's action, and then shows another page. */
  const deed = (path: string, run: (form: KeyForm) => Promise<string>) =>
    app.post(path, async ({ req }) => {
      const fields = await readForm(req.raw);
      const condition = { kind: "matches", versions: [fields.get("version") ?? ""] } as const;
      const key = fields.get("key") ?? "";
      return seeOther(await run({ key, condition, fields, signal: req.raw.signal }));
    });
  deed("/ui/key/save", async ({ key, condition, fields, signal }) => {
    // Forms send each line break as two characters. Only texts without them can be changed here.
    const text = (fields.get("value") ?? "").replaceAll("\r\n", "\n");
    const type = fields.get("type") ?? "text/plain; charset=utf-8";
    const bytes = new TextEncoder().encode(text);
    await keys.put({ key, bytes, type, condition, signal });
    return keyHref(key);
  });
  deed("/ui/key/delete", async ({ key, condition, signal }) => {
    await keys.remove(key, { condition, signal });
    return "/ui/keys";
  });
}

interface KeyForm {
  readonly key: string;
  readonly condition: { readonly kind: "matches"; readonly versions: readonly string[] };
  readonly fields: URLSearchParams;
  /** Aborts when the visitor has gone. */
  readonly signal: AbortSignal;
}

/** The bytes as text that a form gives back unchanged; null if there is none. */
function textOf(bytes: Uint8Array): string | null {
  if (bytes.length > shownBytesMax) return null;
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    // deno-lint-ignore no-control-regex
    return /[\0-\x08\x0b-\x1f\x7f]/.test(text) ? null : text;
  } catch {
    return null; // not UTF-8
  }
}
