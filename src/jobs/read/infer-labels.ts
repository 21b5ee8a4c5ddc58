// Decides whether labels are classes or numbers, if the options do not say. Labels are first read as classes, unless
// a table has fractions, or many integers whose range rules classes out. If they then look like numbers
// (core/prepare/label-shape.ts), the files are read again.
import { SystemError } from '../../base/errors.ts';
import { formatMessage } from '../../base/message.ts';
import { loadSamples } from '../../data/load-samples.ts';
import {
  inferLabelKind,
  isNumericRange,
  type LabelShape,
} from '../../models/core/prepare/label-shape.ts';
import {
  TEXT_SHARE,
  toLabelValues,
  countLabelValues,
} from '../../models/core/prepare/label-values.ts';
import type {
  LoadedSamples,
  SamplesOptions,
  InferTargetKind,
} from '../../data/load/sample-options.ts';
import type { LoadNote } from '../../data/tasks.ts';
import { canReadAgain } from './read-again.ts';

type Reader = Parameters<typeof loadSamples>[2];

const isDataError = (error: unknown): error is SystemError =>
  error instanceof SystemError && error.code === 'ERR_DATA';

/** Records why the labels are classes or numbers. Only tables have a name for the label column. */
function recordLabelReason(samples: LoadedSamples, reason: string): LoadedSamples {
  const { labels } = samples;
  if (labels === 'none') return samples;
  const { label = { name: '', at: -1, isGuessed: false } } = samples;
  return { ...samples, label: { ...label, labels, why: reason } };
}

/** Decides whether one of several targets holds classes or numbers. */
const inferTargetKind: InferTargetKind = (name, texts) => {
  const values = toLabelValues(texts);
  // Up to two distinct values are always classes.
  if (values === undefined || values.length <= 2) return { kind: 'class', why: '' };
  return inferLabelKind(values, name);
};

/** Wraps the options for repeated reads of the same files, so that each note and the final progress are sent once. */
function dedupeCallbacks(options: Omit<SamplesOptions, 'labels'>) {
  const { onNote, onProgress } = options;
  const reported = new Set<string>();
  let end: number | undefined;
  return {
    once: {
      ...options,
      onNote: (note: LoadNote) => {
        const text = formatMessage(note.text);
        if (!reported.has(text)) onNote?.(note);
        reported.add(text);
      },
      onProgress: (done: number, total: number) => {
        end = done === total ? total : undefined;
        if (done < total) onProgress?.(done, total);
      },
    },
    finish: () => end !== undefined && onProgress?.(end, end),
  };
}

export async function loadInferringLabels(
  paths: readonly string[],
  options: Omit<SamplesOptions, 'labels'>,
  reader: Reader,
): Promise<LoadedSamples> {
  const { once, finish } = dedupeCallbacks(options);
  const samples = await readInferringLabels(paths, once, reader);
  finish();
  return samples;
}

async function readInferringLabels(
  paths: readonly string[],
  options: Omit<SamplesOptions, 'labels'>,
  reader: Reader,
): Promise<LoadedSamples> {
  const mark = reader.arena.mark();
  const { profiles = new Map<string, unknown>() } = options;
  const load = (labels: 'class' | 'number', isNumericLabel?: SamplesOptions['isNumericLabel']) => {
    reader.arena.release(mark);
    return loadSamples(
      paths,
      { ...options, labels, inferTargetKind, isNumericLabel, profiles },
      reader,
    );
  };
  // `allowsFolders`: whether a folder data set may be read again. After a failed read it may not: the error stands.
  const canRepeat = (allowsFolders = false) =>
    canReadAgain(paths, { ...options, allowsFolders }, reader.world);
  let rangeReason: string | undefined;
  const checkRange = (from: number, to: number) => {
    if (!isNumericRange(from, to)) return false;
    rangeReason = `there are over 100 distinct values from ${from} to ${to}`;
    return true;
  };
  let classError: SystemError | undefined;
  let rows = 0;
  let shape: LabelShape = {
    kind: 'number',
    why: 'there are too many distinct values for classification',
  };
  try {
    const samples = await load('class', (await canRepeat(true)) ? checkRange : undefined);
    if (samples.targets !== undefined) return samples;
    if (samples.labels === 'number')
      return recordLabelReason(samples, rangeReason ?? 'the values are not integers');
    // If every host has all rows, no host needs the labels of the others.
    const { arena, world } = reader;
    const values = await countLabelValues(
      samples,
      options.whole === true ? { arena } : { arena, world },
    );
    // Up to two distinct values are always classes.
    if (values === undefined || values.length <= 2) return samples;
    shape = inferLabelKind(values, samples.label?.name);
    if (shape.kind === 'class') return recordLabelReason(samples, shape.why);
    if (!(await canRepeat(true))) return samples;
    rows = values.reduce((sum, value) => sum + value.rows, 0);
  } catch (error) {
    // The error may mean "too many classes", so try the labels as numbers.
    if (!isDataError(error) || !(await canRepeat())) throw error;
    if (rangeReason === undefined) classError = error;
  }
  try {
    const samples = await load('number');
    // Rows with a non-numeric label were skipped. If only a few were, the labels are numbers.
    if (rows - samples.rows <= Math.max(2, rows * TEXT_SHARE))
      return recordLabelReason(samples, shape.why);
  } catch (error) {
    if (!isDataError(error)) throw error;
    if (classError !== undefined) throw classError;
  }
  return load('class');
}
