// Reads a LibSVM file as a table that stays sparse: a column for each index, and then `label`.
import { toFault } from '../../base/errors.ts';
import { formatMessage } from '../../base/message.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import type { SampleBlock } from '../../engine/dataset/dataset.ts';
import { readBlockLabels } from '../exact-labels.ts';
import { loadSamplesInSession } from '../load-samples.ts';
import { createYielder } from '../load/labels.ts';
import type { LoadedSamples } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { countTextBytes, type Probes } from '../probe/shapes.ts';
import {
  checkTableSize,
  type ReadOptions,
  type TableBatch,
  type TableContents,
} from './contents.ts';

/** The memory that the name and the type of a column take. */
const NAME_BYTES = 48;

function copyBlock({ arena }: Session, block: SampleBlock, data: LoadedSamples): TableBatch {
  const { columns, classes, labels, groups } = data;
  const { rows, nonzeros } = block;
  const copyIntegers = (at: number, count: number) => arena.i32.slice(at / 4, at / 4 + count);
  const [rowStart, index] = [
    copyIntegers(block.rowStart, rows + 1),
    copyIntegers(block.index, nonzeros),
  ];
  const value = arena.f32.slice(block.value / 4, block.value / 4 + nonzeros);
  const targets =
    labels === 'number'
      ? readBlockLabels(arena, data, block).slice()
      : copyIntegers(block.target, rows);
  const read = (field: number, row: number) => {
    if (field > columns) return groups![row]!;
    if (field === columns)
      return labels === 'number' ? targets[row]! : (classes[targets[row]!] ?? null);
    for (let at = rowStart[row]!; at < rowStart[row + 1]!; at++)
      if (index[at] === field) return value[at]!;
    return 0;
  };
  return {
    rows,
    entries: { rowStart, index, value },
    openValues: (field) => (row) => read(field, row),
  };
}

/** Loads the labels as numbers if they are, else as strings, else not at all. */
async function loadWithLabels(session: Session, paths: readonly string[]): Promise<LoadedSamples> {
  const mark = session.arena.mark();
  const load = (labels: LoadedSamples['labels']) =>
    loadSamplesInSession(session, paths, {
      format: 'libsvm',
      labels,
      group: 'qid',
      groupRole: 'number',
      needsOrigin: 'readTable keeps LibSVM values in float32',
    });
  const retry = (labels: LoadedSamples['labels']) => (error: unknown) => {
    if (toFault(error).code !== 'ERR_DATA') throw error;
    session.arena.release(mark);
    return load(labels);
  };
  return load('number').catch(retry('class')).catch(retry('none'));
}

/** @throws ERR_DATA, ERR_LIMIT */
export async function readSparseTable(
  session: Session,
  probes: Probes,
  options: ReadOptions,
): Promise<TableContents> {
  const paths = probes.map(({ path }) => path);
  checkTableSize(paths[0]!, sumBy(probes, countTextBytes) / 2, options);
  const samples = await loadWithLabels(session, paths);
  const { rows, columns, nonzeros, base, labels, groups, warnings } = samples;
  checkTableSize(paths[0]!, 8 * nonzeros + 12 * rows + NAME_BYTES * columns, options);
  const maybeYield = createYielder();
  const batches: TableBatch[] = [];
  let first = 0;
  for (const block of samples.blocks) {
    batches.push(
      copyBlock(session, block, {
        ...samples,
        ...(groups && { groups: groups.slice(first, (first += block.rows)) }),
      }),
    );
    await maybeYield(block.nonzeros);
  }
  const hasQueries = groups?.some((id) => id >= 0) === true;
  const others = labels === 'none' ? [] : hasQueries ? ['label', 'qid'] : ['label'];
  const names = [...upTo(columns).map((column) => String(column + base)), ...others];
  return {
    names,
    types: names.map((name) => (name === 'label' && labels === 'class' ? 'string' : 'number')),
    batches,
    warnings: warnings.filter((text) => hasQueries || !formatMessage(text).startsWith('qid')),
    sparse: { columns, base },
  };
}
