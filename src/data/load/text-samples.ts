// Samples from libsvm and CSV text.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sampleDefaults, type Labelling, type SampleBlock } from '../../engine/dataset/dataset.ts';
import type { Probe } from '../probe/shapes.ts';
import type { KernelStep, ParsedBlock } from '../tasks.ts';
import { assignClasses, pickUnknownClasses } from './classes.ts';
import { assignGroupIds } from './group-ids.ts';
import type { ChunkSample } from './chunk-sample.ts';
import { planSampleStorage } from './size-preview.ts';
import type { Session } from './session.ts';
import { selectLocalRows, parseShare } from './shares.ts';
import { isForTraining, type LoadedSamples, type SamplesOptions } from './sample-options.ts';
import { needsFilledRows } from '../../engine/dataset/rows/absent.ts';
import { getThresholds, hasThresholds } from '../cells/thresholds.ts';
import {
  EMPTY_LINES,
  QUERIES,
  UNLABELLED,
  UNSORTED,
} from '../../engine/memory/bindings/parse/libsvm.ts';
import { loadWithCoarseColumns, type CoarseColumns } from './coarse-columns.ts';
import {
  chooseIndexOffsets,
  allocateIndexOffsets,
  describeExactColumns,
  listCoarseIndices,
} from './libsvm-offsets.ts';
import { createOnesPool } from '../../engine/dataset/shared-ones.ts';

/** Keeps only the sizes and addresses of a parsed block. */
export const toSampleBlock = ({
  rows,
  nonzeros,
  target,
  exact,
  remainders,
  x,
  rowStart,
  index,
  value,
  ones,
}: SampleBlock): SampleBlock => {
  return {
    rows,
    nonzeros,
    target,
    ...(exact !== undefined && { exact }),
    ...(remainders && { remainders }),
    x,
    rowStart,
    index,
    value,
    ...(ones !== undefined && { ones }),
  };
};

/** @throws ERR_DATA if the file is dense and the training data sparse, or the reverse */
export function requireStorage(path: string, sparse: boolean, options: SamplesOptions): void {
  const { like } = options;
  if (like === undefined || sparse === (like.storage === 'csr')) return;
  // The file of an imported model does not tell what it was trained on.
  const isImported = like.schema?.absentIsMissing ?? hasThresholds(like.schema);
  if (sparse && isImported && !needsFilledRows(options)) return;
  const words = sparse ? ['dense', 'sparse'] : ['sparse', 'dense'];
  const rule = `${path}: the training data is ${words[0]}, this file is ${words[1]}`;
  throw new SystemError('ERR_DATA', `${rule}; convert it to the format of the training data`);
}

export const warnOfDroppedEntries = (dropped: number, columns: number): string[] =>
  dropped === 0 ? [] : [`dropped ${dropped} entries beyond the training set's ${columns} columns`];

/** Warnings for the flags of the libsvm kernel. A warning applies if all bits of its mask are set. */
const notes = [
  [QUERIES, 'ignoring qid: entries (ranking groups)'],
  [UNSORTED, 'sorted indices that were out of order in their line'],
  [UNLABELLED, 'there are lines without a label'],
  [UNLABELLED | EMPTY_LINES, 'skipped empty lines; write an all-zero sample as 1:0'],
] as const;

/** The warning about ignored `qid` entries is only given in training. */
const listLibsvmWarnings = (flags: number, isTraining: boolean): string[] =>
  notes
    .slice(isTraining ? 0 : 1)
    .flatMap(([bits, text]) => ((flags & bits) === bits ? [text] : []));

/** The fields common to all size estimates of samples. */
export const baseSizeEstimate = (
  { rows, nonzeros, classes }: Pick<ChunkSample, 'rows' | 'nonzeros' | 'classes'>,
  labels: Labelling,
) => ({
  ...sampleDefaults,
  labels,
  rows,
  nonzeros,
  classes: labels === 'class' ? classes : [],
});

const listThresholds = ({ like }: SamplesOptions) =>
  like?.schema?.features.flatMap((feature) =>
    getThresholds(feature)?.length ? [[feature.to, getThresholds(feature)!] as const] : [],
  );

const incrementIndices = (session: Session, blocks: readonly SampleBlock[]) =>
  session.steps(blocks.map(({ nonzeros: n, index: x }) => ({ op: 'i32_shift', n, delta: 1, x })));

/** Loads libsvm files. Indices are 0-based if any index is 0, else 1-based. */
export const loadLibsvm = (session: Session, probes: readonly Probe[], options: SamplesOptions) =>
  loadWithCoarseColumns(session, options, (coarse) => readLibsvm(session, probes, options, coarse));

async function readLibsvm(
  initialSession: Session,
  probes: readonly Probe[],
  options: SamplesOptions,
  coarse?: CoarseColumns,
): Promise<LoadedSamples> {
  const { like, labels = 'class', group } = options;
  const path = probes[0]?.path ?? '';
  requireStorage(path, true, options);
  const { offsets, warnings } = chooseIndexOffsets(probes[0], options);
  const isTraining = isForTraining(options);
  const rules = {
    kind: 'libsvm' as const,
    ...allocateIndexOffsets(initialSession.arena, offsets),
    coarse: coarse && listCoarseIndices(coarse, offsets),
    thresholds: listThresholds(options),
    base: like === undefined ? (-1 as const) : like.base === 0 ? (0 as const) : (1 as const),
    columns: isTraining ? limits.columnsMax + 1 : like!.columns,
    labels,
    bare: !isTraining || labels === 'none',
    queries: group !== undefined,
    ones: options.sharesOnes ? createOnesPool(initialSession.arena) : undefined,
  };
  const plans = probes.map((probe) => ({ probe, rules }));
  const session = await planSampleStorage(initialSession, plans, options, (sample) => {
    const highest = Math.max(sample.extent.highest, options.extend ? (like?.columns ?? 0) : 0);
    const { hasOnlyOnes } = sample;
    const sparse = { storage: 'csr', stride: 0, base: 1, columns: highest, hasOnlyOnes } as const;
    return { ...baseSizeEstimate(sample, labels), ...sparse };
  });
  const parsed = await parseShare(session, plans);
  const { pieces, rows, extent, local } = parsed;
  const base = like?.base ?? (extent.lowest === 0 ? 0 : 1);
  const highest = Math.max(extent.highest, base - 1);
  const columns = Math.max(like?.columns ?? 0, isTraining ? highest - base + 1 : 0);
  const merged = await assignClasses(session, { pieces, ...local }, options);
  // The kernel assumed 1-based indices, so correct them if they turn out to be 0-based.
  await incrementIndices(session, base === 0 && like === undefined ? local.blocks : []);
  const blocks = local.blocks.map(toSampleBlock);
  return {
    ...sampleDefaults,
    ...describeExactColumns(offsets, base, coarse),
    ...(like?.schema?.absentIsMissing && { absentIsMissing: true }),
    format: 'libsvm',
    rowCounts: parsed.rowCounts,
    storage: 'csr',
    labels,
    columns,
    base,
    rows,
    ...selectLocalRows(session, blocks, { rows, stride: 0, storage: 'csr' }, local.first),
    nonzeros: parsed.nonzeros,
    classes: merged.classes,
    ...pickUnknownClasses(merged),
    ...(group !== undefined && {
      groups: await assignGroupIds(session, parsed, {
        ...options,
        missingMessage: `${path} has no qid: entry`,
      }),
    }),
    warnings: [
      ...probes.flatMap(({ notes = [] }) => notes),
      ...listLibsvmWarnings(parsed.notes, isTraining),
      ...warnOfDroppedEntries(parsed.dropped, columns),
      ...merged.warnings,
      ...warnings,
    ],
  };
}

export function denseLayout(columns: number, wide: boolean) {
  const lanes = wide ? 4 : 16;
  const storage = wide ? ('f32' as const) : ('u8' as const);
  return { storage, stride: Math.ceil(columns / lanes) * lanes };
}

/** Brings all blocks to one storage type: u8 if every value is an integer in 0..255, else f32. */
export async function unifyDenseBlocks(
  session: Session,
  pieces: readonly ParsedBlock[],
  columns: number,
) {
  const { storage, stride } = denseLayout(columns, session.isWide());
  const shape = { columns, fromStride: denseLayout(columns, false).stride, toStride: stride };
  const steps: KernelStep[] = [];
  const blocks = pieces.map((piece) => {
    const { rows, x: from } = piece;
    if (storage === 'u8' || piece.storage !== 'u8') return toSampleBlock(piece);
    const to = session.allocateNumbers(rows * stride * 4);
    steps.push({ op: 'u8_to_f32_rows', ...shape, rows, from, to });
    return toSampleBlock({ ...piece, x: to });
  });
  await session.steps(steps);
  return { storage, stride, blocks };
}
