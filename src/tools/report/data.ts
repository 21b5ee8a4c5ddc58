// Exports the data of the figures as CSV or JSON, with one record per data point.
import { isError } from '../../base/built-ins.ts';
import { csvCell } from '../../base/files/csv.ts';
import type { FigureResult } from './page.ts';

/** Rounds to 9 significant digits, which removes floating-point noise. */
const roundValue = (value: string | number) =>
  typeof value === 'string' ? value : Number(value.toPrecision(9));

/** CSV, or JSON if the file's name ends in .json. */
export function formatReportData(all: readonly FigureResult[], file: string): string {
  const rows = all.flatMap(({ figure, drawn }) =>
    isError(drawn)
      ? []
      : drawn.charts
          .flatMap(({ data }) => data)
          .map(({ x, y, ...datum }) => {
            return { figure: figure.id, ...datum, x: roundValue(x), y: roundValue(y) };
          }),
  );
  if (file.endsWith('.json')) return `${JSON.stringify(rows, null, 1)}\n`;
  const lines = rows.map(({ figure, chart, series, seed = '', x, y }) =>
    [figure, chart, series, seed, x, y].map((cell) => csvCell(String(cell), true)).join(','),
  );
  return `${['figure,chart,series,seed,x,y', ...lines].join('\n')}\n`;
}
