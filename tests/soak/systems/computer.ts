// A Linux computer on the lab's network, with the user anna, her terminals and sudo. It has this
// machine's /usr, and its own /etc, /opt, /usr/local and /home. Two scripts stand in for systemd:
// they run the command of a unit as its user, but apply none of its other settings.

import assert from "node:assert/strict";
import { stripVTControlCharacters } from "node:util";
import { shellWord } from "../../../shared/base/shell.ts";
import { until } from "../../e2e/until.ts";
import type { LabHost } from "../../lab/lab_host.ts";
import { Box } from "./box.ts";

/** Where each computer has Deno's program. It is not on the PATH. */
export const denoPath = "/usr/local/libexec/deno";
/** A first start or an installation builds the program. */
const buildMsMax = 600_000;

const prelude = `
anna() { setpriv --reuid=1000 --regid=1000 --init-groups env -i -C /home/anna HOME=/home/anna \\
  USER=anna SHELL=/bin/bash TERM=xterm PATH=/usr/local/bin:/usr/bin DENO_NO_UPDATE_CHECK=1 "$@"; }
`;
const systemctl = String.raw`#!/bin/bash
units=/etc/systemd/system as_user="setpriv --reuid=anna --regid=anna --init-groups"
[ "$1" != --user ] || { units=~/.config/systemd/user as_user=; shift; }
for name; do unit=$units/$name; done
case $1 in
  enable) touch $unit.enabled ;;
  show) kill -0 "$(cat $unit.pid)" 2> /dev/null && echo running || echo dead ;;
  restart)
    script=$(sed -n -e 's/^Environment=/export /p' -e 's/^EnvironmentFile=/set -a; . /p' \
      -e "s/^ExecStart=/exec $as_user /p" $unit)
    setsid env -i -C / HOME=/home/anna PATH=/usr/local/bin:/usr/bin \
      bash -c "$script" < /dev/null &>> $unit.log &
    echo $! > $unit.pid ;;
esac`;
const loginctl = '#!/bin/sh\n[ "$*" = enable-linger ] && touch ~/.linger';
const furnish = String.raw`
mkdir -p etc/systemd/system opt local/bin root-home home/anna; chown 1000:1000 home/anna
cp -L "$(command -v node)" local/bin/node; install -D "$DENO" local/libexec/deno
cp -a /etc/{pam.d,security,alternatives,ld.so.cache,nsswitch.conf,login.defs} etc
cp -L /etc/{os-release,machine-id} etc; echo 127.0.0.1 localhost "$(hostname)" > etc/hosts
printf '%s\n' root:x:0:0::$PWD/root-home:/bin/sh anna:x:1000:1000::/home/anna:/bin/sh > etc/passwd
printf '%s\n' root:x:0: anna:x:1000: > etc/group
printf '%s:*:19000::::::\n' root anna > etc/shadow
echo 'anna ALL=(ALL) NOPASSWD: ALL' > etc/sudoers`;

/** A command that anna has typed. */
export interface Terminal {
  /** All that it has printed, without colours. */
  screen(): string;
  /** Waits for text on the screen. @returns the pattern's first group, or else the whole match */
  read(pattern: RegExp): Promise<string>;
  type(keys: string): Promise<void>;
  /** Its exit code. */
  readonly ended: Promise<number>;
}

export interface ComputerOptions {
  /** The size of the disk that has /home. */
  readonly diskBytes: number;
  /** The URL from which `sudo npm` installs. */
  readonly registry: string;
  /** A script that adds to `home/anna` or `local`, while this machine's files are still visible. */
  readonly setup?: string;
}

/** See above. */
export class Computer implements AsyncDisposable {
  readonly box: Box;

  private constructor(box: Box) {
    this.box = box;
    box.prelude += prelude;
  }

  static async open(
    { wrapper }: LabHost,
    { diskBytes, registry, setup = "" }: ComputerOptions,
  ): Promise<Computer> {
    const computer = new Computer(await Box.open({ hasPackage: false, wrapper }));
    try {
      await computer.box.run(`mkdir home; mount -t tmpfs -o size=${diskBytes},mode=755 disk home
        ${furnish}
        echo ${shellWord(systemctl)} > local/bin/systemctl
        echo ${shellWord(loginctl)} > local/bin/loginctl; chmod +x local/bin/*ctl
        printf '%s\\n' prefix=/usr/local registry=${registry} audit=false update-notifier=false \\
          > root-home/.npmrc
        (:; ${setup})
        mount --bind local /usr/local; for top in opt home etc; do mount --bind $top /$top; done`);
    } catch (error) {
      await computer[Symbol.asyncDispose]();
      throw error;
    }
    return computer;
  }

  /** Types a line of shell into a new terminal. */
  async start(line: string): Promise<Terminal> {
    const keyboard = `keyboard-${crypto.randomUUID()}`;
    await this.box.run(`mkfifo ${keyboard}`);
    const { log, ended } = this.box.start(
      'bash -c "$SCRIPT"',
      `anna script --quiet --return --flush --command ${shellWord(line)} /dev/null <> ${keyboard}`,
    );
    const screen = () => stripVTControlCharacters(log()).replaceAll("\r", "");
    const find = (pattern: RegExp) => pattern.exec(screen())?.slice(0, 2).at(-1);
    return {
      screen,
      ended,
      read: (pattern) =>
        until(`${pattern}`, () => find(pattern), { withinMs: buildMsMax, detail: screen }),
      type: async (keys) => void await this.box.run(`printf %s ${shellWord(keys)} 1<> ${keyboard}`),
    };
  }

  /** Types a line that must succeed. @returns what it printed */
  async run(line: string): Promise<string> {
    const terminal = await this.start(line);
    assert.equal(await terminal.ended, 0, `${line}\n${terminal.screen()}`);
    return terminal.screen();
  }

  /** Stops its services, as a shutdown does. */
  async powerOff(): Promise<void> {
    await this.box.run(`shopt -s nullglob
      for file in /{etc/systemd/system,home/anna/.config/systemd/user}/*.pid; do
        pid=$(cat $file); kill $pid; tail --pid=$pid -f /dev/null; rm $file
      done`);
  }

  /** Starts the services that need no login. */
  async boot(): Promise<void> {
    await this.box.run(`shopt -s nullglob
      for file in /etc/systemd/system/*.enabled; do
        /usr/local/bin/systemctl restart "$(basename $file .enabled)"
      done
      [ ! -e /home/anna/.linger ] || for file in /home/anna/.config/systemd/user/*.enabled; do
        anna systemctl --user restart "$(basename $file .enabled)"
      done`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.box[Symbol.asyncDispose]();
  }
}
