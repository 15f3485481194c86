// The name and icon that a phone uses for "Add to Home Screen".
// Source: W3C, Web Application Manifest

import homeIcon from "../../../web/static/home_icon.png.base64" with { type: "text" };

const iconBase64 = homeIcon.replace(/\s/g, "");

/** icon.svg as a PNG, which iOS requires, with the margin that Android crops. */
export const homeIconPng: Uint8Array = Uint8Array.fromBase64(iconBase64);

/** The manifest. It contains its icon, because Android may fetch icons without the login. */
export const webManifest: string = JSON.stringify({
  name: "Skyring",
  id: "/",
  scope: "/",
  start_url: "/",
  // The dashboard relies on the browser's Back button, which "standalone" would hide.
  display: "minimal-ui",
  background_color: "#edeff3",
  icons: [{
    src: `data:image/png;base64,${iconBase64}`,
    type: "image/png",
    sizes: "512x512",
    purpose: "any maskable",
  }],
});
