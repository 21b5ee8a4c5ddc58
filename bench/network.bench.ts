// Does staleness hide the network? Two hosts train over real TCP with delay, by default and with bsp. bsp gets the fewest epochs
// that bring its loss within 1% of the default's. The times are those of the training alone.
//
//   --jobs A,B       of fm, word2vec and dnn; default: all
//   --links 0,10,50,stall   round trips in ms; `stall` is 1 ms, and rank 1 is stopped for 200 of every 600 ms
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { digits, parameter, reportFailure, smoke, table } from './bench.ts';
import { trainDelayed, whyNoDelay, type DelayedLink } from './network/delayed-link.ts';
import { makeData } from './scale-out/data.ts';
import { trainPinned, type HostsRun } from './scale-out/hosts.ts';

const locate = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** Holds out the last tenth of a table. */
function splitTable(path: string): readonly string[] {
  const [header, ...lines] = readFileSync(path, 'utf8').trimEnd().split('\n');
  const test = lines.splice(-Math.ceil(lines.length / 10));
  const write = (name: string, rows: readonly string[]) => {
    const part = path.replace(/\.csv$/, `-${name}.csv`);
    writeFileSync(part, `${[header, ...rows].join('\n')}\n`);
    return part;
  };
  return [write('train', lines), '--test', write('test', test)];
}

type Job = { readonly epochs: number; listArguments(): readonly string[] };

const jobs: Readonly<Record<string, Job>> = {
  fm: {
    epochs: 1,
    listArguments: () => [
      ...'fm --n-components 16 --lambda 0.2'.split(' '),
      makeData('pairwise-clicks.svm', 300_000),
      ...['--test', makeData('pairwise-clicks-test.svm', 30_000)],
    ],
  },
  // It has no test set. Its objective scores each pair before learning from it.
  word2vec: {
    epochs: parameter('epochs', 1, 2),
    listArguments: () => [
      locate('build/examples/09-word2vec.js'),
      locate(`examples/data/${smoke ? 'README.md' : 'sotu.tsv.gz'}`),
    ],
  },
  dnn: {
    epochs: parameter('epochs', 1, 3),
    listArguments: () => [
      ...'dnn --hidden-layer-sizes 128,64'.split(' '),
      ...splitTable(makeData('particles.csv', 110_000)),
    ],
  },
};

const { values } = parseArgs({
  options: {
    jobs: { type: 'string', default: Object.keys(jobs).join() },
    links: { type: 'string', default: smoke ? '1' : '0,10,50,stall' },
    smoke: { type: 'boolean' },
  },
});

const parseLink = (name: string): DelayedLink =>
  name === 'stall' ? { roundTripMs: 1, stall: { ms: 200, periodMs: 600 } } : { roundTripMs: +name };

const readLoss = ({ done }: HostsRun) => done.metrics['logLoss'] ?? done.objective;
const epochsFactorMax = 4;
const rows: string[][] = [];

async function measure(name: string): Promise<void> {
  const job = jobs[name];
  if (job === undefined) throw new Error(`the jobs are ${Object.keys(jobs).join()}`);
  // With a number of partitions, both hosts train on any link.
  const common = [...job.listArguments(), '--partitions', '2', '--no-rebalance'];
  const stale = [...common, '--max-iter', `${job.epochs}`];
  const listSynchronous = (n: number) => [...common, '--consistency', 'bsp', '--max-iter', `${n}`];
  const target = 1.01 * readLoss(await trainPinned(2, stale));
  let epochs = job.epochs;
  const epochsMax = smoke ? epochs : epochsFactorMax * epochs;
  // The loss of bsp does not depend on the link.
  while (epochs < epochsMax && readLoss(await trainPinned(2, listSynchronous(epochs))) > target)
    epochs += 1;
  for (const link of values.links.split(',')) {
    const runs = [];
    for (const args of [listSynchronous(epochs), stale])
      runs.push(await trainDelayed(args, parseLink(link)));
    const seconds = runs.map(({ done }) => done.seconds.train);
    rows.push([
      name,
      link === 'stall' ? '1 ms, stalls' : `${link} ms`,
      ...seconds.map(digits),
      digits(seconds[0]! / seconds[1]!),
      `${epochs}, ${job.epochs}`,
      runs.map((run) => readLoss(run).toFixed(4)).join(', '),
    ]);
  }
}

const reason = whyNoDelay();
if (reason === undefined)
  for (const name of values.jobs.split(',')) await reportFailure(name, () => measure(name));
else console.log(`LEFT OUT: the delayed link (${reason})\n`);

const header = ['job', 'link', 'bsp, s', 'default, s', 'speedup', 'epochs', 'losses'];
table('Time to equal loss on two hosts', header, rows);
