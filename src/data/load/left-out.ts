// Lines of ratings that are left out: lines without a user, an item or a rating, and a few unreadable lines. A file
// with many such lines is refused.
import { code } from '../parse/codes.ts';
import { violationError, type FilePlan, type Parsed } from './files.ts';

/** Share of all lines that may be unreadable. Among `oneIn` lines or more, one unreadable line is always allowed. */
const wrongMax = 0.01;
const oneIn = 20;
/** Share of all lines that may lack a cell: with more such lines the column is probably the wrong one. */
const gapsMax = 0.5;

/** The error of the first line that was left out; of the first unreadable line, if there is one. */
function firstOf(plans: readonly FilePlan[], results: Parsed['results']) {
  const found = plans.flatMap((plan, i) => {
    let before = 0;
    return (results[i] ?? []).flatMap(({ left, lines }) => {
      before += lines;
      return left === undefined ? [] : [{ plan, before: before - lines, left }];
    });
  });
  const { plan, before, left } =
    found.find((one) => one.left.code !== code.emptyField) ?? found[0]!;
  return violationError(plan, before, left);
}

/** Reports the lines that were left out; `broken` of them lack a cell. @throws ERR_DATA if they are too many */
export function leftOut(
  plans: readonly FilePlan[],
  { results, rows, dropped, broken }: Pick<Parsed, 'results' | 'rows' | 'dropped' | 'broken'>,
): readonly string[] {
  if (dropped === 0) return [];
  const error = firstOf(plans, results);
  const [all, wrong] = [rows + dropped, dropped - broken];
  const most = Math.max(all >= oneIn ? 1 : 0, wrongMax * all);
  if (wrong > most || broken >= gapsMax * all) throw error;
  const count = (n: number) => (n === 1 ? '1 line is left out' : `${n} lines are left out`);
  const gaps = `${plans[0]?.probe.path}: ${count(broken)}: a user, an item or a rating is missing`;
  const others = `${count(wrong)}${wrong === 1 ? '' : ', the first'}: ${error.message}`;
  return [...(broken > 0 ? [gaps] : []), ...(wrong > 0 ? [others] : [])];
}
