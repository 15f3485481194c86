// The small version of tests/soak/camera_roll_test.ts.

import { testCameraRoll } from "./camera_roll.ts";

testCameraRoll({ count: 20, fileBytes: 250e3 });
