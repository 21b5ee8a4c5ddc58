// medlda on documents with several labels each, as "1,2" in libsvm-like files.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { open } from '../../src/models/anywhere/index.ts';
import { singleHostWorld } from '../../src/base/world.ts';
import { scoreLabelSets } from '../../src/models/topics/medlda/sets.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { runLine } from '../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-label-sets-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createTestPrng(5);
/** A document has words of each of its labels: label 3 words 11 to 15. */
const documents = Array.from({ length: 260 }, (_, i) => {
  const labels = [1, 2, 3, 4].filter(() => prng.below(3) === 0);
  if (labels.length === 0) labels.push(1 + (i % 4));
  const counts = new Map<number, number>();
  for (const label of labels) {
    for (let n = 0; n < 12; n++) {
      const word = 5 * (label - 1) + 1 + prng.below(5);
      counts.set(word, (counts.get(word) ?? 0) + 1);
    }
  }
  return { labels: labels.join(), counts };
});
const formatLine = ({ labels, counts }: (typeof documents)[number]) =>
  [labels, ...[...counts].sort((a, b) => a[0] - b[0]).map((pair) => pair.join(':'))].join(' ');
const write = (name: string, some: typeof documents) =>
  writeFileSync(join(folder, name), `${some.map(formatLine).join('\n')}\n`);
const fresh = documents.slice(200);
write('known.svm', documents.slice(0, 200));
write('fresh.svm', fresh);

const run = async (line: string) => (await runLine(folder, line)).done;

test('medlda trains on and predicts multi-label documents', async () => {
  const options = '--n-components 20 --max-iter 40 --test @fresh.svm --out @sets';
  const trained = await run(`train medlda @known.svm ${options}`);
  if (trained.command !== 'train') throw new Error('no training');
  const { microF1 = 0, macroF1 = 0, baselineMicroF1 = 1 } = trained.result.metrics;
  assert.ok(microF1 > 0.9 && macroF1 > 0.9, `F1 ${microF1}, ${macroF1}`);
  assert.ok(baselineMicroF1 < 0.6, `the baseline: ${baselineMicroF1}`);

  await run('predict @sets @fresh.svm --out @said.txt');
  const said = readFileSync(join(folder, 'said.txt'), 'utf8').trimEnd().split('\n');
  const right = said.filter((labels, i) => labels === fresh[i]!.labels).length;
  const evaluated = await run('evaluate @sets @fresh.svm');
  if (evaluated.command !== 'evaluate') throw new Error('no evaluation');
  const { accuracy = 0, microF1: again } = evaluated.metrics;
  assert.is(accuracy, right / fresh.length, 'accuracy is of whole sets');
  assert.is(again, microF1);

  const card = JSON.parse(readFileSync(join(folder, 'sets/model.json'), 'utf8')) as object;
  const model = open<string>(card, readFileSync(join(folder, 'sets/weights.safetensors')));
  assert.equal(model.classes, ['1', '2', '3', '4']);
  const alike = fresh.slice(0, 20).filter(({ counts }, i) => {
    const row = Array.from({ length: 20 }, (_, word) => counts.get(word + 1) ?? 0);
    return model.predict(row) === said[i];
  });
  assert.ok(alike.length >= 15, `${alike.length} of 20 documents, read by other random numbers`);
});

test('medlda: a predicted label with no true instances has an F1 of 0', async () => {
  const judged = [
    { predicted: [0, 1], truth: ['a'] },
    { predicted: [0], truth: ['a'] },
  ];
  const { macroF1 } = await scoreLabelSets({ world: singleHostWorld(1) }, ['a', 'b', 'c'], judged);
  assert.is(macroF1, 0.5);
});

/** Tables whose first column is the class: of counts with and without names, and of texts. */
const tables = {
  'names.csv': ['kind,river,boat,price,bank', (a: number, b: number) => [a, 3, b, 1].join()],
  'plain.csv': ['', (a: number, b: number) => [a, 3, b, 1].join()],
  'texts.csv': [
    'kind,text',
    (a: number, b: number) => `${'river boat '.repeat(a)}${'price bank '.repeat(b)}`,
  ],
} as const;
for (const [name, [head, rowOf]] of Object.entries(tables)) {
  test(`medlda: test files use the label column of the training data: ${name}`, async () => {
    const rows = Array.from({ length: 80 }, (_, i) =>
      i % 2 === 0 ? `sea,${rowOf(9 + (i % 5), 1)}` : `town,${rowOf(1, 9 + (i % 5))}`,
    );
    writeFileSync(join(folder, name), `${[...(head ? [head] : []), ...rows].join('\n')}\n`);
    const label = head ? 'kind' : '0';
    await run(
      `train medlda @${name} --label ${label} --n-components 4 --max-iter 9 --out @${name}-model`,
    );
    const evaluated = await run(`evaluate @${name}-model @${name}`);
    assert.ok(evaluated.command === 'evaluate' && evaluated.metrics['accuracy']! > 0.9);
  });
}

test.run();
