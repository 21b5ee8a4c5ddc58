// A table without a header gives the model of the same table with one.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatDay } from '../../src/base/format-day.ts';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { openAny } from '../../src/models/anywhere/all-models.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'headerless-'));
test.after(() => rmSync(folder, { recursive: true }));

const prng = createPrng(3);
const rows = upTo(200).map(() => {
  const ordered = 18_000 + prng.below(400);
  const sent = ordered + prng.below(20);
  const paid = sent + prng.below(30);
  const dates = [ordered, sent, paid].map((day) => formatDay(day));
  return [prng.below(90) / 4, ...dates, `${prng.below(50)}/${prng.below(70)}`, paid - sent + 0.5];
});

async function fit(model: readonly string[], header: readonly string[]) {
  const path = join(folder, `${model[0]}-${header.length}.csv`);
  const [out, lines] = [`${path}.model`, `${path}.txt`];
  writeFileSync(path, [...header, ...rows].join('\n'));
  await runInProcess(['train', model[0]!, path, ...model.slice(1), '--out', out]);
  await runInProcess(['predict', out, path, '--out', lines]);
  const card = JSON.parse(readFileSync(join(out, 'model.json'), 'utf8'));
  const weights = readFileSync(join(out, 'weights.safetensors'));
  return { card, weights, predictions: readFileSync(lines, 'utf8').split('\n').map(Number) };
}

for (const model of [['lasso'], ['boosting', '--n-estimators', '5']]) {
  test(`${model[0]}: the days between dates are counted without a header too`, async () => {
    const named = await fit(model, ['size,ordered,sent,paid,box,wait']);
    const { card, weights, predictions } = await fit(model, []);
    assert.equal(predictions, named.predictions);
    assert.equal([card.format, named.card.format < 9], [9, true]);
    const single = openAny<number>(card, weights);
    for (const row of upTo(5))
      assert.ok(Math.abs(single.predict(rows[row] as never) - predictions[row]!) < 1e-3);
    // An ensemble merges the features of its members by their names.
    const features: { name: string; part?: object }[] = card.facts.schema.features;
    const names = features.flatMap(({ name, part }) => (part ? name : []));
    assert.is(new Set(names).size, names.length);
  });
}

test.run();
