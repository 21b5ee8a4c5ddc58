// The README's picture of a kernel profile: runs `perpetuum profile kernel` on the kernel of a new project, and draws each
// line's share of the time beside its source, and the hints below. pictures.mjs calls it.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';
import { draw, lines, text, width } from './svg.mjs';

const file = 'template/kernel/program.kernel.ts';
const [top, rowHeight, barLeft, barWidth, codeLeft, letterWidth] = [52, 18, 54, 84, 168, 6.6];
// Some renderers know no generic family, so fonts of every system come first.
const monospace = "Menlo, Consolas, 'DejaVu Sans Mono', 'Liberation Mono', monospace";
const toPercent = (share) => Math.round(100 * share);

/** The source from the first to the last measured line. `low` and `high` bound a line's share, in percent. */
function listRows(measured) {
  const numbers = measured.map(({ line }) => line).filter((line) => line > 0);
  const source = readFileSync(join(root, file), 'utf8').split('\n');
  return source
    .map((code, i) => {
      const { share = 0, between, isEstimate } = measured.find(({ line }) => line === i + 1) ?? {};
      const [low, high] = (isEstimate ? between : [share, share]).map(toPercent);
      return { number: i + 1, code, low, high };
    })
    .slice(Math.min(...numbers) - 1, Math.max(...numbers));
}

export function profile() {
  const command = ['build/perpetuum.mjs', 'profile', 'kernel', file, '--json'];
  const report = JSON.parse(
    execFileSync(process.execPath, command, { cwd: root, encoding: 'utf8' }),
  );
  if (report.hints.length === 0) throw new Error(`${file} gets no hint`);
  const rows = listRows(report.lines);
  const scale = barWidth / Math.max(...rows.map(({ high }) => high));
  const bottom = top + rowHeight * rows.length;
  draw(
    'kernel-profile',
    bottom + 42 + rowHeight * report.hints.length,
    ({ ink, soft, line, hues }) => [
      text(8, 20, 'Share of the time', { fill: hues[1] }),
      text(codeLeft, 20, `${report.name}, the kernel of a linear SVM`, { fill: ink }),
      lines(
        [32, bottom - 6].map((y) => [8, y, width - 8, y]),
        { fill: line },
      ),
      rows.map(({ number, code, low, high }, i) => {
        const y = top + rowHeight * i;
        const bar = (percent, opacity) =>
          lines([[barLeft, y - 4, barLeft + scale * percent, y - 4]], {
            fill: hues[1],
            size: 12,
            opacity,
          });
        const label = low === high ? `${high}%` : `${low}–${high}%`;
        const indent = letterWidth * (code.search(/\S|$/) - 2);
        return [
          high > 0
            ? [
                text(barLeft - 6, y, label, { fill: ink, anchor: 'end', size: 11 }),
                bar(high, 0.35),
                bar(low, 1),
              ]
            : [],
          `<g font-family="${monospace}">`,
          text(codeLeft - 10, y, number, { fill: soft, anchor: 'end', size: 11 }),
          text(codeLeft + indent, y, code.trim(), { fill: high > 0 ? ink : soft, size: 11 }),
          '</g>',
        ];
      }),
      text(8, bottom + 14, 'Optimization hints', { fill: hues[0] }),
      report.hints.map((hint, i) =>
        text(8, bottom + 32 + rowHeight * i, `line ${hint.line}: ${hint.text}`, {
          fill: ink,
          size: 11.5,
        }),
      ),
      text(
        8,
        bottom + 36 + rowHeight * report.hints.length,
        'A share is a range where the processor overlaps several lines of a loop.',
        { fill: soft, size: 12 },
      ),
    ],
  );
  return `other processes kept ${report.busyCores?.toFixed(1)} cores busy`;
}
