// The pages of keys: the list, one key with its value, and their forms.

import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { formatBinarySize } from "../../../../shared/base/units.ts";
import { deleteKeyForm, keyForm, KeyPage, keyValues } from "../../../../web/pages/data/key.tsx";
import { keyHref, type KeyView } from "../../../../web/pages/data/key_view.ts";
import { KeysPage, newKeyForm } from "../../../../web/pages/data/keys.tsx";
import { textType } from "../../rest/data/keys.ts";
import { encodeCursor, pageOf } from "../../http/requests.ts";
import type { App } from "../../app/routes.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { atField, fieldError } from "../base/form_values.ts";
import { serveForm } from "../base/serve_form.ts";

/** Forms neither show nor save a longer value. Encoded twice, it must fit their `bytesMax`. */
const shownBytesMax = 65_536;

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
  const read = async (key: string, signal?: AbortSignal): Promise<KeyView> => {
    // In an outage, the known value is shown after a second. Programs get an error after five.
    const options = { stale: true, ...signal && { signal } };
    const { bytes, version, stale, ...row } = await keys.get(key, options);
    return { now: now(), row: { ...row, key }, version, stale, text: textOf(bytes) };
  };
  app.get("/ui/key", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const key = new URL(req.url).searchParams.get("key") ?? "";
      return KeyPage({ view: await read(key, req.raw.signal), frame });
    }));
  serveForm(app, {
    ui,
    spec: newKeyForm,
    async run({ values: { key, value }, request: { signal } }) {
      const condition = { kind: "absent" } as const;
      const put = keys.put({ key, bytes: bytesOf(value), type: textType, condition, signal });
      if (await atField("key", undefinedIf("precondition_failed", put)) === undefined) {
        throw fieldError("key", `Cannot create ${key}: that key already exists`, "conflict");
      }
      return { told: "The entry was created.", next: keyHref(key) };
    },
  });
  serveForm(app, {
    ui,
    spec: keyForm,
    stored: async ({ key }) => keyValues(await read(key)),
    async run({ subject: { key }, values, stored: { value, type, version }, request: { signal } }) {
      const bytes = bytesOf(values.value ?? value);
      const condition = { kind: "matches", versions: [version] } as const;
      await keys.put({ key, bytes, type, condition, signal }).catch(explainChange);
      return { told: "The value was saved." };
    },
  });
  serveForm(app, {
    ui,
    spec: deleteKeyForm,
    async run({ subject: { key, version }, request: { signal } }) {
      const condition = { kind: "matches", versions: [version] } as const;
      await keys.remove(key, { condition, signal }).catch(explainChange);
      return { told: "The key was deleted.", next: "/ui/keys" };
    },
  });
}

/** Forms send each line break as two characters. Only texts without them can be edited here. */
function bytesOf(text: string): Uint8Array {
  const bytes = new TextEncoder().encode(text.replaceAll("\r\n", "\n"));
  if (textOf(bytes) !== null) return bytes;
  const limit = formatBinarySize(shownBytesMax);
  throw fieldError("value", `Enter plain text of up to ${limit}, or use the API for this value`);
}

/** The engine names the new version, which means nothing on a page. */
function explainChange(error: unknown): never {
  if (!hasCode(error, "precondition_failed")) throw error;
  const text = "Someone else has changed this key since you opened the page. Check its value first";
  throw new SkyringError("precondition_failed", text);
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
