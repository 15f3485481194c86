// What the last form has done with files. It takes the focus, so that "Undo" is one Tab away.

import { resultOf } from "../base/form_spec.ts";
import type { FrameView } from "../base/frame.tsx";
import { ActionButton, FormNotice } from "../base/form.tsx";
import { Notice } from "../base/picture.tsx";
import { StillAttached } from "./attachments.tsx";
import { deleteFileForm } from "./file_forms.ts";
import { filesHref } from "./file_list.tsx";
import {
  copyForm,
  deleteForm,
  detachForm,
  moveForm,
  renameForm,
  shareForm,
  undoForm,
} from "./list_forms.ts";
import {
  emptyTrashForm,
  purgePickedForm,
  restoreAllForm,
  restoreAsForm,
  restorePickedForm,
} from "./past_forms.ts";
import { PausedLink, ShareAddress } from "./share_box.tsx";

const specs = [
  moveForm,
  copyForm,
  renameForm,
  deleteForm,
  deleteFileForm,
  detachForm,
  shareForm,
  undoForm,
  restoreAllForm,
  restoreAsForm,
  emptyTrashForm,
  restorePickedForm,
  purgePickedForm,
];

/** The notice of any form, and the result of one that has changed files. */
export function LastAction({ frame }: { readonly frame: FrameView }) {
  const [result] = specs.flatMap((spec) => resultOf(frame, spec) ?? []);
  if (result === undefined) return <FormNotice frame={frame} />;
  const { told, isIncomplete, undo, row, target, left, links, share } = result;
  return (
    <>
      <FormNotice frame={frame} />
      {/* The arrow keys continue at `row` (selection.ts). */}
      <div class="form-result" tabindex={-1} autofocus data-row={row}>
        {told !== undefined && (
          <Notice {...isIncomplete ? { sign: "looking", tone: "wanted" } : { sign: "seeding" }}>
            <p role="status">{told}</p>
            {(undo !== undefined || target !== undefined) && (
              <div class="acts">
                {undo && <ActionButton spec={undoForm} given={undo}>Undo</ActionButton>}
                {target !== undefined && (
                  <a class="btn" href={filesHref({ prefix: target })}>Open the folder</a>
                )}
              </div>
            )}
          </Notice>
        )}
        {left !== undefined && <StillAttached {...left} />}
        {links?.map((link) => <PausedLink {...link} />)}
        {share !== undefined && (
          <section class="share is-held" aria-label="Share">
            <h2>{share.title}</h2>
            <ShareAddress share={share} />
          </section>
        )}
      </div>
    </>
  );
}
