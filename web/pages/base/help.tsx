// A page of the manual, inside the dashboard.

import { raw } from "hono/html";
import { Page, type PageProps } from "./frame.tsx";
import { helpPath } from "./help_topics.ts";

/** A rendered page of the manual. */
export interface HelpView {
  readonly title: string;
  readonly html: string;
  readonly isContents: boolean;
}

/** The whole page. */
export function HelpPage({ view, frame }: PageProps<HelpView>) {
  return (
    <Page view={frame} title={view.title} page={null} look="manual">
      {!view.isContents && (
        <p class="crumbs">
          <a href={helpPath}>Manual</a> /
        </p>
      )}
      <article class="prose">{raw(view.html)}</article>
    </Page>
  );
}
