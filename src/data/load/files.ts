// Probes and parses the files of a load. The first invalid line ends the load: silently skipping data would give a
// wrong model. A host keeps its own parse results. The totals of the others give it its row and line numbers.
import { assert } from '../../base/assert.ts';
import { fromFault, SystemError, toFault, type Fault } from '../../base/errors.ts';
import { markCell, msg } from '../../base/message.ts';
import {
  quoteExcerpt,
  describeViolation,
  positionedError,
  type Violation,
  type ErrorContext,
} from '../parse/codes.ts';
import { detectFormat, inspectBatches, type ProbeRequest } from '../convert/detect-format.ts';
import { describeDetection } from '../probe/head.ts';
import type { ParseResult, ParsedBlock, TaskFailure } from '../tasks.ts';
import type { Format, Probes } from '../probe/shapes.ts';
import { isSharded, type Session } from './session.ts';
import { removeStaleFolders } from '#node/base/stale-folders';
import { sumBy } from '../../base/lists.ts';
import {
  checkRowLimit,
  countSkipped,
  formatRowCounts,
  sumRowCounts,
  type RowCounts,
} from '../../base/row-counts.ts';
import { distinctLabels, gatherLabels } from './labels.ts';
import {
  countTypedRows,
  listFileShares,
  weighTask,
  type FilePlan,
  type FileShare,
} from './parse-tasks.ts';
import { countProbedRows, mergeTotals, toTotals, type ParseTotals } from './parse-totals.ts';
import { findSourceLine, type RecordLines } from '../convert/record-lines.ts';

/** A parsed block with its position: the file, and the line that its line numbers are relative to. */
export type LocatedBlock = ParsedBlock & {
  readonly path: string;
  readonly firstLine: number;
  readonly recordLines?: RecordLines | undefined;
  /** Index of its file, of its task in that file, and of the block among that task's blocks. */
  readonly file: number;
  readonly task: number;
  readonly indexInTask: number;
};

/** What some tasks have read of a file. `last`: the highest row index of their last block. */
type FileProgress = {
  readonly lines: number;
  readonly entries: number;
  readonly last?: number | undefined;
};

type ShareResults = FileShare & { readonly results: readonly ParseResult[] };

/** `before`: what the hosts of lower rank have read of the file. */
type ParsedFile = ShareResults & { readonly before: FileProgress };

/** The totals of all hosts, and the blocks and results of this one. */
export type ParsedFiles = ParseTotals & {
  readonly pieces: readonly LocatedBlock[];
  /** The number of the first row of `pieces`. */
  readonly first: number;
  readonly files: readonly ParsedFile[];
};

const isFailedParse = (outcome: ParseResult | TaskFailure): boolean =>
  outcome.kind === 'failure' || outcome.violation !== undefined;

/** Probes files or a program's data. */
async function inspectInputs(session: Session, paths: readonly string[], request: ProbeRequest) {
  const table = session.tables.get(paths[0]!);
  if (table !== undefined) return [await inspectBatches(session, paths[0]!, table, request)];
  if (session.world.size === 1 && paths.length === 1 && session.given.has(paths[0]!))
    return [await detectFormat(session, paths[0]!, request)];
  return (await import('#node-lazy/data/load/probe-parts')).probeParts(session, paths, request);
}

/** Examines all files; they must have one format. @throws ERR_DATA for the first that is wrong. */
export async function probeFiles(
  session: Session,
  paths: readonly string[],
  request: ProbeRequest,
): Promise<Probes> {
  if (paths.length === 0) throw new SystemError('ERR_CONFIG', 'no data file was given');
  if (session.tables.size + session.given.size === 0) await removeStaleFolders();
  const inspections = await inspectInputs(session, paths, request);
  const [first, ...others] = inspections.map(({ probe }) => probe);
  assert(first !== undefined, 'every path has a probe');
  for (const other of others) {
    if (other.format === first.format) continue;
    const rule = `${other.path}: all files must have the same format`;
    const actual = `${first.path} is ${first.format}, this is ${other.format}`;
    throw new SystemError('ERR_DATA', `${rule}; ${actual}; force it with the format option`);
  }
  // Typed tables declare their rows, so too many are refused before any is read.
  checkRowLimit(
    first.path,
    sumBy(inspections, ({ probe: { typed } }) => (typed ? countTypedRows(typed) : 0)),
  );
  return [first, ...others];
}

/** @throws ERR_CONFIG when this kind of data is not read in the format */
export function requireFormat(format: Format, allowed: readonly Format[], what: string): void {
  if (allowed.includes(format)) return;
  const rule = `${what} are read from ${allowed.join(', ')}`;
  throw new SystemError('ERR_CONFIG', `format: ${rule}, got ${format}`);
}

function collectErrorContext({ probe: { format, shape }, wording }: FilePlan): ErrorContext {
  if (shape?.kind === 'ratings') return { format: 'ratings', fields: shape.fields };
  const stored = shape?.kind === 'csv' && shape.stored;
  return { format, ...shape, ...(stored && { fields: stored.headings.length }), ...wording };
}

/** Turns a violation into an error. `lines`: the number of data lines before the task that found it. */
export function violationError(plan: FilePlan, lines: number, violation: Violation): SystemError {
  const { probe } = plan;
  const line = probe.dataLine + lines + violation.line;
  const rule = describeViolation(violation, collectErrorContext(plan));
  if (probe.recordLines) {
    // Columns and delimiters are those of the converted text, which the user never sees.
    const value = /^,?$/.test(violation.found) ? 'no value' : quoteExcerpt(violation.found);
    const found = `${value} in record ${line - probe.recordLines.first + 1}`;
    return positionedError(probe.path, findSourceLine(probe, line), 1, rule, found);
  }
  const actual =
    violation.found === '' ? 'the end of the line' : markCell(quoteExcerpt(violation.found));
  return positionedError(
    probe.path,
    line,
    violation.column,
    rule,
    msg`${actual}${describeDetection(probe)}`,
  );
}

/** True if a task's first row index is less than the previous task's last. Neither task can see this by itself. */
function isOutOfOrder({ pieces }: ParseResult, { rules }: FilePlan, last: number): boolean {
  return 'ordered' in rules && (pieces[0]?.lowest ?? last) < last;
}

/**
 * Rejects a number of entries that differs from the size line, and rows that are out of order across chunks. These
 * errors only show when the results are combined, so the offending task is rerun to get the line number.
 */
async function checkEntryCount(
  session: Session,
  { plan, tasks, results, before, hasEnd }: ParsedFile,
): Promise<void> {
  const { rules } = plan;
  if (!('promised' in rules) || rules.promised === Infinity) return;
  let { entries: rows, lines, last = 0 } = before;
  for (const [i, result] of results.entries()) {
    const task = tasks[i];
    const entries = result.rows - result.mirrored;
    const tooMany = rows + entries > rules.promised;
    if (tooMany || result.violation !== undefined || isOutOfOrder(result, plan, last)) {
      assert(task !== undefined, 'every result has a task');
      const rest = { ...rules, promised: rules.promised - rows };
      const ordered = 'ordered' in rest ? { ...rest, ordered: last } : rest;
      const rerun = await session.ask({ ...task, rules: ordered, sink: { kind: 'none' } });
      if (rerun.violation !== undefined) throw violationError(plan, lines, rerun.violation);
    }
    rows += entries;
    lines += result.lines;
    last = result.pieces.at(-1)?.highest ?? last;
  }
  if (!hasEnd || rows === rules.promised) return;
  const rule = `the size line declares ${rules.promised} entries, but there are ${rows}`;
  const line = plan.probe.dataLine + lines;
  throw positionedError(plan.probe.path, line, 1, rule, 'the end of the file');
}

const sumProgress = (all: readonly FileProgress[]): FileProgress => ({
  lines: sumBy(all, ({ lines }) => lines),
  entries: sumBy(all, ({ entries }) => entries),
  last: all.findLast(({ last }) => last !== undefined)?.last,
});

/** A host's report. Only the last file that it has read can continue on later hosts. */
function summarizeShares(shares: readonly ShareResults[]) {
  const { file = -1, results: tail = [] } = shares.findLast(({ tasks }) => tasks.length > 0) ?? {};
  const steps = tail.map(({ lines, rows, mirrored, pieces }) => ({
    lines,
    entries: rows - mirrored,
    last: pieces.at(-1)?.highest,
  }));
  const totals = shares.flatMap(({ plan, results }) =>
    results.map((result) => toTotals(plan.probe, result)),
  );
  return { file, ...sumProgress(steps), totals: mergeTotals(totals) };
}

/** What a host keeps of the reports of all: the totals, the number of its first row, and where its shares begin. */
function mergeReports(
  shares: readonly ShareResults[],
  hosts: readonly ReturnType<typeof summarizeShares>[],
  rank: number,
) {
  const earlier = hosts.slice(0, rank);
  return {
    totals: mergeTotals(hosts.map((host) => host.totals)),
    first: sumBy(earlier, (host) => host.totals.rows),
    files: shares.map((share) => ({
      ...share,
      before: sumProgress(earlier.filter(({ file }) => file === share.file)),
    })),
  };
}

/** The blocks before the first violation. */
function locateBlocks({
  file,
  plan: { probe },
  first,
  results,
  before,
}: ParsedFile): LocatedBlock[] {
  const { path, recordLines } = probe;
  let line = probe.dataLine + before.lines;
  return results.flatMap(({ pieces, lines, violation }, i) => {
    const position = {
      path,
      ...(recordLines && { recordLines }),
      firstLine: line,
      file,
      task: first + i,
    };
    line += lines;
    return violation
      ? []
      : pieces.map((block, indexInTask) => ({ ...block, ...position, indexInTask }));
  });
}

/** This host's first error in file order. `failure`: that of the task after the last result. */
async function findFault(
  session: Session,
  files: readonly ParsedFile[],
  failure: Fault | undefined,
) {
  for (const file of files) {
    const { plan, tasks, results, before } = file;
    const violation = results.at(-1)?.violation;
    if (failure && results.length < tasks.length) return { fault: failure, isViolation: false };
    try {
      await checkEntryCount(session, file);
      if (violation)
        throw violationError(
          plan,
          before.lines + sumBy(results.slice(0, -1), ({ lines }) => lines),
          violation,
        );
    } catch (error) {
      return { fault: toFault(error), isViolation: violation !== undefined };
    }
  }
  return null;
}

/** An observer may read any row again, so it gets the tasks of all hosts. */
async function notifyObserver(
  session: Session,
  plans: readonly FilePlan[],
  counts: readonly Readonly<Record<'rows' | 'lines', number>>[],
) {
  let at = 0;
  const files = (await listFileShares(session, plans)).map(({ plan, tasks }) => ({
    probe: plan.probe,
    tasks: tasks.map((task) => ({ task, ...counts[at++]! })),
  }));
  session.observer?.onParsed(session, files);
}

/**
 * Parses the files in order, on all threads. With `whole`, this host parses everything on its own. With `shared`, all hosts
 * call this and fail alike, and each parses only its share unless it holds all rows.
 * @throws ERR_DATA for the first violation in file order, independent of timing
 */
export async function parseFiles(
  session: Session,
  plans: readonly FilePlan[],
  mode: 'shared' | 'whole' = 'whole',
): Promise<ParsedFiles> {
  const isShared = mode === 'shared' && session.world.size > 1;
  const isDivided = isShared && isSharded(session);
  const rank = isDivided ? session.world.rank : 0;
  const gather = async <T>(own: T) => (isDivided ? session.comm.allGather(own) : [own]);
  const shares = await listFileShares(session, plans, isDivided);
  const tasks = shares.flatMap((share) => share.tasks);
  if (isShared) session.setTotalBytes(sumBy(tasks, weighTask));
  const outcomes = await session.askAll(tasks, isFailedParse);
  const results = outcomes.filter((outcome) => outcome.kind === 'parsed');
  let end = 0;
  const read = shares.map((share) => ({
    ...share,
    results: results.slice(end, (end += share.tasks.length)),
  }));
  const mayFail =
    results.length < outcomes.length ||
    results.some(({ violation }) => violation !== undefined) ||
    plans.some(({ rules }) => 'promised' in rules && rules.promised < Infinity);
  const { files, totals, first, isClean } = await gather([
    summarizeShares(read),
    mayFail,
  ] as const).then((hosts) => ({
    ...mergeReports(
      read,
      hosts.map(([report]) => report),
      rank,
    ),
    isClean: isDivided && hosts.every(([, hostMayFail]) => !hostMayFail),
  }));
  const pieces = files.flatMap(locateBlocks);
  const own = await findFault(
    session,
    files,
    outcomes.find((outcome) => outcome.kind === 'failure'),
  );
  const faults = isShared && !isClean ? await session.comm.allGather(own) : [own];
  for (const [from, found] of faults.entries()) {
    if (found === null) continue;
    // One class too many in the lines before a violation is the earlier error.
    if (found.isViolation)
      await distinctLabels(
        isDivided ? await gatherLabels(session, rank <= from ? pieces : []) : pieces,
      );
    throw fromFault(found.fault);
  }
  if (session.observer)
    await notifyObserver(
      session,
      plans,
      (await gather(results.map(({ rows, lines }) => ({ rows, lines })))).flat(),
    );
  const rowCounts = sumRowCounts([
    totals.rowCounts,
    ...plans.map(({ probe }) => countProbedRows(probe)),
  ]);
  return { ...totals, rowCounts, pieces, files, first };
}

/** Called after a pass, before its 32-bit counts are merged. @throws ERR_DATA without rows, ERR_LIMIT for too many */
export function requireRows(rows: number, path: string, counts?: RowCounts): void {
  checkRowLimit(path, rows);
  if (rows === 0 && counts && countSkipped(counts.skipped) > (counts.skipped.comment ?? 0))
    throw new SystemError(
      'ERR_DATA',
      `${path}: at least one row must be usable, but all were skipped; found ${formatRowCounts(counts)}`,
    );
  if (rows === 0) throw positionedError(path, 1, 1, 'the file has no rows', 'the end of the file');
}
