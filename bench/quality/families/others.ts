// Problems for the models that can be updated, and have no job on a table: see updates.ts.
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { mean } from '../losses.ts';
import type { Row } from '../table.ts';
import { drawRowCount, repeat, tableFormats, type DrawProblem } from './planted.ts';

const toRow = (values: readonly number[]): Row =>
  Object.fromEntries(values.map((x, j) => [`x${j}`, Number(x.toFixed(4))]));

/** The loss of an outlier is the share of ordinary rows that score as more unusual. */
export const drawOutliers: DrawProblem = (random, maxRows) => {
  const [count, width] = [drawRowCount(random, 5000, maxRows), random.size(2, 20)];
  const draw = (rows: number, spread = 1) =>
    repeat(rows, () => toRow(random.normals(width).map((x) => spread * x)));
  const [usual, outliers] = [draw(500), draw(300, 2)];
  return {
    name: `isolation-forest; ${count} × ${width}`,
    call: { model: 'isolation-forest' },
    rows: draw(count),
    draw,
    format: tableFormats.CSV,
    async score(library, folder) {
      const model = await library.load(folder, library.IsolationForest);
      const scores = await model.scoreSamples(usual);
      const rank = (score: number) => mean(scores.map((other) => Number(other < score)));
      return (await model.scoreSamples(outliers)).map(rank);
    },
    baseline: () => outliers.map(() => 0.5),
  };
};

/** Embeddings whose dimensions differ in their spread. The loss is 1 − recall among all rows so far. */
export const drawIndex: DrawProblem = (random, maxRows) => {
  const [count, width] = [Math.min(maxRows, random.size(10, 1000)), random.size(16, 128)];
  const spreads = repeat(width, () => random.logUniform(0.3, 1));
  const embed = () => spreads.map((spread) => Number((spread * random.normal()).toFixed(4)));
  const draw = (rows: number) => repeat(rows, () => ({ embedding: JSON.stringify(embed()) }));
  const queries = repeat(50, embed);
  return {
    name: `neighbour-search; ${count} × ${width}`,
    call: { model: 'neighbour-search' },
    rows: draw(count),
    draw,
    format: tableFormats.CSV,
    async score(library, folder, rows) {
      const index = await library.load(folder, library.NearestNeighbors);
      const points = rows.map(({ embedding }) => JSON.parse(String(embedding)) as number[]);
      return queries.map((embedding) => {
        const squares = points.map((point) =>
          sumBy(upTo(width), (j) => (point[j]! - embedding[j]!) ** 2),
        );
        const limit = squares.toSorted((a, b) => a - b)[4]!;
        const { indices } = index.kneighborsOne({ embedding }, 5);
        return mean(indices.map((row) => Number(squares[row]! > limit)));
      });
    },
    baseline: () => queries.map(() => 1),
  };
};

/** Noisy images with a horizontal or a vertical bar. The loss is the log loss. */
export const drawImages: DrawProblem = (random, maxRows) => {
  const [count, noise] = [drawRowCount(random, 1000, maxRows), random.logUniform(0.5, 1.5)];
  const draw = (rows: number) =>
    repeat(rows, () => {
      const [isUpright, place] = [random.chance(0.5), random.below(8)];
      const isOn = (pixel: number) => (isUpright ? pixel % 8 : pixel >> 3) === place;
      const pixels = upTo(64).map((pixel) => Number(isOn(pixel)) + noise * random.normal());
      return { ...toRow(pixels), bar: isUpright ? 'upright' : 'flat' };
    });
  const test = draw(1000);
  return {
    name: `cnn; ${count} images, noise ${noise.toFixed(1)}`,
    call: { model: 'cnn', label: 'bar', options: { image: '8x8', layers: 'conv 8, pool, 16' } },
    rows: draw(count),
    draw,
    format: tableFormats.CSV,
    async score(library, folder) {
      const model = await library.load(folder, library.CNNClassifier);
      const findClass = (row: number) => model.classes.indexOf(test[row]!.bar);
      return (await model.predictProba(test)).map((p, row) => -Math.log(p[findClass(row)]! + 1e-7));
    },
    baseline: () => test.map(() => Math.LN2),
  };
};
