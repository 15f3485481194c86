// A page whose forms lead back to it: with a word on what was done, or on why it was refused.

import type { RouteAccess } from "../../../../shared/api/endpoint.ts";
import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { sizeSlip } from "../../../../shared/base/units.ts";
import { sizeMarker } from "../../../../web/pages/base/fields.tsx";
import type { FrameView } from "../../../../web/pages/base/frame.tsx";
import {
  type FormOutcome,
  type PendingChange,
  reviewField,
} from "../../../../web/pages/base/outcome.tsx";
import type { Connection } from "../../http/http_sockets.ts";
import { statusOf } from "../../http/problems.ts";
import { type App, openTo } from "../../app/routes.ts";
import { allowHttpsProbe, seeOther, uiResponse } from "../../app/page_answer.ts";
import { readForm } from "../../app/form_fields.ts";
import { frameFor, type Ui } from "./page_routes.ts";

/** A request, with its query or the fields of its form. */
export interface Asked {
  readonly request: Request;
  readonly fields: URLSearchParams;
  readonly connection?: Connection;
  readonly error?: SkyringError;
}

interface PageOptions<Secret> {
  readonly path: string;
  /** Who may use the page and its forms; by default admins. */
  readonly access?: RouteAccess;
  /** What the page says for each value of `done` in its query. */
  readonly done?: Readonly<Record<string, string>>;
  /** `secret` is what a form has just created, and what no address may hold. */
  readonly render: (
    asked: Asked & { frame: FrameView; outcome: FormOutcome; secret: Secret | null },
  ) => unknown;
}

export interface FormPage<Secret> {
  /** Adds a form. It gives the address that comes next, or its own answer. */
  form(path: string, run: (asked: Asked) => Promise<string | Response>): void;
  show(asked: Asked, secret?: Secret): Promise<Response>;
}

/** Adds the page. */
export function formPage<Secret = never>(
  app: App,
  { ui, path, access = "admin", done = {}, render }: PageOptions<Secret> & { readonly ui: Ui },
): FormPage<Secret> {
  const show: FormPage<Secret>["show"] = async (asked, secret) => {
    const { request, fields, error } = asked;
    const word = fields.get("done") ?? "";
    const outcome = {
      told: Object.hasOwn(done, word) ? done[word] ?? null : null,
      refusal: error === undefined ? null : `${error.message.replaceAll("`", "")}.`,
    };
    const name = fields.get("name");
    const frame = await frameFor(ui, request);
    const back = name === null ? path : `${path}?${new URLSearchParams({ name })}`;
    const here = request.method === "GET" ? frame.here : back;
    const html = await render({
      ...asked,
      frame: { ...frame, here },
      outcome: { ...outcome, pendingChange: pendingChangeOf(asked, back) },
      secret: secret ?? null,
    });
    const status = error ? statusOf(error.code) : 200;
    return allowHttpsProbe(uiResponse(String(await html), { request, status }), frame.https);
  };
  openTo(app, access).get(
    path,
    ({ req }) => show({ request: req.raw, fields: new URL(req.url).searchParams }),
  );
  const form: FormPage<Secret>["form"] = (action, run) =>
    void openTo(app, access).post(action, async ({ req, env: connection }) => {
      const asked = { request: req.raw, connection, fields: await readForm(req.raw) };
      try {
        for (const name of asked.fields.getAll(sizeMarker)) refuseSizeSlip(fieldOf(asked, name));
        const next = await run(asked);
        return typeof next === "string" ? seeOther(next) : next;
      } catch (error) {
        if (!isRefusal(error)) throw error;
        return await show({ ...asked, error });
      }
    });
  return { form, show };
}

function pendingChangeOf(
  { request, fields, error }: Asked,
  back: string,
): PendingChange | undefined {
  const warning = error?.data["warning"];
  if (typeof warning !== "string" || !fields.has(reviewField)) return undefined;
  const confirmed = new URLSearchParams(fields);
  confirmed.delete(reviewField);
  return { warning, action: new URL(request.url).pathname, fields: confirmed, back };
}

/** Checks a size or a rate that a person has typed. @throws {SkyringError} bad_setting */
export function refuseSizeSlip(text: string): void {
  const slip = sizeSlip(text);
  if (slip !== undefined) throw new SkyringError("bad_setting", `Cannot use ${text}: ${slip}`);
}

/** Whether a field differs from what its page showed. Scripts do not send that, so theirs does. */
export function isEdited(fields: URLSearchParams, name: string): boolean {
  return fields.get(name) !== fields.get(`shown-${name}`);
}

/** A field without the spaces around it; "" if it is missing. */
export function fieldOf({ fields }: Pick<Asked, "fields">, name: string): string {
  return fields.get(name)?.trim() ?? "";
}
