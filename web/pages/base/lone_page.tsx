// A document that stands alone: visitors without a token can load no other address, so it contains
// its style sheet and needs no script.

import { raw } from "hono/html";
import type { Child } from "hono/jsx";
import icon from "../../static/icon.svg" with { type: "text" };
import { Refusal } from "./picture.tsx";
import { styleSheet } from "./style_sheet.ts";

const iconUrl = `data:image/svg+xml,${encodeURIComponent(icon)}`;

/** The whole document around `children`. With `isHidden`, search engines do not list it. */
export function LonePage(
  { title, style = styleSheet, isHidden = false, goesTo, children }: {
    readonly title: string;
    readonly style?: string;
    readonly isHidden?: boolean;
    /** The browser goes on to this address at once. */
    readonly goesTo?: string;
    readonly children?: Child;
  },
) {
  return (
    <>
      {raw("<!doctype html>")}
      <html lang="en">
        <head>
          <meta charset="utf-8" />
          <meta name="viewport" content="width=device-width, initial-scale=1" />
          <meta name="color-scheme" content="light dark" />
          {isHidden && <meta name="robots" content="noindex" />}
          {goesTo && <meta http-equiv="refresh" content={`0; url=${goesTo}`} />}
          <title>{title} · Skyring</title>
          {/* Otherwise the browser asks for /favicon.ico, which needs a login. */}
          {style === styleSheet && <link rel="icon" href={iconUrl} />}
          <style>{raw(style)}</style>
        </head>
        <body>{children}</body>
      </html>
    </>
  );
}

/** Such a document with one short matter, in the middle of the window. */
export function LoneBox({ heading, children, ...page }: {
  readonly title: string;
  readonly heading: string;
  readonly goesTo?: string;
  readonly children?: Child;
}) {
  return (
    <LonePage {...page} isHidden>
      <main class="login">
        <section class="login-box" aria-labelledby="login">
          {raw(ringMark)}
          <h1 id="login">{heading}</h1>
          {children}
        </section>
      </main>
    </LonePage>
  );
}

/** Why the form of such a document was refused; nothing if it was not. */
export function LoneRefusal({ text }: { readonly text: string | null }) {
  if (text === null) return null;
  return (
    <div class="outcome" role="alert">
      <Refusal text={text} />
    </div>
  );
}

const ringMark = `<svg class="login-mark" viewBox="-12 -12 24 24" aria-hidden="true">` +
  `<circle r="9.2" fill="none" stroke="currentColor" stroke-width=".6"/>` +
  `<path d="M0 -9.2L8 4.6L-8 4.6z" fill="none" stroke="currentColor" stroke-width=".4" ` +
  `opacity=".6"/><g class="is-held"><circle class="gs" r="1.7" cy="-9.2"/>` +
  `<circle class="gs" r="1.7" cx="8" cy="4.6"/><circle class="gs" r="1.7" cx="-8" cy="4.6"/></g>` +
  `</svg>`;
