// The encodings in which the dashboard reads a text that is not flawless Unicode.

/** Maps each encoding's name in jschardet and iconv-lite to the languages that use it. */
export const textEncodings: Readonly<Record<string, string>> = {
  "Windows-1252": "Western European",
  "UTF-8": "Unicode",
  "Windows-1250": "Central European",
  "ISO-8859-2": "Central European, Unix",
  "Windows-1251": "Cyrillic",
  "KOI8-R": "Cyrillic, Unix",
  "IBM866": "Cyrillic, DOS",
  "Windows-1253": "Greek",
  "Windows-1254": "Turkish",
  "Windows-1255": "Hebrew",
  "Windows-1256": "Arabic",
  "Windows-1257": "Baltic",
  "CP874": "Thai",
  "GB18030": "Simplified Chinese",
  "Big5": "Traditional Chinese",
  "CP932": "Japanese, Shift JIS",
  "EUC-JP": "Japanese, Unix",
  "CP949": "Korean",
  "UTF-16-LE": "Unicode, little-endian",
  "UTF-16-BE": "Unicode, big-endian",
};

/** An encoding's name for people, such as "Windows-1251 (Cyrillic)". */
export function encodingLabel(encoding: string): string {
  const languages = textEncodings[encoding];
  return languages === undefined ? encoding : `${encoding} (${languages})`;
}
