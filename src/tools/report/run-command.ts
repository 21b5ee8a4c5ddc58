// Runs a command line in its own process, as a user would, and timestamps its output lines. It can kill host processes
// during the run.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { makeTempFolder } from '../../base/temp-folders.ts';
import { SystemError } from '../../base/errors.ts';
import type { Line } from './run.ts';

/** The child processes of `pid`; empty if neither /proc nor pgrep is available. */
export function listChildProcesses(pid: number): readonly number[] {
  const path = `/proc/${pid}/task/${pid}/children`;
  const list = existsSync(path)
    ? readFileSync(path, 'utf8')
    : (spawnSync('pgrep', ['-P', String(pid)], { encoding: 'utf8' }).stdout ?? '');
  return list.split(/\s+/).filter(Boolean).map(Number);
}

/**
 * Runs Node.js with the arguments `args`, with the checkpoint in a temporary folder. After each pass listed in
 * `kills`, it kills a host process, taking the hosts in turn. If `kills` is given, lines get `sinceStart`, in seconds.
 * @throws the run's error, or an error if no host process is found
 */
export async function runCommand(
  args: readonly string[],
  kills: readonly number[] | undefined,
  signal: AbortSignal,
): Promise<readonly Line[]> {
  const folder = await makeTempFolder('report');
  const startMs = performance.now();
  const lines: Line[] = [];
  const waiting = [...(kills ?? [])];
  const stdio = ['ignore', 'pipe', 'ignore'] as const;
  const resolvedArgs = args.map((word, i) =>
    args[i - 1] === '--checkpoint' ? join(folder, word) : word,
  );
  const child = spawn(process.execPath, resolvedArgs, { signal, stdio: [...stdio] });
  try {
    const ended = new Promise<number | null>((resolve, reject) => {
      child.on('error', reject).on('close', resolve);
    });
    // An abort rejects this promise before it is awaited; avoid an unhandled rejection.
    ended.catch(() => undefined);
    for await (const text of createInterface({ input: child.stdout })) {
      if (!text.startsWith('{')) continue;
      const line = JSON.parse(text) as Line;
      const sinceStart = (performance.now() - startMs) / 1000;
      lines.push(kills === undefined ? line : { ...line, sinceStart });
      if (line.event !== 'clock' || !(Number(line['iteration']) >= waiting[0]!)) continue;
      const hosts = listChildProcesses(child.pid!);
      const host = hosts[waiting.length % hosts.length];
      if (host === undefined)
        throw new SystemError('ERR_INTERNAL', 'no host process is found here');
      process.kill(host, 'SIGKILL');
      waiting.shift();
    }
    const code = await ended;
    if (code === 0) return lines;
    const message = lines.find(({ event }) => event === 'error')?.['message'];
    const why = typeof message === 'string' ? message : `it ended with exit code ${code}`;
    throw new SystemError('ERR_INTERNAL', why);
  } finally {
    child.kill('SIGKILL');
    await rm(folder, { recursive: true, force: true });
  }
}
