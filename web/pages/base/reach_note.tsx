// Says who can open an address, wherever the dashboard shows one to pass on.

import type { LinkAddress } from "./file_view.ts";
import { Glyph } from "./picture.tsx";

/** One line, with the remedy if people elsewhere cannot open the address safely. */
export function ReachNote({ url, reach, isConfigured, isAdmin }: LinkAddress) {
  const isPublic = reach === "anyone";
  if (isPublic && url.startsWith("https:")) {
    return (
      <p class="soft">
        {isConfigured
          ? "This is a public address, for use from any network."
          : `This works from other networks only if ${
            new URL(url).hostname
          } is open to the internet.`}
      </p>
    );
  }
  return (
    <p class="line is-wanted">
      <Glyph sign="looking" />
      <span>
        <b class="tone">
          {isPublic
            ? "This public address has no HTTPS."
            : reach === "machine"
            ? "This address works only on the computer that runs Skyring."
            : "This works on this network only."}
        </b>{" "}
        {isAdmin ? <a href="/ui/network">Set up network access</a> : "An admin can change that."}
      </span>
    </p>
  );
}
