// The forms of visitors. They have no session, and so no receipts, and each has its own check.

import assert from "node:assert/strict";
import { formsIn } from "../../http/html_forms.ts";
import { password } from "./samples.ts";
import type { Stage } from "./stage.ts";

/** The check of each route. */
export const visitorForms: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  "/login": (stage) =>
    check(stage, {
      page: "/ui/files?place=kept",
      wrong: { name: "anna", password: "wrong" },
      right: { password },
      next: /^\/ui\/files\?place=kept/,
    }),
  "/invitation/:code{.*}": (stage) =>
    check(stage, {
      page: stage.values["invitation"],
      wrong: { displayName: 'Carl "C" <Smith>', password, again: "another" },
      right: { password, again: password },
      next: /^\//,
    }),
  "/s/*": (stage) =>
    check(stage, {
      page: `${stage.values["link"]}?place=kept`,
      wrong: { password: "wrong" },
      right: { password },
      next: /place=kept/,
    }),
};

/** A refusal keeps all but passwords. The correction, sent twice, leads to the same place. */
async function check(
  stage: Stage,
  { page, wrong, right, next }: Record<"wrong" | "right", Record<string, string>> & {
    readonly page: string;
    readonly next: RegExp;
  },
): Promise<void> {
  stage.jars.visitor = {};
  const ask = stage.browser("visitor");
  const formIn = (html: string) =>
    formsIn(html).find(({ fields }) => fields.has("password")) ?? assert.fail(html);
  const send = (html: string, edits: Record<string, string>) => {
    const { action, fields } = formIn(html);
    const body = new URLSearchParams({ ...Object.fromEntries(fields), ...edits });
    return ask(`POST ${action || page}`, { body });
  };
  const refused = await send((await ask(`GET ${page}`)).text, wrong);
  assert.match(refused.text, /role="alert"/);
  for (const [name, value] of Object.entries(wrong)) {
    assert.equal(formIn(refused.text).fields.get(name), name in right ? "" : value, name);
  }
  const copies = await Promise.all([send(refused.text, right), send(refused.text, right)]);
  for (const { status, headers } of copies) {
    assert.equal(status, 303);
    assert.match(headers.get("location") ?? "", next);
  }
}
