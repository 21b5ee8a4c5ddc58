// Every model of tables on data of six shapes (shapes/make.ts) beside a peer, both with all defaults.
//
//   process    processor seconds of all threads, from the start of the process to the scores
//   training   seconds of training alone
//   score      accuracy or R² on other rows; where there is no label, what the model minimizes, a row
//   stopped    the program took more than a minute of a process, or two on the clock
//
// PERPETUUM_BENCH_ROWS chooses what is measured (result-cache.ts): rows are called `shapes MODEL SHAPE`.
import { fileURLToPath } from 'node:url';
import { digits, parameter, smoke, table } from '../bench.ts';
import { loadOrMeasure } from './result-cache.ts';
import { timed } from './measure.ts';
import { isInstalled } from './programs.ts';
import { prepareShapeFiles, shapes, getShapeSizes, type Shape } from './shapes/make.ts';
import { python, pythonHint } from './python.ts';

const cli = fileURLToPath(new URL('./cli.js', import.meta.url));
const script = fileURLToPath(new URL('../../bench/peers/scripts/shapes.py', import.meta.url));
const rounds = parameter('turns', 1, 2);
/** Programs that take longer are not run again. */
const longSeconds = 10;
/** Processor seconds after which a peer is stopped, and seconds after which our own program stops itself. */
const limitSeconds = 60;
const deadlineSeconds = 120;

type Label = 'kind' | 'amount' | 'none';
type Model = {
  readonly label: Label;
  readonly peer: string | undefined;
  /** The peer takes no sparse rows. */
  readonly isDense?: true;
};
const linear = 'scikit-learn LogisticRegression';
const models: Readonly<Record<string, Model>> = {
  logistic: { label: 'kind', peer: linear },
  mlr: { label: 'kind', peer: linear },
  lasso: { label: 'amount', peer: 'scikit-learn ElasticNet' },
  'elastic-net': { label: 'amount', peer: 'scikit-learn ElasticNet' },
  'random-forest': { label: 'kind', peer: 'scikit-learn RandomForest' },
  boosting: { label: 'kind', peer: 'XGBoost hist' },
  svm: { label: 'kind', peer: 'liblinear by scikit-learn' },
  svr: { label: 'amount', peer: 'liblinear by scikit-learn' },
  neighbours: { label: 'kind', peer: 'scikit-learn KNeighbors' },
  dnn: { label: 'kind', peer: 'scikit-learn MLP' },
  kmeans: { label: 'none', peer: 'scikit-learn KMeans' },
  pca: { label: 'none', peer: 'scikit-learn PCA' },
  nmf: { label: 'none', peer: 'scikit-learn NMF' },
  'sparse-coding': {
    label: 'none',
    peer: 'scikit-learn MiniBatchDictionaryLearning',
    isDense: true,
  },
  dml: { label: 'kind', peer: undefined },
  auto: { label: 'kind', peer: undefined },
};

type Run = { readonly cpu: number; readonly train: number; readonly score: number | null };

function ours(model: string, label: Label, shape: Shape): Run | undefined {
  const { train, test } = prepareShapeFiles(shape, label === 'amount');
  const isTable = getShapeSizes(shape).entries === undefined;
  const columns = {
    kind: ['--label', 'kind', '--drop', 'amount'],
    amount: ['--label', 'amount'],
    none: ['--drop', 'kind,amount'],
  }[label];
  const clusters = model === 'kmeans' && shape === 'classes' ? ['--clusters', '250'] : [];
  const held = label === 'none' ? [] : ['--test', test];
  const limits = ['--deadline', String(deadlineSeconds), '--json', '--quiet'];
  const args = [...held, ...(isTable ? columns : []), ...clusters, ...limits];
  const done = timed([process.execPath, cli, 'train', model, train, ...args]);
  if (done === undefined) return undefined;
  const line = done.stdout.split('\n').find((text) => text.includes('"event":"done"')) ?? '{}';
  const { seconds, metrics, objective } = JSON.parse(line) as {
    seconds: { train: number };
    metrics: Record<string, number>;
    objective: number;
  };
  const { rows } = getShapeSizes(shape);
  const score = metrics['accuracy'] ?? metrics['r2'] ?? metrics['explained'] ?? objective / rows;
  return { cpu: done.cpu, train: seconds.train, score };
}

function peers(model: string, label: Label, shape: Shape): Run | undefined {
  const { train, test } = prepareShapeFiles(shape, label === 'amount');
  const clusters = shape === 'classes' ? ['250'] : [];
  const command = [python, script, model, train, test, label, ...clusters];
  const done = timed(command, { limit: limitSeconds });
  if (done === undefined) return undefined;
  const { seconds, score } = JSON.parse(done.stdout) as { seconds: number; score: number | null };
  return { cpu: done.cpu, train: seconds, score };
}

const probe = [python, '-c', 'import sklearn, xgboost, pandas'];
const hasPeers = isInstalled('scikit-learn and XGBoost', probe, pythonHint);
/** A smoke run shows that tables and sparse rows are made and read. */
const chosen = smoke ? (['tiny', 'zeros'] as const) : shapes;
const names = smoke ? ['logistic', 'kmeans'] : Object.keys(models);

/** The peer of a model that takes data of the shape. */
function findPeer(model: string, shape: Shape): string | undefined {
  const { peer, isDense = false } = models[model]!;
  return isDense && getShapeSizes(shape).entries !== undefined ? undefined : peer;
}

type Measured = { readonly own: Run | null; readonly peer: Run | null };

function measure(model: string, shape: Shape): Measured {
  const { label } = models[model]!;
  const peer = findPeer(model, shape);
  const programs = [ours, ...(peer === undefined || !hasPeers ? [] : [peers])];
  const best = programs.map((): Run | undefined => undefined);
  for (let turn = 0; turn < rounds; turn++) {
    programs.forEach((program, i) => {
      const before = best[i];
      if (turn > 0 && (before === undefined || before.cpu > longSeconds)) return;
      const run = program(model, label, shape);
      if (run !== undefined && (before === undefined || run.cpu < before.cpu)) best[i] = run;
    });
  }
  return { own: best[0] ?? null, peer: best[1] ?? null };
}

for (const shape of chosen) {
  const rows: string[][] = [];
  for (const model of names) {
    const peer = findPeer(model, shape);
    // Two classes only.
    if (model === 'logistic' && shape === 'classes') continue;
    const found = await loadOrMeasure(`shapes ${model} ${shape}`, () => measure(model, shape));
    if (found === undefined) continue;
    const cells = (run: Run | null) =>
      run === null
        ? ['stopped', '', '']
        : [digits(run.cpu), digits(run.train), run.score === null ? '' : digits(run.score)];
    const ratio = found.own && found.peer ? digits(found.own.cpu / found.peer.cpu) : '';
    const isCompared = peer !== undefined && hasPeers;
    const theirs = isCompared ? cells(found.peer) : ['', '', ''];
    rows.push([model, ...cells(found.own), isCompared ? peer : 'none here', ...theirs, ratio]);
  }
  if (rows.length === 0) continue;
  const { rows: count, columns } = getShapeSizes(shape);
  const head = ['', 'process', 'training', 'score', 'peer', 'process', 'training', 'score'];
  table(
    `${shape}: ${count.toLocaleString('en')} × ${columns.toLocaleString('en')}`,
    [...head, 'process, ours / peer'],
    rows,
  );
}
