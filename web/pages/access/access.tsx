// Access keys for programs that speak S3: a form to make one, what to paste for it, and the list.

import { linesToPaste, type NewKey } from "../../../shared/words/access_lines.ts";
import { InputField, SelectField } from "../base/fields.tsx";
import { Command, CopyField, Section } from "../base/picture.tsx";
import { KeyFields, KeyLevels, KeyTable, type ShownKey } from "./key_parts.tsx";
import { counted } from "../base/words.ts";

export interface AccessView {
  readonly now: number;
  readonly items: readonly ShownKey[];
  readonly next: string | null;
  /** Whether keys may be missing. */
  readonly stale: boolean;
}

/** A key that was just created, with its secret. */
export type CreatedKey = NewKey & { readonly rights: string };

/** The section with the keys. `view` is undefined if they cannot be read. */
export function AccessKeys({ view }: { readonly view: AccessView | undefined }) {
  if (view === undefined) {
    return (
      <Section id="keys" title="Access keys">
        <p>
          The keys cannot be listed right now. <a href="/ui/access#keys">Try again</a>
        </p>
      </Section>
    );
  }
  const { items, next, stale } = view;
  const count = items.length === 0 ? "No access keys" : counted(items.length, "access key");
  return (
    <Section id="keys" title="Access keys">
      <p class="soft">
        {count}
        {next === null ? "" : " on this page"}. {stale
          ? "Some nodes did not respond, so keys may be missing."
          : "They let restic, rclone, aws and other S3 clients use the pool."}
      </p>
      <MakeForm />
      {items.length > 0 && (
        <KeyTable keys={items} now={view.now} action="/ui/access/revoke" showsOwner />
      )}
      {next !== null && (
        <div class="tools block-s">
          <a class="btn" href={`/ui/access?${new URLSearchParams({ cursor: next })}#keys`}>
            Next page
          </a>
        </div>
      )}
    </Section>
  );
}

/** Shows a new key once, with the commands that use it. */
export function NewKeyBox({ made }: { readonly made: CreatedKey }) {
  const { endpoint, id, secret, rights } = made;
  return (
    <section class="share is-held block-end" aria-labelledby="made">
      <h2 id="made">New key: {rights}</h2>
      <p>Copy the secret now. It will not be shown again.</p>
      <CopyField label="Endpoint" value={endpoint} />
      <CopyField label="Access key ID" value={id} />
      <CopyField label="Secret" value={secret} />
      <p>In a terminal, set the key and then run your S3 client:</p>
      {linesToPaste(made).map((line) => <Command text={line} />)}
    </section>
  );
}

function MakeForm() {
  return (
    <form method="post" action="/ui/access" class="tools block-s">
      <InputField label="Label" name="label" maxlength={64} autocomplete="off" />
      <InputField
        label="Bucket, logs-* or media/uploads/"
        name="bucket"
        placeholder="All buckets"
        autocapitalize="none"
        grows
      />
      <SelectField label="Permission" name="rights">
        <KeyLevels />
        <option value="admin">admin: also settings</option>
      </SelectField>
      <KeyFields />
    </form>
  );
}
