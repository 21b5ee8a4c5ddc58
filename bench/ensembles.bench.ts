// Calibration and stacking against scikit-learn, with the same members, on the synthetic tables of the quality sweep.
// On categories and text the linear members differ: ours also standardize these columns.
//
//   --seed N    draws other tables
//   --count N   the number of tables for each ensemble
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { upTo } from '../src/base/lists.ts';
import { parameter, smoke, table } from './bench.ts';
import { isInstalled } from './peers/programs.ts';
import { python, pythonHint } from './peers/python.ts';
import type { Job } from './quality/job.ts';
import { fit, importLibrary } from './quality/library.ts';
import { losses, mean, type Prediction } from './quality/losses.ts';
import type { Options } from './quality/models.ts';
import { predict } from './quality/outputs.ts';
import { predictByPeer, startPeers } from './quality/peer.ts';
import { createRandom } from './quality/random.ts';
import { drawSyntheticTable } from './quality/synthetic.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: smoke ? '1' : '15' },
    smoke: { type: 'boolean' },
  },
});
const library = await importLibrary(fileURLToPath(new URL('../..', import.meta.url)));
const hasPeer = isInstalled('scikit-learn', [python, '-c', 'import sklearn'], pythonHint);
const peer = hasPeer && !smoke ? startPeers() : undefined;

/** Creates a member for one side. `standardize` is only ours: the peer gets standardized columns. */
type CreateMember = (name: string, options: Options) => unknown;

const createOurs: CreateMember = (name, options) =>
  new (library as unknown as Record<string, new (options: Options) => unknown>)[name]!(options);
const describePeers: CreateMember = (name, { standardize: _, ...options }) => ({ name, options });

const linear = { C: 1, standardize: true };
const forest = { nEstimators: 50, minSamplesLeaf: 3, maxFeatures: 'sqrt' };

type Ensemble = readonly [title: string, name: string, describe: (create: CreateMember) => Options];

const calibrations = ['sigmoid', 'isotonic'].flatMap((method) =>
  Object.entries({ LinearSVC: linear, RandomForestClassifier: forest }).map(
    ([name, options]): Ensemble => [
      `${name}, ${method}`,
      'CalibratedClassifierCV',
      (create) => ({ estimator: create(name, options), method }),
    ],
  ),
);
const ensembles: readonly Ensemble[] = [
  ...calibrations,
  [
    'stack of classifiers',
    'StackingClassifier',
    (create) => ({
      estimators: [
        ['linear', create('LogisticRegression', linear)],
        ['forest', create('RandomForestClassifier', forest)],
      ],
    }),
  ],
  [
    'stack of regressors',
    'StackingRegressor',
    (create) => ({
      estimators: [
        ['linear', create('Ridge', { alpha: 1, standardize: true })],
        ['forest', create('RandomForestRegressor', forest)],
      ],
    }),
  ],
];

function drawJob([, name, describe]: Ensemble, stream: number): Job {
  const isRegression = name.endsWith('Regressor');
  const spec = {
    name,
    peer: name,
    target: isRegression ? 'numbers' : 'classes',
    loss: isRegression ? 'squared' : 'log',
    maxRows: parameter('rows', 60, 5000),
    isToldColumns: true,
    choices: [],
  } as const;
  return {
    spec,
    table: drawSyntheticTable(createRandom(Number(values.seed), stream), spec),
    options: describe(createOurs),
    peerOptions: describe(describePeers),
    hasDefaults: false,
    isWeighted: false,
  };
}

/** Our test loss over the peer's; without a peer, over a constant's. Empty if the peer refuses the table. */
async function compare(job: Job): Promise<number[]> {
  const loss = losses[job.spec.loss];
  const score = (all: readonly Prediction[]) => mean(loss.ofRows(job, all));
  const model = await fit({ ...job, library, folder: tmpdir() }, job.table.train);
  const ours = score(await predict(job, model, job.table.test));
  const theirs = peer ? await predictByPeer(peer.ask, job) : loss.predictBaseline(job);
  return theirs ? [ours / score(theirs)] : [];
}

function summarize(title: string, ratios: readonly number[]): string[] {
  const sorted = ratios.toSorted((a, b) => a - b);
  const quantiles = [0.5, 0, 1].map((level) => sorted[Math.round(level * (sorted.length - 1))]!);
  return [title, String(sorted.length), ...quantiles.map((ratio) => ratio.toFixed(3))];
}

const ratios = ensembles.map((): number[] => []);
for (const [e, ensemble] of ensembles.entries())
  for (const i of upTo(Number(values.count)))
    ratios[e]!.push(...(await compare(drawJob(ensemble, 1000 * e + i))));
const lines = [
  ...ensembles.map(([title], e) => summarize(title, ratios[e]!)),
  summarize('all calibrations', ratios.slice(0, calibrations.length).flat()),
  summarize('all stacks', ratios.slice(calibrations.length).flat()),
];
table(
  `Test loss over ${peer ? "scikit-learn's" : "a constant's"}`,
  ['ensemble', 'tables', 'median', 'lowest', 'highest'],
  lines,
);
peer?.close();
await library.close();
