// What visitors see while a checkout's browser scripts are being built, and if that has failed.

import { Glyph } from "./picture.tsx";
import { LoneBox } from "./lone_page.tsx";

/** Stands in for any page until the build has ended. */
export function BuildingScriptsPage() {
  return (
    <LoneBox title="Starting" heading="Skyring is starting">
      <p>
        The node is running, and its browser scripts are being built. This page reloads when they
        are ready.
      </p>
    </LoneBox>
  );
}

/** Lists the features that are unavailable, and tells an admin how to restore them. */
export function MissingScriptsNotice({ isMember }: { readonly isMember: boolean }) {
  return (
    <aside class="missing-scripts" aria-label="Browser scripts">
      <div class="notice is-wanted">
        <Glyph sign="suspect" tone="wanted" />
        <p>
          <b>The browser scripts could not be built.</b>{" "}
          Pages and forms work, but seeding, decryption, offline files and the picture viewer are
          unavailable, and uploads cannot resume. {isMember ? "Tell your admin." : (
            <>
              The node's output gives the reason. The build needs write access to the checkout, and
              a network connection the first time. To retry, restart the node with{" "}
              <code>deno task node</code>.
            </>
          )}
        </p>
      </div>
    </aside>
  );
}
