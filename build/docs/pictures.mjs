// node build/docs/pictures.mjs: draws the pictures of the manual from models that it trains on examples/data, each for light and
// for dark pages: docs/images/NAME.svg and NAME-dark.svg. `node build/docs/pictures.mjs dashboard` draws that one alone, and
// `node build/docs/pictures.mjs map.csv` the staleness map, from new numbers of `perpetuum report --only map --data map.csv`.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import {
  GradientBoostingRegressor,
  CNNClassifier,
  KMeans,
  LatentDirichletAllocation,
  LogisticRegression,
  MatrixFactorization,
  UMAP,
  close,
  readTable as readLoans,
} from 'perpetuum';
import { dashboard } from './dashboard-picture.mjs';
import { flame } from './flame-picture.mjs';
import { embeddings } from './map-picture.mjs';
import { profile } from './profile-picture.mjs';
import { saveMedians, staleness } from './staleness-picture.mjs';
import { writePages } from './benchmarks/pages.mjs';
import { root } from '../setup.mjs';
import { axes, dots, draw, legend, lines, round, scaleLinearly, text, width } from './svg.mjs';

const readExample = (name) => {
  const bytes = readFileSync(join(root, 'examples/data', name));
  return (name.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString().trimEnd().split('\n');
};
const splitCells = (line, separator = ',') =>
  separator === ','
    ? [...line.matchAll(/"([^"]*)"|([^,]+)|(?<=,)(?=,)/g)].map(([all, quoted]) => quoted ?? all)
    : line.split(separator);
function readTable(name) {
  const [head, ...rest] = readExample(name).map((line) => splitCells(line));
  return rest.map((row) =>
    Object.fromEntries(
      head.map((column, i) => [
        column,
        row[i] === '' ? null : Number.isNaN(Number(row[i])) ? row[i] : Number(row[i]),
      ]),
    ),
  );
}
const mean = (values) => values.reduce((sum, value) => sum + value, 0) / values.length;

/** The mark of a legend's key. */
const dotMark =
  (fill, size = 9) =>
  (x, y) =>
    dots([[x, y]], { fill, size, opacity: 1 });

/** Lists of items by their key. */
function groupBy(items, getKey) {
  const groups = new Map();
  for (const item of items) {
    const key = getKey(item);
    groups.set(key, [...(groups.get(key) ?? []), item]);
  }
  return groups;
}

/** Share of customers who left, by the probability that the model predicted. */
async function leaving() {
  const model = await new LogisticRegression().fit(readTable('customers.csv'), 'churned');
  const later = readTable('customers-later.csv');
  const yes = model.classes.indexOf('yes');
  const probabilities = (await model.predictProba(later)).map((row) => row[yes]);
  const order = later.map((_, i) => i).sort((a, b) => probabilities[a] - probabilities[b]);
  const groups = Array.from({ length: 10 }, (_, g) => order.slice(g * 50, g * 50 + 50)).map(
    (indices) => ({
      predicted: mean(indices.map((i) => probabilities[i])),
      observed: mean(indices.map((i) => (later[i].churned === 'yes' ? 1 : 0))),
    }),
  );
  const [left, top, high] = [52, 34, 190];
  const step = (width - left - 20) / groups.length;
  const y = (share) => top + high * (1 - share);
  draw('classification', 272, ({ ink, soft, line, hues }) => [
    [0, 0.5, 1].map((share) => [
      lines([[left, y(share), width - 12, y(share)]], { fill: line }),
      text(left - 8, y(share) + 4, `${100 * share}%`, { fill: soft, anchor: 'end', size: 12 }),
    ]),
    groups.map(({ predicted, observed }, i) => {
      const x = left + step * (i + 0.5);
      return [
        `<rect x="${round(x - 17)}" y="${round(y(observed))}" width="34" height="${round(y(0) - y(observed))}" rx="2" fill="${hues[0]}"/>`,
        lines([[x - 24, y(predicted), x + 24, y(predicted)]], { fill: hues[1], size: 3 }),
      ];
    }),
    text(left, 18, 'Observed churn rate', { fill: hues[0] }),
    text(left + 160, 18, 'Mean predicted probability', { fill: hues[1] }),
    text(left, 248, 'Lowest decile of predicted probability', { fill: ink, size: 12 }),
    text(width - 12, 248, 'Highest decile', { fill: ink, anchor: 'end', size: 12 }),
  ]);
}

/** Prices of new diamonds, and the intervals that were predicted for them. */
async function prices() {
  const model = await new GradientBoostingRegressor({ interval: 90 }).fit(
    readTable('diamonds.csv'),
    'price',
  );
  const later = readTable('diamonds-later.csv').slice(0, 75);
  const intervals = (await model.predict(later, { interval: true })).map((one, i) => ({
    ...one,
    price: later[i].price,
  }));
  intervals.sort((a, b) => a.value - b.value);
  const box = { left: 80, top: 34, right: width - 12, bottom: 274 };
  const lowest = Math.min(...intervals.map(({ low }) => low));
  const highest = Math.max(...intervals.flatMap(({ high, price }) => [high, price]));
  const locateLog = scaleLinearly([0.9 * lowest, 1.1 * highest].map(Math.log), [
    box.bottom,
    box.top,
  ]);
  const y = (price) => locateLog(Math.log(price));
  const x = scaleLinearly([0, intervals.length + 1], [box.left, box.right]);
  const isInside = ({ price, low, high }) => price >= low && price <= high;
  const [inside, outside] = [true, false].map((wanted) =>
    intervals.flatMap((one, i) => (isInside(one) === wanted ? [[x(i + 1), y(one.price)]] : [])),
  );
  draw('regression', box.bottom + 44, (theme) => {
    const { ink, hues } = theme;
    const bars = (strokes) => lines(strokes, { fill: hues[0], size: 5, opacity: 0.45 });
    const keys = [
      [(u, v) => bars([[u, v - 7, u, v + 7]]), '90% prediction interval'],
      [dotMark(hues[1], 6), `actual price, inside its interval (${inside.length})`],
      [dotMark(hues[4]), `outside (${outside.length})`],
    ];
    return [
      axes(
        box,
        {
          x: {
            title: 'New diamonds, in the order of their predicted price',
            ticks: [1, 25, 50, 75],
            locate: x,
          },
          y: {
            title: 'Price (log scale)',
            ticks: [500, 1000, 2000, 5000, 10_000],
            locate: y,
            format: (price) => `$${price.toLocaleString('en')}`,
            margin: 66,
          },
        },
        theme,
      ),
      bars(intervals.map(({ low, high }, i) => [x(i + 1), y(low), x(i + 1), y(high)])),
      dots(inside, { fill: hues[1], size: 6, opacity: 1 }),
      dots(outside, { fill: hues[4], size: 9, opacity: 1 }),
      legend(box.left, 18, keys, { fill: ink }),
    ];
  });
  return intervals.length;
}

/** The genres that the synthetic readers have a taste for, with their books, the best known first. */
function readGenres() {
  // Importing the script would write the data again.
  const script = readExample('make-books.mjs').join('\n');
  return [...script.matchAll(/^ {2}'?([a-z ]+)'?:\n +['"](.*)['"],$/gm)].map(([, name, list]) => ({
    name,
    titles: list.split('|'),
  }));
}

/** Books in the colours of their genres, placed by the similarities of the tutorial's model. */
async function books() {
  const loans = await readLoans(join(root, 'examples/data/books.csv'));
  const model = await new MatrixFactorization().fit(loans);
  const genres = readGenres();
  const titles = genres.flatMap((genre) => genre.titles);
  const near = await Promise.all(
    titles.map((title) => model.similarItems(title, { top: titles.length })),
  );
  const rows = near.map((list, i) => {
    const scores = new Map(list.map(({ item, score }) => [item, score]));
    return titles.map((title, j) => (i === j ? 1 : (scores.get(title) ?? 0)));
  });
  const points = await new UMAP({ nNeighbors: 30, minDist: 0.8 }).fitTransform(rows);
  const box = { left: 50, top: 36, right: width - 12, bottom: 316 };
  const [x, y] = [
    [box.left + 70, box.right - 70],
    [box.bottom - 36, box.top + 34],
  ].map((pixels, i) => {
    const values = points.map((point) => point[i]);
    return scaleLinearly([Math.min(...values), Math.max(...values)], pixels);
  });
  const locate = (title) => [x, y].map((scale, i) => scale(points[titles.indexOf(title)][i]));
  const named = [
    ['Dune', -1],
    ['Murder on the Orient Express', 1],
  ];
  draw('recommendations', box.bottom + 44, (theme) => [
    axes(
      box,
      {
        x: { title: 'UMAP dimension 1 (no unit)', ticks: [], locate: x },
        y: { title: 'UMAP dimension 2', ticks: [], locate: y, margin: 16 },
      },
      theme,
    ),
    genres.map((genre, i) =>
      dots(genre.titles.map(locate), { fill: theme.hues[i], size: 9, opacity: 0.85 }),
    ),
    named.map(([title, side]) => {
      // The label goes above or below all dots nearby.
      const [u, v] = locate(title);
      const nearby = titles
        .map(locate)
        .filter(([p, q]) => Math.abs(p - u) < 100 && Math.abs(q - v) < 50);
      const end = side * (14 + Math.max(...nearby.map(([, q]) => side * q)));
      return [
        lines([[u, v, u, end]], { fill: theme.ink }),
        text(u, end + 4 + 8 * side, title, { fill: theme.ink, anchor: 'middle', size: 12 }),
      ];
    }),
    legend(
      box.left,
      18,
      genres.map(({ name }, i) => [dotMark(theme.hues[i]), name]),
      { fill: theme.ink },
    ),
  ]);
  const findGenre = (title) => genres.find((genre) => genre.titles.includes(title));
  const hits = titles.filter((title, i) => findGenre(near[i][0].item) === findGenre(title));
  return `the most similar book is of the same genre for ${hits.length} of ${titles.length}`;
}

/** Shares of topics in the speeches of presidents, by decades. */
async function topics() {
  const speeches = readExample('sotu.tsv.gz')
    .slice(1)
    .map((line) => splitCells(line, '\t'));
  const texts = speeches.map((speech) => speech.at(-1));
  const model = await new LatentDirichletAllocation({ nComponents: 20 }).fit(texts);
  const shares = await model.transform(texts);
  const decades = groupBy(speeches.keys(), (i) => Math.floor(Number(speeches[i][0]) / 10) * 10);
  const curves = model.topics.map(({ topic, words }) => ({
    words: words.slice(0, 3).join(', '),
    points: [...decades]
      .sort(([a], [b]) => a - b)
      .map(([decade, indices]) => [decade, mean(indices.map((i) => shares[i][topic]))]),
  }));
  // Topics with a high peak, which belong to one period, come first.
  const peak = ({ points }) => Math.max(...points.map(([, share]) => share));
  curves.sort((a, b) => peak(b) - peak(a));
  const shown = curves.slice(0, 6);
  const box = { left: 56, top: 56, right: width - 12, bottom: 276 };
  const ticks = Array.from({ length: Math.ceil(10 * peak(curves[0])) + 1 }, (_, i) => i / 10);
  const x = scaleLinearly([1790, 2020], [box.left, box.right]);
  const y = scaleLinearly([0, ticks.at(-1)], [box.bottom, box.top]);
  draw('topic-modeling', box.bottom + 44, (theme) => [
    axes(
      box,
      {
        x: { title: 'Decade', ticks: [1800, 1850, 1900, 1950, 2000], locate: x },
        y: {
          title: 'Mean share of a passage',
          ticks,
          locate: y,
          format: (share) => `${Math.round(100 * share)}%`,
        },
      },
      theme,
    ),
    shown.map(({ words, points }, i) => {
      const fill = theme.hues[i];
      const mark = (u, v) => lines([[u - 7, v, u + 7, v]], { fill, size: 3 });
      return [
        `<polyline points="${points.map(([decade, share]) => `${round(x(decade))},${round(y(share))}`).join(' ')}" fill="none" stroke="${fill}" stroke-width="2.5" stroke-linejoin="round"/>`,
        legend(box.left + 220 * (i % 3), 16 + 20 * Math.floor(i / 3), [[mark, words]], {
          fill: theme.ink,
        }),
      ];
    }),
  ]);
  return shown.map(({ words }) => words).join('; ');
}

/** Customers by their tenure and two other columns, in the colours of the tutorial's clusters. */
async function clusters() {
  const people = readTable('customers.csv').map(({ customer_id: _, churned: __, ...row }) => row);
  const model = await new KMeans({ nClusters: 'auto', standardize: true }).fit(people);
  const predicted = await model.predict(people);
  const groups = [...groupBy(people.keys(), (i) => predicted[i])]
    .sort(([a], [b]) => a - b)
    .map(([, indices]) => indices);
  const findExtreme = (column, pick) => {
    const means = groups.map((indices) => mean(indices.map((i) => people[i][column])));
    return means.indexOf(pick(...means));
  };
  const names = new Map([
    [findExtreme('months', Math.max), 'long-standing'],
    [findExtreme('months', Math.min), 'new'],
    [findExtreme('tickets', Math.max), 'many tickets'],
    [findExtreme('last_login_days', Math.max), 'inactive'],
  ]);
  if (groups.length !== 4 || names.size !== 4) throw new Error('the tutorial has other clusters');
  // The values are integers, and would hide each other.
  const jitter = (i, step) => 0.8 * (((i * step) % 101) / 100 - 0.5);
  const panels = [
    { column: 'last_login_days', title: 'Days since the last login', step: 20, left: 50 },
    { column: 'tickets', title: 'Support tickets', step: 2, left: 434 },
  ];
  const drawPanel = ({ column, title, step, left }, theme) => {
    const box = { left, top: 36, right: left + 316, bottom: 276 };
    const highest = Math.max(...people.map((row) => row[column]));
    const ticks = Array.from({ length: Math.floor(highest / step) + 1 }, (_, i) => i * step);
    const x = scaleLinearly([0, 61], [box.left, box.right]);
    const y = scaleLinearly([-0.04 * highest - 0.2, highest + 0.5], [box.bottom, box.top]);
    const locate = (i) => [
      x(people[i].months + jitter(i, 37)),
      y(people[i][column] + jitter(i, 61)),
    ];
    return [
      axes(
        box,
        {
          x: { title: 'Tenure (months)', ticks: [0, 12, 24, 36, 48, 60], locate: x },
          y: { title, ticks, locate: y, margin: 36 },
        },
        theme,
      ),
      groups.map((indices, cluster) =>
        dots(indices.filter((i) => i % 2 === 0).map(locate), {
          fill: theme.hues[cluster],
          size: 4,
        }),
      ),
    ];
  };
  draw('clustering', 320, (theme) => [
    panels.map((panel) => drawPanel(panel, theme)),
    legend(
      50,
      18,
      groups.map((_, i) => [dotMark(theme.hues[i]), `cluster ${i}: ${names.get(i)}`]),
      { fill: theme.ink },
    ),
  ]);
  return groups.map(({ length }, i) => `${names.get(i)} ${length}`).join(', ');
}

/** Handwritten digits that the network had not seen, with its answers; those that are wrong come first. */
async function digits() {
  const rows = readExample('digits.csv.gz').map((line) => line.split(',').map(Number));
  const [train, test] = [rows.filter((_, i) => i % 4 > 0), rows.filter((_, i) => i % 4 === 0)];
  const model = await new CNNClassifier({ image: '8x8', maxIter: 20 }).fit(
    train.map((row) => row.slice(0, 64)),
    train.map((row) => row[64]),
  );
  const predicted = await model.predict(test.map((row) => row.slice(0, 64)));
  const wrong = test.flatMap((row, i) => (row[64] === predicted[i] ? [] : [i])).slice(0, 5);
  const right = test.flatMap((row, i) => (row[64] === predicted[i] ? [i] : []));
  const shown = [...wrong, ...right.slice(0, 24 - wrong.length)];
  const [cell, dot] = [62, 6.2];
  draw('image-classification', 200, ({ ink, soft, hues }) =>
    shown.map((i, index) => {
      const [left, top] = [8 + cell * (index % 12), 6 + 106 * Math.floor(index / 12)];
      const levels = groupBy(
        Array.from({ length: 64 }, (_, pixel) => pixel).filter((pixel) => test[i][pixel] > 0),
        (pixel) => Math.ceil(test[i][pixel] / 4),
      );
      const isWrong = test[i][64] !== predicted[i];
      return [
        [...levels].map(([level, pixels]) => {
          const squares = pixels.map(
            (pixel) =>
              `M${round(left + dot * (pixel % 8))} ${round(top + dot * (pixel >> 3))}h${dot}v${dot}h-${dot}z`,
          );
          return `<path d="${squares.join('')}" fill="${ink}" fill-opacity="${level / 4}"/>`;
        }),
        text(left + 25, top + 70, predicted[i], {
          fill: isWrong ? hues[1] : hues[0],
          anchor: 'middle',
          size: 14,
        }),
        isWrong
          ? text(left + 25, top + 86, `true: ${test[i][64]}`, {
              fill: soft,
              anchor: 'middle',
              size: 12,
            })
          : [],
      ];
    }),
  );
  return `${test.length - test.filter((row, i) => row[64] === predicted[i]).length} of ${test.length} wrong`;
}

const benchmarks = () => writePages(root);

try {
  const numbers = process.argv.find((word) => word.endsWith('.csv'));
  const all = [
    leaving,
    prices,
    books,
    topics,
    clusters,
    digits,
    embeddings,
    dashboard,
    flame,
    profile,
    staleness,
    benchmarks,
  ];
  const requested = all.filter(({ name }) => process.argv.includes(name));
  if (numbers !== undefined) {
    saveMedians(
      readFileSync(numbers, 'utf8')
        .trimEnd()
        .split('\n')
        .map((line) => splitCells(line)),
    );
    requested.push(staleness);
  }
  for (const picture of requested.length > 0 ? requested : all) {
    console.log(picture.name, (await Promise.resolve(picture())) ?? '');
  }
} finally {
  await close();
}
