// Draws Perpetuum's time relative to the fastest peer's, from bench/results/peers/speed.md, on a logarithmic axis.
import { readResultRows } from './bench-results.mjs';
import { draw, lines, text, width } from './svg.mjs';

const [rowHeight, top, parity, pixelsPerDoubling] = [21, 40, 570, 46];
const ticks = [0.125, 0.25, 0.5, 1, 2, 4];

/** For each job the peer with the least time. Reading is compared by whole processes, the rest by the work alone. */
function readJobs() {
  const jobs = new Map();
  let job;
  for (const [name, program, , , workRatio, , wallRatio] of readResultRows(
    'peers/speed',
    'Median',
  )) {
    job = name || job;
    const isPeer = program.endsWith(')');
    const ratio = Number(job.startsWith('reading') ? wallRatio : workRatio);
    const peer = /[\w-]+/.exec(program)[0];
    if (isPeer && ratio > (jobs.get(job)?.ratio ?? 0)) jobs.set(job, { job, peer, ratio });
  }
  return [...jobs.values()].sort((a, b) => a.ratio - b.ratio);
}

const locate = (ratio) =>
  Math.min(width - 4, parity + pixelsPerDoubling * Math.log2(Math.max(ratio, ticks[0])));

export function benchmarks() {
  const jobs = readJobs();
  const bottom = top + jobs.length * rowHeight;
  draw('benchmarks', bottom + 24, ({ ink, soft, line, hues }) => [
    text(0, 16, 'Time relative to the fastest peer, on two cores', { fill: ink, size: 14 }),
    text(parity - 8, 30, '← faster', { fill: hues[0], anchor: 'end', size: 12 }),
    text(parity + 8, 30, 'slower →', { fill: hues[1], size: 12 }),
    ticks.map((tick) => [
      lines([[locate(tick), top - 4, locate(tick), bottom]], { fill: tick === 1 ? soft : line }),
      text(locate(tick), bottom + 16, tick < 1 ? `1/${1 / tick}` : tick, {
        fill: soft,
        anchor: 'middle',
        size: 11,
      }),
    ]),
    jobs.map(({ job, peer, ratio }, row) => {
      const [y, isFaster] = [top + (row + 0.5) * rowHeight, ratio <= 1];
      return [
        text(0, y + 4, job, { fill: ink, size: 12 }),
        lines([[parity, y, locate(ratio), y]], { fill: hues[isFaster ? 0 : 1], size: 12 }),
        text(parity + (isFaster ? 6 : -6), y + 4, `${ratio.toFixed(2)} × ${peer}`, {
          fill: soft,
          anchor: isFaster ? 'start' : 'end',
          size: 11,
        }),
      ];
    }),
  ]);
}
