// The page of a tab that seeds. The server sends the fixed parts, and the tab's script fills in the
// rest. Without script, the page says what it needs.

import { keySample } from "../../../charts/key.ts";
import { Checkbox } from "../../base/fields.tsx";
import { Frame, type FrameView } from "../../base/frame.tsx";
import { Details, Picture } from "../../base/picture.tsx";

export interface TabView {
  /** The address of the page's script. */
  readonly script: string;
  /** The first names of the list of files, as suggestions. */
  readonly names: readonly string[];
}

/** The whole page. */
export function TabPage({ view, frame }: { readonly view: TabView; readonly frame: FrameView }) {
  return (
    <Frame view={frame} title="Seed from this tab" page="tab" scripts={[view.script]}>
      <main id="main" class="main on-page" data-tab>
        <noscript>
          <div class="notice is-wanted">
            <p>
              <b>This page needs JavaScript.</b> A script stores and sends the blocks.
            </p>
          </div>
        </noscript>
        <div id="tab-trouble" role="alert"></div>
        <div id="tab-notices"></div>
        <div class="head">
          <div>
            <p class="crumbs" id="tab-since" hidden></p>
            <h1 id="tab-title">This tab can seed.</h1>
            <p id="tab-lead">
              A seeding tab downloads blocks from the pool, stores them here and uploads them to
              nodes that need them, as long as any page of the dashboard is open.
            </p>
          </div>
          <div class="acts">
            <button class="btn btn-main" type="button" id="tab-start" disabled>
              Seed from this tab
            </button>
            <button class="btn" type="button" id="tab-pause" hidden>Pause</button>
            <button class="btn btn-risk" type="button" id="tab-forget-ask" data-sheet="tab-forget">
              Delete browser data…
            </button>
          </div>
        </div>
        <div class="cols cols-21">
          <section>
            <h2 class="rule">
              Upload and download <small>last minute</small>
            </h2>
            <div id="tab-spark"></div>
            <dl class="trio" id="tab-rates"></dl>
            <div class="block">
              <h2 class="rule">What it stores</h2>
              <div class="holders holders-l holders-tab" id="tab-files"></div>
              <ul class="legend">
                <li>
                  <Picture svg={keySample("tab")} />in this tab
                </li>
                <li>
                  <Picture svg={keySample("wanted")} />downloading
                </li>
                <li>
                  <Picture svg={keySample("off")} />not here
                </li>
              </ul>
            </div>
          </section>
          <Side names={view.names} />
        </div>
        <Add />
        <ForgetSheet />
      </main>
    </Frame>
  );
}

function Side({ names }: { readonly names: readonly string[] }) {
  return (
    <div class="facts">
      <form class="fact" id="tab-quota-form">
        <h2>
          <label for="tab-quota">Storage limit</label>
          <span id="tab-space"></span>
        </h2>
        <div id="tab-bar"></div>
        <input
          id="tab-quota"
          type="range"
          min="0"
          max="12"
          value="6"
          aria-describedby="tab-quota-note"
        />
        <p id="tab-quota-note"></p>
      </form>
      <form class="fact" id="tab-keep">
        <h2>What it seeds</h2>
        <Checkbox id="tab-help" checked>
          <span>Help the pool: blocks with the fewest copies first</span>
        </Checkbox>
        <p>
          <label for="tab-name">Seed a whole file</label>
        </p>
        <div class="field-line">
          <input class="input" id="tab-name" list="tab-names" autocomplete="off" maxlength={1024} />
          <button class="btn" type="submit">Seed</button>
        </div>
        <datalist id="tab-names">{names.map((name) => <option value={name}></option>)}</datalist>
      </form>
      <Details summary="Diagnostics">
        <dl class="kv" id="tab-browser"></dl>
        <form class="fact block-s" id="tab-find">
          <h2>
            <label for="tab-key">Find who owns a file or block</label>
          </h2>
          <div class="field-line">
            <input
              class="input"
              id="tab-key"
              maxlength={1024}
              placeholder="A file's name"
              autocomplete="off"
            />
            <button class="btn" type="submit" id="tab-look-up" disabled>Look up</button>
          </div>
          <p>While it seeds, this tab can look up owners by querying nodes along the ring.</p>
          <dl class="kv" id="tab-found" aria-live="polite"></dl>
        </form>
      </Details>
    </div>
  );
}

function ForgetSheet() {
  return (
    <dialog class="sheet" id="tab-forget" aria-labelledby="tab-forget-title">
      <div class="sheet-head">
        <h2 class="sheet-title" id="tab-forget-title">
          Delete the seeding data in this browser?
        </h2>
        <p id="tab-forget-words">
          This deletes this tab's blocks, identity and settings.
        </p>
        <p aria-live="polite">
          <b id="tab-forget-safety"></b>
        </p>
      </div>
      <div class="sheet-foot">
        <button class="btn" type="button" data-close autofocus>Cancel</button>
        <button class="btn btn-risk" type="button" id="tab-forget-now" data-close>
          Delete browser data
        </button>
      </div>
    </dialog>
  );
}

function Add() {
  return (
    <section class="block">
      <div class="drop" id="tab-drop">
        <span>
          <b>Upload through this tab</b>
          <br />
          Drop a file here. The tab seeds it at once, and the nodes copy it. After that, you can
          close the tab.
        </span>
        <button class="btn" type="button" id="tab-choose">Choose a file</button>
      </div>
      <div class="ups" id="tab-added"></div>
    </section>
  );
}
