// The limits of this machine, which kernels are compared with. A separate process measures them in a quarter of a
// second, while other measurements wait. Background load can only lower the results, so the best results are cached
// in a file beside the program. Only the first few profiled runs measure; later runs use the cache.
import { createHash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { fileURLToPath } from 'node:url';
import { makeTempName } from '../../base/files/temp-name.ts';
import { attempt } from '../../base/attempt.ts';
import { defaultThreads } from '../../base/threads.ts';
import { limits } from '../../base/limits.ts';
import { listRevectorizerFlags } from '../../base/revectorizer.ts';
import { runInProfiler } from './process.ts';
import type { Rates, MachineLimits } from './rates.ts';

/** Measures this machine. @throws ERR_TIMEOUT when it takes far too long. */
export async function measureLimits(threads = defaultThreads()): Promise<MachineLimits> {
  const [measured] = await runInProfiler({ kind: 'limits', threads }, limits.machineLimitsMs);
  return measured!;
}

type CachedLimits = { readonly measured: number; readonly limits: MachineLimits };

const maxMeasurements = 3;

/** Path of the cache file for this processor, its number of cores, and this version of Node.js with its flags. */
function cachePath(threads: number): string {
  const machine = [
    cpus()[0]?.model,
    threads,
    process.version,
    process.arch,
    ...listRevectorizerFlags(true),
  ].join('\n');
  const hash = createHash('sha256').update(machine).digest('hex').slice(0, 16);
  return fileURLToPath(new URL(`./machine.${hash}.json`, import.meta.url));
}

function writeCache(path: string, cached: CachedLimits): void {
  try {
    const tempPath = makeTempName(path);
    writeFileSync(tempPath, JSON.stringify(cached));
    renameSync(tempPath, path);
  } catch {
    // A failed write is harmless: the next run measures again.
  }
}

function maxRates(a: Rates, b: Rates): Rates {
  const names = Object.keys(a) as (keyof Rates)[];
  const rates = names.map((name) => [name, Math.max(a[name] ?? 0, b[name] ?? 0) || undefined]);
  return Object.fromEntries(rates) as Rates;
}

/** The best limits seen so far. Only the first `maxMeasurements` runs measure. @throws ERR_TIMEOUT if that is too slow */
export async function loadMachineLimits(): Promise<MachineLimits> {
  const threads = defaultThreads();
  const path = cachePath(threads);
  const cached = attempt(() => JSON.parse(readFileSync(path, 'utf8')) as CachedLimits);
  if (cached !== undefined && cached.measured >= maxMeasurements) return cached.limits;
  const { one, all } = await measureLimits(threads);
  const merged: MachineLimits = cached
    ? { threads, one: maxRates(cached.limits.one, one), all: maxRates(cached.limits.all, all) }
    : { threads, one, all };
  writeCache(path, { measured: 1 + (cached?.measured ?? 0), limits: merged });
  return merged;
}
