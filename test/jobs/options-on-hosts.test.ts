// Every general option of `train` works on two hosts as on one: a new option fails this test until a line here has it.
// model-options-on-hosts.test.ts tries the options of the models.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { hostLimits } from '../../build/docs/host-limits.mjs';
import { listCommandOptions } from '../../src/apps/cli/arguments/commands.ts';
import { commonOptions } from '../../src/apps/cli/arguments/option.ts';
import { upTo } from '../../src/base/lists.ts';
import type { TrainDone } from '../../src/jobs/job.ts';
import { createWorkbook } from '../helpers/archives.ts';
import { freePort, packageFolder, perpetuum } from '../helpers/command.ts';
import { grey } from '../helpers/image-folders.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';
import { longTest, some } from '../helpers/long.ts';
import { listTrainings } from '../helpers/option-cases.ts';
import { listDifferentMetrics, trainInFolder, writeSplitData } from '../helpers/split-data.ts';

// Hosts with and without threads must round alike.
process.env['PERPETUUM_KERNELS'] = 'release';

const folder = writeSplitData('options');
const write = (name: string, content: string | Uint8Array) =>
  writeFileSync(join(folder, name), content, { mode: 0o600 });
const spell = (line: string) => line.split(' ');
const locate = (words: readonly string[]) =>
  words.map((word) => word.replace(/(?<=^|=)@/, `${folder}/`));

const messyRow = (i: number) =>
  [
    `${i % 7},5`,
    i % 5,
    1000 + i,
    i % 9 || 99,
    `größe ${i % 2 ? 'red wine' : 'cold beer'}`,
    `a|t${i % 3}`,
    `${1 + (i % 28)}/03/2021 10:00`,
    i,
    ['Yes', 'no', 'yes', 'No'][i % 4],
  ].join(';');
write(
  'messy.txt',
  Buffer.from(
    ['x;code;id;gap;note;tags;when;junk;y', ...upTo(80).map(messyRow), ''].join('\n'),
    'latin1',
  ),
);
const sheetRow = (cells: readonly number[]) =>
  `<row>${cells.map((cell) => `<c><v>${cell}</v></c>`).join('')}</row>`;
write(
  'book.xlsx',
  createWorkbook({
    A: sheetRow([1, 2]),
    B: upTo(40)
      .map((i) => sheetRow([i % 7, i % 2]))
      .join(''),
  }),
);
for (const i of upTo(24)) {
  mkdirSync(join(folder, `images/c${i % 2}`), { recursive: true });
  write(`images/c${i % 2}/${i}.png`, grey(100 * (i % 2) + 5 * i, 4, 4));
}
write('words.txt', 'river\nboat\nwater\nbank\nmoney\n');
write('secret', 's'.repeat(32));
mkdirSync(join(folder, 'node_modules'));
symlinkSync(packageFolder, join(folder, 'node_modules/perpetuum'), 'junction');
write(
  'count.mjs',
  `import { defineSamples } from 'perpetuum';
export const program = defineSamples({
  name: 'count',
  options: { step: { default: 1 } },
  maxIter: 2,
  tables: () => [{ name: 'total', rows: 1, columns: 1 }],
  push: (ctx) => ctx.table('total').inc(0, [ctx.options.step * ctx.rows().count]),
});`,
);

const table = '@rows.csv --columns a,b,day';
const boosting = `boosting ${table} --n-estimators 2 --max-depth 2`;
const lda = 'lda --n-components 2 --max-iter 2';

/** Options of the job. They run on simulated hosts. */
const jobLines = [
  'naive-bayes @images --image-size 2x2 --test 25%',
  'mf @ratings.csv --user item --item user --rating rating --n-components 2 --max-iter 2 --test 20%',
  `${lda} @texts.tsv --text-column text --date-column year --name-column name --stop-words none --phrases --min-df 2 --max-df 0.9 --min-length 4 --test 20%`,
  `${lda} @words.txt --documents lines --vocabulary @words.txt`,
  `naive-bayes ${table} --group patient --time day --time-gap 4 --cross-validate 2 --cost fn=5,fp=1 --random-state 7`,
  `${boosting} --out @model --fallback-out @other --memory 1G --spill @spill --test @later.csv`,
  `logistic ${table} --lambda 0.01 --tol 0.01 --max-iter 5 --partitions 3`,
  `mlr ${table} --solver sgd --lambda 0.01 --max-iter 2 --consistency bsp --staleness 0 --audit --test 20%`,
  '@count.mjs @rows.csv --columns a,b --set step=2 --check --push-timeout 60 --consistency bsp',
];

/** Options that need hosts with threads and connections. `@base` is a saved model. */
const threadedLines = [
  'naive-bayes @messy.txt --format csv --delimiter ; --header --encoding windows-1252 --no-tidy --label y --drop junk --categorical code --numeric id --text note --tags tags --tf-idf --missing category --missing-values 99 --decimal , --day-first --time-zone Europe/Berlin --ignore-case --test 20% --partitions 3',
  'naive-bayes @book.xlsx --sheet B --no-header --test 20% --threshold 0.4 --positive 0 --partitions 3',
  `${boosting} --warm-start @base --test @later.csv --partitions 3 --checkpoint @state --checkpoint-interval 1s --fresh --rebalance`,
  `${boosting} --settings @base --test @later.csv --partitions 3`,
  `naive-bayes ${table} --search var-smoothing=0.01,0.1 --search-method random --search-trials 2 --search-folds 2 --scoring roc_auc --search-budget 1h --test 20%`,
  'auto @rows.csv --columns a,b --cv 2 --budget 0.001s --cost fn=3,fp=1',
];

/** Options that the command line and the launcher carry out. */
const processOptions = `${boosting} --partitions 3 --cross-validate 2 --cost fn=5,fp=1 --threads 1 --json`;
const launchOptions =
  '--deadline 600 --details --verbose --no-color --dashboard --token-file @token --profile=@profile --log @log';
const networkOptions = '--link-rate 1000 --send-early --send-order random --delta-encoding f16';
const joinOptions = (rank: number, port: number) =>
  `--host-rank ${rank} --world-size 2 --master 127.0.0.1:${port} --port-range ${port + 1}-${port + 99} --secret @secret --insecure --join-timeout 60 --quiet --record @record`;

test('every option of train is tried on two hosts', () => {
  const lines = [
    ...jobLines,
    ...threadedLines,
    processOptions,
    launchOptions,
    networkOptions,
    joinOptions(0, 1),
  ];
  const tried = new Set(lines.flatMap(spell).map((word) => word.split('=')[0]));
  const untried = [...listCommandOptions('train'), ...commonOptions]
    .map(({ name }) => name)
    .filter((name) => !tried.has(`--${name}`) && !tried.has(`--no-${name}`));
  // These train nothing.
  assert.equal([...new Set(untried)], ['help', 'version']);
});

function assertSameResult(
  found: Pick<TrainDone, 'modelHash' | 'test'>,
  expected: typeof found,
): void {
  assert.is(found.modelHash, expected.modelHash);
  assert.equal(
    [found.test?.report, found.test?.operatingPoint],
    [expected.test?.report, expected.test?.operatingPoint],
  );
  assert.equal(listDifferentMetrics(found.test?.metrics, expected.test?.metrics), []);
}

for (const line of jobLines) {
  test(`on two simulated hosts: ${line}`, async () => {
    const train = async (threads: readonly number[]) =>
      (await trainInFolder(folder, [...spell(line), '--json'], { threads })).done;
    const [expected, found] = [await train([1]), await train([1, 1])];
    assert.is(found.test !== undefined, /--test|--cross-validate/.test(line));
    assertSameResult(found, expected);
  });
}

async function trainThreaded(words: readonly string[], hosts: number) {
  const { done, facts } = await runInProcess(['train', ...locate(words), '--json'], hosts);
  return { ...(done as { result: TrainDone }).result, notes: facts.join('\n') };
}

for (const line of threadedLines) {
  test(`on two hosts: ${line}`, async () => {
    if (line.includes('@base')) await trainThreaded(spell(`${boosting} --out @base`), 1);
    const [expected, found] = [
      await trainThreaded(spell(line), 1),
      await trainThreaded(spell(line), 2),
    ];
    assert.ok(found.test);
    assertSameResult(found, expected);
  });
}

async function runProcess(line: string): Promise<TrainDone> {
  const result = await perpetuum(locate(spell(line)));
  assert.is(result.code, 0, result.err);
  const done = result.out.split('\n').find((event) => event.includes('"modelHash"'));
  return JSON.parse(done ?? '{}') as TrainDone;
}

test(`under launch: ${launchOptions} ${networkOptions}`, async () => {
  const found = await runProcess(
    `launch --local 2 -- train ${processOptions} ${launchOptions} ${networkOptions}`,
  );
  assertSameResult(found, await runProcess(`train ${processOptions}`));
  assert.ok(found.hosts === 2 && found.test?.operatingPoint);
});

longTest(`under another launcher: ${joinOptions(0, 1)}`, async () => {
  const port = await freePort();
  const [found] = await Promise.all(
    [0, 1].map((rank) => runProcess(`train ${processOptions} ${joinOptions(rank, port)}`)),
  );
  assertSameResult(found!, await runProcess(`train ${processOptions}`));
});

const exceptions = hostLimits.flatMap((limit) =>
  limit.models.map((model) => ({ ...limit, model })),
);

for (const { model, options, outcome } of some(exceptions, 4)) {
  test(`exception: ${model} ${options} is ${outcome} on two hosts`, async () => {
    const file = model === 'cnn' ? '@pixels.csv' : '@later.csv';
    const given = spell(
      options.replace('FILE', file).replace('DIR', '@refused').replace('--cv 3', '--cv 2 --path 2'),
    );
    const words = listTrainings(model, [given]).at(-1);
    const expected = await trainThreaded(words, 1);
    if (outcome === 'refused') {
      const { err } = await perpetuum([
        'launch',
        '--local',
        '2',
        '--',
        'train',
        ...locate(words),
        '--threads',
        '1',
      ]);
      return assert.match(err, new RegExp(`ERR_CONFIG.*${given[0]}`), err);
    }
    const found = await trainThreaded(words, 2);
    assert.match(
      found.notes,
      new RegExp(`^${given[0]}.* needs all rows on one host: rank 0 trains alone`, 'm'),
    );
    assertSameResult(found, expected);
  });
}

test.run();
