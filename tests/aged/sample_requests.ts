// Sends the requests of route_samples.ts.

import { consentIn, stamped } from "../http/html_forms.ts";
import { type Ask, asking } from "../http/team.ts";
import { signS3 } from "../pool/stories/visitor.ts";
import type { Sample } from "./route_samples.ts";

/** Sends a sample, and saves the fields of its response in `variables`. */
export async function sendSample(
  ask: Ask,
  [request, body, saves = {}]: Sample,
  { endpoint, variables }: { endpoint: string; variables: Record<string, string> },
) {
  const fill = (text: string) => text.replace(/\$(\w+)/g, (_, name) => variables[name] ?? "none");
  const [method = "", target = ""] = fill(request).split(" ");
  const value = body &&
    JSON.parse(fill(JSON.stringify(body).replace(/"(\$(start|tomorrow))"/g, "$1")));
  // A warning renders the form's page, and this one does not grow with the pool.
  const formOf = (_consent?: string) => stamped({ _page: "/ui/devices", ...value, _consent });
  const sent = {
    headers: {
      depth: method === "PROPFIND" ? "1" : "infinity",
      destination: endpoint + fill("/dav/$dir/moved/"),
    },
    ...value && { body: /^\/(api|dav|s)\//.test(target) ? value : new URLSearchParams(value) },
    ...target.startsWith("/ui/forms/") && { body: formOf() },
  };
  let answer = await ask(`${method} ${target}`, sent);
  const _consent = consentIn(answer.text);
  if (_consent) {
    answer = await ask(`${method} ${target}`, { body: formOf(_consent) });
  }
  const { status, text, json } = answer;
  for (const [name, path] of Object.entries(saves)) {
    variables[name] = path.split(".").reduce((part, field) => part?.[field], json) ??
      (name === "url" ? "/none" : "none");
  }
  variables["grant"] = variables["url"]?.split("/")[2] ?? "";
  return { method, target, status, text };
}

/** Sends requests that are signed for S3. */
export function signing(endpoint: string, key: { id: string; secret: string }): Ask {
  return (request) => {
    const [method = "", path] = request.split(" ");
    const headers = { "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
    const signature = signS3(new URL(endpoint + path), { method, headers, key });
    return asking(endpoint)(request, { headers: { ...headers, ...signature } });
  };
}
