// The state of the pool on every page: in the header, the title and the favicon.

import { type Sign, toneOf } from "../../charts/glyph.ts";
import { Glyph } from "./picture.tsx";

export interface PoolStateView {
  readonly node: { readonly name: string; readonly id: string; readonly sign: Sign };
  readonly user: { readonly isMember: boolean } | null;
}

/** The header's entry, which only admins see. */
export function PoolState({ view }: { readonly view: PoolStateView }) {
  if (view.user?.isMember) return null;
  return (
    <span class="here hide-s">
      <Glyph sign={view.node.sign} tone={toneOf[view.node.sign]} />
      <span>
        you are on <a href={`/ui/nodes/${view.node.id}`}>{view.node.name}</a>
      </span>
    </span>
  );
}

/** The document's title and favicon. */
export function TitleAndIcon({ title }: { readonly view: PoolStateView; readonly title: string }) {
  return (
    <>
      <title>{title} · Skyring</title>
      <link rel="icon" href="/static/icon.svg" type="image/svg+xml" />
    </>
  );
}
