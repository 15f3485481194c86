import assert from "node:assert/strict";
import { describeRecreation } from "../../../web/pages/pool/orders/order_plan.tsx";

Deno.test("describeRecreation() gives a range while surplus copies may still be trimmed", () => {
  const words = (below: number) => describeRecreation({ held: 8, heldBytes: 1_490_000, below });
  assert.equal(words(8), "8 copies, 1.49 MB");
  assert.equal(
    words(2),
    "2 to 8 copies, at most 1.49 MB; 6 blocks have enough copies elsewhere for now",
  );
  assert.equal(
    words(0),
    "0 to 8 copies, at most 1.49 MB; 8 blocks have enough copies elsewhere for now",
  );
});
