// The search loop and its spaces, with trials that are plain functions.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { listSearchCandidates, resolveSpace, type Space } from '../../src/models/search/space.ts';
import { tune, type SearchState, type Tuning } from '../../src/models/search/tune.ts';

const draw = (space: Space, trials: number, seed = 1) =>
  listSearchCandidates(
    resolveSpace(space, (name) => ({ type: name === 'depth' ? 'integer' : 'number' })),
    { method: 'random', trials, randomState: seed },
  );

test('search space: ranges are uniform on their scale, and include integer bounds', () => {
  const space = {
    depth: { min: 2, max: 5 },
    rate: { min: 1e-4, max: 1, log: true },
    share: { min: 0.9991, max: 0.9999 },
    kind: ['a', 'b'],
  };
  const all = draw(space, 2000);
  const countWhere = (holds: (candidate: Record<string, number>) => boolean) =>
    all.filter((candidate) => holds(candidate as Record<string, number>)).length;
  assert.equal([...new Set(all.map(({ depth }) => depth))].sort(), [2, 3, 4, 5]);
  // Five standard deviations of these binomial counts are at most 112.
  assert.ok(Math.abs(countWhere(({ depth }) => depth === 5) - 500) < 112);
  assert.ok(Math.abs(countWhere(({ rate }) => rate! < 1e-3) - 500) < 112);
  assert.ok(Math.abs(countWhere(({ share }) => share! < 0.9995) - 1000) < 112);
  assert.ok(new Set(all.map(({ share }) => share)).size > 500, 'a narrow range keeps its digits');
  const { kind, ...others } = space;
  assert.equal(draw({ kind, ...others }, 5), all.slice(0, 5));
  assert.not.equal(draw(space, 5, 2), all.slice(0, 5));
});

test('search space: no candidate is drawn twice; invalid ranges are refused', () => {
  assert.is(draw({ depth: { min: 1, max: 3 }, kind: ['a', 'b'] }, 20).length, 6);
  assert.throws(() => draw({ rate: { min: 0, max: 1, log: true } }, 1), /must begin above 0/);
  assert.throws(() => draw({ rate: { min: 2, max: 1 } }, 1), /finite min below its max/);
  assert.throws(() => draw({ rate: 3 as never }, 1), /a list of values, or a range/);
  assert.throws(() => draw({ rate: [1] }, 0), /trials must be an integer from 1/);
});

const sizes = [5, 1, 8, 3, 7, 2, 6, 4];
const tuning = { space: { size: sizes }, byOption: 'by', folds: 4 };
const search = (changes: Partial<Tuning<number>> & Pick<Tuning<number>, 'runTrial'>) =>
  tune(sizes, { ...tuning, method: 'grid', lanes: 1, ...changes });

test('search: successive halving advances the better half, at any concurrency', async () => {
  for (const lanes of [1, 3]) {
    let [running, most] = [0, 0];
    const { bestParams, cvResults, bestScore } = await search({
      method: 'halving',
      lanes,
      async runTrial(size, fold) {
        most = Math.max(most, ++running);
        // Later trials overtake earlier ones.
        for (let turn = 0; turn < size; turn++) await Promise.resolve();
        running -= 1;
        return { rmse: size + fold };
      },
    });
    assert.equal([bestParams, bestScore, most], [1, 2.5, lanes]);
    assert.equal(
      cvResults.map(({ folds }) => folds.length),
      [1, 4, 1, 2, 1, 4, 1, 2],
    );
  }
});

test('search: a diverged candidate drops out; a wrong metric is reported after one trial', async () => {
  const { bestParams, cvResults } = await search({
    runTrial: (size, fold) =>
      Promise.resolve(size === 1 && fold === 2 ? 'diverged' : { rmse: size }),
  });
  assert.equal([bestParams, cvResults[1]!.error, cvResults[1]!.folds.length], [2, 'diverged', 2]);
  const none = await search({ runTrial: () => Promise.resolve('NaN') }).catch(String);
  assert.match(none as string, /every candidate of the search failed/);
  let trials = 0;
  const runTrial = () => Promise.resolve({ rmse: ++trials });
  assert.match((await search({ by: 'beauty', runTrial }).catch(String)) as string, /one of rmse/);
  assert.is(trials, 1);
});

test('search: after the budget no trial starts, and an unfinished candidate cannot win', async () => {
  const { now } = performance;
  let seconds = 0;
  performance.now = () => 1000 * seconds;
  const runTrial = (size: number) => {
    seconds += 1;
    return Promise.resolve({ rmse: size });
  };
  const found = await search({ budgetSeconds: 6, runTrial }).finally(() => (performance.now = now));
  assert.equal([found.bestParams, ...found.cvResults.map(({ folds }) => folds.length)], [5, 4, 2]);
});

test('search: it resumes after any trial without repeating one, and keeps the time spent', async () => {
  for (const method of ['grid', 'halving'] as const) {
    const states: SearchState[] = [];
    let trials = 0;
    const runTrial = (size: number, fold: number) => {
      trials += 1;
      return Promise.resolve(size === 2 ? 'diverged' : { rmse: size + fold });
    };
    const onState = (state: SearchState) => void states.push(structuredClone(state));
    const expected = await search({ method, runTrial, onState });
    for (const [index, resume] of states.entries()) {
      trials = 0;
      assert.equal(await search({ method, runTrial, resume }), expected);
      assert.is(trials, states.length - index - 1);
    }
    const resume = { ...states[7]!, elapsedMs: 60_000 };
    assert.is((await search({ method, runTrial, resume, budgetSeconds: 60 })).bestParams, 1);
    assert.is(trials, 0);
  }
});

test.run();
