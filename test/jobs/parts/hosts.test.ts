// predict, evaluate and recommend give the results of one host on several.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { withFolder } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';
import { formatEvents, readParts, runOnHosts } from '../../helpers/part-folders.ts';

const events = formatEvents(0, 300);
const words = 'apple pear plum grape lemon engine wheel brake piston clutch'.split(' ');
const files = {
  'events.csv': events,
  'one.csv': formatEvents(0, 1),
  'ratings.csv': `user,item,rating\n${upTo(400)
    .map((i) => `u${i % 41},i${i % 29},${1 + (i % 5)}\n`)
    .join('')}`,
  'texts.txt': upTo(60)
    .map(
      (i) =>
        `${upTo(20)
          .map((j) => words[5 * (i % 2) + ((i + j * j) % 5)])
          .join(' ')}\n`,
    )
    .join(''),
};
const labelled = 'events.csv --label clicked';
const scoring = (data: string) => [`predict m ${data}`, `evaluate m ${data}`];

const cases = [
  [test, `boosting ${labelled} --n-estimators 10 --early-stopping=auto`, scoring('events.csv')],
  [test, 'mf ratings.csv --max-iter 3', ['recommend m --all-users --exclude-known ratings.csv']],
  [
    longTest,
    'mf ratings.csv --max-iter 3',
    [...scoring('ratings.csv'), 'evaluate m ratings.csv --exclude-known ratings.csv'],
  ],
  [
    longTest,
    `logistic ${labelled}`,
    [...scoring('one.csv'), 'evaluate m events.csv --page p.html'],
  ],
  [longTest, `neighbours ${labelled}`, scoring('events.csv')],
  [longTest, `kmeans ${labelled} --n-clusters 3`, scoring('events.csv')],
  [longTest, `dnn ${labelled} --max-iter 2`, scoring('events.csv')],
  [longTest, 'lda texts.txt --n-components 2 --max-iter 5', scoring('texts.txt')],
] as const;

/** One host is launched, too: a small job without `launch` has no fused multiply-add, and rounds differently. */
async function computeResult(folder: string, line: string, hosts: number): Promise<unknown> {
  if (line.startsWith('evaluate')) {
    // The perplexity is a float64 sum whose order depends on the hosts.
    const round = (key: string, value: number) =>
      key === 'perplexity' ? Math.fround(value) : value;
    const lines = (await runOnHosts(folder, `${line} --json`, hosts)).trimEnd().split('\n');
    return lines.map((text) => JSON.parse(text, round) as unknown);
  }
  await runOnHosts(folder, `${line} --as csv --out parts/`, hosts);
  return readParts(join(folder, 'parts'));
}

for (const [define, training, lines] of cases) {
  define(`three hosts match one: train ${training}; ${lines.join('; ')}`, () =>
    withFolder(async (folder) => {
      for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
      await runOnHosts(folder, `train ${training} --out m --quiet`);
      for (const line of lines)
        assert.equal(await computeResult(folder, line, 3), await computeResult(folder, line, 1));
    }),
  );
}

test('a host whose parts all lack an optional column reads it as missing', () =>
  withFolder(async (folder) => {
    // Some training rows lack `visits` too, so it is optional.
    const training = upTo(300).map((i) => ({
      age: (37 * i) % 61,
      ...(i % 10 > 0 && { visits: i % 17 }),
      clicked: ((37 * i) % 61) + 3 * (i % 17) > 55,
    }));
    writeFileSync(join(folder, 'events.json'), JSON.stringify(training));
    await runOnHosts(
      folder,
      `train boosting events.json --label clicked --n-estimators 10 --early-stopping=auto --out m --quiet`,
    );
    mkdirSync(join(folder, 'in'));
    for (const part of upTo(20)) {
      const rows = upTo(3).map((i) => ({
        event_id: `e${part}-${i}`,
        age: 3 * part + i,
        ...(part > 14 && { visits: i }),
      }));
      writeFileSync(
        join(folder, `in/part-${part}.jsonl`),
        rows.map((row) => `${JSON.stringify(row)}\n`).join(''),
      );
    }
    await runOnHosts(folder, 'predict m in --as csv --out parts/', 2);
    await runOnHosts(folder, 'predict m in --as csv --out all.csv');
    assert.equal(readParts(join(folder, 'parts')), readFileSync(join(folder, 'all.csv'), 'utf8'));
  }));

test.run();
