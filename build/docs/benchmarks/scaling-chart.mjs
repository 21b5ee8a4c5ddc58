// The chart of the measured speedups: a bar for each job and setup, with the range of its turns.
import { lines, median, renderPicture, text, width } from '../svg.mjs';
import { getModelName } from './names.mjs';
import { listSpeedups, measuredSetups } from './scaling.mjs';

const [barHeight, rowHeight, top, left] = [12, 50, 50, 156];

/** `jobs`: pairs of a model and its turns. */
export function drawScalingChart(jobs) {
  const rows = jobs.map(([, turns]) => measuredSetups.map((setup) => listSpeedups(turns, setup)));
  const halves = Math.ceil(2 * Math.max(2, ...rows.flat(2)));
  const ticks = Array.from({ length: halves + 1 }, (_, i) => i / 2);
  const locate = (speedup) => left + ((width - left - 20) * speedup) / ticks.at(-1);
  const span = (from, to, y) => [[locate(from), y, locate(to), y]];
  const bottom = top + rows.length * rowHeight;
  const isRepeated = rows.flat().some((speedups) => speedups.length > 1);
  const title = `Speedup over one thread: ${isRepeated ? 'median and range' : 'one run of each job'}`;
  return renderPicture('scale-out', bottom + 24, ({ ink, soft, line, hues }) => [
    text(0, 16, title, { fill: ink, size: 14 }),
    measuredSetups.map((setup, i) => text(100 * i, 36, `■ ${setup}`, { fill: hues[i], size: 12 })),
    ticks.map((tick) => [
      lines([[locate(tick), top, locate(tick), bottom]], { fill: tick === 1 ? soft : line }),
      text(locate(tick), bottom + 16, `${tick}×`, { fill: soft, anchor: 'middle', size: 11 }),
    ]),
    rows.map((bars, row) => {
      const middle = top + (row + 0.5) * rowHeight;
      const drawBar = (speedups, i) => {
        if (speedups.length === 0) return [];
        const y = middle + (i - 1) * barHeight;
        return [
          lines(span(0, median(speedups), y), {
            fill: hues[i],
            size: barHeight - 2,
            opacity: 0.75,
          }),
          lines(span(Math.min(...speedups), Math.max(...speedups), y), { fill: ink, size: 2 }),
        ];
      };
      return [text(0, middle + 4, getModelName(jobs[row][0]), { fill: ink }), bars.map(drawBar)];
    }),
  ]);
}
