// Prints the factors of a model, such as its principal components.
//
//   component     share  cumulative  top loadings
//           0     43.1%       43.1%  income 0.71, age 0.52, city=Paris −0.3
import { printable } from '../../../base/printable.ts';
import type { Factor } from '../../../models/core/predict/listings.ts';
import { formatFittedTable } from './text-layout.ts';

const columnsShown = 5;
const percent = (share: number) => `${(100 * share).toFixed(1)}%`;
const formatWeight = (weight: number) => String(Number(weight.toPrecision(2))).replace('-', '−');

export function formatFactors(
  factors: readonly Factor[],
  { width, heading }: { readonly width: number; readonly heading: string },
): string {
  const hasShares = factors.some(({ share }) => share !== undefined);
  let sum = 0;
  const rows = factors.map(({ factor, share = 0, columns }) => {
    sum += share;
    const topColumns = columns.slice(0, columnsShown).map(({ name, weight }) => {
      return `${printable(name)} ${formatWeight(weight)}`;
    });
    const shares = hasShares ? [percent(share), percent(sum)] : [];
    return [String(factor), ...shares, topColumns.join(', ')];
  });
  const head = [heading, ...(hasShares ? ['share', 'cumulative'] : []), 'top loadings'];
  return formatFittedTable([head, ...rows], { width, leftAligned: new Set([head.length - 1]) });
}
