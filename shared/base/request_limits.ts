// Limits of what the parsers of requests accept, beside the bytes of a body. Without them, a small
// request could cost minutes or gigabytes. docs/limits.md lists them for users.

/** No body of the API is nested deeper than three levels. */
export const jsonDepthMax = 32;
/** A JSON body may have a value for so many bytes of its limit. A set's member has two in 17. */
export const jsonBytesPerValue = 8;
/** Small bodies may be as dense as JSON can be. */
export const jsonValuesMin = 32_768;

/** The list of parts of the largest S3 upload has 10,000 elements with a few children each. */
export const xmlElementsMax = 100_000;
export const xmlDepthMax = 100;
/** Attributes of an element, and namespaces that hold for it. */
export const xmlAttributesMax = 100;

/** Headers after the last chunk of an S3 body. Clients send a checksum and a signature. */
export const trailersMax = 16;
/** Lists in the If header of WebDAV. Each may cost a read of a record. */
export const conditionListsMax = 256;
/** Parts of a form that wait for their reader. Then the parser waits, too. */
export const formPartsWaitingMax = 64;

/**
 * A CAR may name the same folder many times, so 40 folders can make 2^40 files. It may list this
 * many entries, and `carRepeatsMax` more for each entry that it really has.
 */
export const carEntriesFree = 100_000;
export const carRepeatsMax = 16;
/** Different folders in a CAR. The node keeps a few numbers for each. */
export const carFoldersMax = 1_000_000;
/** Four times the longest name: a longer path cannot be of use. */
export const carPathCharactersMax = 4_096;
/** Blocks of one file, with repeated ones counted each time: 64 TiB in blocks of 1 MiB. */
export const filePiecesMax = 2 ** 26;
