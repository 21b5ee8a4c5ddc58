// Splits files into parse tasks, and collects the results in file order. The first invalid line ends the load: silently
// skipping data would give a wrong model.
import { assert } from '../../base/assert.ts';
import { fromFault, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import {
  tooManyClassesRule,
  quoteExcerpt,
  describeViolation,
  positionedError,
  type Violation,
  type ErrorContext,
} from '../parse/codes.ts';
import { detectFormat, inspectBatches, type ProbeRequest } from '../convert/detect-format.ts';
import { describeDetection } from '../probe/head.ts';
import {
  splitLabelTexts,
  type ParseResult,
  type ParseTask,
  type ParsedBlock,
  type Sink,
  type ChunkSource,
} from '../tasks.ts';
import type { Format, Probe, Probes } from '../probe/shapes.ts';
import type { ParseRules } from '../parse/rules.ts';
import type { Session } from './session.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { isFailedParse } from './shared-tasks.ts';
import { runSharded } from '#node/data/load/shared-tasks';
import { addSkipped, countSkipped, sumRowCounts, type RowCounts } from '../../base/row-counts.ts';

/** A file, the rules for its lines, and the destination of its values. */
export type FilePlan = {
  readonly probe: Probe;
  readonly rules: ParseRules;
  /** Extra details for error messages, which the probe cannot supply. */
  readonly wording?: Pick<ErrorContext, 'words' | 'dates'>;
  /** Says where a task stores its values, given the task's first chunk. Default: in blocks. */
  readonly sink?: (chunk: number) => Sink;
  /** Only measure the blocks; their data is discarded. */
  readonly measured?: true;
  /** Number of chunks that a task reads, one after the other; 1 when absent. */
  readonly together?: number;
};

/** A parsed block with its position: the file, and the line that its line numbers are relative to. */
export type LocatedBlock = ParsedBlock & {
  readonly path: string;
  readonly firstLine: number;
  /** Index of its task, and its index among that task's blocks. */
  readonly task: number;
  readonly indexInTask: number;
  /** The block is stored on this host. Otherwise its addresses are not valid here. */
  readonly isLocal: boolean;
};

export type ParsedFiles = {
  readonly pieces: readonly LocatedBlock[];
  readonly dropped: number;
  readonly rowCounts: RowCounts;
  readonly rows: number;
  readonly bytesOnly: boolean;
  /** Flags set by the parse kernel, ORed over all tasks. */
  readonly notes: number;
  readonly tasks: readonly ParseTask[];
  /** Results of the tasks, by file. */
  readonly results: readonly (readonly ParseResult[])[];
};

/** Labels to process before yielding to the event loop: about 2 ms of work. */
const LABELS_PER_YIELD = 10_000;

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
  const inspections = await inspectInputs(session, paths, request);
  const [first, ...others] = inspections.map(({ probe }) => probe);
  assert(first !== undefined, 'every path has a probe');
  for (const other of others) {
    if (other.format === first.format) continue;
    const rule = `${other.path}: all files must have the same format`;
    const actual = `${first.path} is ${first.format}, this is ${other.format}`;
    throw new SystemError('ERR_DATA', `${rule}; ${actual}; force it with the format option`);
  }
  return [first, ...others];
}

/** @throws ERR_CONFIG when this kind of data is not read in the format */
export function requireFormat(format: Format, allowed: readonly Format[], what: string): void {
  if (allowed.includes(format)) return;
  const rule = `${what} are read from ${allowed.join(', ')}`;
  throw new SystemError('ERR_CONFIG', `format: ${rule}, got ${format}`);
}

export function createSource(
  { files, texts, pool, control, given }: Session,
  probe: Probe,
): ChunkSource {
  const { path, bytes, dataAt, endsAt = bytes, tidying } = probe;
  const location = {
    path: files.resolvePath(path),
    text: given.get(path),
    odd: texts.of(path).cell,
  };
  return { ...location, dataAt, endsAt, tidying, chunkBytes: pool.chunkBytes, control };
}

export function createParseTasks(session: Session, plan: FilePlan): ParseTask[] {
  const { probe, rules, together: parts = 1, measured } = plan;
  const chunkBytes = session.pool.chunkBytes * parts;
  const source = { ...createSource(session, probe), chunkBytes, parts };
  const common = {
    source,
    rules,
    spill: session.spill,
    ...(measured && { keep: { first: 0, last: 0 } }),
  };
  if (probe.typed !== undefined) {
    const { chunks: all, textBytes: _, ...table } = probe.typed;
    const rowBytes = probe.bytes / sumBy(all, ({ first, last }) => last - first);
    return all.map((rows, chunk) => {
      const typed = { ...table, chunk: rows, name: probe.path };
      const share = {
        ...source,
        chunkBytes: Math.ceil(rowBytes * (rows.last - rows.first)),
        typed,
      };
      return { kind: 'parse', ...common, source: share, chunk, sink: { kind: 'blocks' } };
    });
  }
  const chunks = upTo(Math.ceil(source.endsAt / chunkBytes)).slice(probe.dataAt / chunkBytes);
  return chunks.map((chunk) => {
    return { kind: 'parse', ...common, chunk, sink: plan.sink?.(chunk) ?? { kind: 'blocks' } };
  });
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
  const actual = violation.found === '' ? 'the end of the line' : quoteExcerpt(violation.found);
  const rule = describeViolation(violation, collectErrorContext(plan));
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
  plan: FilePlan,
  tasks: readonly ParseTask[],
  results: readonly ParseResult[],
): Promise<void> {
  const { rules } = plan;
  if (!('promised' in rules) || rules.promised === Infinity) return;
  let rows = 0;
  let lines = 0;
  let last = 0;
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
  if (rows === rules.promised) return;
  const rule = `the size line declares ${rules.promised} entries, but there are ${rows}`;
  const line = plan.probe.dataLine + lines;
  throw positionedError(plan.probe.path, line, 1, rule, 'the end of the file');
}

/** The records of a text are its lines, with their mirror images in a symmetric matrix. A typed table declares its own. */
function countFileRows({ typed, skipped = {} }: Probe, results: readonly ParseResult[]): RowCounts {
  const records = typed
    ? (typed.chunks.at(-1)?.last ?? 0) - (typed.chunks[0]?.first ?? 0)
    : sumBy(results, ({ lines, blankLines, mirrored }) => lines - blankLines + mirrored);
  return {
    read: records + countSkipped(skipped),
    used: sumBy(results, ({ rows }) => rows),
    skipped: results.reduce((sum, result) => addSkipped(sum, result.skipped), skipped),
  };
}

/**
 * Parses the files in order, on all threads. With `whole`, each host parses everything. With `shared`, each host parses
 * its share and receives the blocks of all hosts, but without the addresses of remote blocks.
 * @throws ERR_DATA for the first violation in file order, independent of timing
 */
export async function parseFiles(
  session: Session,
  plans: readonly FilePlan[],
  mode: 'shared' | 'whole' = 'whole',
): Promise<ParsedFiles> {
  const lists = plans.map((plan) => createParseTasks(session, plan));
  const tasks = lists.flat();
  const isShared = mode === 'shared' && session.world.size > 1;
  const { answers: taskResults, isLocal } = isShared
    ? await runSharded(session, tasks)
    : { answers: await session.askAll(tasks, isFailedParse), isLocal: tasks.map(() => true) };
  const results: ParseResult[][] = [];
  const pieces: LocatedBlock[] = [];
  let at = 0;
  for (const [i, plan] of plans.entries()) {
    const list = lists[i] ?? [];
    const { path, dataLine } = plan.probe;
    const fileResults: ParseResult[] = [];
    let lines = 0;
    for (const [j, result] of taskResults.slice(at, at + list.length).entries()) {
      if (result.kind === 'failure') throw fromFault(result);
      fileResults.push(result);
      if (result.violation !== undefined) {
        await distinctLabels(pieces);
        await checkEntryCount(session, plan, list, fileResults);
        throw violationError(plan, lines, result.violation);
      }
      const task = at + j;
      const firstLine = dataLine + lines;
      for (const [indexInTask, block] of result.pieces.entries()) {
        const isHere = block.isStored && isLocal[task] === true;
        pieces.push({ ...block, path, firstLine, task, indexInTask, isLocal: isHere });
      }
      lines += result.lines;
    }
    await checkEntryCount(session, plan, list, fileResults);
    results.push(fileResults);
    at += list.length;
  }
  session.observer?.onParsed(session, { plans, lists, results });
  const all = results.flat();
  return {
    pieces,
    tasks,
    results,
    dropped: sumBy(all, (result) => result.dropped),
    rowCounts: sumRowCounts(plans.map(({ probe }, i) => countFileRows(probe, results[i]!))),
    rows: sumBy(all, (result) => result.rows),
    bytesOnly: all.every((result) => result.bytesOnly),
    notes: all.reduce((bits, result) => bits | result.notes, 0),
  };
}

export function requireRows(rows: number, path: string): void {
  if (rows === 0) throw positionedError(path, 1, 1, 'the file has no rows', 'the end of the file');
}

/** Returns a function that yields to the event loop every `LABELS_PER_YIELD` labels: one block can have thousands. */
export function createYielder(): (labels: number) => Promise<void> {
  let processed = 0;
  return async (labels) => {
    processed += labels;
    if (processed < LABELS_PER_YIELD) return;
    processed = 0;
    await new Promise((resolve) => setImmediate(resolve));
  };
}

/** The distinct labels of all blocks. @throws ERR_DATA at the first label beyond `limits.classesMax` */
export async function distinctLabels(
  pieces: readonly Pick<LocatedBlock, 'labels' | 'path' | 'firstLine'>[],
): Promise<Set<string>> {
  const texts = new Set<string>();
  const maybeYield = createYielder();
  for (const block of pieces) {
    const { labels } = block;
    const blockLabels = splitLabelTexts(labels);
    await maybeYield(blockLabels.length);
    for (const [i, text] of blockLabels.entries()) {
      texts.add(text);
      if (texts.size <= limits.classesMax) continue;
      const [line = 0, column = 1] = labels.positions.subarray(2 * i, 2 * i + 2);
      throw positionedError(
        block.path,
        block.firstLine + line,
        column,
        tooManyClassesRule,
        quoteExcerpt(text),
      );
    }
  }
  return texts;
}

/** Like `distinctLabels`, for labels that are not parsed from text, such as folder names. @throws ERR_DATA */
export function collectLabels(
  names: readonly (string | undefined)[],
  path: string,
): Promise<Set<string>> {
  const texts = [...new Set(names)].filter((name) => name !== undefined);
  const labels = { texts: texts.join('\n'), positions: new Int32Array(2 * texts.length) };
  return distinctLabels([{ labels, path, firstLine: 1 }]);
}
