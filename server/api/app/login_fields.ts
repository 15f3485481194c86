// Reads a login, which browsers send as a form and programs also as JSON.

import { parseBody, readSmall } from "../http/requests.ts";

const loginBytesMax = 4_096;

/** The fields; "" for a missing one. @throws {SkyringError} bad_request, too_large */
export async function readLogin(
  request: Request,
): Promise<Record<"token" | "name" | "password" | "challenge" | "code" | "next" | "once", string>> {
  const body = new TextDecoder().decode(await readSmall(request, loginBytesMax));
  const isJson = (request.headers.get("content-type") ?? "").startsWith("application/json");
  const fields: unknown = isJson ? parseBody(body) : Object.fromEntries(new URLSearchParams(body));
  const text = (name: string): string => {
    const value: unknown = Reflect.get(Object(fields), name);
    return typeof value === "string" ? value : "";
  };
  return {
    // A token is pasted, often with a space or a line break.
    token: text("token").trim(),
    name: text("name"),
    password: text("password"),
    challenge: text("challenge"),
    code: text("code"),
    once: text("_once"),
    next: text("next"),
  };
}
