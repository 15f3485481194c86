// Reads the body of a declared form.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { httpJsonBytesMax } from "../../../../shared/base/limits.ts";
import type { FormSpec } from "../../../../web/pages/base/form_spec.ts";
import { readForm } from "../../app/form_fields.ts";
import { type FormPart, formParts } from "../../http/form_parts.ts";
import { typeOf } from "../../http/requests.ts";

/** The fields of a submission, and the files that follow them. */
export interface FormBody extends AsyncDisposable {
  readonly fields: URLSearchParams;
  readonly files: AsyncIterable<FormPart> | Iterable<FormPart>;
  /** Tells a repeat from other files that were chosen on the same page. */
  readonly filesMark: string;
}

/** Reads up to the first file. @throws {SkyringError} bad_request, too_large */
export async function readFormBody(request: Request, spec: FormSpec): Promise<FormBody> {
  if (!spec.takesFiles || typeOf(request) !== "multipart/form-data") {
    const fields = await readForm(request, spec.bytesMax);
    return { fields, files: [], filesMark: "", [Symbol.asyncDispose]: () => Promise.resolve() };
  }
  const parts = formParts(request);
  const close = async () => void await parts.return();
  try {
    const { fields, first } = await leadingFields(parts);
    const files = async function* () {
      if (first !== undefined) yield first;
      yield* parts;
    };
    const filesMark = `${first?.filename} ${request.headers.get("content-length")}`;
    return { fields, files: files(), filesMark, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function leadingFields(
  parts: AsyncIterator<FormPart, void>,
): Promise<{ fields: URLSearchParams; first: FormPart | undefined }> {
  const fields = new URLSearchParams();
  let room = httpJsonBytesMax;
  const spend = (bytes: number) => {
    if ((room -= bytes) >= 0) return;
    throw new SkyringError("too_large", "Cannot read form: its fields are too long");
  };
  for (;;) {
    const first = (await parts.next()).value ?? undefined;
    if (first === undefined || first.filename !== undefined) return { fields, first };
    spend(first.name.length + 1);
    const decoder = new TextDecoder();
    let text = "";
    for await (const bytes of first.bytes) {
      spend(bytes.length);
      text += decoder.decode(bytes, { stream: true });
    }
    fields.append(first.name, text);
  }
}
