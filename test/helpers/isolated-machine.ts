// A machine for the processes of one test: its network and its disk are its own (namespaces of Linux), so that links can be
// cut and the disk can be full without an effect on anything else. Needs root, `unshare`, `nsenter` and `ip`.
import { spawn, spawnSync } from 'node:child_process';
import { closeSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { withFolder } from './command.ts';

export type IsolatedMachine = {
  /** Its disk, as this process sees it. */
  readonly folder: string;
  /** Prefix of a command that runs there, in the folder of the disk. */
  readonly within: readonly string[];
  /** Interrupts all connections between its processes, until `heal`. */
  cut(): void;
  /** Leaves no byte of the disk free, until `heal`. */
  fill(): void;
  heal(): void;
};

const diskBytes = 64 * 2 ** 20;

const must = (command: string, words: readonly string[]) => {
  const { status, stderr } = spawnSync(command, words, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command} ${words.join(' ')}: ${stderr}`);
};

/** Why there can be no such machine here; undefined when there can. */
export function whyNoIsolatedMachine(): string | undefined {
  if (process.getuid?.() !== 0) return 'only root can make namespaces';
  const { status } = spawnSync('unshare', ['--net', '--mount', 'ip', 'link', 'set', 'lo', 'up']);
  return status === 0 ? undefined : 'unshare and ip make no network here';
}

/** Writes a file until the disk is full. */
function fillWith(path: string): void {
  const file = openSync(path, 'w');
  try {
    for (let size = 2 ** 20; size >= 1;) {
      try {
        if (writeSync(file, new Uint8Array(size)) < size) size >>= 1;
      } catch {
        size >>= 1;
      }
    }
  } finally {
    closeSync(file);
  }
}

/** Runs `body` with a machine that is gone afterwards, or when this process is. @throws where there can be none */
export const withIsolatedMachine = <T>(
  body: (machine: IsolatedMachine) => Promise<T>,
): Promise<T> =>
  withFolder(async (disk) => {
    const made = `mount -t tmpfs -o size=${diskBytes} none "$0" && ip link set lo up && echo ready && exec cat`;
    // It ends when its input does.
    const holder = spawn('unshare', ['--net', '--mount', 'sh', '-c', made, disk], {
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    const ended = new Promise((resolve) => holder.once('close', resolve));
    const begun = new Promise((resolve, reject) => {
      holder.stdout.once('data', resolve);
      holder.once('error', reject);
      holder.once('close', () => reject(new Error('no namespaces can be made here')));
    });
    await begun;
    const enter = ['nsenter', '--target', `${holder.pid}`, '--net', '--mount'];
    const folder = `/proc/${holder.pid}/root${disk}`;
    const ballast = join(folder, 'ballast');
    const link = (state: 'up' | 'down') =>
      must(enter[0]!, [...enter.slice(1), 'ip', 'link', 'set', 'lo', state]);
    try {
      return await body({
        folder,
        within: [...enter, 'sh', '-c', 'cd "$0" && export TMPDIR="$0" && exec "$@"', disk],
        cut: () => link('down'),
        fill: () => fillWith(ballast),
        heal() {
          link('up');
          rmSync(ballast, { force: true });
        },
      });
    } finally {
      holder.stdin.end();
      await ended;
    }
  });
