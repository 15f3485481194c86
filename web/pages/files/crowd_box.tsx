// What the page of a crowd link adds to a file's page. It stays hidden until its script
// (web/crowd/crowd.ts) has found that the browser can take part.

import { MiB } from "../../../shared/base/limits.ts";
import { Term } from "../base/picture.tsx";

/** A private window may have too little storage for a file of this size. */
const warnedBytesMin = 100 * MiB;

/** The buttons before the plain download. */
export function CrowdButtons() {
  return (
    <>
      <button
        class="btn btn-main"
        type="button"
        id="crowd-start"
        aria-describedby="crowd-terms"
        hidden
      >
        Download
      </button>
      <button class="btn" type="button" id="crowd-save" hidden>Save again</button>
    </>
  );
}

/** What will happen, and then the progress. */
export function CrowdBox(
  { name, cid, size }: { readonly name: string; readonly cid: string; readonly size: number },
) {
  return (
    <section
      class="share crowd"
      id="crowd-box"
      aria-label="Download"
      data-name={name}
      data-cid={cid}
      hidden
    >
      <h2 id="crowd-status" aria-live="polite"></h2>
      <progress id="crowd-bar" value="0" aria-label="Progress" hidden></progress>
      <dl class="kv" id="crowd-figures" hidden>
        <Term name="Verified" id="crowd-done" />
        <Term name="From neighbours" id="crowd-neighbours" />
        <Term name="From the server" id="crowd-node" />
        <Term name="Passed on to" id="crowd-served" />
      </dl>
      <p id="crowd-terms">
        When you click “Download”, people in your network who have this link connect to this device,
        and you pass the file to each other while this page is open. This browser keeps a temporary
        copy until you delete it here or use a similar link later. A direct download connects to
        nobody else.
      </p>
      <p>
        Your browser or system may ask for access to the local network. Without it, the file comes
        from the server.
      </p>
      {size >= warnedBytesMin && (
        <p>
          The temporary copy needs as much space as the file itself. If the browser runs out of
          space, the download starts again from the beginning. In a private window, or with little
          free disk space, choose “Download directly”.
        </p>
      )}
      <div class="acts">
        <button class="btn" type="button" id="crowd-stop" hidden>Stop</button>
      </div>
    </section>
  );
}
