// Classes of texts: mlr with all defaults, which chooses between counts and tf-idf, against scikit-learn's tf-idf and
// logistic regression. The speeches of the examples are classified by party, and every fourth is held back.
//
// PERPETUUM_BENCH_TEXTS names two more tables, to train and to test on, with a comma between. Their columns are `text`
// and a class.
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { digits, parameter, smoke, table } from '../bench.ts';
import { work } from './data.ts';
import { cli, run, scripts } from './images.ts';
import { isInstalled } from './programs.ts';
import { python, pythonHint } from './python.ts';

const named = process.env['PERPETUUM_BENCH_TEXTS'];
const hasPeer = isInstalled('scikit-learn', [python, '-c', 'import sklearn, pandas'], pythonHint);

type Files = readonly [train: string, test: string];
type Result = { readonly seconds: number; readonly accuracy: number };

function speeches(): Files {
  const packed = readFileSync(new URL('../../examples/data/sotu.tsv.gz', import.meta.url));
  const lines = gunzipSync(packed).toString().trimEnd().split('\n').slice(1);
  const every = parameter('one of so many speeches', 61, 1);
  const rows = lines
    .filter((_, i) => i % every === 0)
    .map((line) => {
      const [, , party, text = ''] = line.split('\t');
      return `"${text.replaceAll('"', '""')}",${party}\n`;
    });
  const write = (name: string, isHeld: boolean) => {
    const own = rows.filter((_, i) => (i % 4 === 3) === isHeld);
    writeFileSync(join(work, name), `text,party\n${own.join('')}`);
    return join(work, name);
  };
  return [write('speeches.csv', false), write('speeches-held.csv', true)];
}

function ours([train, test]: Files, ...more: readonly string[]): Result {
  const how = ['--text', 'text', '--test', test, '--threads', '1', '--json', '--quiet', ...more];
  const output = run(process.execPath, [cli, 'train', 'mlr', train, ...how], 1);
  const done = output.split('\n').find((line) => line.includes('"event":"done"'));
  const { seconds, metrics } = JSON.parse(done!) as {
    readonly seconds: { readonly total: number };
    readonly metrics: { readonly accuracy: number };
  };
  return { seconds: seconds.total, accuracy: metrics.accuracy };
}

function measureRows(files: Files): string[][] {
  const results = new Map([
    ['mlr', ours(files)],
    ['mlr --no-tf-idf', ours(files, '--no-tf-idf')],
  ]);
  for (const cost of hasPeer ? ['1', '100'] : []) {
    const output = run(python, [`${scripts}texts.py`, ...files, cost], 1);
    results.set(`scikit-learn, C = ${cost}`, JSON.parse(output) as Result);
  }
  return [...results].map(([program, { seconds, accuracy }]) => {
    return [basename(files[0]), program, (100 * accuracy).toFixed(1), digits(seconds)];
  });
}

const [train, test] = smoke ? [] : (named?.split(',') ?? []);
const sets = [speeches(), ...(train && test ? [[train, test] as const] : [])];
table(
  'Classes of texts, one thread',
  ['', '', 'right, %', 's with reading'],
  sets.flatMap(measureRows),
);
