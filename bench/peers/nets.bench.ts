// Networks for images in batches of 128, against PyTorch: dnn, 784-512-256-10, and cnn, the LeNet-5 of LeCun et al.
// 1998 with relu and largest values. Seconds of a pass over all rows, in turns; for perpetuum the difference
// between trainings of two lengths, which leaves out everything else.
//
// PERPETUUM_BENCH_IMAGES and PERPETUUM_BENCH_LABELS name idx files, compressed by gzip, and with _TEST_IMAGES and
// _TEST_LABELS those to test on; PYTHON a Python with PyTorch. Selection of rows: PERPETUUM_BENCH_ROWS (result-cache.ts).
import { digits, parameter, smoke, table } from '../bench.ts';
import { cli, imageFiles, run, scripts } from './images.ts';
import { loadOrMeasure } from './result-cache.ts';

const { PYTHON } = process.env;
const { PERPETUUM_BENCH_TEST_IMAGES: images, PERPETUUM_BENCH_TEST_LABELS: labels } = process.env;
const [rounds, few, many] = [
  parameter('turns', 1, 2),
  parameter('few', 1, 1),
  parameter('many', 2, 4),
];

type Done = {
  readonly seconds: { readonly train: number };
  readonly passes: number;
  readonly metrics: Readonly<Record<string, number>>;
};

type Model = 'dnn' | 'cnn';

function train(
  model: Model,
  files: readonly string[],
  threads: number,
  options: readonly string[],
): Done {
  const how = ['--threads', String(threads), '--json', '--quiet', ...options];
  const lines = run(process.execPath, [cli, 'train', model, ...files, ...how], threads).split('\n');
  return JSON.parse(lines.find((text) => text.includes('"event":"done"')) ?? '{}') as Done;
}

const same = ['--batch-size', '128', '--held-out', '0', '--patience', '0'];
const lenet = 'conv 6 5x5, pool, conv 16 5x5 inside, pool, 120, 84';
const layers = {
  dnn: ['--layers', '512,256'],
  cnn: ['--layers', lenet, '--no-batch-norm', '--shift', '0'],
} as const;

/** Seconds of a pass. */
function timePass(model: Model, files: readonly string[], threads: number): number {
  const [short, long] = [few, many].map((passes) => {
    const how = [...layers[model], ...same, '--optimizer', 'momentum'];
    return train(model, files, threads, [...how, '--passes', String(passes)]).seconds.train;
  });
  return (long! - short!) / (many - few);
}

/** Passes of both, in turns. */
function compare(model: Model, files: readonly string[], threads: number): string[] {
  const [own, peer]: [number[], number[]] = [[], []];
  for (let turn = 0; turn < rounds; turn++) {
    own.push(timePass(model, files, threads));
    if (PYTHON === undefined || smoke) continue;
    const args = [`${scripts}torch_nets.py`, ...files, String(threads), '2', model];
    const { seconds } = JSON.parse(run(PYTHON, args, threads)) as { seconds: number[] };
    peer.push(...seconds);
  }
  const cells = [own, peer].map((all) => (all.length > 0 ? digits(Math.min(...all)) : '-'));
  return [String(threads), ...cells];
}

/** Accuracy of a training with the defaults. */
function measureAccuracy(
  model: Model,
  files: readonly string[],
  judged: readonly string[],
): string[] {
  const own = model === 'dnn' ? layers.dnn : [];
  const { passes, metrics, seconds } = train(model, files, 2, [...own, ...judged]);
  const accuracy = `${(100 * (metrics['accuracy'] ?? 0)).toFixed(2)} %`;
  return [model, accuracy, String(passes), digits(seconds.train)];
}

const files = imageFiles();
if (files !== undefined) {
  for (const model of ['dnn', 'cnn'] as const) {
    const rows: string[][] = [];
    for (const threads of smoke ? [2] : [1, 2]) {
      const make = () => compare(model, files, threads);
      const row = smoke ? make() : await loadOrMeasure(`nets, ${model}, threads ${threads}`, make);
      if (row !== undefined) rows.push(row);
    }
    table(`${model}: a pass over all rows, in seconds`, ['threads', 'perpetuum', 'PyTorch'], rows);
  }
  if (images !== undefined && labels !== undefined && !smoke) {
    const judged = ['--test', images, '--test', labels];
    const rows: string[][] = [];
    for (const model of ['dnn', 'cnn'] as const) {
      const row = await loadOrMeasure(`nets, ${model}, defaults`, () =>
        measureAccuracy(model, files, judged),
      );
      if (row !== undefined) rows.push(row);
    }
    const names = ['model', 'right of the test', 'passes', 'seconds'];
    table('With all defaults, but 512 and 256 units of dnn', names, rows);
  }
}
