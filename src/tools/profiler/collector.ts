// Assembles the profile of a run: collects the profiles of threads at its end, writes the files, and prints where
// the time went.
//
//   hosts ── ThreadProfile × threads ──▶ launcher ──▶ collector ──▶ DIR/index.html, .cpuprofile, …
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { maxBy, minBy } from '../../base/lists.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { makeFolder } from '../../base/files/atomic-file.ts';
import { isOwnResult } from '../../base/files/own-signatures.ts';
import { replaceFiles } from '../../base/files/staged-folder.ts';
import { findUnfinishedFolder } from '../../base/files/unfinished-path.ts';
import type { Watcher } from '../../jobs/launcher/watcher.ts';
import { reportCaptures } from './capture-report.ts';
import { captureFileName } from './custom/capture-file.ts';
import { toCpuProfile } from './files/cpuprofile.ts';
import { toSpeedscope } from './files/speedscope.ts';
import { profilePage } from './html.ts';
import { kernelRows } from './kernel-rows.ts';
import { buildTracks, resolveSources, type RankProfile } from './tracks.ts';
import { loadMachineLimits } from './limits.ts';
import { createFrameResolver } from './sources.ts';
import { profileText, type Profile } from './text.ts';
import { timeColumns } from './times.ts';
import type { MachineLimits } from './rates.ts';

declare const PERPETUUM_VERSION: string;

const pageName = 'index.html';

type CollectorOptions = {
  /** The output directory, as the user named it. */
  readonly directory: string;
  /** The folder for calls of custom kernels, if the user has asked for them: they contain rows of the data. */
  readonly capture: string | undefined;
  readonly model: string;
  readonly hosts: number;
  readonly print: (text: string, profile: Profile) => void;
  readonly warn: (text: string) => void;
};

/** The files by name, the page last. */
function renderFiles(
  { hosts, model }: CollectorOptions,
  profile: Profile,
  threads: readonly RankProfile[],
) {
  const tracks = buildTracks(threads, hosts);
  const exporter = `perpetuum ${PERPETUUM_VERSION}`;
  return {
    'threads.cpuprofile': JSON.stringify(toCpuProfile(tracks)),
    'threads.speedscope.json': JSON.stringify(toSpeedscope(tracks, model, exporter)),
    [pageName]: profilePage({ model, profile, tracks }),
  };
}

/** The folder for the profile of a run that did not finish: a subfolder, if `directory` has a profile already. */
async function chooseUnfinishedFolder({ directory, warn }: CollectorOptions): Promise<string> {
  if (!existsSync(join(directory, pageName))) return directory;
  const mayReuse = (folder: string) => isOwnResult(join(folder, pageName));
  const folder = await findUnfinishedFolder(directory, { isInside: true, mayReuse });
  warn(`${directory} keeps its profile; that of the unfinished run is saved in ${folder}`);
  return folder;
}

/** The calls of an unfinished run replace no earlier ones. */
async function saveCapture(
  { capture, warn }: CollectorOptions,
  bytes: Uint8Array,
  isFinished: boolean,
) {
  if (!isFinished && existsSync(join(capture!, captureFileName)))
    return warn(`${capture} keeps its calls, because this run did not finish`);
  await replaceFiles(capture!, { [captureFileName]: bytes }, { what: `--capture ${capture}` });
}

function buildProfile(
  threads: readonly RankProfile[],
  hosts: number,
  machine: MachineLimits,
): Profile {
  const began = minBy(threads, ({ beganMs }) => beganMs);
  const ended = maxBy(threads, ({ endedMs }) => endedMs);
  return {
    seconds: (ended - began) / 1000,
    hosts,
    times: timeColumns(threads),
    kernels: kernelRows(threads, machine),
  };
}

/** Measures the machine first, before anything else runs. @throws ERR_CONFIG when the folder does not exist */
export async function createProfileCollector(options: CollectorOptions): Promise<Watcher> {
  const { directory, hosts, print, warn } = options;
  await makeFolder(directory).catch((cause: unknown) => {
    throw toWriteError(`--profile=${directory}`, cause, 'name another folder');
  });
  const machine = await loadMachineLimits();
  const threads: RankProfile[] = [];
  const resolveFrame = createFrameResolver(process.cwd());
  return {
    event(rank, event) {
      if (event.kind !== 'profile') return;
      // Thread names are unique only within a host.
      const qualifyName = (target: string) =>
        hosts > 1 && target.startsWith('worker') ? `rank ${rank}, ${target}` : target;
      const waits = event.waits.map(({ target, ms }) => ({ target: qualifyName(target), ms }));
      // Resolve source maps while the hosts shut down: both take about the same time.
      threads.push(resolveSources({ ...event, waits, rank }, resolveFrame));
    },
    fault: () => undefined,
    async end({ exitCode }) {
      if (threads.length === 0) return warn('no profile: the run did not finish');
      const profile = buildProfile(threads, hosts, machine);
      const captures = threads.flatMap((thread) => thread.captures ?? []);
      const folder = exitCode === 0 ? directory : await chooseUnfinishedFolder(options);
      const { text, saved } = reportCaptures(captures, options.capture ?? folder);
      const capture = saved && { capture: { file: saved.file, command: saved.command } };
      const page = `Flame graph: ${join(folder, pageName)}\n`;
      print(`${profileText(profile)}\n${page}${text}`, { ...profile, ...capture });
      await replaceFiles(folder, renderFiles(options, { ...profile, ...capture }, threads), {
        what: `--profile=${folder}`,
        permissionsFrom: directory,
      });
      if (saved) await saveCapture(options, saved.bytes, exitCode === 0);
    },
  };
}
