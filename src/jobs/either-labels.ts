// Decides whether labels are classes or numbers, if the options do not say. Labels are first read as classes, unless
// the first rows of a table have fractions. If they then look like numbers (core/label-shape.ts), the files
// are read again.
import { SystemError } from '../base/errors.ts';
import { loadSamples } from '../data/load-samples.ts';
import { shapeOfLabels, type LabelShape } from '../models/core/label-shape.ts';
import { TEXT_SHARE, valuesIn, valuesOfLabels } from '../models/core/label-values.ts';
import type { LoadedSamples, SamplesOptions, KindOf } from '../data/load/sample-options.ts';
import type { Note } from '../data/tasks.ts';
import { canReadAgain } from './read-again.ts';

type Reader = Parameters<typeof loadSamples>[2];

const isOfData = (error: unknown): error is SystemError =>
  error instanceof SystemError && error.code === 'ERR_DATA';

/** Records why the labels are classes or numbers. Only tables have a name for the label column. */
function decided(found: LoadedSamples, why: string): LoadedSamples {
  const { labels } = found;
  if (labels === 'none') return found;
  const { label = { name: '', at: -1, isGuessed: false } } = found;
  return { ...found, label: { ...label, labels, why } };
}

/** Decides whether one of several targets holds classes or numbers. */
const kindOf: KindOf = (name, texts) => {
  const values = valuesIn(texts);
  // Up to two distinct values are always classes.
  if (values === undefined || values.length <= 2) return { kind: 'class', why: '' };
  return shapeOfLabels(values, name);
};

/** Wraps the options for repeated reads of the same files, so that each note and the final progress are sent once. */
function toldOnce(options: Omit<SamplesOptions, 'labels'>) {
  const { onNote, onProgress } = options;
  const told = new Set<string>();
  let end: number | undefined;
  return {
    once: {
      ...options,
      onNote: (note: Note) => {
        if (!told.has(note.text)) onNote?.(note);
        told.add(note.text);
      },
      onProgress: (done: number, total: number) => {
        end = done === total ? total : undefined;
        if (done < total) onProgress?.(done, total);
      },
    },
    finish: () => end !== undefined && onProgress?.(end, end),
  };
}

export async function loadEither(
  paths: readonly string[],
  options: Omit<SamplesOptions, 'labels'>,
  place: Reader,
): Promise<LoadedSamples> {
  const { once, finish } = toldOnce(options);
  const found = await readEither(paths, once, place);
  finish();
  return found;
}

async function readEither(
  paths: readonly string[],
  options: Omit<SamplesOptions, 'labels'>,
  place: Reader,
): Promise<LoadedSamples> {
  const mark = place.arena.mark();
  const load = (labels: 'class' | 'number') => {
    place.arena.release(mark);
    return loadSamples(paths, { ...options, labels, kindOf }, place);
  };
  // `folders`: whether a folder data set may be read again. After a failed read it may not: the error stands.
  const canRepeat = (folders = false) => canReadAgain(paths, { ...options, folders }, place.world);
  let refused: SystemError | undefined;
  let rows = 0;
  let shape: LabelShape = { kind: 'number', why: 'there are too many values for classes' };
  try {
    const found = await load('class');
    if (found.targets !== undefined) return found;
    if (found.labels === 'number') return decided(found, 'the values have fractions');
    // If every host has all rows, no host needs the labels of the others.
    const { arena, world } = place;
    const values = await valuesOfLabels(
      found,
      options.whole === true ? { arena } : { arena, world },
    );
    // Up to two distinct values are always classes.
    if (values === undefined || values.length <= 2) return found;
    shape = shapeOfLabels(values, found.label?.name);
    if (shape.kind === 'class') return decided(found, shape.why);
    if (!(await canRepeat(true))) return found;
    rows = values.reduce((sum, one) => sum + one.rows, 0);
  } catch (error) {
    // The error may mean "too many classes", so try the labels as numbers.
    if (!isOfData(error) || !(await canRepeat())) throw error;
    refused = error;
  }
  try {
    const found = await load('number');
    // Rows with a non-numeric label were skipped. If only a few were, the labels are numbers.
    if (rows - found.rows <= Math.max(2, rows * TEXT_SHARE)) return decided(found, shape.why);
  } catch (error) {
    if (!isOfData(error)) throw error;
    if (refused !== undefined) throw refused;
  }
  return load('class');
}
