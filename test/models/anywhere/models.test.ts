// Any saved model predicts the same for a row as `perpetuum predict` for a file, with any columns.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allModels, openAny } from '../../../src/models/anywhere/all-models.ts';
import type { RowModel } from '../../../src/models/anywhere/row-model.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { formatCsvRow, type Cell } from '../../../src/data/convert/tables/cells.ts';
import { packageFolder } from '../../helpers/command.ts';
import { models } from '../../helpers/registry.ts';
import { answerTo } from '../../helpers/transcript.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-anywhere-'));
process.chdir(folder);
test.after(() => {
  // Windows removes no folder that a process is in.
  process.chdir(packageFolder);
  rmSync(folder, { recursive: true });
});

type Row = Readonly<Record<string, Cell>>;
const random = createPrng(5);
const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
const two = (n: number) => String(n).padStart(2, '0');

/** A row of a table as people have them; `isNew`: it has cells that the training data had not. */
function drawRow(isNew: boolean): Row {
  const [size, age] = [random.uniform(), 18 + random.below(60)];
  const odd = <T extends Cell>(cell: T, ...others: readonly Cell[]) =>
    isNew && random.uniform() < 0.3 ? pick(others) : cell;
  return {
    age: random.uniform() < 0.1 ? '' : odd(age, 'not known', '1,5', '-3'),
    city: odd(pick(['Oslo', 'Paris, "Nord"', 'Łódź', 'Oslo', '']), 'Rome', 'NA', ' Oslo '),
    joined: odd(
      `${two(1 + random.below(28))}.${two(1 + random.below(12))}.20${two(10 + random.below(12))}`,
      '4 Mar 2021',
      '2021-03-04 12:30',
      'unknown',
      '',
    ),
    weight: odd(`${(40 + 50 * size).toFixed(1)} kg`, '55', '<60 kg', 'n.d.', '1.200,5 kg'),
    start: odd(`${two(6 + random.below(12))}:${pick(['00', '15', '30'])}`, '2:30 PM', 'None', ''),
    share: odd((size + random.uniform()).toFixed(3).replace('.', ','), '0.5', '12', '..'),
    member: odd(pick(['yes', 'no']), 'No', 'true', '?', ''),
    paid: (age * (1 + size)).toFixed(2),
    churned: age + 40 * size > 65 ? 'left' : 'stays',
  };
}

const write = (name: string, rows: readonly Row[]) => {
  const names = Object.keys(rows[0]!);
  const lines = [names, ...rows.map((row) => names.map((column) => row[column]))];
  writeFileSync(name, `${lines.map((cells) => formatCsvRow(cells)).join('\n')}\n`);
  return rows;
};
write(
  'people.csv',
  Array.from({ length: 60 }, () => drawRow(false)),
);
const later = write(
  'later.csv',
  Array.from({ length: 40 }, () => drawRow(true)),
);

/** Counts, some of which are missing. */
const drawCounts = (gaps: number): Row => {
  const [a, b] = [random.below(9), random.below(9)];
  const cells = [a, a + b, 2 * b, a + 1, b + random.below(3), 3 * a].map((x) =>
    random.uniform() < gaps ? '' : x,
  );
  return Object.fromEntries(cells.map((cell, i) => [`c${i}`, cell]));
};
write(
  'counts.csv',
  Array.from({ length: 40 }, () => drawCounts(0)),
);
write(
  'gaps.csv',
  Array.from({ length: 40 }, () => drawCounts(0.15)),
);
const whole = write(
  'whole.csv',
  Array.from({ length: 10 }, () => drawCounts(0)),
);
const holes = Array.from({ length: 3 }, () => ({ ...drawCounts(0), c2: '' }));

const words = 'late parcel fine friendly broken great rude order again'.split(' ');
const review = (): Row => {
  const text = Array.from({ length: 6 }, () => pick(words)).join(' ');
  const html = random.below(4) === 0 ? text.replace(' ', '&nbsp;<br/>') : text;
  return { review: html, days: random.below(9), verdict: /fine|great/.test(text) ? 'good' : 'bad' };
};
write('reviews.csv', Array.from({ length: 60 }, review));
const news = write('news.csv', Array.from({ length: 20 }, review));

/** `error`: the largest difference of two numbers. */
const isNear = (found: unknown, wanted: string, error: number) =>
  typeof found === 'number' ? Math.abs(found - Number(wanted)) <= error : String(found) === wanted;

/** The model of a training, as a page would open it. */
async function trained(words: string): Promise<RowModel> {
  await answerTo(`$ perpetuum train ${words} --partitions 2 --out model`);
  const card = JSON.parse(readFileSync('model/model.json', 'utf8')) as object;
  return openAny(card, readFileSync('model/weights.safetensors'));
}

type TestCase = {
  readonly file: string;
  readonly rows: readonly Row[];
  readonly shares?: true;
  /** Share of the largest number of a row that others may be off. Six digits, unless both sides stop somewhere near them. */
  readonly error?: number;
};

/** Compares a model's predictions for rows with those of the command for their file. */
async function compare(model: RowModel, asked: TestCase): Promise<void> {
  const { file, rows, shares, error = 2e-5 } = asked;
  const words = shares ? `${file} --probabilities` : file;
  const said = (await answerTo(`$ perpetuum predict model ${words}`)).split('\n');
  const lines = said.slice(shares ? 1 : 0);
  assert.is(lines.length, rows.length);
  for (const [i, row] of rows.entries()) {
    const found = [model.predict(row), ...(shares ? model.predictProba(row) : [])].flat();
    const wanted = lines[i]!.split(/\s/);
    const largest = Math.max(1, ...found.map((one) => Math.abs(Number(one)) || 0));
    const isSame =
      found.length === wanted.length &&
      found.every((one, k) => isNear(one, wanted[k]!, error * largest));
    assert.ok(isSame, `${JSON.stringify(row)}: ${found.join(' ')}, predict says ${lines[i]}`);
  }
}

test('every model of the library scores single rows', () => {
  const missing = models.filter(({ name }) => !Object.hasOwn(allModels, name));
  assert.equal(
    missing.map(({ name }) => name),
    [],
  );
});

const classes = [
  'logistic people.csv',
  'logistic people.csv --cost fn=5,fp=1',
  'mlr people.csv',
  'svm people.csv --calibration-folds 2 --max-iter 3',
  'random-forest people.csv --n-estimators 9',
  'boosting people.csv --n-estimators 9 --early-stopping=auto',
  'neighbours people.csv',
  'neighbours people.csv --metric manhattan',
  'neighbours people.csv --metric cosine',
  'decision-tree people.csv',
  'naive-bayes people.csv',
  'naive-bayes people.csv --distribution bernoulli',
  'naive-bayes reviews.csv --text review',
  'dnn people.csv --hidden-layer-sizes 4 --max-iter 5',
  'logistic reviews.csv --text review',
  'mlr reviews.csv --text review --tf-idf',
  'logistic reviews.csv --text review --phrases',
];
for (const words of classes) {
  test(`single-row classes and probabilities match the CLI: ${words}`, async () => {
    const given = words.includes('reviews')
      ? { file: 'news.csv', rows: news }
      : { file: 'later.csv', rows: later };
    await compare(await trained(words), { ...given, shares: true });
  });
}

const numbers = [
  'lasso --label paid --cross-validate 2',
  'svr --label paid --max-iter 3',
  'fm --label paid --max-iter 3',
  'random-forest --label paid --task regression --n-estimators 9',
  'boosting --label paid --task regression --n-estimators 9 --early-stopping=auto',
  'neighbours --label paid --task regression',
  'dnn --label paid --task regression --hidden-layer-sizes 4 --max-iter 5',
  'lasso --label joined --cross-validate 2',
  'boosting --label joined --n-estimators 9 --early-stopping=auto',
  'kmeans --n-clusters 4',
  'isolation-forest --n-estimators 9 --contamination 0.2',
  'pca --n-components 3',
  'truncated-svd --n-components 3',
  'extra-trees --label paid --task regression --n-estimators 9',
  'gaussian-mixture --n-components 3',
  'dbscan --eps 1 --standardize',
  'dbscan --eps 2.5 --standardize',
  'hdbscan --min-samples 2',
  'pca --n-components 90% --whiten',
  'dml --n-components 2 --pairs 100 --max-iter 3',
  'dnn --task autoencoder --hidden-layer-sizes 6,2,6 --max-iter 5',
];
for (const words of numbers) {
  test(`single-row regression matches the CLI: ${words}`, async () =>
    compare(await trained(`${words} people.csv`), { file: 'later.csv', rows: later }));
}

const codes = [
  'nmf --n-components 2 --lambda 0.1 --l1-ratio 0.5',
  'nmf --n-components 2 --beta-loss kullback-leibler',
  'sparse-coding --n-components 8',
  'sparse-coding --n-components 40 --alpha 0.5',
  'sparse-coding --n-components 8 --non-negative',
  'sparse-coding --n-components 8 --transform-algorithm omp --transform-n-nonzero-coefs 3',
  'sparse-coding --n-components 8 --transform-algorithm threshold',
];
for (const words of codes) {
  test(`single-row transform matches the CLI: ${words}`, async () => {
    const model = await trained(`${words} counts.csv`);
    await compare(model, { file: 'whole.csv', rows: whole, error: 1e-3 });
  });
}

for (const words of ['nmf --n-components 2', 'nmf --n-components 2 --beta-loss kullback-leibler']) {
  test(`single-row transform with missing values matches the CLI: ${words}`, async () => {
    const model = await trained(`${words} gaps.csv`);
    for (const row of holes) {
      const rows = write('hole.csv', [row]);
      await compare(model, { file: 'hole.csv', rows, error: 1e-3 });
    }
  });
}

test('a text has the same topics alone as in a file', async () => {
  const texts = news.map(({ review }) => String(review));
  writeFileSync('texts.txt', `${texts.join('\n')}\n`);
  const model = await trained('lda texts.txt --documents lines --n-components 3 --max-iter 10');
  for (const text of [...texts.slice(0, 5), 'Late, LATE parcel: don’t!']) {
    writeFileSync('text.txt', `${text}\n`);
    const said = await answerTo(
      '$ perpetuum predict model text.txt --documents lines --probabilities',
    );
    const wanted = said.split('\n')[1]!.split('\t');
    const found = [model.predict(text)].flat();
    const isSame = found.every((share, i) => isNear(share, wanted[i]!, 2e-5));
    assert.ok(isSame && found.length === 3, `${text}: ${found.join(' ')}, not ${wanted.join(' ')}`);
  }
});

test('single-text classification by topics matches the CLI', async () => {
  const model = await trained(
    'medlda reviews.csv --label verdict --text-column review --n-components 3',
  );
  for (const row of news.slice(0, 8)) {
    write('one.csv', [row]);
    const words = 'predict model one.csv --label verdict --text-column review';
    assert.is(model.predict(String(row['review'])), await answerTo(`$ perpetuum ${words}`));
  }
});

test.run();
