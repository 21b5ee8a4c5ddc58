// Data with planted factors: interactions of ids for fm, a subspace of the classes for dml, and atoms for sparse-coding.
import { minBy, sumBy, upTo } from '../../../src/base/lists.ts';
import { digits } from '../../bench.ts';
import { standardErrors } from '../family.ts';
import { mean } from '../losses.ts';
import type { Random } from '../random.ts';
import type { Row } from '../table.ts';
import { drawFormat, drawRowCount, repeat, type DrawProblem } from './planted.ts';

type Vector = readonly number[];

function dot(a: ArrayLike<number>, b: ArrayLike<number>): number {
  let sum = 0;
  for (let j = 0; j < a.length; j++) sum += a[j]! * b[j]!;
  return sum;
}

const scale = (vector: Vector, factor: number) => vector.map((x) => x * factor);
const toUnit = (vector: Vector) => scale(vector, 1 / (Math.hypot(...vector) || 1));
const addScaled = (a: Vector, factor: number, b: Vector) => a.map((x, j) => x + factor * b[j]!);
const removeParts = (vector: Vector, basis: readonly Vector[]) =>
  basis.reduce((rest, axis) => addScaled(rest, -dot(rest, axis), axis), vector);
const toRow = (vector: Vector): Row =>
  Object.fromEntries(vector.map((x, j) => [`x${j}`, Number(x.toPrecision(5))]));

/** A column of ids, each with a weight and factors. */
function drawField(random: Random, name: string, { rows, rank }: Record<'rows' | 'rank', number>) {
  const count = random.size(5, Math.max(10, rows / 15));
  const [isSkewed, areNumbers] = [random.chance(0.5), random.chance(0.3)];
  return {
    name: `${name}_id`,
    weights: random.normals(count),
    factors: repeat(count, () => random.normals(rank)),
    draw: () => (isSkewed ? random.zipf(count) : random.below(count)),
    format: (id: number) => (areNumbers ? 100 + id : `${name[0]}${id}`),
  };
}

/** Clicks or ratings from the main effects and interactions of two to four ids. The loss is the log loss or the squared error. */
export const drawFm: DrawProblem = (random, maxRows) => {
  const [count, rank] = [drawRowCount(random, 20_000, maxRows), random.size(1, 4)];
  const names = ['user', 'item', 'shop', 'device'].slice(0, 2 + random.below(3));
  const fields = names.map((name) => drawField(random, name, { rows: count, rank }));
  const pairs = upTo(fields.length).flatMap((a) => upTo(a).map((b) => [a, b] as const));
  const [mainShare, strength] = [random.pick([0, 0.2, 0.5, 0.8]), random.logUniform(1, 4)];
  const [areClicks, bias] = [random.chance(0.5), -2 * random.uniform()];
  const toMean = (score: number) => (areClicks ? 1 / (1 + Math.exp(-score)) : score);
  const drawEvent = () => {
    const ids = fields.map(({ draw }) => draw());
    const main = sumBy(upTo(ids.length), (f) => fields[f]!.weights[ids[f]!]!);
    const joint = sumBy(pairs, ([a, b]) =>
      dot(fields[a]!.factors[ids[a]!]!, fields[b]!.factors[ids[b]!]!),
    );
    const score =
      main * Math.sqrt(mainShare / ids.length) +
      joint * Math.sqrt((1 - mainShare) / rank / pairs.length);
    const expected = toMean(bias + strength * score);
    const y = areClicks
      ? Number(random.chance(expected))
      : Number((expected + random.normal()).toFixed(2));
    return { ids, expected, y };
  };
  const toEventRow = ({ ids, y }: ReturnType<typeof drawEvent>): Row => ({
    ...Object.fromEntries(fields.map(({ name, format }, f) => [name, format(ids[f]!)])),
    outcome: y,
  });
  const [train, test] = [repeat(count, drawEvent), repeat(2000, drawEvent)];
  const measure = (predictions: ArrayLike<number>) =>
    test.map(({ y }, i) => {
      const p = predictions[i]!;
      return areClicks ? -Math.log(Math.max(1e-7, y ? p : 1 - p)) : (y - p) ** 2;
    });
  const [formatName, format] = drawFormat(random);
  const sizes = fields.map(({ weights }) => weights.length).join(' × ');
  return {
    name: `fm; ${count} ${areClicks ? 'clicks' : 'ratings'}, ${sizes} ids, rank ${rank}, main effects ${mainShare}, ${formatName}`,
    call: { model: 'fm', label: 'outcome' },
    rows: train.map(toEventRow),
    draw: (rows) => repeat(rows, drawEvent).map(toEventRow),
    format,
    async score(library, folder) {
      const rows = test.map(toEventRow);
      if (!areClicks)
        return measure(await (await library.load(folder, library.FMRegressor)).predict(rows));
      const model = await library.load(folder, library.FMClassifier);
      return measure((await model.predictProba(rows)).map(([, p]) => p!));
    },
    baseline: () => measure(new Array<number>(test.length).fill(mean(train.map(({ y }) => y)))),
    truth: () => measure(test.map(({ expected }) => expected)),
    async askPeer(ask) {
      const ids = { train: train.map(({ ids }) => ids), test: test.map(({ ids }) => ids) };
      const request = { model: 'fm', ...ids, labels: train.map(({ y }) => y), areClicks };
      const predictions = await ask<number[]>('planted', request);
      return predictions && measure(predictions);
    },
  };
};

function measureSquare(a: ArrayLike<number>, b: ArrayLike<number>): number {
  let sum = 0;
  for (let j = 0; j < a.length; j++) sum += (a[j]! - b[j]!) ** 2;
  return sum;
}

/** Classes of one or two clusters in a few dimensions, among others of noise. The loss is the error of the nearest training row. */
export const drawDml: DrawProblem = (random, maxRows) => {
  const [count, classes] = [drawRowCount(random, 2000, maxRows), random.size(2, 8)];
  const [signal, noise] = [random.size(2, 8), random.size(1, 120)];
  const [clusters, distance] = [random.pick([1, 2]), random.pick([0, 1, 1.5, 2, 3])];
  const width = signal + noise;
  const centres = repeat(classes * clusters, () => scale(random.normals(signal), distance));
  // Either each column is signal or noise, or all columns mix both.
  const axes: Vector[] = [];
  if (random.chance(0.5))
    for (const _ of upTo(width)) axes.push(toUnit(removeParts(random.normals(width), axes)));
  const units = random.chance(0.5)
    ? repeat(width, () => random.logUniform(0.01, 100))
    : upTo(width).map(() => 1);
  const noiseScale = random.logUniform(1, 3);
  const drawPoint = () => {
    const cluster = random.below(centres.length);
    const latent = addScaled(centres[cluster]!, 1, random.normals(signal));
    const all = [...latent, ...scale(random.normals(noise), noiseScale)];
    const x = (axes.length > 0 ? axes.map((axis) => dot(axis, all)) : all).map(
      (value, j) => value * units[j]!,
    );
    return { latent, x, kind: `kind ${cluster % classes}` };
  };
  const [train, test] = [repeat(count, drawPoint), repeat(500, drawPoint)];
  const toPointRow = ({ x, kind }: ReturnType<typeof drawPoint>) => ({ ...toRow(x), kind });
  /** `places`: of the training rows, then of the test rows. */
  const classify = (places: readonly ArrayLike<number>[]) =>
    test.map(({ kind }, i) => {
      const squares = train.map((_, row) => measureSquare(places[count + i]!, places[row]!));
      return Number(train[squares.indexOf(minBy(squares, Number))]!.kind !== kind);
    });
  const all = [...train, ...test];
  const deviations = upTo(width).map((j) => {
    const centre = mean(train.map(({ x }) => x[j]!));
    return Math.sqrt(mean(train.map(({ x }) => (x[j]! - centre) ** 2)));
  });
  const standardized = all.map(({ x }) => x.map((value, j) => value / deviations[j]!));
  const [formatName, format] = drawFormat(random);
  return {
    name: `dml; ${count} × ${width}, ${classes} classes of ${clusters} clusters at ${distance} in ${signal} dimensions${axes.length > 0 ? ', rotated' : ''}, ${formatName}`,
    call: { model: 'dml', label: 'kind' },
    rows: train.map(toPointRow),
    draw: (rows) => repeat(rows, drawPoint).map(toPointRow),
    format,
    score: async (library, folder) =>
      classify(
        await (await library.load(folder, library.MetricLearning)).transform(all.map(toPointRow)),
      ),
    baseline: () => classify(standardized),
    truth: () => classify(all.map(({ latent }) => latent)),
    async askPeer(ask) {
      const request = { model: 'dml', rows: standardized, labels: train.map(({ kind }) => kind) };
      const places = await ask<Vector[]>('planted', request);
      return places && classify(places);
    },
    check({ metrics }, losses) {
      const [reported, fresh] = [metrics['accuracy']!, 1 - mean(losses)];
      // At least 200 rows validate, or a fifth of them.
      const rows = Math.min(count, Math.max(200, count / 5));
      const error = Math.sqrt((fresh * (1 - fresh) + 0.01) * (1 / rows + 1 / test.length));
      const isHonest = reported <= fresh + standardErrors * error;
      return { reported: !isHonest && `accuracy ${digits(reported)}, test set ${digits(fresh)}` };
    },
  };
};

/** The part of a row that orthogonal matching pursuit with `count` atoms leaves. */
function pursue(row: Vector, atoms: readonly Vector[], count: number): Vector {
  const basis: Vector[] = [];
  let rest = row;
  for (const _ of upTo(count)) {
    const matches = atoms.map((atom) => Math.abs(dot(atom, rest)));
    basis.push(toUnit(removeParts(atoms[matches.indexOf(Math.max(...matches))]!, basis)));
    rest = removeParts(rest, basis.slice(-1));
  }
  return rest;
}

/** Sums of a few atoms, in any unit. The loss is the share of a row that as many atoms of the dictionary do not explain. */
export const drawSparseCoding: DrawProblem = (random, maxRows) => {
  const [count, width] = [drawRowCount(random, 3000, maxRows), random.size(16, 64)];
  const [size, used] = [random.size(width / 2, 1.5 * width), random.size(2, 4)];
  const [unit, noise] = [random.pick([0.01, 1, 1, 100]), random.logUniform(0.02, 0.3)];
  const atoms = repeat(size, () => toUnit(random.normals(width)));
  const drawSignal = () => {
    const start = scale(random.normals(width), noise * Math.sqrt(used / width));
    const sum = upTo(used).reduce<Vector>(
      (x) => addScaled(x, random.normal(), random.pick(atoms)),
      start,
    );
    return scale(sum, unit);
  };
  const [train, test] = [repeat(count, drawSignal), repeat(300, drawSignal)];
  const measure = (dictionary: readonly ArrayLike<number>[]) => {
    const normalized = dictionary.map((atom) => toUnit(Array.from(atom)));
    return test.map(
      (row) => sumBy(pursue(row, normalized, used), (x) => x * x) / (used * unit ** 2),
    );
  };
  const [formatName, format] = drawFormat(random);
  return {
    name: `sparse-coding; ${count} × ${width}, ${used} of ${size} atoms, noise ${digits(noise)}, unit ${unit}, ${formatName}`,
    call: { model: 'sparse-coding', options: { nComponents: size } },
    rows: train.map(toRow),
    draw: (rows) => repeat(rows, drawSignal).map(toRow),
    format,
    score: async (library, folder) =>
      measure((await library.load(folder, library.DictionaryLearning)).components),
    baseline: () => measure(train.slice(0, size)),
    truth: () => measure(atoms),
    async askPeer(ask) {
      const rows = train.map((row) => scale(row, 1 / unit));
      const dictionary = await ask<Vector[]>('planted', {
        model: 'sparse-coding',
        rows,
        atoms: size,
      });
      return dictionary && measure(dictionary);
    },
  };
};
