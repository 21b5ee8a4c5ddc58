// perpetuum profile kernels: times the kernels of the package one by one.
// perpetuum profile kernel FILE: profiles a user's kernel once, on every save, or against another version.
import { existsSync, statSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
import { maxBy } from '../../../base/lists.ts';
import { SystemError, toFault } from '../../../base/errors.ts';
import {
  chooseKernels,
  furthestText,
  kernelLine,
  kernelList,
  kernelsHead,
  kernelText,
  timeKernels,
} from '../../../tools/profiler/kernels.ts';
import type { KernelTimes } from '../../../tools/profiler/measure-kernels.ts';
import {
  profileFile,
  type FirstVersion,
  type FileProfile,
} from '../../../tools/profiler/custom/profile-file.ts';
import type { KernelsRequest, UserKernelRequest } from '../arguments/profile.ts';
import { createScreen, type Environment } from '../environment.ts';
import { formatFailure } from '../render.ts';
import { formatJsonLine } from '../json-line.ts';

/** Polling interval for file changes. Editors replace files on save, which fs.watch reports inconsistently. */
const pollMs = 200;

const modifiedMs = (paths: readonly string[]) =>
  maxBy(paths, (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0);

async function waitForSave(paths: readonly string[], before: number): Promise<void> {
  while (modifiedMs(paths) <= before) await wait(pollMs);
}

/** Formats each kernel's speed-up over the previous version and over the first version. */
function formatSpeedups(
  now: FileProfile,
  last: FileProfile,
  first: ReadonlyMap<string, number>,
): string {
  const lines = [...now.ns].flatMap(([name, ns]) => {
    const [before, start] = [last.ns.get(name), first.get(name)];
    if (before === undefined || start === undefined) return [];
    const [since, all] = [before / ns, start / ns].map((factor) => factor.toFixed(2));
    return [`${name}: ${since} × as fast as before, ${all} × as fast as the first version\n`];
  });
  return `\n${lines.join('')}`;
}

/** Compares with another version; returns the exit code. */
async function compareKernel(
  request: UserKernelRequest & { readonly against: string },
  { out, err }: Environment['streams'],
): Promise<number> {
  const { against, failAbove, json } = request;
  const { compareFiles } = await import('../../../tools/profiler/custom/against.ts');
  const { toComparisonEvents, formatComparison, formatRegressions } =
    await import('../../../tools/profiler/custom/against-text.ts');
  const compared = await compareFiles(request, against);
  if (json)
    for (const event of toComparisonEvents(compared, against)) out.write(formatJsonLine(event));
  else out.write(formatComparison(compared, against));
  const regressions = failAbove === undefined ? undefined : formatRegressions(compared, failAbove);
  if (regressions === undefined) return 0;
  err.write(regressions);
  return 1;
}

/** Returns the exit code. @throws ERR_CONFIG */
export async function profileKernel(
  request: UserKernelRequest,
  environment: Environment,
): Promise<number> {
  const { file, against } = request;
  if (!existsSync(file)) {
    throw new SystemError('ERR_CONFIG', `${file} does not exist\npass the source file of a kernel`);
  }
  if (against !== undefined) return compareKernel({ ...request, against }, environment.streams);
  await profileVersions(request, environment);
  return 0;
}

/** Profiles a file. With `watch`, profiles it again after each save. */
async function profileVersions(
  request: UserKernelRequest,
  environment: Environment,
): Promise<void> {
  const { file, watch, json } = request;
  const { streams } = environment;
  const screen = createScreen(environment, request.noColor);
  const options = { ...request, columns: screen.columns() };
  const first = new Map<string, FirstVersion>();
  const firstNs = new Map<string, number>();
  let last: FileProfile | undefined;
  let paths: readonly string[] = [file];
  for (;;) {
    const lastModifiedMs = modifiedMs(paths);
    try {
      const now = await profileFile(options, first);
      if (json) for (const event of now.events) streams.out.write(formatJsonLine(event));
      else streams.out.write(now.text);
      if (last && !json) streams.out.write(formatSpeedups(now, last, firstNs));
      for (const kernel of now.kernels) {
        if (first.has(kernel.name)) continue;
        first.set(kernel.name, { bytes: now.compiled.bytes, kernel });
        firstNs.set(kernel.name, now.ns.get(kernel.name)!);
      }
      last = now;
      paths = now.compiled.sources;
    } catch (thrown) {
      if (!watch) throw thrown;
      streams.err.write(formatFailure(toFault(thrown), { verbose: false, color: screen.color }));
    }
    if (!watch) return;
    streams.err.write(`\nwatching ${file} for changes; press Ctrl-C to quit\n`);
    await waitForSave(paths, lastModifiedMs);
  }
}

/** @throws ERR_CONFIG */
export async function profileKernels(
  { names, list, json }: KernelsRequest,
  { streams: { out } }: Environment,
): Promise<number> {
  if (list) {
    out.write(kernelList());
    return 0;
  }
  const chosen = chooseKernels(names);
  const overview = names.length === 0;
  if (overview && !json) out.write(kernelsHead());
  const results: KernelTimes[] = [];
  await timeKernels(chosen, (times) => {
    results.push(times);
    if (json) out.write(formatJsonLine({ event: 'kernel', ...times }));
    else out.write(overview ? kernelLine(times) : kernelText(times));
  });
  if (overview && !json) out.write(furthestText(results));
  return 0;
}
