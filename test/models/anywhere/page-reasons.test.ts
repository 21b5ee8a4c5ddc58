// The reasons on a prediction page are the SHAP values of `explain --row`, which come from the kernels.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runToCompletion } from '../../../src/base/steps.ts';
import { openPageModel } from '../../../src/models/anywhere/page/model.ts';
import { toRowObject } from '../../../src/models/anywhere/page/predictions.ts';
import { createReasonFinder } from '../../../src/models/anywhere/page/reasons.ts';
import type { Explanation } from '../../../src/models/explain/explanation.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { some } from '../../helpers/long.ts';
import { answerTo } from '../../helpers/transcript.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-reasons-'));
const cwd = process.cwd();
const { uniform, below } = createTestPrng(4);
const names = ['size', 'town', 'age', 'prior', 'price', 'far', 'count', 'sold', 'grade'];
const rows = Array.from({ length: 150 }, (_, i) => {
  const [size, town, age] = [10 * uniform(), below(3), below(50)];
  const price = size ** 2 + 15 * town - (age * size) / 10 + 5 * uniform();
  const grade = 'abc'[Math.min(2, Math.floor(Math.abs(price) / 25))];
  const features = [size.toFixed(2), 'xyz'[town], i % 7 === 2 ? '' : age, uniform().toFixed(2)];
  const numbers = [price.toFixed(2), (5e7 + price).toFixed(2), Math.round(Math.abs(price) / 9)];
  return [...features, ...numbers, price + below(30) > 45 ? 'yes' : 'no', grade].map(String);
});

test.before(() => {
  process.chdir(folder);
  writeFileSync('data.csv', `${[names, ...rows].join('\n')}\n`);
});
test.after(() => {
  process.chdir(cwd);
  rmSync(folder, { recursive: true });
});

const cases = [
  ['boosting --max-iter 20', 'grade'],
  ['boosting --max-iter 20', 'far'],
  ['boosting --max-iter 20 --loss poisson', 'count'],
  ['boosting --max-iter 20 --base-margin prior', 'sold'],
  ['random-forest --max-iter 8', 'grade'],
  ['extra-trees --max-iter 8', 'price'],
  ['decision-tree', 'sold'],
  ['logistic', 'sold'],
  ['mlr', 'grade'],
  ['lasso', 'far'],
  ['elastic-net --loss poisson', 'count'],
  ['svm', 'sold'],
  ['svm --calibration-folds 3', 'grade'],
  ['svm --kernel rbf', 'sold'],
  ['naive-bayes', 'grade'],
  ['fm', 'sold'],
  ['auto --ensemble --budget 2s', 'sold'],
  ['dnn --max-iter 5', 'far'],
  ['neighbours', 'price'],
] as const;

for (const [model, label] of some(cases, 8)) {
  test(`page: the reasons of ${model} for ${label} are those of explain`, async () => {
    const others = names.slice(4).filter((name) => name !== label);
    await answerTo(
      `$ perpetuum train ${model} data.csv --label ${label} --drop ${others.join()} --threads 1 --out m`,
    );
    const answer = await answerTo('$ perpetuum explain m data.csv --row 3 --json');
    const explanation = JSON.parse(answer.split('\n').at(-1) ?? '') as Explanation;
    const card = JSON.parse(readFileSync('m/model.json', 'utf8')) as never;
    const page = openPageModel(card, readFileSync('m/weights.safetensors'));
    const table = { names, rows };
    const found = runToCompletion(createReasonFinder(page, table)!(toRowObject(table, rows[2]!)));
    const wanted = explanation.row!;
    assert.is(page.explainer!.unit, explanation.unit);
    // The kernels predict in f32, and `explain` prints what a sum of such numbers gives.
    const tolerance = 1e-3 * Math.abs(wanted.shapValues[0]!.value);
    const describe = () => JSON.stringify([found, wanted]);
    assert.ok(Math.abs(found.baseValue - wanted.baseValue) < tolerance, describe());
    assert.ok(Math.abs(found.score - wanted.score) < tolerance, describe());
    for (const { name, featureValue, value } of wanted.shapValues) {
      const own = found.shapValues.find((one) => one.name === name) ?? { featureValue, value: 0 };
      assert.is(own.featureValue, featureValue);
      assert.ok(Math.abs(own.value - value) < tolerance, describe());
    }
  });
}

test.run();
