// Publishes bench/results/sweep: a chart with one point per job, and the summary table in docs/benchmarks.md.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readResultRows, resultPath } from './bench-results.mjs';
import { root } from '../setup.mjs';
import { dots, draw, lines, median, text, width } from './svg.mjs';

const [rowHeight, top, left, right] = [24, 66, 112, 610];
const ticks = [1 / 64, 1 / 16, 1 / 4, 1, 4, 16];
const legend = ['CPU time, one thread', '10 times the data: wall time, two threads'];

/** The jobs that have a peer. One that failed or reached its limit is infinitely slow. */
function readJobs(list) {
  const rows = readResultRows(`sweep/${list}`, 'Against');
  return rows
    .filter(([, , peer]) => /^>?\d/.test(peer))
    .map(([name, ours, , ratio, , loss]) => ({
      model: name.split(' ')[1],
      ratio: /^\d/.test(ours) ? Number(ratio) : Infinity,
      series: list === 'tenfold' ? 1 : 0,
      isWorse: loss.endsWith('worse'),
    }));
}

const medianRatio = (jobs) => median(jobs.map(({ ratio }) => ratio));
const formatRatio = (ratio) => (ratio === Infinity ? 'failed' : ratio.toFixed(2));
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
    jobs.map(({ ratio, series }, i) =>
      dots([[locate(ratio), y + 2.5 * (((2 * i) % 5) - 2)]], { fill: hues[series], size: 6 }),
    ),
    lines([[middle, y - 9, middle, y + 9]], { fill: ink, size: 2 }),
    drawCells(summarize(jobs), y + 4, ink),
  ];
}

function drawChart(jobs) {
  const rows = [...new Set(jobs.map(({ model }) => model))]
    .map((name) => [name, jobs.filter(({ model }) => model === name)])
    .sort(([, a], [, b]) => medianRatio(a) - medianRatio(b));
  const rule = top + rows.length * rowHeight;
  const bottom = rule + rowHeight;
  draw('benchmarks', bottom + 24, ({ ink, soft, line, hues }) => [
    text(0, 16, 'Time relative to the fastest peer, on random jobs', { fill: ink, size: 14 }),
    [...new Set(jobs.map(({ series }) => series))].map((i) =>
      text(170 * i, 36, `● ${legend[i]}`, { fill: hues[i], size: 12 }),
    ),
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
    [...rows, ['all', jobs]].map((row, i) =>
      drawRow(row, top + (i + 0.5) * rowHeight, { ink, hues }),
    ),
  ]);
}

function writeTable(lists) {
  const header = ['list', 'jobs', 'median', 'worst', 'faster', 'worse loss', 'seed', 'commit'];
  const rows = lists.map((list) => {
    const [jobs, report] = [readJobs(list), readFileSync(resultPath(`sweep/${list}`), 'utf8')];
    return [
      list,
      ...summarize(jobs),
      jobs.filter(({ ratio }) => ratio < 1).length,
      jobs.filter(({ isWorse }) => isWorse).length,
      ...[/--seed (\d+)/, /- commit: (.*)/].map((pattern) => report.match(pattern)?.[1] ?? ''),
    ];
  });
  const table = [header, header.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`);
  const path = join(root, 'docs/benchmarks.md');
  const oldTable = /^\| list \| jobs \|.*(\n\|.*)*/m;
  writeFileSync(path, readFileSync(path, 'utf8').replace(oldTable, table.join('\n')));
}

export function benchmarks() {
  const lists = ['first', 'second', 'tenfold'].filter((list) =>
    existsSync(resultPath(`sweep/${list}`)),
  );
  drawChart(lists.flatMap(readJobs));
  writeTable(lists);
}
