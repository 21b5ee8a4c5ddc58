// Splits files into parse tasks, and collects the results in file order. The first invalid line ends the load: silently
// skipping data would give a wrong model.
import { assert } from '../../base/assert.ts';
import { fromFault, SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import {
  manyClasses,
  quoted,
  ruleOf,
  errorAt,
  type Violation,
  type Wording,
} from '../parse/codes.ts';
import { lookAtFiles, open, type Asked } from '../open/look.ts';
import { assumed } from '../probe/head.ts';
import {
  labelTexts,
  type ParseResult,
  type ParseTask,
  type Piece,
  type Sink,
  type Source,
} from '../tasks.ts';
import type { Format, Probe, Probes } from '../probe/shapes.ts';
import type { Rules } from '../parse/rules.ts';
import { sizeOf } from './borrowed.ts';
import type { Session } from './session.ts';
import { sumOf, upTo } from '../../base/lists.ts';
import { renew } from '../open/oddities.ts';
import { askShared, isBroken } from './shared-tasks.ts';

/** A file, the rules for its lines, and the destination of its values. */
export type FilePlan = {
  readonly probe: Probe;
  readonly rules: Rules;
  /** Extra details for error messages, which the probe cannot supply. */
  readonly wording?: Pick<Wording, 'words' | 'dates'>;
  /** Says where a task stores its values, given the task's first chunk. Default: in blocks. */
  readonly sink?: (chunk: number) => Sink;
  /** Only measure the blocks; their data is discarded. */
  readonly measured?: true;
  /** Number of chunks that a task reads, one after the other; 1 when absent. */
  readonly together?: number;
};

/** A parsed block with its position: the file, and the line that its line numbers are relative to. */
export type PlacedPiece = Piece & {
  readonly path: string;
  readonly firstLine: number;
  /** Index of its task, and its index among that task's pieces. */
  readonly task: number;
  readonly nth: number;
  /** The block is stored on this host. Otherwise its addresses are not valid here. */
  readonly here: boolean;
};

export type Parsed = {
  readonly pieces: readonly PlacedPiece[];
  readonly dropped: number;
  readonly broken: number;
  readonly rows: number;
  readonly bytesOnly: boolean;
  /** Flags set by the parse kernel, ORed over all tasks. */
  readonly notes: number;
  readonly tasks: readonly ParseTask[];
  /** Answers of the tasks, by file. */
  readonly results: readonly (readonly ParseResult[])[];
};

/** Labels to process before yielding to the event loop: about 2 ms of work. */
const LABELS_A_TURN = 10_000;

/**
 * Probes all files, on rank 0. Other hosts fetch a file from rank 0 if they lack it, or if rank 0 had to rewrite it. A
 * compressed file is unpacked by each host that has it.
 */
async function lookAtAll(
  session: Session,
  paths: readonly string[],
  ask: Asked,
): Promise<readonly Probe[]> {
  const { world, talk, files, texts } = session;
  const looks = world.rank > 0 ? [] : await lookAtFiles(session, paths, ask);
  if (world.size === 1) return looks.map(({ probe }) => probe);
  const sizes = await Promise.all(paths.map((path) => sizeOf(files.homeOf(path))));
  const all = await talk.exchange({ sizes, looks });
  const agreed = all[0]?.looks ?? [];
  for (const [i, { probe, size, place, packing, known }] of agreed.entries()) {
    const { path, bytes } = probe;
    for (const [rank, host] of all.entries()) {
      const other = host.sizes[i];
      if (typeof other !== 'number' || size === undefined || other === size) continue;
      const rule = `${path}: all hosts must have the same file, or only rank 0 have it`;
      const found = `it has ${size} bytes on rank 0 and ${other} on rank ${rank}`;
      throw new SystemError('ERR_DATA', `${rule}; ${found}`);
    }
    if (world.rank === 0) continue;
    const isOwn = sizes[i] !== 'none' && (place === undefined || packing !== undefined);
    if (!isOwn) await files.borrow(path, bytes, place ?? path);
    else if (texts.of(path).was.size === 0) {
      files.alias(path, files.homeOf(paths[i] ?? path));
      if (packing !== undefined) await open(session, path, { wrapping: packing });
    }
    renew(texts.of(path), known);
  }
  return agreed.map(({ probe }) => probe);
}

/** Examines all files; they must have one format. @throws ERR_DATA for the first that is wrong. */
export async function probeFiles(
  session: Session,
  paths: readonly string[],
  ask: Asked,
): Promise<Probes> {
  if (paths.length === 0) throw new SystemError('ERR_CONFIG', 'no data file was named');
  const [first, ...others] = await lookAtAll(session, paths, ask);
  assert(first !== undefined, 'every path has a probe');
  for (const other of others) {
    if (other.format === first.format) continue;
    const rule = `${other.path}: all files must have one format`;
    const found = `${first.path} is ${first.format}, this is ${other.format}`;
    throw new SystemError('ERR_DATA', `${rule}; ${found}; force it with the format option`);
  }
  return [first, ...others];
}

/** @throws ERR_CONFIG when this kind of data is not read in the format */
export function requireFormat(format: Format, allowed: readonly Format[], what: string): void {
  if (allowed.includes(format)) return;
  const rule = `${what} are read from ${allowed.join(', ')}`;
  throw new SystemError('ERR_CONFIG', `format: ${rule}, got ${format}`);
}

export function sourceOf({ files, texts, pool, control, given }: Session, probe: Probe): Source {
  const { path, bytes, dataAt, endsAt = bytes } = probe;
  const own = { path: files.placeOf(path), text: given.get(path), odd: texts.of(path).cell };
  return { ...own, dataAt, endsAt, chunkBytes: pool.chunkBytes, control };
}

export function tasksOf(session: Session, plan: FilePlan): ParseTask[] {
  const { probe, rules, together: parts = 1, measured } = plan;
  const chunkBytes = session.pool.chunkBytes * parts;
  const source = { ...sourceOf(session, probe), chunkBytes, parts };
  const common = {
    source,
    rules,
    spill: session.spill,
    ...(measured && { keep: { first: 0, last: 0 } }),
  };
  const chunks = upTo(Math.ceil(source.endsAt / chunkBytes)).slice(probe.dataAt / chunkBytes);
  return chunks.map((chunk) => {
    return { kind: 'parse', ...common, chunk, sink: plan.sink?.(chunk) ?? { kind: 'blocks' } };
  });
}

function wordingOf({ probe: { format, shape }, wording }: FilePlan): Wording {
  if (shape?.kind === 'ratings') return { format: 'ratings', fields: shape.fields };
  return { format, ...shape, ...wording };
}

/** Turns a violation into an error. `lines`: the number of data lines before the task that found it. */
export function violationError(plan: FilePlan, lines: number, violation: Violation): SystemError {
  const { probe } = plan;
  const line = probe.dataLine + lines + violation.line;
  const found = violation.found === '' ? 'the end of the line' : quoted(violation.found);
  const rule = ruleOf(violation, wordingOf(plan));
  return errorAt(probe.path, line, violation.column, rule, found + assumed(probe));
}

/** True if a task's first row index is less than the previous task's last. Neither task can see this by itself. */
function isBehind({ pieces }: ParseResult, { rules }: FilePlan, last: number): boolean {
  return 'ordered' in rules && (pieces[0]?.lowest ?? last) < last;
}

/**
 * Rejects a number of entries that differs from the size line, and rows that are out of order across chunks. These
 * errors only show when the results are combined, so the offending task is rerun to get the line number.
 */
async function checkPromise(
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
    const own = result.rows - result.mirrored;
    const tooMany = rows + own > rules.promised;
    if (tooMany || result.violation !== undefined || isBehind(result, plan, last)) {
      assert(task !== undefined, 'every result has a task');
      const rest = { ...rules, promised: rules.promised - rows };
      const ordered = 'ordered' in rest ? { ...rest, ordered: last } : rest;
      const again = await session.ask({ ...task, rules: ordered, sink: { kind: 'none' } });
      if (again.violation !== undefined) throw violationError(plan, lines, again.violation);
    }
    rows += own;
    lines += result.lines;
    last = result.pieces.at(-1)?.highest ?? last;
  }
  if (rows === rules.promised) return;
  const rule = `the size line promises ${rules.promised} entries, there are ${rows}`;
  const line = plan.probe.dataLine + lines;
  throw errorAt(plan.probe.path, line, 1, rule, 'the end of the file');
}

/**
 * Parses the files in order, on all threads. With `whole`, each host parses everything. With `shared`, each host parses
 * its share and receives the pieces of all hosts, but without the addresses of remote pieces.
 * @throws ERR_DATA for the first violation in file order, independent of timing
 */
export async function parseFiles(
  session: Session,
  plans: readonly FilePlan[],
  how: 'shared' | 'whole' = 'whole',
): Promise<Parsed> {
  const lists = plans.map((plan) => tasksOf(session, plan));
  const tasks = lists.flat();
  const isShared = how === 'shared' && session.world.size > 1;
  const { answers, here } = isShared
    ? await askShared(session, tasks)
    : { answers: await session.askAll(tasks, isBroken), here: tasks.map(() => true) };
  const results: ParseResult[][] = [];
  const pieces: PlacedPiece[] = [];
  let at = 0;
  for (const [i, plan] of plans.entries()) {
    const list = lists[i] ?? [];
    const { path, dataLine } = plan.probe;
    const mine: ParseResult[] = [];
    let lines = 0;
    for (const [j, answer] of answers.slice(at, at + list.length).entries()) {
      if (answer.kind === 'failure') throw fromFault(answer);
      mine.push(answer);
      if (answer.violation !== undefined) {
        await distinctLabels(pieces);
        await checkPromise(session, plan, list, mine);
        throw violationError(plan, lines, answer.violation);
      }
      const task = at + j;
      const firstLine = dataLine + lines;
      for (const [nth, piece] of answer.pieces.entries()) {
        const isHere = piece.kept && here[task] === true;
        pieces.push({ ...piece, path, firstLine, task, nth, here: isHere });
      }
      lines += answer.lines;
    }
    await checkPromise(session, plan, list, mine);
    results.push(mine);
    at += list.length;
  }
  const all = results.flat();
  return {
    pieces,
    tasks,
    results,
    dropped: sumOf(all, (result) => result.dropped),
    broken: sumOf(all, (result) => result.broken),
    rows: sumOf(all, (result) => result.rows),
    bytesOnly: all.every((result) => result.bytesOnly),
    notes: all.reduce((bits, result) => bits | result.notes, 0),
  };
}

export function requireRows(rows: number, path: string): void {
  if (rows === 0) throw errorAt(path, 1, 1, 'the file has no rows', 'the end of the file');
}

/** Returns a function that yields to the event loop every `LABELS_A_TURN` labels: one block can have thousands. */
export function breather(): (labels: number) => Promise<void> {
  let seen = 0;
  return async (labels) => {
    seen += labels;
    if (seen < LABELS_A_TURN) return;
    seen = 0;
    await new Promise((resolve) => setImmediate(resolve));
  };
}

/** The distinct labels of all blocks. @throws ERR_DATA at the first label beyond `limits.classesMax` */
export async function distinctLabels(
  pieces: readonly Pick<PlacedPiece, 'labels' | 'path' | 'firstLine'>[],
): Promise<Set<string>> {
  const texts = new Set<string>();
  const breathe = breather();
  for (const piece of pieces) {
    const { labels } = piece;
    const mine = labelTexts(labels);
    await breathe(mine.length);
    for (const [i, text] of mine.entries()) {
      texts.add(text);
      if (texts.size <= limits.classesMax) continue;
      const [line = 0, column = 1] = labels.places.subarray(2 * i, 2 * i + 2);
      throw errorAt(piece.path, piece.firstLine + line, column, manyClasses, quoted(text));
    }
  }
  return texts;
}

/** Like `distinctLabels`, for labels that are not parsed from text, such as folder names. @throws ERR_DATA */
export function fewLabels(
  names: readonly (string | undefined)[],
  path: string,
): Promise<Set<string>> {
  const texts = [...new Set(names)].filter((name) => name !== undefined);
  const labels = { texts: texts.join('\n'), places: new Int32Array(2 * texts.length) };
  return distinctLabels([{ labels, path, firstLine: 1 }]);
}
