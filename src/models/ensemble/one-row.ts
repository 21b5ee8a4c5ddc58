// Predicts one row with an ensemble in the caller's thread; predict.ts does the same for many rows.
import { applyThreshold } from '../metrics/positive-class.ts';
import { toExposure } from '../core/predict/exposure.ts';
import { sortColumns, type EncodedRow } from '../core/predict/sparse-row.ts';
import { createCombiner } from './combine.ts';
import { createMemberEncoder } from './member-columns.ts';
import { createInputReader, type RowOutput } from './outputs.ts';
import { plainMembers } from './plain-members.ts';
import {
  isEnsemble,
  listNeededOutputs,
  splitMembers,
  type EnsembleFacts,
  type ModelWith,
  type OutputKind,
} from './stored.ts';
import { findListedOffset } from '../core/model/facts.ts';

/** Computes the outputs of a model from the numbers of a row. */
export type OutputFunction = (
  x: EncodedRow,
  offsets?: {
    readonly baseMargin?: number | ArrayLike<number> | undefined;
    readonly exposure?: number | undefined;
  },
) => RowOutput;

/** Opens a member that is a model of the registry. */
type MemberOpener<T> = (saved: ModelWith<T>, needs: ReadonlySet<OutputKind>) => OutputFunction;

function listEntries(x: EncodedRow, { scale, hasRemainders }: EnsembleFacts) {
  const [indices, values]: [number[], number[]] = [[], []];
  for (let i = 0, count = (x.nonzeros ?? x).length; i < count; i++) {
    const j = x.nonzeros?.[i] ?? i;
    if (x[j] === 0) continue;
    indices.push(j);
    values.push(hasRemainders ? x[j]! * scale : Math.fround(x[j]! * scale));
  }
  return { indices, values };
}

/** The offsets in the columns that bypass the transformer of a pipeline. */
function readOffsets({ baseMargin, exposure = -1 }: EnsembleFacts, x: ArrayLike<number>) {
  if (exposure >= 0) return { exposure: toExposure(x[exposure]) };
  const { column } = baseMargin ?? {};
  return column === undefined ? undefined : { baseMargin: [column].flat().map((at) => x[at]!) };
}

export function createEnsemblePredictor<T extends { readonly name: string }>(
  saved: ModelWith<T>,
  open: MemberOpener<T>,
  wantsScores = false,
): OutputFunction {
  const facts = saved.facts as EnsembleFacts;
  const { classes, operatingPoint: point } = facts;
  const needs = listNeededOutputs(facts, wantsScores);
  const members = splitMembers(saved).map((stored, m) => {
    const [member, own] = [facts.members[m]!, needs[m]!];
    if (own.size === 0) return undefined;
    // The shared row is scaled already.
    const model = { ...stored, facts: { ...stored.facts, scale: 1 } };
    const compute: OutputFunction = isEnsemble(model)
      ? createEnsemblePredictor(model, open, own.has('scores'))
      : (plainMembers[model.model]?.(model.facts) ?? open(model, own));
    const x: (Float32Array | Float64Array) & EncodedRow = new (
      member.facts.hasRemainders ? Float64Array : Float32Array
    )(member.facts.features);
    const written: number[] = [];
    const encode = createMemberEncoder(facts, member, (column, value) => {
      x[column] = value;
      written.push(column);
    });
    return {
      x,
      written,
      encode,
      compute,
      readInputs: createInputReader(facts, member),
      listed: findListedOffset(member.facts),
    };
  });
  const combine = createCombiner(facts);
  return (row, given) => {
    const [entries, offsets] = [listEntries(row, facts), readOffsets(facts, row) ?? given];
    const outputs: RowOutput[] = [];
    const readOutput = (m: number) => outputs[m]!;
    for (const [m, member] of members.entries()) {
      if (member === undefined) continue;
      for (const column of member.written.splice(0)) member.x[column] = 0;
      member.encode(entries, member.readInputs(readOutput));
      member.x.nonzeros = row.nonzeros && sortColumns(member.written);
      outputs[m] = member.compute(member.x, member.listed ? offsets : undefined);
    }
    const output = combine(readOutput);
    if (point === undefined) return output;
    return { ...output, value: applyThreshold(classes, output.probabilities!, point)[0]! };
  };
}
