// The state of the pool on every page of an admin: in the header, the title and the favicon.
// web/dashboard/pool_state.ts keeps all three up to date.

import { favicon } from "../../charts/favicon.ts";
import type { Sign, Tone } from "../../charts/glyph.ts";
import { Glyph } from "./picture.tsx";

/** The state of the pool in brief. */
export interface BriefState {
  readonly tone: Tone;
  readonly sign: Sign;
  /** A few words, which do not change while the state lasts. */
  readonly word: string;
  /** A countdown or a percentage. */
  readonly figure?: string | undefined;
  /** Whether the title and the favicon show it. They omit the states that a pool usually has. */
  readonly isNews?: boolean;
}

export interface PoolStateView {
  /** The node that serves the page. */
  readonly node: { readonly name: string; readonly id: string };
  /** Undefined for a member. */
  readonly state: BriefState | undefined;
}

const plainIcon = "/static/icon.svg";

interface TitledProps {
  readonly view: PoolStateView;
  readonly title: string;
}

/** The header's entry. It keeps the page's title without the state, for the script. */
export function PoolState({ view: { node, state }, title }: TitledProps) {
  if (state === undefined) return null;
  return (
    <span class="here" data-page-title={title}>
      <PoolStatePart state={state} />
      <span class="hide-s">
        you are on <a href={`/ui/nodes/${node.id}`}>{node.name}</a>
      </span>
    </span>
  );
}

/** The part that a poll updates. Only its word is a live region, since the figure changes. */
export function PoolStatePart({ state }: { readonly state: BriefState }) {
  return (
    <a
      id="pool-state"
      class={`pool-state is-${state.tone}`}
      href="/"
      data-title={titlePrefixOf(state)}
      data-icon={iconOf(state)}
    >
      <Glyph sign={state.sign} tone={state.tone} />
      <span role="status" data-word>{state.word}</span>
      <span data-figure>{state.figure}</span>
    </a>
  );
}

/** The document's title and favicon. */
export function TitleAndIcon({ view: { state }, title }: TitledProps) {
  return (
    <>
      <title>{`${titlePrefixOf(state)}${title} · Skyring`}</title>
      <link rel="icon" href={iconOf(state)} type="image/svg+xml" />
    </>
  );
}

function titlePrefixOf(state: BriefState | undefined): string {
  return state?.isNews ? `${state.word} · ` : "";
}

function iconOf(state: BriefState | undefined): string {
  return state?.isNews ? favicon(state.tone) : plainIcon;
}
