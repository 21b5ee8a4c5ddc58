// Derives the columns of a member from those that its ensemble has read. A row is thus parsed once:
//
//   shared                               a member's
//   number, NaN if missing          ─▶   the same, or its mean with an indicator; minus the member's own offset
//   category, one-hot or a code     ─▶   one-hot over the member's categories, or a code
//   words, as counts                ─▶   counts of the member's words, or their tf-idf weights
//
// The work follows the nonzero values of a row, since a vocabulary has thousands of columns.
import { memoize } from '../../base/memoize.ts';
import { configError } from '../../base/errors.ts';
import { findCategory, indexCategories } from '../../data/cells/categories.ts';
import {
  computeCuts,
  createRounder,
  getThresholds,
  LARGEST_VALUE,
  type Rounder,
} from '../../data/cells/thresholds.ts';
import { lowerBound } from '../../base/lists.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import { findWeightColumn } from '../../data/preprocessing.ts';
import {
  getImputedValue,
  type FeatureColumn,
  type WordsColumn,
} from '../../engine/dataset/schema.ts';
import type { SampleFacts } from '../core/model/facts.ts';
import { plainMembers } from './plain-members.ts';
import { identifyFeature, listInputColumns } from './shared-features.ts';
import { isEnsemble, type StoredMember } from './stored.ts';
import { isInFamily, treeFamilies } from '../traits/families.ts';

/** The nonzero values of a row. NaN is one. */
export type Entries = Readonly<Record<'indices' | 'values', ArrayLike<number>>>;

/** Sets a column of the member's row, which starts as zeros. It is called at most once for a column. */
export type ColumnWriter = (column: number, value: number) => void;

/** A column of the member that has a value in every row. It starts as `initial`, and gets `shift` added. */
type Scalar = {
  readonly to: number;
  readonly initial: number;
  readonly shift: number;
  readonly mean: number;
  readonly missing: number | undefined;
  /** If the shared column is a code: the member's code for each, or NaN. */
  readonly recoding?: readonly number[];
  readonly isOneHot?: boolean;
  /** Converts the shared column's sides of its thresholds to the member's. */
  readonly round?: Rounder | undefined;
};

/** The shared column has the thresholds of all members. */
function createMemberRounder(own: FeatureColumn, shared: FeatureColumn): Rounder | undefined {
  const [thresholds, all = []] = [getThresholds(own), getThresholds(shared)];
  if (!thresholds?.length) return undefined;
  const cuts = computeCuts(all);
  const sharedCuts = thresholds.map((threshold) => cuts[lowerBound(all, threshold)]!);
  return createRounder(sharedCuts, computeCuts(thresholds));
}

/** What each shared column sets: a column of the member, a scalar, or a word of a text with tf-idf weights. */
class ColumnRoutes {
  readonly scalars: Scalar[] = [];
  readonly texts: WordsColumn[] = [];
  /** The index of the member's column, or −1. */
  readonly columns: Int32Array;
  /** The index of the scalar, or −1. */
  readonly scalarIndices: Int32Array;
  /** For a category that a scalar holds: its code. Else −1. */
  readonly codes: Int32Array;
  /** The index of the text, or −1. */
  readonly textIndices: Int32Array;

  constructor(width: number) {
    const create = () => new Int32Array(width).fill(-1);
    [this.columns, this.scalarIndices] = [create(), create()];
    [this.codes, this.textIndices] = [create(), create()];
  }

  addNumber(from: number, scalar: Omit<Scalar, 'initial'>): void {
    this.scalarIndices[from] = this.scalars.push({ ...scalar, initial: 0 }) - 1;
  }

  addFeature(own: FeatureColumn, shared: FeatureColumn, shift: number): void {
    const { to, missing } = own;
    if (shared.kind === 'words' && own.kind === 'words') {
      const indices = new Map(own.words.map((word, i) => [word, to + i]));
      const needsWeights = own.rarity !== undefined && shared.rarity === undefined;
      const text = needsWeights ? this.texts.push(own) - 1 : -1;
      shared.words.forEach((word, i) => {
        this.columns[shared.to + i] = indices.get(word) ?? -1;
        this.textIndices[shared.to + i] = text;
      });
      return;
    }
    const mean = getImputedValue(own);
    const isOneHot = own.kind === 'category';
    // A month or an hour has the same index in every schema.
    const indices = 'categories' in own && !own.part ? indexCategories(own.categories) : undefined;
    const recoding = ('categories' in shared ? shared.categories : undefined)?.map((text, i) =>
      indices ? (findCategory(indices, text) ?? NaN) : i,
    );
    if (shared.kind !== 'category')
      return this.addNumber(shared.to, {
        to,
        shift,
        mean,
        missing,
        isOneHot,
        round: createMemberRounder(own, shared),
        ...(recoding && { recoding }),
      });
    if (!isOneHot) this.scalars.push({ to, initial: NaN, shift: 0, mean, missing });
    else if (missing !== undefined) this.columns[shared.missing!] = missing;
    recoding!.forEach((code, i) => {
      const from = shared.to + i;
      if (Number.isNaN(code)) return;
      if (isOneHot) this.columns[from] = to + code;
      else [this.scalarIndices[from], this.codes[from]] = [this.scalars.length - 1, code];
    });
  }
}

const indexOffsets = (facts: Parameters<typeof listOffsets>[0]) =>
  new Map(listOffsets(facts).map(({ column, offset }) => [column, offset]));

function routeColumns(ensemble: SampleFacts, member: StoredMember): ColumnRoutes {
  const [{ facts }, inputColumns] = [member, listInputColumns(member, ensemble.classes.length)];
  const routes = new ColumnRoutes(ensemble.features);
  const skipped = new Set([...inputColumns, findWeightColumn(facts)]);
  const [sharedOffsets, offsets] = [indexOffsets(ensemble), indexOffsets(facts)];
  const computeShift = (from: number, to: number) =>
    (sharedOffsets.get(from) ?? 0) - (offsets.get(to) ?? 0);
  if (facts.schema !== undefined) {
    const shared = new Map(ensemble.schema?.features.map((one) => [identifyFeature(one), one]));
    for (const own of facts.schema.features.filter(({ to }) => !skipped.has(to))) {
      const source = shared.get(identifyFeature(own))!;
      routes.addFeature(own, source, computeShift(source.to, own.to));
    }
    return routes;
  }
  for (let to = 0; to < facts.features; to++) {
    if (skipped.has(to)) continue;
    const shift = computeShift(to, to);
    if (shift === 0) routes.columns[to] = to;
    else routes.addNumber(to, { to, shift, mean: NaN, missing: undefined });
  }
  return routes;
}

/** Routing visits every word and category, which a small batch cannot afford. */
const getRoutes = memoize((ensemble: SampleFacts) =>
  memoize((member: StoredMember) => routeColumns(ensemble, member)),
);

/** The member's column for each of these shared numeric columns; −1 for one that it lacks. */
export function findMemberColumns(
  ensemble: SampleFacts,
  member: StoredMember,
  shared: readonly number[],
): number[] {
  const routes = getRoutes(ensemble)(member);
  return shared.map((j) => routes.scalars[routes.scalarIndices[j]!]?.to ?? routes.columns[j] ?? -1);
}

/** Applies the weights of anywhere/words.ts. `entries`: the member's column and the count of each word, in turn. */
function writeTfIdf({ to, rarity }: WordsColumn, entries: number[], write: ColumnWriter): void {
  let squares = 0;
  for (let i = 0; i < entries.length; i += 2) {
    entries[i + 1] = (1 + Math.log(entries[i + 1]!)) * rarity![entries[i]! - to]!;
    squares += entries[i + 1]! ** 2;
  }
  for (let i = 0; i < entries.length; i += 2)
    write(entries[i]!, entries[i + 1]! / Math.sqrt(squares));
}

/** The shared columns allow NaN and, for imported trees, infinities, which other members would turn into a prediction of NaN. */
function refuseMissing(member: StoredMember, write: ColumnWriter): ColumnWriter {
  const { model, name } = member;
  if (isEnsemble(member) || model in plainMembers || isInFamily(member, ...treeFamilies))
    return write;
  return (column, value) => {
    if (!(Math.abs(value) < LARGEST_VALUE))
      throw configError(`column ${column} must be a finite number for the member ${name}`, value);
    write(column, value);
  };
}

/** Returns a function that writes a member's row, from the shared row and the columns of its inputs. */
export function createMemberEncoder(
  ensemble: SampleFacts,
  member: StoredMember,
  writeColumn: ColumnWriter,
): (row: Entries, inputs: readonly number[]) => void {
  const inputColumns = listInputColumns(member, ensemble.classes.length);
  const routes = getRoutes(ensemble)(member);
  const { scalars, texts, columns, scalarIndices, codes, textIndices } = routes;
  const offsets = indexOffsets(member.facts);
  const inputOffsets = inputColumns.map((column) => offsets.get(column) ?? 0);
  const initial = Float64Array.from(scalars, (scalar) => scalar.initial);
  const cells = initial.slice();
  const write = refuseMissing(member, writeColumn);
  return ({ indices, values }, inputs) => {
    const words = texts.map((): number[] => []);
    cells.set(initial);
    for (let i = 0; i < indices.length; i++) {
      const from = indices[i]!;
      const [scalar, to] = [scalarIndices[from]!, columns[from]!];
      if (scalar >= 0) cells[scalar] = codes[from]! < 0 ? values[i]! : codes[from]!;
      else if (to < 0) continue;
      else if (textIndices[from]! < 0) write(to, values[i]!);
      else words[textIndices[from]!]!.push(to, values[i]!);
    }
    for (let i = 0; i < scalars.length; i++) {
      const { to, shift, mean, missing, recoding, isOneHot, round } = scalars[i]!;
      const isMissing = Number.isNaN(cells[i]);
      const value = isMissing
        ? mean
        : (recoding?.[cells[i]!] ?? round?.(cells[i]!) ?? cells[i]! + shift);
      if (!isOneHot) write(to, value);
      else if (!Number.isNaN(value)) write(to + value, 1);
      if (isMissing && missing !== undefined) write(missing, 1);
    }
    texts.forEach((text, i) => writeTfIdf(text, words[i]!, write));
    inputColumns.forEach((to, j) => to >= 0 && write(to, inputs[j]! - inputOffsets[j]!));
  };
}
