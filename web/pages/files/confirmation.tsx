// The page that lists the side effects of a move or restore, and submits its form again if the user
// confirms them.

import { Page, type PageProps } from "../base/frame.tsx";
import { Notice } from "../base/picture.tsx";
import { Lines } from "./attachments.tsx";

interface Confirmation {
  readonly verb: keyof typeof participles;
  readonly question: string;
  /** The form to submit again, and the address that "Cancel" opens. */
  readonly action: string;
  readonly fields: URLSearchParams;
  readonly back: string;
  readonly obstacles: readonly string[];
}

const participles = { Move: "moved", Undo: "moved back", Restore: "restored" } as const;

/** The whole page. */
export function ConfirmationPage({ view, frame }: PageProps<Confirmation>) {
  const { verb, fields } = view;
  return (
    <Page view={frame} title={verb} page="files">
      <form method="post" action={view.action} class="order stack">
        <h1>{view.question}</h1>
        {[...fields].map(([name, value]) => <input type="hidden" name={name} value={value} />)}
        <input type="hidden" name="confirm" value="1" />
        <Notice sign="leaving" tone="wanted">
          <div role="alert">
            <p>
              <b>Nothing has been {participles[verb]} yet.</b>
              {verb === "Move" && " If you continue:"}
            </p>
            <Lines lines={view.obstacles} />
          </div>
        </Notice>
        <div class="acts">
          <a class="btn" href={view.back}>Cancel</a>
          <button type="submit" class="btn btn-risk">{verb} anyway</button>
        </div>
      </form>
    </Page>
  );
}
