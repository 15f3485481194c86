// Parses URLs for shared/, whose type check knows no platform APIs. Every runtime has this one.

type UrlParts = Readonly<Record<"origin" | "protocol" | "host" | "hostname" | "port", string>>;

declare const URL: new (url: string) => UrlParts;

/** Returns the normalized parts of an absolute URL. @throws {TypeError} if it is invalid */
export function parseUrl(url: string): UrlParts {
  return new URL(url);
}
