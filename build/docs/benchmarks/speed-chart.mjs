// The chart of the sweep: one point per job, by model, in two panels.
import { dots, legend, lines, renderPicture, round, text, width } from '../svg.mjs';
import { formatList } from './format.mjs';
import { getModelName } from './names.mjs';
import { isCore, rankModels } from './speed.mjs';

const [rowHeight, top, panelWidth] = [19, 92, width / 2 + 6];
/** Positions within a panel. Failed jobs have no ratio, so they have a column beside the axis. */
const [left, right, failedAt] = [132, 322, 354];
const ticks = [1 / 16, 1 / 4, 1, 4, 16];
const panels = [
  { title: 'Core models', peers: ['scikit-learn', 'LightGBM', 'XGBoost'], hasCoreModels: true },
  {
    title: 'Other models',
    peers: ['scikit-learn', 'LIBMF', 'MALLET', 'PyTorch'],
    hasCoreModels: false,
  },
];

/** Ratios beyond the axis are drawn at its ends. */
function locate(ratio) {
  if (ratio === Infinity) return failedAt;
  const share = Math.log(ratio / ticks[0]) / Math.log(ticks.at(-1) / ticks[0]);
  return left + (right - left) * Math.min(1, Math.max(0, share));
}

/** Functions that draw a mark at x and y. */
const createMarks = ({ ink, hues }) => ({
  job: (x, y) => dots([[x, y]], { fill: hues[0], size: 6 }),
  bound: (x, y) =>
    `<circle cx="${round(x)}" cy="${round(y)}" r="2.6" fill="none" stroke="${hues[0]}" stroke-width="1.2"/>`,
  failed: (x, y) =>
    lines(
      [-4, 4].map((by) => [x - 4, y - by, x + 4, y + by]),
      { fill: hues[4], size: 2 },
    ),
  median: (x, y) => lines([[x, y - 7, x, y + 7]], { fill: ink, size: 2 }),
});

function drawPanel({ title, peers, rows }, bottom, theme) {
  const { ink, soft, line } = theme;
  const marks = createMarks(theme);
  const label = (x, y, words, anchor = 'middle') =>
    text(x, y, words, { fill: soft, anchor, size: 11 });
  const drawJob = ({ ratio, isBound }, y) =>
    marks[ratio === Infinity ? 'failed' : isBound ? 'bound' : 'job'](locate(ratio), y);
  return [
    text(0, top - 25, title, { fill: ink }),
    label(0, top - 9, `against ${peers}`, 'start'),
    ticks.map((tick) => [
      lines([[locate(tick), top, locate(tick), bottom]], { fill: tick === 1 ? soft : line }),
      label(locate(tick), bottom + 14, tick < 1 ? `1/${1 / tick}` : tick),
    ]),
    label(failedAt, bottom + 14, 'failed'),
    label(locate(1) - 8, bottom + 30, '← Perpetuum is faster', 'end'),
    label(locate(1) + 8, bottom + 30, 'slower →', 'start'),
    rows.map(({ model, jobs, ratio }, row) => {
      const y = top + (row + 0.5) * rowHeight;
      return [
        row % 2 === 0
          ? lines([[0, y, failedAt + 14, y]], { fill: line, size: rowHeight, opacity: 0.25 })
          : [],
        text(0, y + 4, getModelName(model), { fill: ink, size: 12 }),
        jobs.map((job, i) => drawJob(job, y + 2 * (((2 * i) % 5) - 2))),
        marks.median(locate(ratio), y),
      ];
    }),
  ];
}

export function drawSpeedChart(jobs) {
  const filled = panels.map((panel) => ({
    ...panel,
    peers: formatList([
      ...panel.peers,
      ...(jobs.some(({ peer }) => peer.name === 'faiss') ? ['faiss'] : []),
    ]),
    rows: rankModels(jobs.filter(({ list }) => isCore(list) === panel.hasCoreModels)),
  }));
  const bottom = top + rowHeight * Math.max(...filled.map(({ rows }) => rows.length));
  return renderPicture('benchmarks', bottom + 38, (theme) => {
    const marks = createMarks(theme);
    const keys = [
      [marks.job, 'one job'],
      [marks.bound, 'upper bound: the peer ran out of time'],
      [marks.failed, 'Perpetuum failed'],
      [marks.median, 'median'],
    ];
    const title =
      "Perpetuum's CPU time divided by that of the fastest other library, on one thread";
    return [
      text(0, 16, title, { fill: theme.ink, size: 14 }),
      legend(0, 38, keys, { fill: theme.soft, size: 11 }),
      filled.map((panel, i) => [
        `<g transform="translate(${i * panelWidth})">`,
        drawPanel(panel, bottom, theme),
        '</g>',
      ]),
    ];
  });
}
