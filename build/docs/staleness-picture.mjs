// The heat map of docs/petuum-claims.md: the time of stale reads as a share of that of bsp. The simulations take minutes, so
// staleness-map.json keeps their medians; null stands for a job that never came near the optimum. pictures.mjs calls it.
import { readFileSync, writeFileSync } from 'node:fs';
import { draw, median, text } from './svg.mjs';

const mediansFile = new URL('staleness-map.json', import.meta.url);
/** Network latency divided by the compute time of a clock. */
const ratios = [0.01, 0.1, 1, 10, 100];
const [left, top, cellWidth, cellHeight] = [310, 72, 88, 30];

/** Replaces the medians by those of the cells of `perpetuum report --only map --data FILE`. */
export function saveMedians(cells) {
  const runs = cells
    .filter(([figure, , , seed]) => figure === 'map' && seed !== '')
    .map(([, chart, series, seed, ratio, share]) => ({
      job: chart === 'no stragglers' ? series : `${series}, while hosts stall`,
      seed,
      ratio: Number(ratio),
      share: Number(share),
    }));
  const seeds = [...new Set(runs.map(({ seed }) => seed))];
  // The file has no number for a seed that never came near the optimum. JSON stores Infinity as null.
  const findShare = (job, ratio, seed) =>
    runs.find((run) => run.job === job && run.ratio === ratio && run.seed === seed)?.share ??
    Infinity;
  const medians = [...new Set(runs.map(({ job }) => job))].map((job) => ({
    job,
    shares: ratios.map((ratio) =>
      Number(median(seeds.map((seed) => findShare(job, ratio, seed))).toFixed(2)),
    ),
  }));
  writeFileSync(mediansFile, `${JSON.stringify(medians, null, 2)}\n`);
}

function drawCell(share, { x, y, width, height }, { soft, hues }) {
  const [fill, opacity] =
    share === null
      ? [soft, 0.25]
      : [hues[share < 1 ? 0 : 1], 0.08 + 0.55 * Math.min(1, Math.abs(Math.log2(share)) / 1.6)];
  return `<rect x="${x}" y="${y}" width="${width}" height="${height}" fill="${fill}" fill-opacity="${opacity.toFixed(2)}"/>`;
}

function drawKey(y, theme) {
  const label = (x, dy, words, anchor) =>
    text(x, y + dy, words, { fill: theme.soft, anchor, size: 11 });
  const [start, step] = [left, 40];
  const shares = [0.35, 0.5, 0.7, 0.9, 1.1];
  const end = start + step * shares.length;
  return [
    label(start - 8, 11, 'stale reads are faster', 'end'),
    shares.map((share, i) => [
      drawCell(share, { x: start + step * i, y, width: step, height: 14 }, theme),
      label(start + step * (i + 0.5), 28, share, 'middle'),
    ]),
    label(end + 8, 11, 'slower'),
    drawCell(null, { x: end + 62, y, width: 20, height: 14 }, theme),
    label(end + 88, 11, 'did not reach the optimum'),
  ];
}

export function staleness() {
  const jobs = JSON.parse(readFileSync(mediansFile, 'utf8'));
  const bottom = top + cellHeight * jobs.length;
  const middle = (column) => left + cellWidth * (column + 0.5);
  draw('staleness-map', bottom + 50, (theme) => {
    const style = { fill: theme.ink, anchor: 'middle', size: 12 };
    return [
      text(0, 16, 'Training time with stale reads (essp), divided by that without (bsp)', {
        fill: theme.ink,
        size: 14,
      }),
      text(middle(2), top - 28, 'Network latency ÷ compute time per clock', {
        ...style,
        fill: theme.soft,
      }),
      text(0, top - 8, 'Model and data', { fill: theme.soft, size: 12 }),
      ratios.map((ratio, i) => text(middle(i), top - 8, ratio, style)),
      jobs.map(({ job, shares }, row) => {
        const y = top + cellHeight * row;
        const size = { width: cellWidth - 2, height: cellHeight - 2 };
        return [
          text(0, y + 18, job, { fill: theme.ink, size: 12 }),
          shares.map((share, i) => [
            drawCell(share, { x: left + cellWidth * i + 1, y, ...size }, theme),
            text(middle(i), y + 18, share?.toFixed(2) ?? 'missed', style),
          ]),
        ];
      }),
      drawKey(bottom + 14, theme),
    ];
  });
}
