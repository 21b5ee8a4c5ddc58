// Trains a job through the command line, and returns its test loss: the log loss, or the mean squared error.
import type { TrainDone } from '../../src/jobs/job.ts';
import { run } from '../command.ts';
import { built } from '../large/hosts.ts';
import { parseDone } from '../scale-out/hosts.ts';
import type { Job } from './jobs.ts';

export type Setup = Readonly<Record<'hosts' | 'threads', number>>;

function runCommand(words: readonly string[], isVerbose: boolean): TrainDone {
  const command = `perpetuum ${words.join(' ')}`;
  if (isVerbose) process.stderr.write(`${command}\n`);
  const { failed, output } = run(process.execPath, [
    built('cli.js'),
    ...words,
    '--json',
    '--quiet',
  ]);
  if (failed) throw new Error(`${command}: ${output.slice(-2000)}`);
  return parseDone(output);
}

function readLoss({ classes }: Job, { metrics }: TrainDone): number {
  const [name, power] = classes === 0 ? (['rmse', 2] as const) : (['logLoss', 1] as const);
  const value = metrics[name];
  if (!Number.isFinite(value)) throw new Error(`no finite ${name} in ${JSON.stringify(metrics)}`);
  return value! ** power;
}

/** Small jobs are by default trained by one worker, or by rank 0 alone. Their loss would prove nothing. */
function checkParallelism({ hosts, threads }: Setup, done: TrainDone): void {
  const senders = done.links.filter(({ bytesReceived }) => bytesReceived > 0).length;
  const trainedHosts = done.timeShares?.trainedAlone ? 1 : done.hosts;
  if (trainedHosts === hosts && done.threads === threads && senders === hosts - 1) return;
  throw new Error(
    `NOT PARALLEL: expected ${hosts} × ${threads} workers, got ${trainedHosts} × ${done.threads}; ${senders} hosts sent to rank 0`,
  );
}

export function trainFm(job: Job, setup: Setup, isVerbose: boolean): number {
  const { hosts, threads } = setup;
  const words = [
    ...(hosts > 1 ? ['launch', '--local', `${hosts}`, '--'] : []),
    ...['train', 'fm', ...job.data, '--task', job.classes === 0 ? 'regression' : 'classification'],
    ...['--n-components', `${job.nComponents}`, '--max-iter', `${job.maxIter}`],
    ...['--threads', `${threads}`, '--partitions', `${hosts * threads}`],
  ];
  const done = runCommand(words, isVerbose);
  checkParallelism(setup, done);
  return readLoss(job, done);
}

/** The linear models have a light L2 penalty, and are not tuned. */
export function trainLinear(job: Job, isVerbose: boolean): number {
  const [model, ...options] =
    job.classes === 0
      ? ['elastic-net', '--l1-ratio', '0', '--alpha', '1e-4']
      : [job.classes === 2 ? 'logistic' : 'mlr', '--C', '0.1'];
  const words = ['train', model, ...job.data, ...options, '--no-standardize'];
  return readLoss(job, runCommand(words, isVerbose));
}
