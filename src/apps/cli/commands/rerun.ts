// perpetuum rerun: repeats the job of a logged run, and checks whether the model is the same.
import { expandOneArgument } from '../../../jobs/read/job-wildcards.ts';
import { throwConfigError } from '../../../base/errors.ts';
import { quoteForShell } from '../../../base/format.ts';
import { nameStoredCode } from '../../../jobs/read/job-files.ts';
import type { TrainDone } from '../../../jobs/job.ts';
import type { JoinOptions } from '../../../jobs/launcher/join.ts';
import { guardOutputs } from '../../../jobs/guard/output-guard.ts';
import { fingerprintFiles, type HashScope } from '../../../data/data-files.ts';
import type { LogLine } from '../../../tools/dashboard/log-line.ts';
import { readLog } from '../../../tools/dashboard/read-log.ts';
import { readCard, type RunCard } from '../../../tools/dashboard/run-card.ts';
import type { LineListener } from '../../../tools/dashboard/run-lines.ts';
import { printable } from '../../../base/printable.ts';
import type { Launch, LaunchRequest, TrainingRequest } from '../arguments/request.ts';
import type { RerunRequest } from '../arguments/runs.ts';
import { executeRequest } from '../command-line.ts';
import type { Environment } from '../environment.ts';
import { formatJsonLine } from '../json-line.ts';

declare const PERPETUUM_VERSION: string;

type Rerun = {
  readonly request: TrainingRequest | LaunchRequest;
  /** The command line of the first run. */
  readonly command: readonly string[];
  /** Differences from the first run, as sentences. */
  readonly changes: readonly string[];
  /** Compares the models after the run; undefined without a result. */
  verdict(): { readonly same?: boolean; readonly text: string } | undefined;
};

/** Changes of data, programs and versions since the first run. */
async function listChanges({ version, files }: RunCard): Promise<readonly string[]> {
  const changed: string[] = [];
  for (const { path, sha256 } of files) {
    const differs = async (scope: HashScope) => {
      const [now] = await fingerprintFiles([path], new AbortController().signal, scope);
      return (now?.sha256 ?? sha256) !== sha256;
    };
    if (sha256 === null) changed.push(`${path} was read from a pipe, or changed during the run`);
    else if ((await differs('data')) && (await differs('all')))
      changed.push(`${path} has changed since the run`);
  }
  return [
    ...changed,
    ...(version === PERPETUUM_VERSION
      ? []
      : [`it was trained by version ${version}, this is ${PERPETUUM_VERSION}`]),
  ];
}

const findResult = (lines: readonly LogLine[]): TrainDone | undefined => {
  const last = lines.at(-1);
  return last?.kind === 'end' ? last.done : undefined;
};

/** The same request, with new output paths. @throws ERR_CONFIG for code that the user has not named */
function createRerunRequest(
  { job, launch }: RunCard,
  { directory, programs, ssh, out, log, view, deadlineMs }: RerunRequest,
  extraListener: LineListener,
): TrainingRequest | LaunchRequest {
  const { threads } = job;
  const watch = { extraListener, ...(log !== undefined && { log }) };
  const train: TrainingRequest = {
    kind: 'job',
    // Drop `fallbackOut`: that folder may hold the first run's model.
    job: { ...nameStoredCode(job, programs, directory), out, fallbackOut: undefined },
    threads,
    deadlineMs,
    view,
    watch,
    // Rank and size are not copied from the first run: an external launcher sets them again.
    join: joinOptions,
  };
  if (launch === undefined) return train;
  const { ssh: stored } = launch as Launch;
  if (ssh === undefined && stored !== 'ssh') {
    const rule = `${directory} started its hosts with its own command, which runs only if you name it`;
    throwConfigError(`${rule}\nif you trust it, add --ssh ${quoteForShell(stored)}`);
  }
  return { kind: 'launch', launch: { ...(launch as Launch), ssh: ssh ?? 'ssh' }, wrapped: train };
}

const joinOptions: JoinOptions = {
  rank: undefined,
  size: undefined,
  master: undefined,
  secret: undefined,
  insecure: false,
};

/** The likely reason for a different model, if one is known. */
function explainDifference(
  first: TrainDone,
  second: TrainDone,
  changes: readonly string[],
): string {
  if (changes.length > 0) return changes.join('; ');
  if (first.hosts !== second.hosts)
    return `it ran on ${first.hosts} hosts, this run on ${second.hosts}`;
  if (first.stoppedEarly ?? second.stoppedEarly) return 'one of the runs was stopped early';
  if (second.consistency !== 'bsp' && second.threads * second.hosts > 1) {
    return `with --consistency ${second.consistency}, the order of updates is nondeterministic`;
  }
  return 'identical jobs should give identical models: please report this, and attach the log folder';
}

/** @throws ERR_DATA if there is no log of a run */
async function prepareRerun(options: RerunRequest): Promise<Rerun> {
  const { log, out } = options;
  const directory = await expandOneArgument(options.directory);
  await guardOutputs({
    inputs: [{ path: directory, folder: 'log' }],
    outputs: [
      { option: '--log', path: log, folder: 'log' },
      { option: '--out', path: out, folder: 'model' },
    ],
  });
  const card = await readCard(directory);
  const first = findResult(await readLog(directory));
  let second: TrainDone | undefined;
  const extraListener: LineListener = {
    line(line) {
      if (line.kind === 'end') second = line.done;
    },
  };
  const changes = await listChanges(card);
  return {
    request: createRerunRequest(card, options, extraListener),
    command: card.command ?? [],
    changes,
    verdict() {
      if (second === undefined) return undefined;
      const hash = second.modelHash.slice(0, 12);
      if (first === undefined) return { text: `${directory} has no result to compare with` };
      const same = second.modelHash === first.modelHash;
      const text = same
        ? `the model is identical to ${directory}: ${hash}`
        : `the model differs from ${directory}, ${hash} instead of ${first.modelHash.slice(0, 12)}: ` +
          explainDifference(first, second, changes);
      return { same, text };
    },
  };
}

/** @throws ERR_DATA if there is no log of a run */
export async function runRerun(options: RerunRequest, environment: Environment): Promise<number> {
  const rerun = await prepareRerun(options);
  const { out, err } = environment.streams;
  const { json, quiet } = options.view;
  for (const text of rerun.changes) err.write(`${printable(text)}\n`);
  const code = await executeRequest(rerun.request, environment, rerun.command);
  const verdict = rerun.verdict();
  if (verdict === undefined) return code;
  if (json) out.write(formatJsonLine({ event: 'rerun', ...verdict }));
  else if (!quiet) err.write(`${printable(verdict.text)}\n`);
  return code;
}
