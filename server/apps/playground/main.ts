// Entry of `deno task playground`: the Chord ring as a lesson, in this process and on one page.

import { parseArgs } from "node:util";
import * as v from "valibot";
import { PlaygroundPage } from "../../../web/pages/pool/ring/playground_page.tsx";
import { bitsRange, Lesson, type LessonOrder, successorsRange } from "./lesson.ts";

const { values } = parseArgs({ options: { port: { type: "string", default: "8090" } } });
const place = (most: number) =>
  v.pipe(v.string(), v.regex(/^\d{1,3}$/), v.transform(Number), v.maxValue(most));
const position = place(2 ** bitsRange[1] - 1);
const orderSchema = v.variant("kind", [
  v.object({
    kind: v.literal("new"),
    bits: v.pipe(place(bitsRange[1]), v.minValue(bitsRange[0])),
    successors: v.pipe(place(successorsRange[1]), v.minValue(successorsRange[0])),
  }),
  v.object({ kind: v.literal("join"), at: position }),
  v.object({ kind: v.picklist(["fail", "stabilise", "finger"]), at: position }),
  v.object({ kind: v.literal("lookup"), at: position, key: position }),
  v.object({ kind: v.picklist(["next", "round"]) }),
]);
const lesson = new Lesson();

Deno.serve({
  hostname: "127.0.0.1",
  port: Number(values.port),
  onListen: ({ port }) => console.log(`The ring as a lesson: http://127.0.0.1:${port}/`),
}, async (request) => {
  const url = new URL(request.url);
  const at = v.safeParse(position, url.searchParams.get("at"));
  const selected = at.success ? at.output : null;
  if (request.method === "POST") {
    // Only this page may change the lesson.
    if (request.headers.get("sec-fetch-site") === "cross-site") {
      return new Response("Cannot change the lesson from another site\n", { status: 403 });
    }
    const order = v.safeParse(orderSchema, Object.fromEntries(await request.formData()));
    if (!order.success) return new Response("Cannot read the command", { status: 400 });
    lesson.act(order.output satisfies LessonOrder);
    const location = selected === null ? "/" : `/?at=${selected}`;
    return new Response(null, { status: 303, headers: { location } });
  }
  const page = PlaygroundPage({ view: lesson.view(selected) });
  return new Response(String(await page), {
    headers: {
      "content-type": "text/html; charset=utf-8",
      "content-security-policy":
        "default-src 'none'; img-src data:; style-src 'unsafe-inline'; form-action 'self'",
    },
  });
});
