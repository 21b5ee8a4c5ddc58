// The trial runner, the rule for a winner and the resolver, with made-up scores.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { singleHostWorld } from '../../../src/base/world.ts';
import type { Session, TrialReport } from '../../../src/models/core/model.ts';
import { createResolver } from '../../../src/models/core/settings/resolver.ts';
import { runTrial } from '../../../src/models/core/settings/trial.ts';
import { isBetter, type Score } from '../../../src/models/core/settings/winner.ts';

function createSession() {
  const reports: TrialReport[] = [];
  const host = { endedBy: undefined as string | undefined, arena: { mark: () => 0, release() {} } };
  const onTrial = (report: TrialReport) => reports.push(report);
  const session = { host, world: singleHostWorld(1), onTrial } as unknown as Session;
  return { session, host, reports };
}

test('the lowest mean loss over the folds wins, and a tie goes to the earlier candidate', async () => {
  const { session, reports } = createSession();
  const losses = { a: [1, 3], b: [4, 1], c: [4, 1], refused: [0, undefined] };
  const { best, scored } = await runTrial<keyof typeof losses, Score>(session, {
    name: 'letters',
    candidates: () => ['a', 'b', 'refused', 'c'],
    folds: 2,
    score(_, candidate, fold) {
      const loss = losses[candidate][fold];
      return Promise.resolve(loss === undefined ? undefined : { loss, rows: [1, 3][fold]! });
    },
  });
  assert.equal(best, { candidate: 'b', score: { loss: 1.75, rows: 4 } });
  assert.equal(
    scored.map(({ candidate }) => candidate),
    ['a', 'b', 'c'],
  );
  assert.equal([reports.length, reports[0]!.name, reports[0]!.candidates], [1, 'letters', 4]);
});

test('a stop request ends a trial, and the score that it cut short does not win', async () => {
  const { session, host } = createSession();
  const { best, scored } = await runTrial<number, Score>(session, {
    name: 'numbers',
    candidates: () => [3, 2, 1, 0],
    score(_, loss) {
      if (loss === 1) host.endedBy = 'SIGTERM';
      return Promise.resolve({ loss });
    },
  });
  assert.equal([best?.candidate, scored.length], [2, 2]);
});

test('a costly candidate must win by two standard errors', () => {
  // The standard error of a mean squared error of 200 rows is a tenth of it.
  const best = { loss: 1, rows: 200 };
  const wins = (loss: number) => [false, true].map((cost) => isBetter({ loss }, best, cost));
  assert.equal([1, 0.81, 0.79].map(wins), [
    [false, false],
    [true, false],
    [true, true],
  ]);
});

test('one outlier does not decide, and any loss beats NaN', () => {
  const score = (rowLosses: number[]) => ({ loss: rowLosses.reduce((a, b) => a + b), rowLosses });
  assert.not.ok(isBetter(score([2, 3, 2, 0]), score([1, 1, 1, 100])));
  assert.ok(isBetter({ loss: 9 }, { loss: NaN }));
  assert.not.ok(isBetter({ loss: NaN }, { loss: 9 }));
});

test('the user wins over a replay, and a replay over rules and trials', () => {
  const replayed = { a: { value: 1, source: 'trial' }, b: { value: 2, source: 'rule' } } as const;
  const { resolver, chosen } = createResolver<Record<'a' | 'b' | 'c', number>>(
    { a: 10, b: undefined, c: 'auto' },
    replayed,
  );
  assert.equal(resolver.applyRule('seven', { a: 7, b: 7, c: 7 }), { a: 10, b: 2, c: 7 });
  assert.equal(chosen, { c: { value: 7, source: 'rule', by: 'seven' } });
  resolver.acceptTrial('eight', { c: 8 });
  assert.equal(chosen, { c: { value: 8, source: 'trial', by: 'eight' } });
  assert.throws(() => resolver.acceptTrial('eight', { a: 8 }), /leaves a alone/);
});

test('a resumed rule keeps its own earlier value, but not that of another rule', () => {
  const chosen = { leaf: { value: 5, source: 'rule', by: 'usual' } } as const;
  const checkpoint = { saved: { chosen, isComplete: false }, keep: () => undefined };
  const { resolver } = createResolver<{ leaf: number }>({}, {}, checkpoint);
  assert.equal(resolver.applyRule('usual', { leaf: 6 }), { leaf: 5 });
  assert.equal(resolver.applyRule('larger', { leaf: 20 }), { leaf: 20 });
});

test.run();
