// Multi-target models on the command line: training, metrics, prediction and errors.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createTestPrng } from '../helpers/lab.ts';
import { runLine } from '../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-targets-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createTestPrng(3);
/** Grade and price follow from the size and a word of the text; some cells are missing. */
const lines = Array.from({ length: 240 }, (_, i) => {
  const [size, word] = [prng.below(90), ['garden', 'cellar'][prng.below(2)]!];
  const price = 2 * size + (word === 'garden' ? 50 : 0) + prng.below(3) + 0.5;
  const grade = size > 60 ? '3.0' : size > 30 ? '2' : '1';
  return [i % 40 === 3 ? 'NA' : grade, size, i % 40 === 5 ? '' : price, `a ${word} flat`].join();
});
const write = (name: string, head: string, rows: readonly string[]) =>
  writeFileSync(join(folder, name), [head, ...rows, ''].join('\n'));
write('known.csv', 'grade,size,price,text', lines.slice(0, 200));
write('fresh.csv', 'grade,size,price,text', lines.slice(200));
write(
  'plain.csv',
  'text,size',
  lines.slice(200).map((line) =>
    line
      .split(',')
      .slice(1, 4)
      .reverse()
      .filter((_, i) => i !== 1)
      .join(),
  ),
);

/** Runs a command; names of files are those of the folder. */
const run = (line: string) => runLine(folder, line);

const failure = (line: string) =>
  run(line).then(
    () => 'none',
    (error: Error & { code: string }) => `${error.code} ${error.message}`,
  );

test('targets: rows missing a target are dropped, and each target gets a baseline', async () => {
  for (const model of ['boosting', 'dnn --max-iter 20']) {
    const out = `@${model.split(' ')[0]}`;
    const options = '--label grade,price --text text --test @fresh.csv --quiet';
    const { done, said } = await run(`train ${model} @known.csv ${options} --out ${out}`);
    assert.match(said, /10 rows with no grade or price/);
    if (done.command !== 'train') throw new Error('no training');
    const { test: holdout, training } = done.result;
    assert.equal(
      training?.targets?.map(({ name, classes }) => [name, classes?.join()]),
      [
        ['grade', '1,2,3'],
        ['price', undefined],
      ],
    );
    const [grade, price] = holdout?.targets ?? [];
    if (grade?.report?.kind !== 'classes' || price?.report?.kind !== 'numbers') {
      throw new Error('a report for each');
    }
    assert.is(grade.report.rows, 38);
    assert.ok(grade.report.accuracy > grade.report.baseline.accuracy + 0.2, model);
    assert.ok(price.report.rmse < price.report.baseline.rmse / 2, model);
    const again = await run(`evaluate ${out} @fresh.csv`);
    if (again.done.command !== 'evaluate') throw new Error('no evaluation');
    assert.equal(again.done.targets, holdout?.targets, 'evaluate says what --test said');
  }
});

test('targets: predictions have a column per target, even for unlabeled files', async () => {
  await run('predict @boosting @plain.csv --as csv --out @plain-out.csv');
  await run('predict @boosting @fresh.csv --as csv --out @fresh-out.csv');
  const [plain, other] = ['plain', 'fresh'].map((name) =>
    readFileSync(join(folder, `${name}-out.csv`), 'utf8'),
  );
  assert.is(plain, other);
  const [head, first = ''] = plain!.split('\n');
  assert.is(head, 'grade,grade=1,grade=2,grade=3,price');
  assert.is(first.split(',').length, 5);
  await run('predict @boosting @plain.csv --as jsonl --out @out.jsonl');
  const [line = ''] = readFileSync(join(folder, 'out.jsonl'), 'utf8').split('\n');
  const one = JSON.parse(line) as Record<string, unknown>;
  assert.equal(Object.keys(one), ['grade', 'price', 'probabilities']);
  assert.is(String(one['price']), first.split(',')[4]);
});

test('targets: unsupported models, options and files are refused', async () => {
  const both = '--label grade,price --text text';
  assert.match(
    await failure(`train auto @known.csv ${both}`),
    /ERR_CONFIG --label must name a single column/,
  );
  assert.match(
    await failure(`train random-forest @known.csv ${both}`),
    /ERR_CONFIG .*all categorical or all numeric: categorical: "grade"; numeric: "price"/,
  );
  assert.match(
    await failure(`train boosting @known.csv ${both} --ignore-case`),
    /ERR_CONFIG --ignore-case/,
  );
  assert.match(
    await failure('explain @boosting'),
    /ERR_CONFIG the model predicts grade, price: choose one with --label/,
  );
  assert.match(
    await failure(`convert @boosting @model.onnx`),
    /ERR_CONFIG convert supports only single-target models, and this one /,
  );
  assert.match(
    await failure('evaluate @boosting @plain.csv'),
    /ERR_DATA .*none of the model's targets/,
  );
  assert.match(
    await failure('evaluate @boosting @fresh.csv --label size'),
    /ERR_CONFIG --label must name targets of the model, grade,price/,
  );
  assert.is(await failure('explain @boosting --label price'), 'none');
});

test.run();
