// `readTable`: its values, its agreement with training on the file, and the functions that take its table.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { inspect } from 'node:util';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import * as library from '../../../src/index.ts';
import { packageFolder, perpetuum } from '../../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';
import { all } from '../../helpers/long.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const { readTable, trainTestSplit, RandomForestClassifier } = library;
const one = { threads: 1 };
const forest = new RandomForestClassifier({ ...one, nEstimators: 3 });
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-test-'));

function write(name: string, contents: readonly string[] | Uint8Array): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, contents instanceof Uint8Array ? contents : `${contents.join('\n')}\n`);
  return path;
}

const rows = upTo(300).map((i) => ({
  zip: `0${1230 + (i % 12)}`,
  amount: i % 17 === 0 ? null : ((i * 7919) % 1000) / 4,
  visits: 1 + (i % 3),
  city: ['Köln', 'Oslo', 'Besançon'][(i % 7) % 3]!,
  day: `2021-0${1 + (i % 9)}-${10 + (i % 19)}`,
  churned: (i * 7919) % 1000 > 300 + 60 * (i % 7) ? 'yes' : 'no',
}));
const [header, lines] = [
  Object.keys(rows[0]!).join(),
  rows.map((row) => Object.values(row).join()),
];
const customers = write('customers.csv', [header, ...lines]);
const german = ['Kunden 2021', '', header, ...lines, 'Quelle: Vertrieb']
  .join('\r\n')
  .replaceAll(',', ';')
  .replaceAll('.', ',');
write('lake/shop=01/part-0.csv', [header, ...lines.slice(0, 100)]);
write('lake/shop=02/part-0.csv', [header, ...lines.slice(100)]);

test.after(async () => {
  await library.close();
  rmSync(folder, { recursive: true });
});

test('readTable keeps ids, leading zeros, dates and missing values', async () => {
  const path = write('values.csv', [
    'id;zip;price;day;paid;note',
    '9007199254740993;01234;1.234,5;31.01.2021;true;"a ""b""; c"',
    '7;99999;-999;01.02.2021;false;NA',
    ';;;;;x',
  ]);
  const table = await readTable(path, { ...one, missingValues: [-999] });
  assert.equal(table.toArray().map(Object.values), [
    [9007199254740993n, '01234', 1234.5, new Date('2021-01-31'), true, 'a "b"; c'],
    [7n, '99999', null, new Date('2021-02-01'), false, null],
    [null, null, null, null, null, 'x'],
  ]);
  assert.is(
    inspect(table.select('zip', 'paid').head(1)),
    'DataTable [1 rows × 2 columns]\n      zip     paid\n   string  boolean\n0   01234     true',
  );
  const strings = await readTable(path, {
    ...one,
    columns: ['note', 'id'],
    stringColumns: ['id', 'note'],
  });
  assert.equal(Object.values(strings.row(-2)), ['NA', '7']);
});

/** Each file, its label, and whether a process checks the other direction. */
const files: Readonly<Record<string, readonly [path: string, label?: string, predicts?: true]>> = {
  'gzipped UTF-16 CSV with a title and decimal commas': [
    write('de.csv.gz', gzipSync(Buffer.from(`\ufeff${german}`, 'utf16le'))),
    'churned',
    true,
  ],
  'thousands that only the semicolons reveal': [
    write('thousands.csv', [
      'a;y',
      ...rows.map(({ churned }, i) => `${1 + (i % 9)}.${100 + i};${churned}`),
    ]),
    'y',
  ],
  'concatenated CSV files': [write('twice.csv', [header, ...lines, header, ...lines]), 'churned'],
  'nested JSON lines': [
    write(
      'rows.jsonl',
      rows.map(({ city, ...row }) => JSON.stringify({ home: { city }, ...row })),
    ),
    'churned',
  ],
  'Hive partitions': [join(folder, 'lake'), 'churned'],
  'labelled texts': [
    write(
      'texts.txt',
      rows.map(({ churned, city }) => `__label__${churned} from ${city}`),
    ),
  ],
  'a workbook': [
    join(packageFolder, 'test/testdata/releases/8faefe0/workbook/bookings.xlsx'),
    'room',
  ],
  Parquet: [join(packageFolder, 'test/testdata/logical-types/pyarrow.parquet'), 'flag'],
  LibSVM: [
    write(
      'rows.svm',
      rows.map(
        (row) => `${row.churned === 'yes' ? '+1' : '-1'} 1:${row.amount ?? 1} ${1 + row.visits}:1`,
      ),
    ),
    'label',
    true,
  ],
};

for (const [name, [data, label, predicts]] of Object.entries(files)) {
  if (!all && !/CSV with|thousands|LibSVM|Parquet/.test(name)) continue;
  test(`a fit to the table equals training on the file: ${name}`, async () => {
    const [out, saved] = [join(folder, 'trained'), join(folder, 'fitted')];
    const table = await readTable(data, one);
    const named = label !== undefined && label !== 'label' && { label };
    await library.train({
      ...one,
      ...named,
      model: 'random-forest',
      data,
      out,
      options: { nEstimators: 3 },
    });
    const fitted = await forest.fit(table, label ?? table.columns.at(-1)!);
    await fitted.save(saved);
    const readMetadata = (model: string) => {
      const { facts } = JSON.parse(readFileSync(join(model, 'model.json'), 'utf8')) as {
        facts: object;
      };
      assert.ok('classes' in facts);
      return { ...facts, labels: undefined };
    };
    assert.equal(readMetadata(saved), readMetadata(out));
    const trained = await library.load(out, RandomForestClassifier);
    assert.equal(await fitted.predictProba(table), await trained.predictProba(table));
    if (!predicts || !all) return;
    const printed = (await perpetuum(['predict', saved, data])).out.trim().split('\n');
    const predictions = printed.flatMap(
      (line) => /(?:^|,)(yes|no|-?1)(?:,|$)/.exec(line)?.[1] ?? [],
    );
    assert.equal(predictions.slice(0, table.length), (await trained.predict(table)).map(String));
  });
}

test('an infinite value is missing, and its column stays numeric', async () => {
  const table = await readTable(
    write('inf.csv', ['a,b', '-inf,1', ...upTo(9).map((i) => `${i}.5,1`)]),
    one,
  );
  assert.equal(table.head(2).column('a'), [null, 0.5]);
  assert.is(library.meanSquaredError(table.column('b'), table.column('b')), 0);
});

test('a ranker takes its queries from the qid column of a LibSVM table', async () => {
  const entries = upTo(60).map((i) => `${i % 3} qid:${7 + Math.floor(i / 6)} 1:${1 + (i % 3)}`);
  const table = await readTable(write('queries.svm', entries), one);
  assert.equal(table.row(7), { 1: 2, label: 1, qid: 8 });
  const model = await new library.GradientBoostingRanker({
    ...one,
    nEstimators: 2,
    group: 'qid',
  }).fit(table, 'label');
  assert.match(Object.keys(await model.score(table)).join(), /ndcg/i);
});

test('readTable reads globs, lists, URLs and buckets', async () => {
  const lake = await readTable(join(folder, 'lake'), one);
  for (const pattern of ['lake/*/part-?.csv', 'lake/**/*.csv'])
    assert.equal((await readTable(join(folder, pattern), one)).toArray(), lake.toArray());
  const server = await serveFiles({ 'bucket/a.csv': readFileSync(customers) });
  const sources = [new URL(`${server.url}/bucket/a.csv`), 's3://bucket/a.csv'];
  const table = await withVariables(createBucketVariables(server.url), () =>
    readTable(sources, one),
  ).finally(() => server.close());
  assert.equal(
    table.column('amount'),
    [...rows, ...rows].map(({ amount }) => amount),
  );
});

test('splits, fits, scores and explanations of a table equal those of its rows', async () => {
  const table = await readTable(join(folder, 'lake'), one);
  const splitting = { testSize: 0.2, randomState: 1, stratify: 'churned' };
  const { train, test: held } = trainTestSplit(table, splitting);
  const lists = trainTestSplit(table.toArray(), splitting);
  assert.equal([train.toArray(), held.toArray()], [lists.train, lists.test]);
  const sampleWeight = train.column<number>('visits');
  const model = await forest.fit(train.drop('churned'), train.column('churned'), { sampleWeight });
  const reference = await forest.fit(lists.train, 'churned', { sampleWeight });
  assert.equal(await model.predictProba(held), await reference.predictProba(lists.test));
  const predicted = await model.predict(held);
  assert.equal(
    held.toArray().map((row) => model.predictOne(row)),
    predicted,
  );
  assert.is(
    library.accuracyScore(held.column('churned'), predicted),
    (await reference.score(held))['accuracy'],
  );
  assert.equal(await reference.explain(held), await reference.explain(lists.test));
  assert.equal(await model.predict(held.filter(() => false)), []);
});

test('cross-validation, searches and pipelines of a table equal those of its rows', async () => {
  const table = await readTable(customers, one);
  const options = { cv: 2, groups: 'zip', sampleWeight: table.column<number>('visits') };
  const piped = library.pipeline(new library.PCA({ ...one, nComponents: 2 }), forest);
  const evaluate = async (X: typeof table | library.Row[]) => [
    await library.crossValScore(piped, X, 'churned', options),
    (await library.gridSearch(forest, { maxDepth: [1, 3] }, X, 'churned', { cv: 2, time: 'day' }))
      .bestScore,
  ];
  assert.equal(await evaluate(table), await evaluate(table.toArray()));
});

test('a table serves as ratings, as texts, and as the data of a custom program', async () => {
  const ratings = upTo(40).map((i) => ({ user: i % 8, item: i % 5, rating: 1 + (i % 3) }));
  const rated = await readTable(
    write(
      'ratings.dat',
      ratings.map((row) => Object.values(row).join('::')),
    ),
    one,
  );
  const factorization = new library.MatrixFactorization({ ...one, nComponents: 2, maxIter: 2 });
  assert.equal(
    await (await factorization.fit(rated)).predict(rated),
    await (await factorization.fit(ratings)).predict(ratings),
  );
  const table = await readTable<{ city: string }>(customers, one);
  const topics = await new library.LatentDirichletAllocation({
    ...one,
    nComponents: 2,
    maxIter: 2,
  }).fit(table.select('city'));
  assert.is((await topics.transform(table.column('city'))).length, 300);
  const program = library.defineSamples({
    maxIter: 1,
    tables: () => [{ name: 'w', rows: 1, columns: 1 }],
    push: (ctx) => ctx.sum({ rows: ctx.rows().count }),
  });
  assert.is((await library.run(program, { data: table, target: 'churned' })).sums['rows'], 300);
});

test('each mistake gets a message that names the fix', async () => {
  const table = await readTable(customers, one);
  const prose = upTo(9).flatMap(() => [
    'The sea is wide, and blue.',
    'A cake in the oven',
    'Wind, sail, and sea are here now',
  ]);
  const cases: readonly (readonly [() => unknown, RegExp])[] = [
    [() => forest.fit(customers as never, 'churned'), /await readTable\(path\)/],
    [() => readTable(customers, { sep: ';' } as never), /no option sep; use delimiter/],
    [() => readTable(customers, { header: 0 } as never), /header must be true or false/],
    [() => readTable(customers, { ...one, memory: 10_000 }), /holds at most.*use train\(/s],
    [() => readTable(join(folder, '*.none')), /no file matches/],
    [
      () =>
        readTable(write('a.mtx', ['%%MatrixMarket matrix array real general', '1 1', '1']), one),
      /Matrix Market.*use train\(/s,
    ],
    [() => readTable(write('prose.txt', prose), one), /for documents, use train/],
    [
      () => readTable(write('long.csv', [header, ...lines, `${lines[0]},1,2`, ...lines]), one),
      /long\.csv:302:/,
    ],
    [() => table.column('amuont'), /no column "amuont".*amount/],
    [() => forest.fit(table, table.select('churned') as never), /table\.column\(name\)/],
    [() => library.train({ model: 'logistic', data: table as never }), /fit method/],
    [() => table.row(300), /300 rows/],
  ];
  for (const [call, expected] of cases) assert.match(await captureRefusal(call), expected);
});

test.run();
