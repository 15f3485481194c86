// The script of every page of the dashboard. It runs once, because navigation keeps the document.
// Without it, pages can be read and forms work.

import { startControls } from "./controls.ts";
import { startDrafts } from "./drafts/drafts.ts";
import { startRowMenus } from "./files/row_menu.ts";
import { startSelection } from "./files/selection.ts";
import { startFind } from "./find.ts";
import { startHealButtons } from "./heal.ts";
import { startHttpsSwitch } from "./https_switch.ts";
import { startLiveParts } from "./live.ts";
import { startNavigation } from "./navigation/navigation.ts";
import { startOfflineFiles } from "./offline_loader.ts";
import { startFailures } from "./page/failures.ts";
import { startLocalTimes } from "./page/times.ts";
import { startPhotoGrid } from "./photos/grid.ts";
import { keptFrame, startKeptFrames } from "./photos/kept_frames.ts";
import { startViewer } from "./photos/viewer.ts";
import { startPoolState } from "./pool_state.ts";
import { startSeeding } from "./seeding.ts";
import { startSliders } from "./slider.ts";
import { startUploads } from "./uploads/choosing.ts";

startHttpsSwitch("dashboard");
startFailures();
startLiveParts();
startPoolState();
startControls();
startHealButtons();
startFind();
startSliders();
startLocalTimes();
startDrafts();
startSelection();
startRowMenus();
startUploads();
startKeptFrames();
startPhotoGrid(keptFrame);
startViewer();
startSeeding();
startOfflineFiles();
startNavigation();
