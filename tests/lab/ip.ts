// The program `ip`, with which the lab makes its networks.

/** Runs `ip`. @throws with its errors when it fails */
export async function ip(args: readonly string[]): Promise<void> {
  const { code, stderr } = await new Deno.Command("ip", { args: [...args], stdin: "null" })
    .output();
  if (code === 0) return;
  throw new Error(`Cannot ip ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
}
