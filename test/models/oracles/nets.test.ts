// Networks take the steps of textbook optimizers, on gradients by finite differences of a float64 forward pass.
import { test } from 'uvu';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { computeGradient, dot } from '../../oracle/convex.ts';
import { huber, logistic, softmax, squared, type Loss } from '../../oracle/losses.ts';
import { activations } from '../../oracle/nets.ts';
import { defineFamily } from './families.ts';
import { average, drawRows, fit, measure, measureColumns, toClasses, type Row } from './fit.ts';

const oracleTest = defineFamily('nets');

type Vector = readonly number[];
type Layer = (x: Vector, weights: Vector, bias: Vector) => Vector;

const dense: Layer = (x, weights, bias) =>
  bias.map((b, k) =>
    x.reduce((total, value, j) => total + value * weights[j * bias.length + k]!, b),
  );
const activate =
  (name: keyof typeof activations): Layer =>
  (...args) =>
    dense(...args).map(activations[name]);

/** A zero-padded 3 × 3 convolution of an image that is 4 wide and 2 high, then tanh and 2 × 2 pooling. */
const convolve =
  (pool: (...values: number[]) => number): Layer =>
  (x, weights, bias) => {
    const read = (row: number, column: number) =>
      column < 0 || column > 3 ? 0 : (x[4 * row + column] ?? 0);
    const pixels = x.map((_, q) => {
      const window = upTo(9).map((t) =>
        read((q >> 2) + Math.floor(t / 3) - 1, (q % 4) + (t % 3) - 1),
      );
      return dense(window, weights, bias).map(Math.tanh);
    });
    return [0, 2].flatMap((q) =>
      bias.map((_, k) => pool(...[0, 1, 4, 5].map((t) => pixels[q + t]![k]!))),
    );
  };

const [steps, rate, decay] = [4, 0.05, 0.1];

function descend(objective: (p: Vector) => number, initial: Vector, command: string): Vector {
  let [p, m, v] = [initial, initial.map(() => 0), initial.map(() => 0)];
  for (let t = 0; t < steps; t++) {
    const g = computeGradient(objective, p, 1e-6);
    const eta =
      rate *
      (command.includes('linear') ? 1 - t / steps : (1 + Math.cos((Math.PI * t) / steps)) / 2);
    if (command.includes('momentum')) {
      m = m.map((old, i) => 0.7 * old + g[i]!);
      p = p.map((old, i) => old - eta * m[i]!);
    } else {
      m = m.map((old, i) => 0.9 * old + 0.1 * g[i]!);
      v = v.map((old, i) => 0.999 * old + 0.001 * g[i]! ** 2);
      p = p.map(
        (old, i) =>
          old -
          (eta * m[i]!) / (1 - 0.9 ** (t + 1)) / (Math.sqrt(v[i]! / (1 - 0.999 ** (t + 1))) + 1e-8),
      );
    }
  }
  return p;
}

const table = drawRows(16, 3);
const images = drawRows(16, 8).map((row) => ({ ...row, w: 1 }));
const momentum = '--optimizer momentum --momentum 0.7';
const dnn = 'dnn --hidden-layer-sizes 5';
const cnn = 'cnn --image 4x2x1 --no-batch-norm --no-standardize --shift 0 --activation tanh';

const cases: readonly (readonly [
  command: string,
  rows: readonly Row[],
  hidden: Layer,
  loss: Loss,
])[] = [
  [dnn, toClasses(table, 3), activate('relu'), softmax],
  [
    `${dnn} ${momentum} --activation tanh --loss logistic`,
    toClasses(table, 2),
    activate('tanh'),
    logistic,
  ],
  [
    `${dnn} ${momentum} --activation gelu --task regression --schedule linear`,
    table,
    activate('gelu'),
    squared,
  ],
  [
    `${dnn} --activation sigmoid --task regression --loss huber`,
    table,
    activate('sigmoid'),
    huber(1),
  ],
  [`${cnn} ${momentum} --layers "conv 2, pool"`, toClasses(images, 3), convolve(Math.max), softmax],
  [
    `${cnn} --layers "conv 2, mean 2x2" --task regression`,
    images,
    convolve((...z) => sumBy(z, Number) / 4),
    squared,
  ],
];

for (const [command, rows, hidden, loss] of cases) {
  oracleTest(`${command}: matches ${steps} full-batch steps in float64`, async () => {
    const options = `--max-iter ${steps} --batch-size 16 --weight-decay ${decay} --warm-up 0 --validation-fraction 0 --n-iter-no-change 0`;
    const train = (eta: number) => fit(`${command} ${options} --learning-rate ${eta}`, rows);
    // A negligible learning rate reveals the initial weights.
    const [start, model] = [await train(1e-12), await train(rate)];
    const names = ['weights1', 'bias1', 'weights2', 'bias2'];
    const initial = names.map(start.tensor);
    const isRegression = command.includes('regression');
    // The robust scale of the Huber loss is a part of the model.
    const label = command.includes('huber')
      ? (model.facts as ReturnType<typeof measure>)
      : isRegression
        ? measure(rows, ({ y }) => y)
        : { mean: 0, deviation: 1 };
    // So is its δ, by which it is divided.
    const { relativeDelta: delta } = model.facts as { readonly relativeDelta?: number };
    const rowLoss: Loss = delta ? (z, y) => huber(delta)(z, y) / delta : loss;
    const columns = measureColumns(rows);
    const inputs = rows.map(({ x }) =>
      command.includes('--no-standardize')
        ? x
        : columns.map(({ mean, deviation }, j) => (x[j]! - mean) / deviation),
    );
    const evaluate = (p: Vector) => {
      const rest = [...p];
      const [W1 = [], b1 = [], W2 = [], b2 = []] = initial.map(({ length }) =>
        rest.splice(0, length),
      );
      const scores = inputs.map((x) => dense(hidden(x, W1, b1), W2, b2));
      const meanLoss = average(rows, ({ y }, i) =>
        rowLoss(scores[i]!, (y - label.mean) / label.deviation),
      );
      return { scores, objective: meanLoss + (decay / 2) * (dot(W1, W1) + dot(W2, W2)) };
    };
    const expected = descend((p) => evaluate(p).objective, initial.flat(), command);
    allClose(names.flatMap(model.tensor), expected, 1e-5, 'weights');
    const { scores, objective } = evaluate(expected);
    close(model.objective, objective, 1e-5, 'objective');
    const predictions = scores.flatMap((z) =>
      isRegression
        ? [label.mean + label.deviation * z[0]!]
        : upTo(Math.max(2, z.length)).map((y) => Math.exp(-loss(z, y))),
    );
    allClose((await model.predict()).flat(), predictions, 1e-4, 'predictions');
  });
}

test.run();
