// The page for a request that failed: what happened, and what to do.

import { type FrameView, Head, Page } from "./frame.tsx";

/** The page for an error of a known kind; `message` says what happened. */
export function FailurePage(
  { frame, message, advice, next }: {
    readonly frame: FrameView;
    readonly message: string;
    readonly advice: string;
    /** The page that solves the problem, if there is one. */
    readonly next?: { readonly href: string; readonly label: string } | undefined;
  },
) {
  return (
    <Page view={frame} title="Not possible" page={null} look="failure">
      <Head title={`${message}.`} says={advice} />
      {next
        ? <a class="btn btn-main" href={next.href}>{next.label}</a>
        : <a class="btn" href="/">{frame.user?.isMember ? "Files" : "Overview"}</a>}
    </Page>
  );
}
