// Small parts of pages: pictures, times, commands to copy, legends and notices. Pictures are text
// whose values are already escaped; all else is JSX.

import { raw } from "hono/html";
import type { Child, PropsWithChildren } from "hono/jsx";
import { glyph, type Sign, type Tone, toneOf } from "../../charts/glyph.ts";
import { type Key, keySample } from "../../charts/key.ts";
import type { PreviewKind } from "./file_view.ts";
import { exactTime, sinceText } from "./words.ts";
import { isHeic } from "../../../shared/files/file_kind.ts";
import { isoTime } from "../../../shared/base/times.ts";

const dayMs = 86_400_000;

/** A drawn picture in a page. `svg` comes from web/charts/, which escapes. */
export function Picture({ svg }: { readonly svg: string }) {
  return <>{raw(svg)}</>;
}

/** A glyph. The page must also say its meaning in words. */
export function Glyph(
  { sign, tone = toneOf[sign] }: { readonly sign: Sign; readonly tone?: Tone },
) {
  return <>{raw(glyph(sign, tone))}</>;
}

/** A legend of fills and glyphs. */
export function Legend(
  { items }: {
    readonly items: readonly (readonly [{ readonly key: Key } | { readonly sign: Sign }, string])[];
  },
) {
  return (
    <ul class="legend">
      {items.map(([what, text]) => (
        <li>
          {"key" in what ? raw(keySample(what.key)) : <Glyph sign={what.sign} />}
          {text}
        </li>
      ))}
    </ul>
  );
}

/** How long ago, with the exact time on hover. */
export function Ago(
  { at, now, suffix = " ago" }: {
    readonly at: number;
    readonly now: number;
    readonly suffix?: string;
  },
) {
  return (
    <time datetime={isoTime(at)} title={exactTime(at)}>
      {sinceText(now - at)}
      {suffix}
    </time>
  );
}

/** A date in a list: how long ago for the last two days, and the day for older ones. */
export function When({ at, now }: { readonly at: number; readonly now: number }) {
  if (at <= now + dayMs && now - at < 2 * dayMs) return <Ago at={at} now={now} />;
  const exact = exactTime(at);
  return (
    <time datetime={isoTime(at)} title={exact} data-day>
      {exact.split(",")[0]}
    </time>
  );
}

/** How long until then, with the exact time on hover. */
export function Until({ at, now }: { readonly at: number; readonly now: number }) {
  // What was just made for a week has 7 days, not 6.
  const left = at - now < 2 * dayMs ? at - now : Math.round((at - now) / dayMs) * dayMs;
  return (
    <time datetime={isoTime(at)} title={exactTime(at)}>
      in {sinceText(left)}
    </time>
  );
}

/** A command to copy. The button needs a script, so the script shows it. */
export function Command({ text }: { readonly text: string }) {
  return (
    <div class="cmd">
      <code>{text}</code>
      <button class="btn" type="button" data-copy={text} hidden>Copy</button>
    </div>
  );
}

/** A value to copy, such as a secret. */
export function CopyField({ label, value }: { readonly label: string; readonly value: string }) {
  return (
    <label class="field">
      <span>{label}</span>
      <span class="url">
        <input class="input" readonly value={value} />
        <button class="btn" type="button" data-copy={value} hidden>Copy</button>
      </span>
    </label>
  );
}

/** A picture, film or sound of the pool; nothing for other kinds of files. */
export function MediaPreview({ kind, name, source, caption, preload = "metadata" }: {
  readonly kind: PreviewKind;
  readonly preload?: "metadata" | "none";
  readonly name: string;
  readonly source: string;
  readonly caption?: Child;
}) {
  const says = `Preview of ${name}`;
  const withQuery = (query: string): string => source + (source.includes("?") ? "&" : "?") + query;
  const shown = kind === "image"
    ? <img src={isHeic(name) ? withQuery("view=preview") : source} alt={says} loading="lazy" />
    : kind === "video"
    ? <video src={source} controls preload={preload} aria-label={says}></video>
    : kind === "audio"
    ? <audio src={source} controls preload={preload} aria-label={says}></audio>
    : null;
  if (shown === null) return null;
  return (
    <figure class="preview">
      {shown}
      {(kind === "video" || isHeic(name)) && (
        <p class="caption">
          If your browser cannot show this file, <a href={withQuery("download=1")}>download it</a>.
        </p>
      )}
      {caption !== undefined && <figcaption>{caption}</figcaption>}
    </figure>
  );
}

/** A part of a page with its heading; `small` says more beside it. */
export function Section({ id, title, small, look = "block", children }: {
  readonly id: string;
  readonly title: Child;
  readonly small?: Child;
  readonly look?: string;
  readonly children?: Child;
}) {
  return (
    <section class={look} aria-labelledby={id}>
      <h2 class="rule" id={id}>{title} {small !== undefined && <small>{small}</small>}</h2>
      {children}
    </section>
  );
}

/** Technical information, such as IDs, that stays collapsed until the visitor opens it. */
export function Details(
  { summary = "Details", children }: PropsWithChildren<{ summary?: string }>,
) {
  return (
    <details class="details">
      <summary>{summary}</summary>
      {children}
    </details>
  );
}

/** A short titled section among others, with its main figure beside the title. */
export function Fact(
  { title, value, children }: PropsWithChildren<{ title: string; value?: string }>,
) {
  return (
    <section class="fact">
      <h2>{title}{value && " "}{value && <span>{value}</span>}</h2>
      {children}
    </section>
  );
}

/** One entry of a description list. The other attributes belong to its value. */
export function Term(
  { name, children, ...value }: PropsWithChildren<{ name: string; id?: string; class?: string }>,
) {
  return (
    <>
      <dt>{name}</dt>
      <dd {...value}>{children}</dd>
    </>
  );
}

type NoticeProps = PropsWithChildren<{ readonly sign: Sign; readonly tone?: Tone }>;

/** A notice: what happened, and what to do. */
export function Notice({ sign, tone, children }: NoticeProps) {
  return (
    <div class={`notice${tone === undefined ? "" : ` is-${tone}`}`}>
      <Glyph sign={sign} tone={tone ?? "off"} />
      {children}
    </div>
  );
}

/** A notice that consists of one paragraph. */
export function TextNotice({ children, ...look }: NoticeProps) {
  return (
    <Notice {...look}>
      <p>{children}</p>
    </Notice>
  );
}

/** Why a form or an order was refused, and what to do; nothing when it was not. */
export function Refusal(
  { text, advice }: { readonly text: string | null; readonly advice?: string | undefined },
) {
  if (text === null) return null;
  return (
    <TextNotice sign="dead" tone="risk">
      <b>{text}</b> {advice}
    </TextNotice>
  );
}

/** Says that a majority did not answer, so that the page may show an old version or value. */
export function MaybeOld(
  { what }: { readonly what: "version" | "value" | "list" },
) {
  return (
    <TextNotice sign="looking">
      <b>This may be an older {what}.</b> Part of the pool is offline, so a newer one may exist.
      {what === "list" && " Downloads may be older versions, too."}
    </TextNotice>
  );
}

/** Renders the Markdown code spans of a text. */
export function withCode(text: string) {
  return text.split("`").map((part, index) => index % 2 === 0 ? part : <code>{part}</code>);
}
