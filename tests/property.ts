// fast-check with the tests' seed. By default, it takes its seed from the clock.

import fc from "fast-check";
import { testSeed } from "./seed.ts";

fc.configureGlobal({ seed: testSeed() });

export { fc };
