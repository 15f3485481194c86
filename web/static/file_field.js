// Copies a small chosen file into the hidden field that follows its input, as base64. The node
// decodes it exactly as it decodes a file on disk, and the form stays URL-encoded.

document.addEventListener("change", async ({ target: input }) => {
  if (!(input instanceof HTMLInputElement) || !input.matches("[data-file-field]")) return;
  const [file, field] = [input.files?.[0], input.nextElementSibling];
  if (!(field instanceof HTMLInputElement)) return;
  field.value = "";
  if (file && file.size > 16_384) {
    return input.setCustomValidity("This file is too large for a key.");
  }
  input.setCustomValidity("The file has not been read yet.");
  if (file) field.value = btoa(String.fromCharCode(...new Uint8Array(await file.arrayBuffer())));
  input.setCustomValidity("");
});
