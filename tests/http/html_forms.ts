// Submits the forms of a dashboard page as a browser would.

import assert from "node:assert/strict";
import type { Ask } from "./team.ts";

/** The default fields of the first form that posts to `action`. */
export function fieldsOfForm(html: string, action: string): URLSearchParams {
  const [form] = RegExp(`method="post" action="${action}".*?</form>`, "s").exec(html) ??
    assert.fail(`no form for ${action}: ${html.replace(/<[^>]*>/g, " ")}`);
  const inputs = [...form.matchAll(/<input [^>]*name="([^"]*)" value="([^"]*)"[^>]*>/g)]
    .filter(([tag]) => !tag.includes('"checkbox"') || tag.includes(" checked"));
  return new URLSearchParams(inputs.map(([, name = "", value = ""]) => [name, value]));
}

/** Submits the first form in `html` that posts to `action`, with its default field values. */
export function submit(ask: Ask, html: string, action: string): ReturnType<Ask> {
  return ask(`POST ${action}`, { body: fieldsOfForm(html, action) });
}
