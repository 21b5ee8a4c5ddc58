// A fitted model as the member of a stored ensemble, and back. The ensemble's card has a card for each member, in
// `training.members`. A pipeline becomes an ensemble of its two parts.
import { throwConfigError } from '../../../base/errors.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import type { SampleFacts } from '../../../models/core/model.ts';
import { assembleEnsemble } from '../../../models/ensemble/assemble.ts';
import { splitMembers, type MemberRole } from '../../../models/ensemble/stored.ts';
import { findModel } from '../../../models/registry.ts';
import {
  fromMemberCard,
  toMemberCard,
  type MemberCard,
  type ModelCard,
} from '../../../models/store/card.ts';
import type { DummyClassifierModel } from '../estimators/dummy-classifier.ts';
import {
  createModelCard,
  findFitted,
  loadServedTensors,
  restoreFitted,
  type Fitted,
} from '../fitted/fitted.ts';
import type { ModelSource } from '../fitted/model-source.ts';
import { trivialSummary } from '../fitted/plain-models.ts';
import type { PipelineCard } from '../pipelines/pipeline-card.ts';
import { listPipelineParts, PipelineModel } from '../pipelines/pipeline-model.ts';
import { listTerms, type PolynomialState } from '../pipelines/polynomial-features.ts';
import type { ScalerState } from '../pipelines/scaler-model.ts';
import { unwrapSearch } from '../fitted/library-model.ts';
import { splitColumnNames } from '../../../data/load/sample-options.ts';

export type FittedMember = MemberRole & { readonly trained: Fitted };

/** The ensemble of fitted members. `spec`: see `assembleEnsemble`. */
export function assembleFitted(
  members: readonly FittedMember[],
  spec: Omit<Parameters<typeof assembleEnsemble>[0], 'members'>,
): Fitted {
  const notes = [...new Set(members.flatMap(({ trained }) => trained.summary.notes))];
  return {
    ...assembleEnsemble({ ...spec, members }),
    options: {},
    summary: { ...trivialSummary, notes },
    training: {
      members: members.map(({ trained }) =>
        toMemberCard({ ...trained, ...createModelCard(trained) }),
      ),
    },
  };
}

/** A scaler's column gets an offset if its values are this many times their range: f32 would lose a digit of them. */
const OFFSET_RATIO = 16;

/** The facts of a step that reads plain numbers: the named columns of a table, or a matrix. */
function describeNumberColumns(
  names: readonly string[] | undefined,
  offsets: readonly (number | undefined)[],
): SampleFacts {
  const facts = {
    classes: [],
    features: offsets.length,
    base: 0,
    scale: 1,
    storage: 'f32',
  } as const;
  if (names === undefined) {
    const columnOffsets = offsets.flatMap((offset, column) => (offset ? [{ column, offset }] : []));
    return { ...facts, columnNames: [], ...(columnOffsets.length > 0 && { columnOffsets }) };
  }
  const schema: Schema = {
    named: true,
    logicalTypes: true,
    recordsStrays: true,
    fields: names.length,
    features: names.map((name, at) => {
      const offset = offsets[at];
      return { kind: 'number', name, at, to: at, ...(offset && { offset }) };
    }),
    leftOut: [],
    label: null,
    decimal: '.',
    dayFirst: false,
  };
  return { ...facts, columnNames: names, schema };
}

/** The stored form of a model that has no code in the registry: a scaler, polynomial features or a baseline. */
function describePlainModel(model: object, fitted: Fitted, name: string): Fitted | undefined {
  const { options, summary, training, facts } = fitted;
  const scaler = training['scaler'] as ScalerState | undefined;
  if (scaler !== undefined) {
    const offsets = scaler.columns.map(({ min, max }) =>
      Math.abs(min) > OFFSET_RATIO * (max - min) ? min : undefined,
    );
    const maps = scaler.columns.map(({ origin, unit, shift }) => [origin, unit, shift]);
    const own = { ...describeNumberColumns(scaler.names, offsets), maps };
    return { model: 'scaler', facts: own, tensors: [], options, summary, training };
  }
  if (fitted.model === 'polynomial-features') {
    const state = facts['state'] as PolynomialState;
    const columns = describeNumberColumns(
      state.names,
      Array<undefined>(state.width).fill(undefined),
    );
    return { ...fitted, facts: { ...facts, ...columns, terms: listTerms(state) } };
  }
  if (fitted.model !== 'dummy-classifier') return undefined;
  const dummy = model as DummyClassifierModel;
  if (['stratified', 'uniform'].includes(dummy.params['strategy'] as string))
    throwConfigError(`${name} predicts at random, so it cannot be a member: use strategy 'prior'`);
  const own = { classes: dummy.classes.map(String), labels: dummy.classes };
  const probabilities = dummy.predictProbaOne();
  const columns = describeNumberColumns(undefined, []);
  return { ...fitted, facts: { ...facts, ...columns, ...own, probabilities } };
}

function describeStep(step: object, name: string): Fitted {
  const fitted = findFitted(step);
  const plain = fitted && describePlainModel(step, fitted, name);
  if (plain !== undefined) return plain;
  const { code, model, facts } = fitted ?? {};
  const givesCodes = code?.input === 'samples' && (code.codes ?? model === 'dml');
  if (givesCodes && facts!.task !== 'classification') return fitted!;
  const which = model === undefined ? 'a custom step' : `the step ${model}`;
  const rule = `an ensemble cannot store ${which} of the pipeline ${name}`;
  return throwConfigError(`${rule}\nput the ensemble at the end of the pipeline instead`);
}

/** A pipeline's first step does not know the label column. */
function addLabelColumn(step: Fitted, name: string | undefined): Fitted {
  const { schema } = step.facts;
  if (schema === undefined || name === undefined) return step;
  const labelled = { ...schema, fields: schema.fields + 1, label: { name, at: schema.fields } };
  return { ...step, facts: { ...step.facts, schema: labelled } };
}

/** The transformer does not know the columns that bypass it either. */
function addOffsetColumns(facts: SampleFacts, columns: PipelineModel['columns']): SampleFacts {
  const [{ schema, features, columnNames, baseMargin }, text] = [
    facts,
    columns.exposure ?? columns.baseMargin,
  ];
  if (schema === undefined || text === undefined) return facts;
  const names = baseMargin?.width ? splitColumnNames(text) : [text];
  const kind = {
    kind: 'number',
    ...(baseMargin ? { aside: 'required' } : { aside: true, mean: 0 }),
  };
  const added = names.map((name, i) => ({
    ...kind,
    name,
    at: schema.fields + i,
    to: features + i,
  }));
  const column = added.map(({ to }) => to);
  return {
    ...facts,
    features: features + names.length,
    columnNames: [...columnNames, ...names],
    schema: {
      ...schema,
      fields: schema.fields + names.length,
      features: [...schema.features, ...(added as never[])],
    },
    ...(baseMargin
      ? { baseMargin: { ...baseMargin, name: text, column } }
      : { exposure: features }),
  };
}

function describePipeline(pipeline: PipelineModel, name: string): Fitted {
  const [only, other] = pipeline.steps;
  if (other === undefined) return describeMember(only![1], name);
  const [step, model] = [describeStep(pipeline.step, name), describeMember(pipeline.model, name)];
  const card = JSON.parse(listPipelineParts(pipeline).card) as PipelineCard;
  const { classes = [], labels, labelType, positiveClass } = model.facts;
  const stored = assembleFitted(
    [
      { name, weight: 0, trained: addLabelColumn(step, card.target) },
      { name, inputs: [{ member: 0, output: 'codes' }], trained: model },
    ],
    { combiner: 'final', classes, positiveClass },
  );
  return {
    ...stored,
    facts: {
      ...addOffsetColumns(stored.facts as SampleFacts, pipeline.columns),
      ...(labels && { labels }),
      ...(labelType && { labelType }),
    },
    training: { ...stored.training, pipeline: card },
  };
}

/** The stored form of a fitted model. `name`: that of the member. @throws ERR_CONFIG unless an ensemble can hold it */
export function describeMember(given: object, name: string): Fitted {
  const model = unwrapSearch(given);
  if (model instanceof PipelineModel) return describePipeline(model, name);
  const fitted = findFitted(model);
  if (fitted === undefined || 'program' in fitted.facts) {
    const rule = `an ensemble is saved as one model, so its members must be models of the library`;
    return throwConfigError(`${rule}, and ${name} is a custom one`);
  }
  const plain = describePlainModel(model, fitted, name);
  if (plain !== undefined) return plain;
  const { code, facts } = fitted;
  if (code?.input === 'samples' && code.purpose !== 'patterns' && facts.targets === undefined)
    if (!['ranking', 'autoencoder'].includes(facts.task!)) return loadServedTensors(fitted);
  return throwConfigError(`${name} must be a classifier or a regressor of one target`);
}

/** The members of a loaded ensemble, for `load`. Empty if its card has none of theirs. */
export function listMemberSources(name: string, ensemble: Fitted): readonly ModelSource[] {
  const cards = (ensemble.training['members'] ?? []) as readonly MemberCard[];
  const models = splitMembers(ensemble);
  return cards.map((stored, m) => {
    const contents = models[m]!;
    const card = fromMemberCard({ ...stored, ...contents } as unknown as ModelCard);
    const { training } = card;
    const parts = () => listMemberSources(name, { ...ensemble, ...contents, training });
    return {
      name,
      readPipelineCard: () => training['pipeline'] as PipelineCard | undefined,
      selectPart: (part) => parts()[part === 'step' ? 0 : 1]!,
      readFitted: async () => restoreFitted(contents, { name, card }, await findModel(card.model)),
    };
  });
}
