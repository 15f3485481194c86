// A whole camera roll, which fills several pages of the grid.

import { testCameraRoll } from "../browser/camera_roll.ts";

testCameraRoll({ count: 500, fileBytes: 100e3 });
