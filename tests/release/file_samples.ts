// Samples of the records of files, for format_samples.ts. Together they have every stored field.

/** A leaf. */
export const leaf = "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy";
/** The root of a file with several leaves. */
export const root = "bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi";
const emptyLeaf = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
/** A time in ms. */
export const at = 1_790_000_000_000;

const content = { cid: root, size: 3_000_000, blocks: 12, chunkBytes: 262_144, replicas: 3 };
const plain = { ...content, writer: "attic" };
const labels = {
  mtime: at - 5_000,
  mode: 0o100640,
  etag: "9b2cf535f27731c974343645a3985328-2",
  headers: { "content-type": "image/png", "x-amz-meta-colour": "blue" },
};
const labelled = { ...plain, ...labels, sha256: "ab".repeat(32) };
const coded = { ...plain, need: 4, choice: { despite: at - 9, need: 5 }, by: "anna" };
const lock = { retention: { mode: "COMPLIANCE", until: at + 86_400_000 }, legalHold: true };
const locked = { ...labelled, ...lock, versionId: "v3", writtenAt: at };

const replaced = { ...content, cid: leaf, writtenAt: at - 2_000, replacedAt: at - 1_000 };
const earlier = [replaced, { ...replaced, cid: emptyLeaf, mtime: -1_000, mode: 0o100755 }];
const deleted = { ...replaced, ...labels, need: 2, by: "anna", deletedBy: "ben" };

const marker = { kind: "marker", versionId: "v2", writtenAt: at - 1, by: "ben" };
const versions = [
  marker,
  { ...coded, kind: "file", versionId: "v1", writtenAt: at - 2, legalHold: false },
  { ...plain, kind: "file", writtenAt: at - 3, retention: { mode: "GOVERNANCE", until: at } },
  { kind: "marker", writtenAt: at - 4 },
];
const page = {
  kind: "page",
  cid: root,
  size: 900,
  replicas: 3,
  list: { cid: leaf, size: 700 },
  empty: [emptyLeaf],
  count: 64,
  bytes: 5_000_000,
  lockedUntil: at + 1,
  holds: 2,
  hasNull: true,
};
const codedPage = { ...page, coded: [{ cid: root, size: 800, replicas: 2, need: 4 }] };

const entry = (given: object) => ({ objectVersions: [], expiring: [], ...given });

/** File records, by the fields of FileEntry. */
export const fileEntries = {
  "plain": entry({ current: plain }),
  "with labels": entry({ current: labelled }),
  "with earlier versions": entry({ current: plain, expiring: earlier }),
  "in the trash": entry({ gone: plain, expiring: earlier }),
  "deleted by a user": entry({ gone: coded, expiring: [deleted] }),
  "trash alone": entry({ expiring: earlier }),
  "given up": entry({}),
  "in a code": entry({ current: coded }),
  "locked": entry({ current: locked }),
  "renamed": entry({ current: { ...plain, isRenamed: true } }),
  "renamed by someone else": entry({ current: { ...plain, by: "ben", author: "anna" } }),
  "with a timeline": entry({
    current: plain,
    timeline: [
      { from: 4_000, content: "bcdefghijklm", by: "anna", other: "old/name", isRoutine: true },
      { from: 3_000, content: "" },
      { from: 2_000, content: "?" },
      { from: 1_000, content: "nopqrstuvwxy", mtime: -5, mode: 0o100644, other: "a", isCopy: true },
    ],
  }),
  "with a key and a moved trash": entry({
    current: plain,
    timeline: [
      { from: 4_000, content: "bcdefghijklm", by: "anna", keyId: "SKYABCDEFGHIJKLMN" },
      { from: 3_000, content: "", keptAt: "new/name" },
    ],
  }),
  "with an ID and fates": entry({
    current: { ...plain, fileId: "0123456789abcdef01234567" },
    expiring: [
      { ...replaced, fate: "replaced", linkedUntil: at },
      { ...replaced, cid: emptyLeaf, fate: "moved", headers: { "skyring-trace": "2000" } },
    ],
    timeline: [{ from: 1_000, content: "nopqrstuvwxy", fileId: "76543210fedcba9876543210" }],
  }),
  "with a displaced file and an audience": entry({
    current: plain,
    expiring: [
      {
        ...replaced,
        headers: {},
        audience: { holders: ["AbCdEfGhIjKl", "MnOpQrStUvWx"], movedAt: at },
      },
      { ...replaced, cid: emptyLeaf, headers: {}, displacedId: "0123456789abcdef01234567" },
    ],
    timeline: [{ from: 1_000, content: "", mayBeSave: true }],
  }),
  "moved with its folder": entry({ current: { ...plain, storedAt: at } }),
  "with a long timeline": entry({
    current: plain,
    timeline: Array.from({ length: 50 }, (_, index) => ({ from: 50 - index, content: "" })),
  }),
  "with object versions": entry({ current: locked, objectVersions: versions, expiring: earlier }),
  "below a delete marker": entry({ gone: plain, objectVersions: versions }),
  "with pages": entry({ current: locked, objectVersions: [marker, page, codedPage] }),
};

/** The content of a page of versions. */
export const versionLists = { "files and markers": versions };
