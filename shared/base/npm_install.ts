// The commands that install Skyring with npm.
//
// In npm's registry, "skyring" is an unrelated program. `npm update --global` replaces every global
// package with the registry's package of that name, unless it is a link. So Skyring is installed in
// a folder of its own, and linked into the global folder. The link replaces an earlier installation
// at the same path, which keeps that installation's services working.

/** Who installs: a user without root or an administrator, on Linux and macOS or on Windows. */
export type InstallScope = "user" | "system" | "windows user" | "windows system";

/** Returns two commands to run in order. `source` is npm's arguments for the package, quoted. */
export function npmInstallCommands(
  source: string,
  scope: InstallScope,
): { readonly install: string; readonly link: string } {
  const { prefix, installed } = foldersOf(scope);
  // npm's own global folder usually belongs to root.
  const linkPrefix = scope === "user" ? " --prefix ~/.local" : "";
  return {
    install: `npm install --global --prefix ${prefix} ${source}`,
    link: `npm install --global${linkPrefix} --ignore-scripts ${installed}`,
  };
}

function foldersOf(scope: InstallScope): { readonly prefix: string; readonly installed: string } {
  if (scope === "user" || scope === "system") {
    const prefix = scope === "user" ? "~/.local/opt/skyring" : "/opt/skyring";
    return { prefix, installed: `${prefix}/lib/node_modules/skyring` };
  }
  const programs = scope === "windows user" ? "%LOCALAPPDATA%\\Programs" : "%ProgramFiles%";
  return {
    prefix: `"${programs}\\skyring"`,
    installed: `"${programs}\\skyring\\node_modules\\skyring"`,
  };
}
