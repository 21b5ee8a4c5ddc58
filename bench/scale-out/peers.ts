// The peers of the scale-out jobs, on pinned cores. Their times include startup and reading the files.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { work } from '../peers/data.ts';
import { isInstalled } from '../peers/programs.ts';
import { python, pythonHint } from '../peers/python.ts';
import { awaitAll, findFreePort, parseDone, runPinned, warmFiles } from './hosts.ts';
import type { Run, Setups } from './setups.ts';

const sources = fileURLToPath(new URL('../../bench/scale-out/', import.meta.url));

function splitInHalves(path: string): readonly string[] {
  const halves = [0, 1].map((half) => path.replace(/\.csv$/, `.${half}.csv`));
  if (halves.every((half) => existsSync(half))) return halves;
  const bytes = readFileSync(path);
  const [header, middle] = [bytes.indexOf('\n') + 1, bytes.indexOf('\n', bytes.length >> 1) + 1];
  writeFileSync(halves[0]!, bytes.subarray(0, middle));
  writeFileSync(`${path}.part`, Buffer.concat([bytes.subarray(0, header), bytes.subarray(middle)]));
  renameSync(`${path}.part`, halves[1]!);
  return halves;
}

async function runWorkers(commands: readonly (readonly string[])[]): Promise<Run> {
  const env = { OMP_NUM_THREADS: '1', POLARS_MAX_THREADS: '1', OPENBLAS_NUM_THREADS: '1' };
  await warmFiles(commands.flat());
  const startMs = performance.now();
  const [output] = await awaitAll(commands.map((command, core) => runPinned(core, command, env)));
  const seconds = (performance.now() - startMs) / 1000;
  return { seconds, loss: parseDone<{ loss: number }>(output!).loss };
}

/** Each worker reads a file of its own rows; splitting the data is not timed. */
export function prepareLightGbm(path: string, trees: number): Setups {
  if (!isInstalled('LightGBM', [python, '-c', 'import polars, lightgbm'], pythonHint)) return {};
  const files = splitInHalves(path);
  return {
    async LightGBM() {
      const ports = (await Promise.all(files.map(findFreePort))).join();
      const script = [python, `${sources}boosting.py`];
      return runWorkers(files.map((file, rank) => [...script, file, `${trees}`, `${rank}`, ports]));
    },
  };
}

/** One epoch of fm.c, with WebAssembly's vector width. */
export function prepareCLoop(train: string, test: string): Setups {
  const program = join(work, 'fm');
  const flags = ['-O3', '-ffast-math', ...(process.arch === 'x64' ? ['-msse4.2'] : [])];
  const compile = ['cc', ...flags, '-o', program, `${sources}fm.c`, '-lm'];
  if (!isInstalled('the C loop', compile, 'it needs a C compiler')) return {};
  return { 'C loop': () => runWorkers([[program, train, test, '1']]) };
}
