// The chart of the sweep: one point per job, by model.
import { dots, lines, median, renderPicture, text, width } from '../svg.mjs';
import { formatRatio, groupByModel } from './format.mjs';

const [rowHeight, top, left, right] = [24, 66, 124, 610];
const ticks = [1 / 64, 1 / 16, 1 / 4, 1, 4, 16];
const legend = [
  'CPU time on one thread, no flags',
  'upper bound: the peer missed our loss or its time limit',
];

const medianRatio = (jobs) => median(jobs.map(({ ratio }) => ratio));
const summarize = (jobs) => [
  jobs.length,
  ...[medianRatio(jobs), Math.max(...jobs.map(({ ratio }) => ratio))].map(formatRatio),
];

/** Ratios beyond the axis are drawn at its ends. */
function locate(ratio) {
  const share = Math.log(ratio / ticks[0]) / Math.log(ticks.at(-1) / ticks[0]);
  return left + (right - left) * Math.min(1, Math.max(0, share));
}

const drawCells = (cells, y, fill) =>
  cells.map((cell, i) => text(width - 106 + 52 * i, y, cell, { fill, anchor: 'end', size: 12 }));

function drawRow([name, jobs], y, { ink, hues }) {
  const middle = locate(medianRatio(jobs));
  return [
    text(0, y + 4, name, { fill: ink }),
    jobs.map(({ ratio, isBound }, i) =>
      dots([[locate(ratio), y + 2.5 * (((2 * i) % 5) - 2)]], {
        fill: hues[Number(isBound)],
        size: 6,
      }),
    ),
    lines([[middle, y - 9, middle, y + 9]], { fill: ink, size: 2 }),
    drawCells(summarize(jobs), y + 4, ink),
  ];
}

export function drawSpeedChart(jobs) {
  const rows = groupByModel(jobs).sort(([, a], [, b]) => medianRatio(a) - medianRatio(b));
  const rule = top + rows.length * rowHeight;
  const bottom = rule + rowHeight;
  return renderPicture('benchmarks', bottom + 24, ({ ink, soft, line, hues }) => [
    text(0, 16, 'Time relative to the fastest peer, on random jobs', { fill: ink, size: 14 }),
    legend.map((words, i) => text(240 * i, 36, `● ${words}`, { fill: hues[i], size: 12 })),
    text(locate(1) - 8, top - 8, '← faster', { fill: soft, anchor: 'end', size: 12 }),
    text(locate(1) + 8, top - 8, 'slower →', { fill: soft, size: 12 }),
    drawCells(['jobs', 'median', 'worst'], top - 8, soft),
    ticks.map((tick) => [
      lines([[locate(tick), top, locate(tick), bottom]], { fill: tick === 1 ? soft : line }),
      text(locate(tick), bottom + 16, tick < 1 ? `1/${1 / tick}` : tick, {
        fill: soft,
        anchor: 'middle',
        size: 11,
      }),
    ]),
    lines([[0, rule, width, rule]], { fill: line }),
    (jobs.length > 0 ? [...rows, ['all', jobs]] : []).map((row, i) =>
      drawRow(row, top + (i + 0.5) * rowHeight, { ink, hues }),
    ),
  ]);
}
