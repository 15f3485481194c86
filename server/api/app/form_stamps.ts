// Gives the forms of a finished page or live part their hidden fields `_page` and `_once`.
//
// `_once` is new for each rendering of a page. A live part takes both values from its page, in a
// request header, so that an unchanged part keeps its ETag and a poll cannot split a double click.

import { stampMarks } from "../../../web/pages/base/form_spec.ts";
import { randomId } from "../../engine/access/auth/credentials.ts";

/** The query parameters that name the last submission. They are no part of a page's address. */
export const sentParameters = { receipt: "sent", repeat: "repeated" } as const;

const stampHeader = "skyring-form-stamp";
const marks = new RegExp(
  `${stampMarks.page}|${stampMarks.once}|hx-headers="${stampMarks.live}"`,
  "g",
);

/** Replaces the placeholders that `<Form>` and `<Live>` have left. */
export function stampForms(html: string, request: Request): string {
  let stamp: ReturnType<typeof stampOf> | undefined;
  return html.replace(marks, (mark) => {
    const { once, page } = stamp ??= stampOf(request);
    if (mark === stampMarks.page) return hiddenInput("_page", page);
    if (mark === stampMarks.once) return hiddenInput("_once", once);
    return `hx-headers="${escaped(JSON.stringify({ [stampHeader]: `${once} ${page}` }))}"`;
  });
}

/** The address to which the forms of a page return. */
export function pageAddressOf(url: URL): string {
  const own: readonly string[] = Object.values(sentParameters);
  // The other parameters keep their spelling.
  const kept = url.search.slice(1).split("&")
    .filter((pair) => pair !== "" && !own.includes(pair.split("=")[0] ?? ""));
  return url.pathname + (kept.length === 0 ? "" : `?${kept.join("&")}`);
}

function stampOf({ url, method, headers }: Request): { once: string; page: string } {
  const [, once, page] = /^([\w-]{22}) (\/\S*)$/.exec(headers.get(stampHeader) ?? "") ?? [];
  if (once !== undefined && page !== undefined) return { once, page };
  const own = new URL(url);
  const isPage = method === "GET" && !own.pathname.startsWith("/ui/part/");
  const shown = isPage ? own : URL.parse(headers.get("referer") ?? "");
  return { once: randomId(), page: shown ? pageAddressOf(shown) : "/" };
}

function hiddenInput(name: string, value: string): string {
  return `<input type="hidden" name="${name}" value="${escaped(value)}">`;
}

function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll('"', "&quot;").replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;");
}
