// The names that stored files have for options are not flags: each is refused, with the flag to use.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { listRenamedOptions } from '../../../src/base/stored-names/options.ts';
import { kebabCase } from '../../../src/base/name-case.ts';
import type { TrainJob } from '../../../src/jobs/job.ts';
import { catalogue } from '../../../src/models/catalogue.ts';

const parse = (line: string) => parseCommandLine(line.split(' '), catalogue);
const parseOptions = (line: string) => (parse(line) as { job: TrainJob }).job.options;
const assertRefused = (line: string, text: string) =>
  assert.throws(
    () => parse(line),
    (error: Error & { code: string }) =>
      error.code === 'ERR_CONFIG' && error.message.includes(text),
    `${line}: ${text}`,
  );

test('every stored name of a hyperparameter is refused with its flag, wherever it stands', () => {
  let count = 0;
  for (const { name: model, options } of catalogue) {
    for (const names of Object.entries(listRenamedOptions(model))) {
      const [stored, flag] = names.map(kebabCase);
      if (options.some(({ name }) => name === stored)) continue;
      const text = `has no option --${stored}: did you mean --${flag}?`;
      assertRefused(`train ${model} a --${stored} 2`, text);
      assertRefused(`launch --local 2 -- train ${model} a --${stored}=2`, text);
      if (!catalogue.some((other) => other.options.some(({ name }) => name === stored)))
        assertRefused(`train --${stored} 2 ${model} a`, text);
      count++;
    }
  }
  assert.ok(count > 100, `${count} names`);
});

test('other old flags, values and searched names get a hint', () => {
  for (const [line, text] of Object.entries({
    'train mlr a --no-intercept': 'did you mean --no-fit-intercept?',
    'train mlr a --checkpoint c --every 9s': 'did you mean --checkpoint-interval?',
    'train mlr a --out m --out-else n': 'did you mean --fallback-out?',
    'train mlr a --search-by auc': 'did you mean --scoring?',
    'train umap a --seed 2': 'did you mean --random-state?',
    'train ./own.mjs a --passes 2': 'did you mean --max-iter?',
    'inspect a --no-join-case': 'did you mean --no-ignore-case?',
    'evaluate m a --weights w': 'did you mean --sample-weight?',
    'demo --passes 2': 'did you mean --max-iter?',
    'train neighbours a --weights paid': 'did you mean --sample-weight paid?',
    'train svm a --loss squared': 'did you mean squared_hinge?',
    'train svr a --loss hinge': 'did you mean epsilon_insensitive?',
    'train svr a --search loss=hinge,squared': 'did you mean epsilon_insensitive?',
    'train boosting a --loss squared': 'did you mean squared_error?',
    'train boosting a --early-stopping no': 'write --early-stopping or --no-early-stopping',
    'train boosting a --search trees=1,2': 'did you mean n-estimators?',
    'train boosting a --search passes=1,2': 'did you mean max-iter?',
  }))
    assertRefused(line, text);
});

test('--early-stopping takes auto as the next word, and no file', () => {
  for (const line of [
    'train boosting a --early-stopping auto',
    'train boosting --early-stopping=auto a',
    'train --early-stopping auto boosting a',
  ])
    assert.is(parseOptions(line)['early-stopping'], 'auto', line);
  assert.is(parseOptions('train boosting --early-stopping a')['early-stopping'], true);
});

test('--weights of neighbours is the weighting, and --sample-weight a column, whatever their values', () => {
  const read = (flags: string) => {
    const options = parseOptions(`train neighbours a ${flags}`);
    return [options['weights'], options['sample-weight']];
  };
  assert.equal(read('--weights distance'), ['distance', undefined]);
  assert.equal(read('--sample-weight distance'), ['triangular', 'distance']);
});

test.run();
