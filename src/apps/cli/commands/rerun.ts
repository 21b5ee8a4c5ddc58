// perpetuum rerun: repeats the job of a logged run, and checks whether the model is the same.
import type { TrainDone } from '../../../jobs/job.ts';
import type { JoinOptions } from '../../../jobs/launcher/join.ts';
import { measureFiles } from '../../../data/data-files.ts';
import type { LogLine } from '../../../tools/dashboard/log-line.ts';
import { readLog } from '../../../tools/dashboard/read-log.ts';
import { readCard, type RunCard } from '../../../tools/dashboard/run-card.ts';
import type { LineListener } from '../../../tools/dashboard/run-lines.ts';
import { printable } from '../../../base/printable.ts';
import type { Launch, LaunchRequest, TrainingRequest } from '../arguments/request.ts';
import type { RerunRequest } from '../arguments/runs.ts';
import { carryOut } from '../command-line.ts';
import type { Environment } from '../environment.ts';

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
async function changesOf({ version, files }: RunCard): Promise<readonly string[]> {
  const paths = files.map(({ path }) => path);
  const found = await measureFiles(paths, new AbortController().signal);
  const changed = files.flatMap(({ path, sha256 }, i) => {
    const own = found[i]?.sha256 ?? null;
    if (sha256 === null) return [`${path} was read from a pipe, or changed meanwhile`];
    return own === null || own === sha256 ? [] : [`${path} has changed since`];
  });
  return [
    ...changed,
    ...(version === PERPETUUM_VERSION
      ? []
      : [`it was trained by version ${version}, this is ${PERPETUUM_VERSION}`]),
  ];
}

const resultOf = (lines: readonly LogLine[]): TrainDone | undefined => {
  const last = lines.at(-1);
  return last?.kind === 'end' ? last.done : undefined;
};

/** The same request, with new places for its output. */
function requestOf(
  { job, launch }: RunCard,
  { out, log, view, deadlineMs }: RerunRequest,
  also: LineListener,
): TrainingRequest | LaunchRequest {
  const { threads } = job;
  const watch = { also, ...(log !== undefined && { log }) };
  const train: TrainingRequest = {
    kind: 'job',
    // Drop `outElse`: that folder may hold the first run's model.
    job: { ...job, out, outElse: undefined },
    threads,
    deadlineMs,
    view,
    watch,
    // Rank and size are not copied from the first run: an external launcher sets them again.
    join: joinOptions,
  };
  if (launch === undefined) return train;
  return { kind: 'launch', launch: launch as Launch, train };
}

const joinOptions: JoinOptions = {
  rank: undefined,
  size: undefined,
  master: undefined,
  secret: undefined,
  insecure: false,
};

/** The likely reason for a different model, if one is known. */
function reasonOf(first: TrainDone, again: TrainDone, changes: readonly string[]): string {
  if (changes.length > 0) return changes.join('; ');
  if (first.hosts !== again.hosts) return `it had ${first.hosts} hosts, this one ${again.hosts}`;
  if (first.stoppedEarly ?? again.stoppedEarly) return 'one of them was ended early';
  if (again.consistency !== 'bsp' && again.threads * again.hosts > 1) {
    return `with --consistency ${again.consistency} updates arrive in another order every time`;
  }
  return 'the same job must give the same model: please report this with the folder';
}

/** @throws ERR_DATA if there is no log of a run */
async function prepareRerun(asked: RerunRequest): Promise<Rerun> {
  const { directory } = asked;
  const card = await readCard(directory);
  const first = resultOf(await readLog(directory));
  let again: TrainDone | undefined;
  const also: LineListener = {
    line(line) {
      if (line.kind === 'end') again = line.done;
    },
  };
  const changes = await changesOf(card);
  return {
    request: requestOf(card, asked, also),
    command: card.command ?? [],
    changes,
    verdict() {
      if (again === undefined) return undefined;
      const hash = again.modelHash.slice(0, 12);
      if (first === undefined) return { text: `${directory} has no result to compare with` };
      const same = again.modelHash === first.modelHash;
      const text = same
        ? `the same model as in ${directory}: ${hash}`
        : `another model than in ${directory}, ${hash} for ${first.modelHash.slice(0, 12)}: ` +
          reasonOf(first, again, changes);
      return { same, text };
    },
  };
}

/** @throws ERR_DATA if there is no log of a run */
export async function runAgain(asked: RerunRequest, environment: Environment): Promise<number> {
  const again = await prepareRerun(asked);
  const { out, err } = environment.streams;
  const { json, quiet } = asked.view;
  for (const text of again.changes) err.write(`${printable(text)}\n`);
  const code = await carryOut(again.request, environment, again.command);
  const verdict = again.verdict();
  if (verdict === undefined) return code;
  if (json) out.write(`${printable(JSON.stringify({ event: 'rerun', ...verdict }))}\n`);
  else if (!quiet) err.write(`${printable(verdict.text)}\n`);
  return code;
}
