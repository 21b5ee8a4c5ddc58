// node build/docs/pictures.mjs: draws the pictures of the manual from models that it trains on examples/data, each for light and
// for dark pages: docs/images/NAME.svg and NAME-dark.svg. `node build/docs/pictures.mjs dashboard` draws that one alone, and
// `node build/docs/pictures.mjs map.csv` the map whose numbers `perpetuum report --only map --data map.csv` has written.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { BoostingRegressor, Cnn, Kmeans, Lda, LogisticRegression, Mf, Pca, close } from 'perpetuum';
import { dashboard } from './dashboard-picture.mjs';
import { flame } from './flame-picture.mjs';
import { embeddings } from './map-picture.mjs';
import { profile } from './profile-picture.mjs';
import { writePages } from './benchmarks/pages.mjs';
import { root } from '../setup.mjs';
import { dots, draw, lines, median, round, text, width } from './svg.mjs';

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
  const model = await new BoostingRegressor({ interval: 90 }).fit(
    readTable('diamonds.csv'),
    'price',
  );
  const later = readTable('diamonds-later.csv').slice(0, 75);
  const intervals = (await model.predict(later, { interval: true })).map((one, i) => ({
    ...one,
    price: later[i].price,
  }));
  intervals.sort((a, b) => a.value - b.value);
  const [left, top, high] = [62, 34, 240];
  const y = (price) => top + high * (1 - Math.log(price / 250) / Math.log(20_000 / 250));
  const x = (i) => left + 14 + ((width - left - 30) / intervals.length) * i;
  const inside = ({ price, low, high: upper }) => price >= low && price <= upper;
  const points = (isSelected) =>
    intervals.flatMap((one, i) => (isSelected(one) ? [[x(i), y(one.price)]] : []));
  draw('regression', 290, ({ soft, line, hues }) => [
    [300, 1000, 3000, 10_000].map((price) => [
      lines([[left, y(price), width - 12, y(price)]], { fill: line }),
      text(left - 8, y(price) + 4, `$${price.toLocaleString('en')}`, {
        fill: soft,
        anchor: 'end',
        size: 12,
      }),
    ]),
    lines(
      intervals.map(({ low, high: upper }, i) => [x(i), y(Math.max(260, low)), x(i), y(upper)]),
      { fill: hues[0], size: 5, opacity: 0.45 },
    ),
    dots(points(inside), { fill: hues[1], size: 6, opacity: 1 }),
    dots(
      points((one) => !inside(one)),
      { fill: hues[4], size: 9, opacity: 1 },
    ),
    text(left, 18, '90% prediction interval', { fill: hues[0] }),
    text(left + 180, 18, 'Actual price', { fill: hues[1] }),
    text(
      left + 285,
      18,
      `${intervals.length} test rows, ${intervals.filter((one) => !inside(one)).length} outside their interval`,
      { fill: soft },
    ),
  ]);
  return intervals.length;
}

/** Books, placed by their factors: near each other when the same readers like them. */
async function books() {
  const ratings = readTable('books.csv').map(({ reader, book }) => ({
    user: reader,
    item: book,
    rating: 1,
  }));
  const model = await new Mf({ implicit: true }).fit(ratings);
  const titles = [...new Set(ratings.map(({ item }) => item))];
  const near = await Promise.all(
    titles.map((title) => model.similarItems(title, { top: titles.length })),
  );
  const rows = near.map((list, i) => {
    const scores = new Map(list.map(({ item, score }) => [item, score]));
    return titles.map((title, j) => (i === j ? 1 : (scores.get(title) ?? 0)));
  });
  const coordinates = await (await new Pca({ components: 2 }).fit(rows)).transform(rows);
  const range = (at) =>
    coordinates.reduce(
      ([low, upper], point) => [Math.min(low, point[at]), Math.max(upper, point[at])],
      [Infinity, -Infinity],
    );
  const [[west, east], [south, north]] = [range(0), range(1)];
  const named = [
    'Dune',
    'Neuromancer',
    'The Hobbit',
    'Mort',
    'Rebecca',
    'The Big Sleep',
    'Emma',
    'Jane Eyre',
    'Cosmos',
    'Chaos',
    'Good Omens',
    'Catch-22',
  ];
  const at = (point) => [
    60 + (width - 190) * ((point[0] - west) / (east - west)),
    24 + 270 * ((north - point[1]) / (north - south)),
  ];
  draw('recommendations', 320, ({ ink, hues }) => [
    dots(coordinates.map(at), { fill: hues[0], size: 8, opacity: 0.6 }),
    named.map((title) => {
      const [x, y] = at(coordinates[titles.indexOf(title)]);
      return text(x + 8, y + 4, title, { fill: ink, size: 12 });
    }),
  ]);
}

/** Shares of topics in the speeches of presidents, by decades. */
async function topics() {
  const speeches = readExample('sotu.tsv.gz')
    .slice(1)
    .map((line) => splitCells(line, '\t'));
  const texts = speeches.map((speech) => speech.at(-1));
  const model = await new Lda({ topics: 20 }).fit(texts);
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
  const [left, top, high] = [52, 16, 210];
  const x = (decade) => left + ((width - left - 20) * (decade - 1790)) / 230;
  const maxShare = peak(curves[0]);
  const y = (share) => top + high * (1 - share / maxShare);
  draw('topic-modeling', 330, ({ soft, line, hues }) => [
    [1800, 1850, 1900, 1950, 2000].map((year) => [
      lines([[x(year), top, x(year), y(0)]], { fill: line }),
      text(x(year), y(0) + 18, year, { fill: soft, anchor: 'middle', size: 12 }),
    ]),
    curves
      .slice(0, 6)
      .map(({ words, points }, i) => [
        `<polyline points="${points.map(([decade, share]) => `${round(x(decade))},${round(y(share))}`).join(' ')}" fill="none" stroke="${hues[i]}" stroke-width="2.5" stroke-linejoin="round"/>`,
        text(12 + 250 * (i % 3), 276 + 22 * Math.floor(i / 3), words, { fill: hues[i] }),
      ]),
  ]);
}

/** Customers by two of their columns, in the colours of their clusters. */
async function clusters() {
  const people = readTable('customers.csv').map(({ customer_id: _, churned: __, ...row }) => row);
  const model = await new Kmeans({ clusters: 4, standardize: true }).fit(people);
  const predicted = await model.predict(people);
  const [left, top, high] = [52, 28, 230];
  const x = ({ months }, i) =>
    left + 10 + ((width - left - 34) * (months + (((i * 37) % 100) / 100 - 0.5) * 0.9)) / 60;
  const y = ({ last_login_days: days }, i) =>
    top + high * (1 - Math.min(60, days + ((i * 61) % 100) / 100) / 60);
  draw('clustering', 300, ({ soft, line, hues }) => [
    lines(
      [
        [left, top, left, top + high],
        [left, top + high, width - 12, top + high],
      ],
      { fill: line },
    ),
    [0, 1, 2, 3].map((cluster) =>
      dots(
        people.flatMap((row, i) =>
          predicted[i] === cluster && i % 2 === 0 ? [[x(row, i), y(row, i)]] : [],
        ),
        { fill: hues[cluster] },
      ),
    ),
    text(width - 12, top + high + 20, 'Tenure (months)', {
      fill: soft,
      anchor: 'end',
      size: 12,
    }),
    text(left, top - 12, 'Days since last login', { fill: soft, size: 12 }),
  ]);
}

/** Handwritten digits that the network had not seen, with its answers; those that are wrong come first. */
async function digits() {
  const rows = readExample('digits.csv.gz').map((line) => line.split(',').map(Number));
  const [train, test] = [rows.filter((_, i) => i % 4 > 0), rows.filter((_, i) => i % 4 === 0)];
  const model = await new Cnn({ image: '8x8', passes: 20 }).fit(
    train.map((row) => row.slice(0, 64)),
    train.map((row) => row[64]),
  );
  const predicted = await model.predict(test.map((row) => row.slice(0, 64)));
  const wrong = test.flatMap((row, i) => (row[64] === predicted[i] ? [] : [i])).slice(0, 5);
  const right = test.flatMap((row, i) => (row[64] === predicted[i] ? [i] : []));
  const shown = [...wrong, ...right.slice(0, 24 - wrong.length)];
  const [cell, dot] = [62, 6.2];
  draw('image-classification', 186, ({ ink, hues }) =>
    shown.map((i, index) => {
      const [left, top] = [8 + cell * (index % 12), 6 + 90 * Math.floor(index / 12)];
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
        text(left + 25, top + 70, isWrong ? `${predicted[i]}, not ${test[i][64]}` : predicted[i], {
          fill: isWrong ? hues[1] : hues[0],
          anchor: 'middle',
          size: 14,
        }),
      ];
    }),
  );
  return `${test.length - test.filter((row, i) => row[64] === predicted[i]).length} of ${test.length} wrong`;
}

/** Time of stale reads as a share of that of bsp, by the time of a push and of a message: a square for each training. */
function stalenessMap(file) {
  const rows = readFileSync(file, 'utf8')
    .trimEnd()
    .split('\n')
    .slice(1)
    .map((line) => splitCells(line))
    .filter(([figure]) => figure === 'map')
    .map(([, chart, series, seed, x, y]) => ({
      chart,
      series,
      seed,
      ratio: Number(x),
      share: Number(y),
    }));
  const isReal = ({ seed }) => seed === '';
  const maps = [
    ...groupBy(
      rows.filter((row) => !isReal(row)),
      ({ chart, series }) => `${series}|${chart}`,
    ).values(),
  ];
  const [side, gap, left, top] = [126, 20, 42, 44];
  const step = side / 4;
  const named = ['0.01', '0.1', '1', '10', '100'];
  const seedCount = new Set(rows.flatMap(({ seed }) => seed || [])).size;
  draw('staleness-map', 244, ({ ink, soft, line, hues }) => [
    maps.map((mapRows, i) => {
      const x = left + (side + gap) * i;
      const [kind, data] = mapRows[0].series.split(', ');
      const stalls = mapRows[0].chart !== 'no stragglers';
      const ratios = named.map(Number);
      const bands = ratios.map((ratio, at) => {
        const seeds = mapRows.filter((row) => row.ratio === ratio);
        // The file has no number for a seed that never came near the optimum.
        const never = new Array(seedCount - seeds.length).fill(Infinity);
        const share = median([...seeds.map((seed) => seed.share), ...never]);
        const power = Math.log10(ratio);
        const [low, high] = [
          at === 0 ? -4 : power - 0.5,
          at === ratios.length - 1 ? 4 : power + 0.5,
        ];
        // The part of the square in which message : push is between the two powers of ten.
        const start = (by) => [Math.max(0, -by), Math.max(0, by)];
        const end = (by) => [Math.min(4, 4 - by), Math.min(4, 4 + by)];
        const isMiddle = low < 0 && high > 0;
        const corners = [
          start(low),
          end(low),
          isMiddle && [4, 4],
          end(high),
          start(high),
          isMiddle && [0, 0],
        ];
        const path = corners
          .filter(Boolean)
          .map(([u, v]) => `${round(x + u * step)} ${round(top + side - v * step)}`);
        const strength = 0.06 + 0.5 * Math.min(1, Math.abs(Math.log2(share)) / 1.6);
        return [
          `<path d="M${path.join('L')}Z" fill="${hues[share < 1 ? 0 : 1]}" fill-opacity="${strength.toFixed(2)}"/>`,
          text(
            x + (2 - power / 2) * step,
            top + side - (2 + power / 2) * step + 4,
            Number.isFinite(share) ? share.toFixed(2) : 'missed',
            {
              fill: ink,
              anchor: 'middle',
              size: 12,
            },
          ),
        ];
      });
      return [
        bands,
        `<rect x="${x}" y="${top}" width="${side}" height="${side}" fill="none" stroke="${line}"/>`,
        text(x, 16, kind, { fill: ink, size: 13 }),
        text(x, 34, stalls ? `${data}, stragglers` : data, { fill: soft, size: 12 }),
        named.map((name, at) =>
          [
            at % 4 > 0 &&
              text(x + at * step, top + side + 16, name, {
                fill: soft,
                anchor: 'middle',
                size: 11,
              }),
            i === 0 &&
              text(x - 6, top + side - at * step + 4, name, {
                fill: soft,
                anchor: 'end',
                size: 11,
              }),
          ].filter(Boolean),
        ),
      ];
    }),
    text(left, top + side + 36, 'x: compute time per clock (ms); y: network latency (ms)', {
      fill: soft,
      size: 12,
    }),
    text(left, top + side + 56, 'Training time with stale reads, relative to BSP', {
      fill: hues[0],
      size: 12,
    }),
  ]);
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

    benchmarks,
  ];
  const requested = all.filter(({ name }) => process.argv.includes(name));
  if (numbers !== undefined) stalenessMap(numbers);
  else
    for (const picture of requested.length > 0 ? requested : all) {
      console.log(picture.name, (await Promise.resolve(picture())) ?? '');
    }
} finally {
  await close();
}
