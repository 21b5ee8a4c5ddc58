// Runs a command, and reads its times.
import { spawnSync } from 'node:child_process';

export type Timed = { readonly wall: number; readonly output: string; readonly failed: boolean };

export function run(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Timed {
  const start = performance.now();
  const options = {
    encoding: 'utf8' as const,
    env: { ...process.env, ...env },
    maxBuffer: 1 << 26,
  };
  const done = spawnSync(command, args, options);
  const wall = (performance.now() - start) / 1000;
  return { wall, output: `${done.stdout}${done.stderr}`, failed: done.status !== 0 };
}

/** Processor seconds of a shell's children, if `output` ends with that of `times`: `0m0.080s 0m0.020s`. */
export function parseChildSeconds(output: string): number {
  const children = output.trimEnd().split('\n').pop()!;
  const times = [...children.matchAll(/(\d+)m([\d.]+)s/g)];
  return times.reduce((sum, [, m, s]) => sum + Number(m) * 60 + Number(s), 0);
}
