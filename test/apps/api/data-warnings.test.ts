// Warnings about the data have a code for their kind, name the caller's rows, and quote none of their cells.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';

const clean = upTo(200).map((i) => ({
  seats: (i * 37) % 101,
  plan: ['free', 'pro'][i % 2],
  paid: ((i * 37) % 101) + 40 * (i % 3) > 90,
}));
const withCells = (changes) => clean.map((row, i) => ({ ...row, ...changes[i] }));
const untidy = withCells({ 77: { seats: 'secret' }, 20: { paid: null } });
const estimator = new P.LogisticRegression({ C: 1, threads: 1 });

async function collect(call) {
  const warnings: string[] = [];
  await call({ onWarning: ({ code, message }) => warnings.push(`${code} ${message}`) });
  return warnings.map((text) => text.replace(/; use .*/, '')).sort();
}

const unreadable = 'rows[77]: column "seats": 1 cell is not a number and is treated as missing';
const unlabelled = 'dropped 1 row with no label';

test.after(P.close);

test('a fit names the row of an unreadable cell, and tells skipped rows apart', async () => {
  const warnings = await collect((options) => estimator.fit(untidy, 'paid', options));
  assert.equal(warnings, [`DATA ${unreadable}`, `SKIPPED_ROWS ${unlabelled}`]);
  const [X, y] = [clean.map(({ seats }) => [seats]), untidy.map(({ paid }) => paid)];
  const ofMatrix = await collect((options) => estimator.fit(X, y, options));
  assert.equal(ofMatrix, [`SKIPPED_ROWS ${unlabelled}`]);
});

test('an unknown category and a suspected leak have codes of their own', async () => {
  const model = await estimator.fit(clean, 'paid');
  const later = withCells({ 150: { plan: 'gold' } });
  assert.equal(await collect((options) => model.score(later, 'paid', options)), [
    'UNKNOWN_CATEGORY rows[150]: column "plan": 1 cell has a value not seen in training',
  ]);
  const leaking = clean.map((row) => ({ ...row, invoice: row.paid ? 'sent' : 'none' }));
  const [leak] = await collect((options) => estimator.fit(leaking, 'paid', options));
  assert.match(leak!, /^SUSPECTED_LEAK .*"invoice"/);
});

test("a cross-validation warns once of each fault, with the input's row number", async () => {
  // The second fold tests the only "gold". Each side of the last one has a "secret".
  const rows = withCells({
    150: { plan: 'gold' },
    78: { seats: 'secret' },
    79: { seats: 'secret' },
    20: { paid: null },
  });
  const cv = [0, 1, 2].map((fold) => [
    upTo(200).filter((row) => row % 4 !== fold + 1),
    upTo(200).filter((row) => row % 4 === fold + 1),
  ]);
  const warnings = await collect((options) =>
    P.crossValScore(estimator, rows, 'paid', { cv, ...options }),
  );
  assert.equal(warnings, [
    `DATA in the last fold: ${unreadable.replace('77', '78')}`,
    `DATA in the last fold: ${unreadable.replace('77', '79')}`,
    `SKIPPED_ROWS in the last fold: ${unlabelled}`,
  ]);
});

test('a search and an ensemble warn as their fit on all rows does', async () => {
  const rows = withCells({ 150: { plan: 'gold' }, 20: { paid: null } });
  const members = [['linear', estimator]];
  for (const call of [
    (options) => P.gridSearch(estimator, { C: [1, 2] }, rows, 'paid', options),
    (options) => new P.StackingClassifier({ estimators: members }).fit(rows, 'paid', options),
  ])
    assert.equal(await collect(call), [`SKIPPED_ROWS ${unlabelled}`]);
});

test('an error in a fold names the row of the input', async () => {
  const X = clean.map(({ seats }, i) => [i === 150 ? Infinity : seats]);
  const y = clean.map(({ paid }) => paid);
  for (const call of [P.crossValScore, P.crossValPredict]) {
    const error = await call(estimator, X, y).catch((thrown) => thrown);
    assert.match(error.message, /^X\[150\]/);
  }
});

test('a message has a bounded length', async () => {
  const error = await estimator.fit(clean, 'x'.repeat(100_000)).catch((thrown) => thrown);
  assert.is(error.code, 'ERR_CONFIG');
  assert.ok(error.message.length <= 4000, `${error.message.length} characters`);
});

test.run();
