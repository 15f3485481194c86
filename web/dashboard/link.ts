// The script of the pages that the visitor of a link or an invitation gets.

import { startHttpsSwitch } from "./https_switch.ts";
import { startLocalTimes } from "./page/times.ts";
import { startPhotoGrid } from "./photos/grid.ts";
import { startViewer } from "./photos/viewer.ts";
import { startCopyButtons } from "./page/copy_buttons.ts";

startLocalTimes();
startCopyButtons();
startHttpsSwitch("link");
if (document.getElementById("photos") !== null) {
  startPhotoGrid();
  startViewer();
}
