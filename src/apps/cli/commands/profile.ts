// perpetuum profile kernels: times the kernels of the package one by one.
// perpetuum profile kernel FILE: profiles a user's kernel once, on every save, or against another version.
import { existsSync, statSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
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
  type First,
  type Profiled,
} from '../../../tools/profiler/own/profile-file.ts';
import type { KernelsRequest, OwnKernelRequest } from '../arguments/profile.ts';
import { screenOf, type Environment } from '../environment.ts';
import { failureText } from '../render.ts';

/** Polling interval for file changes. Editors replace files on save, which fs.watch reports inconsistently. */
const lookEveryMs = 200;

const changedMs = (paths: readonly string[]) =>
  Math.max(...paths.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0));

async function untilSaved(paths: readonly string[], before: number): Promise<void> {
  while (changedMs(paths) <= before) await wait(lookEveryMs);
}

/** Formats each kernel's speed-up over the previous version and over the first version. */
function changeText(now: Profiled, last: Profiled, first: ReadonlyMap<string, number>): string {
  const lines = [...now.ns].flatMap(([name, ns]) => {
    const [before, start] = [last.ns.get(name), first.get(name)];
    if (before === undefined || start === undefined) return [];
    const [since, all] = [before / ns, start / ns].map((factor) => factor.toFixed(2));
    return [`${name}: ${since} × as fast as before, ${all} × as at first\n`];
  });
  return `\n${lines.join('')}`;
}

/** Compares with another version; returns the exit code. */
async function compareKernel(
  request: OwnKernelRequest & { readonly against: string },
  { out, err }: Environment['streams'],
): Promise<number> {
  const { against, failAbove = Infinity, json } = request;
  const { compareFiles } = await import('../../../tools/profiler/own/against.ts');
  const { comparedJson, comparedText, slowerText } =
    await import('../../../tools/profiler/own/against-text.ts');
  const compared = await compareFiles(request, against);
  out.write((json ? comparedJson : comparedText)(compared, against));
  const slower = slowerText(compared, failAbove);
  if (slower === undefined) return 0;
  err.write(slower);
  return 1;
}

/** Returns the exit code. @throws ERR_CONFIG */
export async function profileKernel(
  request: OwnKernelRequest,
  environment: Environment,
): Promise<number> {
  const { file, against } = request;
  if (!existsSync(file)) {
    throw new SystemError('ERR_CONFIG', `${file} is not there\nname the source of a kernel`);
  }
  if (against !== undefined) return compareKernel({ ...request, against }, environment.streams);
  await profileVersions(request, environment);
  return 0;
}

/** Profiles a file. With `watch`, profiles it again after each save. */
async function profileVersions(request: OwnKernelRequest, environment: Environment): Promise<void> {
  const { file, watch, json } = request;
  const { streams } = environment;
  const screen = screenOf(environment, request.noColor);
  const asked = { ...request, columns: screen.columns() };
  const first = new Map<string, First>();
  const firstNs = new Map<string, number>();
  let last: Profiled | undefined;
  let paths: readonly string[] = [file];
  for (;;) {
    const began = changedMs(paths);
    try {
      const now = await profileFile(asked, first);
      if (json) for (const event of now.events) streams.out.write(`${JSON.stringify(event)}\n`);
      else streams.out.write(now.text);
      if (last && !json) streams.out.write(changeText(now, last, firstNs));
      for (const kernel of now.kernels) {
        if (first.has(kernel.name)) continue;
        first.set(kernel.name, { bytes: now.compiled.bytes, kernel });
        firstNs.set(kernel.name, now.ns.get(kernel.name)!);
      }
      last = now;
      paths = now.compiled.sources;
    } catch (thrown) {
      if (!watch) throw thrown;
      streams.err.write(failureText(toFault(thrown), { verbose: false, color: screen.color }));
    }
    if (!watch) return;
    streams.err.write(`\nwaiting until ${file} is saved; Ctrl-C ends\n`);
    await untilSaved(paths, began);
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
    if (json) out.write(`${JSON.stringify({ event: 'kernel', ...times })}\n`);
    else out.write(overview ? kernelLine(times) : kernelText(times));
  });
  if (overview && !json) out.write(furthestText(results));
  return 0;
}
