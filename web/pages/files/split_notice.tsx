// Explains why a folder lacks some of its files while a rename is unfinished.

import { TextNotice } from "../base/picture.tsx";

/** An unfinished rename, as far as the viewer may know it. */
export interface SplitView {
  /** The folder's other name. */
  readonly other: string | undefined;
  /** The ID of the job, if the viewer can undo it. */
  readonly job: string | undefined;
}

/** The notice above a folder's files. */
export function SplitNotice({ other, job }: SplitView) {
  const place = other === undefined
    ? "its other name"
    : <a href={`/ui/files?${new URLSearchParams({ prefix: other })}`}>{other}</a>;
  return (
    <TextNotice sign="suspect" tone="wanted">
      <b>The rename of this folder is unfinished.</b> Some of its files are under{" "}
      {place}, and links to the folder show the files of both names. If the rename was cancelled,
      repeat it to finish it.
      {job !== undefined && (
        <>
          {" "}
          <a href={`/ui/job?id=${job}`}>Finish or undo the rename</a>
        </>
      )}
    </TextNotice>
  );
}
