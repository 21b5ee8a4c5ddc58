// Draws speed-up against hosts from bench/results/scale-out.md: one panel per job, on logarithmic axes.
import { readResultRows } from './bench-results.mjs';
import { dots, draw, lines, round, text, width } from './svg.mjs';

const columns = 4;
const panel = { width: width / columns, height: 160, left: 34, top: 26, side: 108, across: 140 };
const hostCounts = [1, 2, 4, 8, 16, 32, 64];

/** The rows of the table whose heading starts with `title`, by their first cell. */
function readRows(title) {
  const rows = readResultRows('scale-out', title);
  return new Map(rows.map(([job, ...values]) => [job, values.map(Number)]));
}

const ring = ([x, y], stroke) =>
  `<circle cx="${round(x)}" cy="${round(y)}" r="3" fill="none" stroke="${stroke}"/>`;
const square = ([x, y], fill) =>
  `<rect x="${round(x - 3)}" y="${round(y - 3)}" width="6" height="6" fill="${fill}"/>`;
const locatePanel = (index) => [
  (index % columns) * panel.width + panel.left,
  Math.floor(index / columns) * panel.height + panel.top,
];

function drawPanel({ ink, soft, line, hues }, index, { job, two, eight, predicted }) {
  const [left, top] = locatePanel(index);
  const locate = (hosts, speedUp) => [
    left + (panel.across * Math.log2(hosts)) / 6,
    top + panel.side * (1 - Math.log2(Math.max(speedUp, 0.8)) / 6),
  ];
  const curve = [1, ...predicted].map((speedUp, i) => locate(hostCounts[i], speedUp));
  const ticks = [1, 4, 16, 64];
  const label = { fill: soft, size: 11 };
  return [
    text(left, top - 8, job, { fill: ink }),
    lines(
      ticks.map((tick) => [...locate(1, tick), ...locate(64, tick)]),
      { fill: line },
    ),
    lines([[...locate(1, 1), ...locate(64, 64)]], { fill: soft, opacity: 0.5 }),
    ticks.map((tick) => [
      text(left - 6, locate(1, tick)[1] + 4, `${tick}×`, { ...label, anchor: 'end' }),
      text(locate(tick, 1)[0], top + panel.side + 16, tick, { ...label, anchor: 'middle' }),
    ]),
    lines(
      curve.slice(1).map((point, i) => [...curve[i], ...point]),
      { fill: hues[0], opacity: 0.5 },
    ),
    curve.slice(1).map((point) => ring(point, hues[0])),
    square(locate(8, eight), hues[2]),
    dots([locate(2, two)], { fill: hues[1], size: 7, opacity: 1 }),
  ];
}

function drawLegend({ soft, hues }, index) {
  const [left, top] = locatePanel(index);
  const at = (row) => [left - 16, top + 22 * row + 10];
  const labels = ['measured, wall time', 'bound, from CPU time', 'simulated', 'diagonal: ideal'];
  return [
    dots([at(0)], { fill: hues[1], size: 7, opacity: 1 }),
    square(at(1), hues[2]),
    ring(at(2), hues[0]),
    labels.map((words, row) => text(left - 6, at(row)[1] + 4, words, { fill: soft, size: 12 })),
    text(left - 6, at(4)[1] + 4, 'across: hosts', { fill: soft, size: 12 }),
  ];
}

export function scaleOut() {
  const [two, eight, predicted] = ['Two hosts', 'Eight hosts', 'Predicted'].map(readRows);
  const jobs = [...two].map(([job, values]) => ({
    job,
    two: values[2],
    eight: eight.get(job)[1],
    predicted: predicted.get(job)?.slice(2, 8) ?? [],
  }));
  draw('scale-out', Math.ceil((jobs.length + 1) / columns) * panel.height, (theme) => [
    jobs.map((job, index) => drawPanel(theme, index, job)),
    drawLegend(theme, jobs.length),
  ]);
}
