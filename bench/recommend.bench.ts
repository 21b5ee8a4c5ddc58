// Backtests the default recommender: it trains on the events before a date, and its top 10 are scored on the next four
// weeks, without the items that a user has. All users with a new item count. The scorer is independent of the library's.
//
//   --design      the dates on which the design was chosen, instead of those that were kept for the test
//   --before DIR  the built project that trains without times, such as an earlier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { sumBy, upTo } from '../src/base/lists.ts';
import type { MatrixFactorizationModel } from '../src/index.ts';
import { digits, smoke, table } from './bench.ts';
import { importLibrary } from './quality/library.ts';
import { listBestSellers, planBacktest, type Event } from './quality/ranking.ts';

const { values } = parseArgs({
  options: { design: { type: 'boolean' }, before: { type: 'string' }, smoke: { type: 'boolean' } },
});
const project = fileURLToPath(new URL('../..', import.meta.url));
const [library, earlier] = [
  await importLibrary(project),
  await importLibrary(values.before ?? project),
];
const dayMs = 86_400_000;

function readLines(path: string, separator: string): string[][] {
  const bytes = readFileSync(join(process.env['PERPETUUM_BENCH_DATA'] ?? '.', path));
  return gunzipSync(bytes)
    .toString()
    .trim()
    .split('\n')
    .map((line) => line.split(separator));
}

type Source = { readonly implicit: boolean; readonly dates: readonly string[]; read(): Event[] };

const sources: Readonly<Record<string, Source>> = {
  'Online Retail': {
    implicit: true,
    dates: values.design
      ? ['2011-03-01', '2011-04-15', '2011-07-15']
      : ['2011-06-01', '2011-09-01', '2011-10-01', '2011-11-01'],
    read: () =>
      readLines('retail/events.csv.gz', ',')
        .slice(1)
        .map(([user, item, count, time]) => ({
          user: user!,
          item: item!,
          rating: Number(count),
          at: new Date(`${time!.replace(' ', 'T')}Z`),
        })),
  },
  'MovieLens 100K': {
    implicit: false,
    dates: values.design
      ? []
      : ['1997-12-01', '1998-01-01', '1998-02-01', '1998-03-01', '1998-03-25'],
    read: () =>
      readLines('movielens-100k/u.data.gz', '\t').map(([user, item, stars, time]) => ({
        user: user!,
        item: item!,
        rating: Number(stars),
        at: new Date(1000 * Number(time)),
      })),
  },
};

const tiny: Source = {
  implicit: true,
  dates: ['1970-03-01'],
  read: () =>
    upTo(900).map((i) => ({
      user: `${i % 31}`,
      item: `${(i * i) % 47}`,
      rating: 1,
      at: new Date((i * dayMs) / 10),
    })),
};

/** The model, and the processor seconds of its training. */
async function timeFit(fit: () => Promise<MatrixFactorizationModel>) {
  const start = process.cpuUsage();
  const model = await fit();
  const { user, system } = process.cpuUsage(start);
  return { model, seconds: (user + system) / 1e6 };
}

async function backtest(events: readonly Event[], date: string, implicit: boolean) {
  const select = (from: number, to: number) =>
    events.filter(
      ({ at }) =>
        at.getTime() >= Date.parse(date) + from * dayMs &&
        at.getTime() < Date.parse(date) + to * dayMs,
    );
  const past = select(-Infinity, 0);
  const least = implicit ? 0 : sumBy(past, ({ rating }) => rating) / past.length;
  const isLiked = ({ rating }: Event) => rating >= least;
  const { users, scoreOrder, scoreModel } = planBacktest(past, select(0, 28).filter(isLiked));
  const options = { threads: 1, implicit };
  const turns = [];
  for (const _ of upTo(3)) {
    const plain = await timeFit(() => new earlier.MatrixFactorization(options).fit(past));
    const timed = await timeFit(() =>
      new library.MatrixFactorization(options).fit(past, { time: 'at' }),
    );
    turns.push({ plain, timed, ratio: timed.seconds / plain.seconds });
  }
  const { plain, timed, ratio } = turns.sort((a, b) => a.ratio - b.ratio)[1]!;
  const recent = scoreOrder(listBestSellers(select(-14, 0).filter(isLiked)));
  const [sellers = 0, without = 0, ours = 0] = [
    recent,
    await scoreModel(plain.model),
    await scoreModel(timed.model),
  ].map((scores) => sumBy(scores) / users.length);
  const halfLife = Number(timed.model.summary.settings?.options['halfLife']?.value);
  const figures = [
    users.length,
    sellers,
    without,
    ours,
    ours / sellers,
    ours / without,
    halfLife,
    ratio,
  ];
  return [date, ...figures.map(digits)];
}

const header = [
  'date',
  'users',
  'best sellers of 14 days',
  'without times',
  'with times',
  '÷ best sellers',
  '÷ without',
  'half-life, days',
  'time ÷ without',
];
for (const [name, { read, dates, implicit }] of Object.entries(smoke ? { tiny } : sources)) {
  const [events, rows] = [read(), [] as string[][]];
  for (const date of dates) rows.push(await backtest(events, date, implicit));
  table(`${name}: NDCG@10 of the next four weeks`, header, rows);
}
await Promise.all([library.close(), earlier.close()]);
