// With a fold for each row, the memory of a validation grows with the rows, and not with their square.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { readLiveBytes, stopCompilers } from '../../helpers/garbage.ts';

stopCompilers();

const rows = 2000;
const X = upTo(rows).map((i) => [i / rows]);
const y = X.map(([x]) => 2 * x!);
const ridge = new P.Ridge({ alpha: 1, threads: 1 });

const splitters = {
  LeaveOneOut: new P.LeaveOneOut(),
  'a number': rows,
  RepeatedKFold: new P.RepeatedKFold({ nSplits: rows / 2, nRepeats: 2 }),
};
const calls: Record<string, (options: object) => Promise<unknown>> = {
  crossValScore: (options) => P.crossValScore(ridge, X, y, options),
  gridSearch: (options) => P.gridSearch(ridge, { alpha: [1] }, X, y, options),
  learningCurve: (options) => P.learningCurve(ridge, X, y, { ...options, trainSizes: [0.9] }),
  validationCurve: (options) =>
    P.validationCurve(ridge, X, y, { ...options, paramName: 'alpha', paramRange: [1] }),
};

test.before(async () => void (await P.crossValScore(ridge, X, y, { cv: 2 })));
test.after(P.close);

for (const [name, kind] of [
  ['crossValScore', 'LeaveOneOut'],
  ['crossValScore', 'RepeatedKFold'],
  ['gridSearch', 'a number'],
  ['learningCurve', 'LeaveOneOut'],
  ['validationCurve', 'LeaveOneOut'],
] as const) {
  test(`${name}: the first fold is scored before the rows of the others are listed (${kind})`, async () => {
    const [before, stop] = [readLiveBytes(), new AbortController()];
    let bytes = NaN;
    const scoring = () => ((bytes = readLiveBytes() - before), stop.abort(), 0);
    await calls[name]!({ cv: splitters[kind], scoring, signal: stop.signal }).catch(String);
    // The indices of all folds take 4 × rows² bytes.
    assert.ok(bytes < 2 * rows ** 2, `${bytes} bytes`);
  });
}

test.run();
