// Predicts a batch with an ensemble. Each member gets its own columns, and predicts them with its kernels.
import { assert } from '../../base/assert.ts';
import { maxBy } from '../../base/lists.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, mapInSteps, STEP_NUMBERS } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import { sampleRows, type SampleRow } from '../../engine/dataset/rows/samples.ts';
import { applyOperatingPoint, predictRows } from '../core/evaluate/evaluate.ts';
import type { Model, SampleFacts, Session, TrainedModel } from '../core/model.ts';
import { localSamples } from '../core/parallel/rows.ts';
import {
  joinPredictions,
  type ClassPredictions,
  type NumberPredictions,
  type Predictions,
} from '../core/predict/predictions.ts';
import { computeNetMargins, createMarginScorer } from '../explain/raw-scores.ts';
import { copyTensor } from '../store/windows.ts';
import { createCombiner } from './combine.ts';
import { createInputReader, createRowOutputs, type RowOutput } from './outputs.ts';
import { plainMembers } from './plain-members.ts';
import { deriveMemberSamples } from './stacked-rows.ts';
import {
  hasOutput,
  isEnsemble,
  listNeededOutputs,
  splitMembers,
  type EnsembleFacts,
  type OutputKind,
  type StoredMember,
} from './stored.ts';
import { isInFamily } from '../traits/families.ts';
import { findListedOffset } from '../core/model/facts.ts';
import { loadBaseMargins } from '../core/prepare/base-margin.ts';
import { readExposures } from '../core/prepare/row-columns.ts';
import { viewRecord } from '../core/solver/buffers.ts';
import { allocateRowValues } from '../../engine/dataset/rows/row-values.ts';
import type { Arena } from '../../engine/memory/arena.ts';

/** `findModel`: that of the registry, which imports this file. */
export type EnsembleContext = {
  readonly session: Session;
  findModel(name: string): Promise<unknown>;
};

/** What the evaluation and the printing of predicted numbers need. */
type NumberTraits = Pick<NumberPredictions, 'loss' | 'offsetDigits' | 'exposures' | 'hasRates'>;

type MemberResult = {
  readonly readRow: (row: number) => RowOutput;
  readonly traits?: NumberTraits;
};

/** Maximum cells of a member's dense rows in one part. */
const PART_CELLS = 2 ** 24;

function mapRows<T>(
  { host, signal }: Session,
  data: Samples,
  compute: (row: SampleRow, i: number) => T,
) {
  const rows = sampleRows(host.arena, data, { first: 0, last: data.rows })[Symbol.iterator]();
  // A row may visit every parameter of a model.
  const steps = mapInSteps(data.rows, STEP_NUMBERS / 16, (i) =>
    compute(rows.next().value as SampleRow, i),
  );
  return runCooperatively(steps, signal);
}

function createScorer({ host }: Session, trained: TrainedModel<SampleFacts>) {
  const tensors = trained.tensors.map((tensor) => ({
    name: tensor.name,
    values: copyTensor(host.arena, tensor),
  }));
  return createMarginScorer({ ...trained, tensors })!;
}

/** The scorers of the members that answer small batches, by their facts. */
const servedScorers = new WeakMap<object, ReturnType<typeof createScorer>>();

/** The decision function, with a score for each class. */
async function computeScores(session: Session, trained: TrainedModel<SampleFacts>, data: Samples) {
  const complete = (scores: number[]) => (scores.length === 1 ? [0, ...scores] : scores);
  if (isInFamily(trained, 'network'))
    return (await computeNetMargins(session, trained, data)).map(complete);
  const score = servedScorers.get(trained.facts) ?? createScorer(session, trained);
  if (session.isInline) servedScorers.set(trained.facts, score);
  const { baseMargin } = trained.facts;
  const margins = baseMargin && (await loadBaseMargins(session.host.arena, data, baseMargin));
  return mapRows(session, data, (row, i) =>
    complete(score(row, margins && viewRecord(margins, i, baseMargin.width ?? 1))),
  );
}

async function predictMember(
  context: EnsembleContext,
  trained: TrainedModel,
  data: Samples,
  needs: ReadonlySet<OutputKind>,
): Promise<MemberResult> {
  const { session } = context;
  const { facts, model } = trained;
  const plain = plainMembers[model]?.(facts);
  if (plain !== undefined) {
    const outputs = await mapRows(session, data, ({ x }) => plain(x));
    return { readRow: (row) => outputs[row]! };
  }
  const scores =
    needs.has('scores') && !isEnsemble(trained)
      ? await computeScores(session, trained as TrainedModel<SampleFacts>, data)
      : undefined;
  if (scores && needs.size === 1)
    return { readRow: (row) => ({ value: NaN, scores: scores[row] }) };
  let predictions: Predictions;
  if (isEnsemble(trained)) {
    predictions = await predictEnsemble(context, trained, data, needs.has('scores'));
    if (facts.operatingPoint) predictions = applyOperatingPoint(predictions, facts.operatingPoint);
  } else {
    const code = (await context.findModel(model)) as Model<Samples>;
    const probabilities = needs.has('probabilities');
    predictions = await predictRows(session, code, trained, data, { probabilities });
  }
  const readRow = createRowOutputs(predictions);
  if (scores) return { readRow: (row) => ({ ...readRow(row), scores: scores[row] }) };
  if (predictions.kind !== 'numbers') return { readRow };
  const { loss, offsetDigits, exposures, hasRates } = predictions;
  const traits = {
    ...(loss && { loss }),
    ...(offsetDigits !== undefined && { offsetDigits }),
    ...(exposures && { exposures: exposures.slice() }),
    ...(hasRates && { hasRates }),
  };
  return { readRow, traits };
}

/** True if a member takes the shared rows as they are. */
const takesSharedRows = (ensemble: EnsembleFacts, { facts, inputs }: StoredMember) =>
  (inputs ?? facts.schema ?? facts.weightColumn ?? ensemble.columnOffsets) === undefined &&
  ensemble.storage === 'u8';

/** The rows of a member. `results`: those of the members before it. */
async function encodeMember(
  { host, signal }: Session,
  { facts, member }: { readonly facts: EnsembleFacts; readonly member: StoredMember },
  data: Samples,
  results: readonly (MemberResult | undefined)[],
): Promise<Samples> {
  const { classes } = member.facts;
  if (takesSharedRows(facts, member) && data.storage === 'u8') return { ...data, classes };
  const readOutputs = createInputReader(facts, member);
  const readInputs = (index: number) => readOutputs((m) => results[m]!.readRow(index));
  const steps = deriveMemberSamples(host.arena, data, { shared: facts, member, readInputs });
  return { ...(await runCooperatively(steps, signal)), classes };
}

/** The offsets for the members that take a list: those of the rows, or of the columns that bypass a transformer. */
async function loadOffsets(arena: Arena, data: Samples, { baseMargin, exposure }: EnsembleFacts) {
  const { exposures } = exposure === undefined ? {} : readExposures(arena, data, exposure);
  const values = baseMargin
    ? await loadBaseMargins(arena, data, baseMargin)
    : exposures && Float64Array.from(exposures, Math.log);
  return (
    values && { offsets: allocateRowValues(arena, values), offsetWidth: baseMargin?.width ?? 1 }
  );
}

/** The outputs of the members that `needs` asks for. */
async function predictMembers(
  context: EnsembleContext,
  trained: TrainedModel,
  data: Samples,
  needs: readonly ReadonlySet<OutputKind>[],
) {
  const facts = trained.facts as EnsembleFacts;
  const { arena } = context.session.host;
  const results: (MemberResult | undefined)[] = [];
  for (const [m, model] of splitMembers(trained).entries()) {
    if (needs[m]!.size === 0) continue;
    const mark = arena.mark();
    const member = facts.members[m]!;
    const { offsets: _, ...rows } = await encodeMember(
      context.session,
      { facts, member },
      data,
      results,
    );
    const offsets = findListedOffset(member.facts) && (await loadOffsets(arena, data, facts));
    results[m] = await predictMember(context, model, { ...rows, ...offsets }, needs[m]!);
    arena.release(mark);
  }
  return results;
}

/** A loss applies to the ensemble if all the members that it averages have it. */
function mergeTraits(
  { combiner, members }: EnsembleFacts,
  results: readonly (MemberResult | undefined)[],
): NumberTraits {
  const counted =
    combiner === 'final' ? results.slice(-1) : results.filter((_, m) => members[m]!.weight !== 0);
  const all = counted.map((result) => result?.traits ?? {});
  const offsetDigits = maxBy(all, (traits) => traits.offsetDigits ?? 0);
  const isCommon = new Set(all.map(({ loss }) => JSON.stringify(loss))).size === 1;
  return { ...(isCommon && all[0]), ...(offsetDigits > 0 && { offsetDigits }) };
}

async function predictPart(
  context: EnsembleContext,
  trained: TrainedModel,
  data: Samples,
  wantsScores: boolean,
): Promise<ClassPredictions | NumberPredictions> {
  const facts = trained.facts as EnsembleFacts;
  const { classes, members, combiner } = facts;
  const hasProbabilities = hasOutput(trained, 'probabilities');
  // Scores rank the rows of a classifier that has no probabilities.
  const hasScores =
    combiner === 'vote' || ((wantsScores || !hasProbabilities) && hasOutput(trained, 'scores'));
  const results = await predictMembers(context, trained, data, listNeededOutputs(facts, hasScores));
  const combine = createCombiner(facts);
  const values = new Float64Array(data.rows);
  const allocate = (isNeeded: boolean) =>
    isNeeded && classes.length > 0 ? new Float32Array(data.rows * classes.length) : undefined;
  const [probabilities, scores] = [allocate(hasProbabilities), allocate(hasScores)];
  const cost = members.length * (4 * cellCost + 4 * classes.length);
  const combining = forEachInSteps(data.rows, cost, (row) => {
    const output = combine((m) => results[m]!.readRow(row));
    values[row] = output.value;
    probabilities?.set(output.probabilities!, row * classes.length);
    scores?.set(output.scores!, row * classes.length);
  });
  await runCooperatively(combining, context.session.signal);
  if (classes.length === 0) {
    const hasRates =
      results.some((result) => result?.traits?.hasRates) ||
      (facts.exposure !== undefined &&
        readExposures(context.session.host.arena, data, facts.exposure).hasRates);
    return {
      kind: 'numbers',
      values,
      ...mergeTraits(facts, results),
      ...(hasRates && { hasRates }),
    };
  }
  const shares = { ...(probabilities && { probabilities }), ...(scores && { scores }) };
  return { kind: 'classes', classes, best: Int32Array.from(values), ...shares };
}

/** The parts of this host's rows, small enough for the widest member. */
function listParts({ session }: EnsembleContext, { facts }: TrainedModel, data: Samples) {
  const { members } = facts as EnsembleFacts;
  const width = maxBy(members, ({ facts: own }) => (own.storage === 'csr' ? 1 : own.features), 1);
  return iterateParts(
    session.host,
    localSamples(data),
    Math.ceil(PART_CELLS / Math.max(128, width)),
  );
}

/** `wantsScores`: a classifier also returns its decision function, if it has one. */
export async function predictEnsemble(
  context: EnsembleContext,
  trained: TrainedModel,
  data: Samples,
  wantsScores = false,
): Promise<ClassPredictions | NumberPredictions> {
  const parts: (ClassPredictions | NumberPredictions)[] = [];
  for (const [, part] of listParts(context, trained, data))
    parts.push(await predictPart(context, trained, part, wantsScores));
  if (parts.length === 0) parts.push(await predictPart(context, trained, data, wantsScores));
  const joined = parts.length === 1 ? parts[0] : joinPredictions(parts);
  assert(joined !== undefined, 'the parts have the same kind of predictions');
  if (joined.kind === 'classes') return joined;
  const { offsetDigits } = parts[0] as NumberPredictions;
  // The members have only the digits of f32, unless they add an offset.
  return offsetDigits === undefined
    ? { ...joined, values: Float32Array.from(joined.values) }
    : { ...joined, offsetDigits };
}
