// Feature importances, on an additive target: the true share of a feature is its share of the variance of the signal.
import { maxBy, sumBy, upTo } from '../../../src/base/lists.ts';
import type { Explanation } from '../../../src/index.ts';
import { digits } from '../../bench.ts';
import type { Family } from '../family.ts';
import type { Library } from '../library.ts';
import { createRandom, type Random } from '../random.ts';

const trees = ['GradientBoosting', 'RandomForest', 'ExtraTrees', 'DecisionTree'];

function drawJob(random: Random, maxRows: number) {
  const family = random.pick([...trees, 'linear', 'KNeighbors']);
  const isTree = trees.includes(family);
  // A single tree has leaves of light rows alone, and does rely on their feature.
  const takesWeights = isTree && family !== 'DecisionTree';
  const twists = [...(isTree ? ['two targets'] : []), ...(takesWeights ? ['weights'] : [])];
  const twist = random.pick(['none', 'alternating rows', ...twists]);
  const isClass = random.chance(0.3);
  const linear = isClass ? 'LogisticRegression' : 'Ridge';
  return {
    model: family === 'linear' ? linear : `${family}${isClass ? 'Classifier' : 'Regressor'}`,
    isClass,
    twist,
    rows: Math.min(maxRows, random.size(500, 3000)),
    testRows: twist === 'alternating rows' && maxRows > 8000 ? 8000 : 600,
    /** Of the three features that matter. The first has at least 64 % of the variance. */
    effects: [1, 0.6 * random.uniform(), 0.45 * random.uniform()],
    /** Only trees are expected to ignore the units. */
    units: upTo(4).map(() => (isTree ? random.logUniform(1e-3, 1e4) : 1)),
    noiseCategories: random.pick(isTree ? [3, 40] : [3]),
  };
}
type Job = ReturnType<typeof drawJob>;

/** `decoy` matters only in the rows of little weight, which are most, or for the other target. */
function drawRows(random: Random, job: Job, count: number) {
  const toLabel = (y: number) => (job.isClass ? (y > 0 ? 'yes' : 'no') : y);
  return upTo(count).map((row) => {
    const [first, second, decoy, noise] = random.normals(4) as [number, number, number, number];
    const strong = job.twist === 'alternating rows' ? 2 * (row % 2) - 1 : first;
    const kind = random.below(2);
    const signal = sumBy(upTo(3), (j) => job.effects[j]! * [strong, second, 2 * kind - 1][j]!);
    const isLight = job.twist === 'weights' && random.chance(0.6);
    return {
      strong: strong * job.units[0]!,
      second: second * job.units[1]!,
      kind: `kind ${kind}`,
      decoy: decoy * job.units[2]!,
      noise: noise * job.units[3]!,
      shop: `shop ${random.below(job.noiseCategories)}`,
      y: toLabel((isLight ? 2 * decoy : signal) + 0.3 * random.normal()),
      ...(job.twist === 'weights' && { panel: isLight ? 'light' : 'heavy', w: isLight ? 0.01 : 2 }),
      ...(job.twist === 'two targets' && { other: toLabel(decoy + 0.1 * random.normal()) }),
    };
  });
}

/** With labelled rows, and without rows if the model can. */
async function explain(library: Library, job: Job, random: Random) {
  const [train, test] = [drawRows(random, job, job.rows), drawRows(random, job, job.testRows)];
  const weights = job.twist === 'weights' ? { sampleWeight: 'w' } : {};
  const estimator = new library[job.model as 'RandomForestRegressor']({ threads: 1, ...weights });
  const model =
    job.twist === 'two targets'
      ? (await estimator.fitTargets(train, ['y', 'other'])).of('y')
      : await estimator.fit(train, 'y');
  const own = job.model.startsWith('KNeighbors') ? undefined : await model.explain();
  return { shuffled: await model.explain(test, weights), own };
}

const sumShares = ({ columns }: Explanation, names: readonly string[]) =>
  sumBy(columns, ({ name, share, gain }) => (names.includes(name) ? (share ?? gain) : 0));

function checkOrder(explanation: Explanation) {
  const largest = maxBy([...explanation.columns], ({ share, gain }) => share ?? gain);
  return sumShares(explanation, ['strong']) < largest && `${explanation.columns[0]!.name} is first`;
}

export const drawImportanceJob: Family = ({ seed, number, maxRows }) => {
  const random = createRandom(seed, number);
  const job = drawJob(random, maxRows);
  return {
    name: `${job.model}, ${job.rows} rows, ${job.noiseCategories} shops: ${job.twist}`,
    async judge({ library }) {
      const { shuffled, own } = await explain(library, job, random);
      const truth = 1 / sumBy(job.effects, (effect) => effect ** 2);
      const strong = sumShares(shuffled, ['strong']);
      const useless = sumShares(shuffled, ['decoy', 'noise', 'shop']);
      const decoy = own && sumShares(own, ['decoy']);
      return {
        verdicts: {
          order: checkOrder(shuffled) || (own && checkOrder(own)) || false,
          // The log loss does not divide like a variance.
          share: job.isClass
            ? undefined
            : Math.abs(strong - truth) > 0.15 && `${digits(strong)} for ${digits(truth)}`,
          useless: useless > 0.1 && `${digits(useless)} of the permutation importance`,
          decoy: decoy === undefined ? decoy : decoy > 0.15 && `${digits(decoy)} without data`,
        },
        losses: { truth, strong, useless },
      };
    },
  };
};
