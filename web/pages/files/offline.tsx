// The page that the service worker shows when no node responds. It is the same for all users.

import { raw } from "hono/html";
import { LonePage } from "../base/lone_page.tsx";

/** The whole document. Its inline script lists the files from the browser's storage. */
export function OfflinePage({ script }: { readonly script: string }) {
  return (
    <LonePage title="Offline files">
      <main class="offline"></main>
      <script>{raw(script)}</script>
    </LonePage>
  );
}
