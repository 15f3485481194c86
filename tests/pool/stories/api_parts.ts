// Uploads in parts by the HTTP API or through a link, in one step or in two.

import type { Content } from "./model.ts";
import { type Answer, textOf, type Visitor } from "./visitor.ts";

const partBytes = 2 ** 20;

interface Place {
  readonly at?: string;
  /** The shell variable for the upload's id. */
  readonly variable?: string;
}

type Upload = Place & { readonly name: string; readonly content: Content };

/** Sends a content in parts and completes the upload, or cancels it if a request is refused. */
export async function sendInParts(visitor: Visitor, upload: Upload): Promise<Answer> {
  const sent = await sendParts(visitor, upload);
  return sent.ok ? await orCancel(visitor, upload, await completeParts(visitor, upload)) : sent;
}

/** Begins an upload and sends all its parts, or cancels it if a part is refused. */
export async function sendParts(visitor: Visitor, upload: Upload): Promise<Answer> {
  const { name, content, at = "/api/parts", variable = "UPLOAD" } = upload;
  const { size, id: key } = content;
  let answer = await visitor.json("POST", at, { name, size, partBytes, key });
  if (!answer.ok) return answer;
  visitor.keep({ [variable]: /(?<="id":")[^"]+/ });
  const parts: string[] = [];
  for (let start = 0; start < size && answer.ok; start += partBytes) {
    const text = textOf(content).slice(start, start + partBytes);
    // The script of a story makes a file for a content, and quotes a text.
    const body = start === 0 ? { ...content, size: text.length } : text;
    answer = await visitor.api("PUT", `${pathOf(visitor, upload)}/${parts.length + 1}`, { body });
    if (answer.ok) parts.push(JSON.parse(answer.text).cid);
  }
  const value = JSON.stringify({ parts });
  visitor.stage.remember(`${variable}_PARTS`, { value, source: `echo '${value}'` });
  return await orCancel(visitor, upload, answer);
}

export function completeParts(visitor: Visitor, place: Place): Promise<Answer> {
  const parts = visitor.stage.value(`${place.variable ?? "UPLOAD"}_PARTS`);
  return visitor.json("POST", pathOf(visitor, place), JSON.parse(parts));
}

async function orCancel(visitor: Visitor, place: Place, answer: Answer): Promise<Answer> {
  if (!answer.ok) await visitor.api("DELETE", pathOf(visitor, place));
  return visitor.last = answer;
}

function pathOf({ stage }: Visitor, { at = "/api/parts", variable = "UPLOAD" }: Place): string {
  return `${at}/${stage.value(variable)}`;
}
