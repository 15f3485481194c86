// Names the encoding in which a page shows a text, and offers the others. No library can tell all
// of them apart: the byte of £ in Windows-1252 is Ł in Windows-1250.

import { encodingLabel, textEncodings } from "../../../shared/files/text_encodings.ts";
import { SelectField } from "../base/fields.tsx";

/** `href` is the address of the page, which the form opens again with `encoding`. */
export function EncodingChoice({ href, encoding }: Readonly<Record<"href" | "encoding", string>>) {
  const { pathname, searchParams, hash } = new URL(href, "http://node");
  const options = Object.keys(textEncodings).map((one) => [one, encodingLabel(one)] as const);
  return (
    <form method="get" action={pathname + hash} class="encoding-choice">
      <p class="caption">
        This file does not state its encoding. It is shown as{" "}
        {encodingLabel(encoding)}, which is a guess. If it looks wrong, choose another.
      </p>
      {[...searchParams].map(([name, value]) => <input type="hidden" name={name} value={value} />)}
      <div class="tools">
        <SelectField label="Encoding" name="encoding" value={encoding} options={options} grows />
        <button type="submit" class="btn">Reopen</button>
      </div>
    </form>
  );
}
