// The output of explain: whole texts at 80 columns, which also fit into 60.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatExplanation } from '../../../src/apps/cli/explanation.ts';
import type { ColumnExplanation, Explanation } from '../../../src/models/explain/explanation.ts';

const usual = { width: 80, all: false };

const effect = (change: string, scoreChange: number) => ({ change, scoreChange });
const columns: readonly ColumnExplanation[] = [
  {
    name: 'last_login_days',
    gain: 0.4,
    partialDependence: [],
    coefficient: 0.0588,
    effect: effect('10 more', 0.588),
  },
  {
    name: 'plan',
    gain: 0.3,
    partialDependence: [],
    categories: [
      { value: 'free', coefficient: 1 },
      { value: 'team', coefficient: -0.76 },
    ],
    effect: effect('free, not team', 1.76),
  },
  {
    name: 'age',
    gain: 0.01,
    partialDependence: [],
    minor: true,
    coefficient: -0.001,
    effect: effect('10 more', -0.01),
  },
];
const churn: Explanation = {
  score: 'log odds of churned = yes',
  unit: 'log odds',
  subject: 'churned = yes',
  baseValue: -0.8,
  intercept: -2.31,
  columns,
};

test('explain: shows the effect of each feature of a linear model', () => {
  assert.is(
    formatExplanation(churn, usual),
    `Feature effects on the odds of churned = yes

  feature          change          odds ratio  coefficient
  last_login_days  10 more              × 1.8       0.0588
  plan             free, not team       × 5.8         1.76

Negligible effect: age.
Intercept -2.31; mean prediction 31.0%.
`,
  );
  const all = formatExplanation(churn, { width: 80, all: true });
  assert.match(all, /\n {19}team +× 0\.47 +-0\.76\n/);
  assert.match(all, /\n  age +10 more +× 0\.99 +-0\.001\n/);
  assert.not.match(all, 'Negligible');
});

test('explain: shows confidence intervals for a linear model', () => {
  const sure = columns.map((column) => {
    return { ...column, effect: { ...column.effect!, margin: 0.2 } };
  });
  assert.match(
    formatExplanation({ ...churn, columns: sure }, usual),
    `
  feature          change          odds ratio (95% CI)  coefficient
  last_login_days  10 more           × 1.8 (1.5 … 2.2)       0.0588
  plan             free, not team    × 5.8 (4.8 … 7.1)         1.76
`,
  );
  const prices = formatExplanation(
    { ...churn, unit: 'number', columns: sure },
    { ...usual, all: true },
  );
  assert.match(prices, /last_login_days +10 more +\+0\.588 ± 0\.2 +0\.0588 ± 0\.02\n/);
  const narrow = formatExplanation({ ...churn, columns: sure }, { ...usual, width: 60 });
  assert.not.match(narrow, 'coefficient');
});

const curve = (scores: readonly number[], from: string, to: string) =>
  scores.map((score, i) => ({ score, value: i === 0 ? from : to, x: i }));
const forest: Explanation = {
  score: 'share of the trees of churned = yes',
  unit: 'share',
  subject: 'churned = yes',
  baseValue: 0.3,
  metric: 'accuracy',
  baselineScore: 0.762,
  nSamples: 1000,
  columns: [
    {
      name: 'last_login_days',
      gain: 0.402,
      share: 0.958,
      margin: 0.041,
      partialDependence: curve([0.2, 0.4, 0.8], '0', '154'),
    },
    {
      name: 'city',
      gain: 0.201,
      share: 0.042,
      margin: 0.06,
      minor: true,
      partialDependence: curve([0.3, 0.32], 'Rome', 'Paris'),
    },
  ],
  row: {
    number: 3,
    prediction: 'no',
    baseValue: 0.3,
    score: 0.12,
    shapValues: [{ name: 'last_login_days', featureValue: '4', value: -0.18 }],
  },
};

test('explain: curves share one scale, and importances have a margin of error', () => {
  assert.is(
    formatExplanation(forest, usual),
    `Feature importance, and partial dependence of the probability of churned = yes
from 20.0% (▁) to 80.0% (█)

  feature          importance  partial dependence
  last_login_days     96% ± 4  ▁▃█  0 … 154
  city                 4% ± 6  ▂▂  Rome … Paris

Accuracy 76.2% on 1,000 rows. Permutation importance: the increase in loss when
a feature is shuffled, as a share of the total.

Row 3: predicted no; the probability of churned = yes is 12.0% (base value
30.0%). SHAP values:

  -18.0%  last_login_days  4
`,
  );
});

const centre = (age: string, zScore: number, plan: string) => [
  { name: 'age', value: age, overall: '46', zScore },
  { name: 'plan', value: plan, overall: 'free 40%', zScore: 0.1 },
];
const segments: Explanation = {
  score: 'clusters',
  columns: [],
  clusters: [
    { cluster: 0, rows: 1060, center: centre('24.6', -1.3, 'free 41%') },
    { cluster: 1, rows: 940, center: centre('65', 1.2, 'pro 38%') },
  ],
};

test('explain: lists clusters side by side, with their sizes and centers', () => {
  assert.is(
    formatExplanation(segments, usual),
    `  cluster         0         1        all
  rows        1,060       940      2,000
  age          24.6*       65*        46
  plan     free 41%   pro 38%   free 40%

* far from the overall mean
`,
  );
  const [first] = segments.clusters!;
  const clusters = Array.from({ length: 12 }, (_, cluster) => ({ ...first!, cluster }));
  const text = formatExplanation({ ...segments, clusters }, usual);
  assert.match(
    text,
    /^  cluster +rows +age +plan +distinctive features\n  0 +1,060 +24\.6\* +free 41% +age\n/,
  );
});

test('explain: output fits in 60 columns', () => {
  const long = columns.map((column) => ({
    ...column,
    name: `${column.name} ${'long '.repeat(9)}`,
  }));
  const texts = [forest, churn, { ...churn, columns: long }, segments].map((one) =>
    formatExplanation(one, { width: 60, all: false }),
  );
  for (const line of texts.join('').split('\n')) assert.ok([...line].length <= 60, line);
});

test('explain: prints enough digits to distinguish the ends of a narrow range', () => {
  const near = { ...forest.columns[0]!, partialDependence: curve([42.013, 42.041], '0', '9') };
  const text = formatExplanation(
    { ...forest, unit: 'number', baseValue: 42, columns: [near] },
    usual,
  );
  assert.match(text.replaceAll('\n', ' '), 'from 42.013 (▁) to 42.041 (█)');
});

test('explain: omits the table if all coefficients are zero', () => {
  const minor = columns.map((column) => ({ ...column, minor: true as const }));
  assert.is(
    formatExplanation({ ...churn, columns: minor }, usual),
    `No feature has a notable effect on the odds of churned = yes.

Negligible effect: last_login_days, plan, age.
Intercept -2.31; mean prediction 31.0%.
`,
  );
});

test.run();
