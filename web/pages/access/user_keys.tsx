// A new key of a user, with what to paste into programs.

import type { KeyRow } from "../../../shared/api/people_answers.ts";
import { linesToPaste, placeToShow } from "../../../shared/words/access_lines.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { grantsOfUserKey } from "../../../shared/access/people/key_grants.ts";
import { Command, CopyField, Details } from "../base/picture.tsx";
import { cliCommand } from "../base/words.ts";

/** A key that was created just now. */
export interface NewUserKey extends KeyRow {
  readonly secret: string;
  readonly endpoint: string;
}

/** The secret, which is shown once, and how each kind of program takes it. */
export function NewUserKeyBox(
  { made, name }: { readonly made: NewUserKey; readonly name: string },
) {
  const { label, endpoint, id, secret } = made;
  return (
    <section class="share is-held" aria-labelledby="made">
      <h2 id="made" class="said">New key: {label}</h2>
      <p>Copy the secret now. It will not be shown again.</p>
      <CopyField label="Secret" value={secret} />
      <p>
        <b>Command line and sync:</b> run this, and paste the secret when it asks for the token.
      </p>
      <Command text={cliCommand("login", [endpoint])} />
      <p>
        <b>Network drive (WebDAV):</b> log in as {name}, with the secret as the password.
      </p>
      <CopyField label="Address of the drive" value={`${endpoint}/dav/`} />
      <Details summary="Details for S3 programs">
        <div class="stack">
          <p>
            <b>S3 programs</b> also need the key ID. {!isBucketName(name) &&
              `They cannot access ${name}/, because bucket names need at least 3 characters. `}
            Set the key first, then run a program:
          </p>
          <CopyField label="Access key ID" value={id} />
          {linesToPaste({
            endpoint,
            id,
            secret,
            bucket: placeToShow(grantsOfUserKey(made)) ?? name,
          })
            .map((line) => <Command text={line} />)}
        </div>
      </Details>
    </section>
  );
}
