// Explains a model: the most important columns, their effects on the score, and the reasons for the prediction of a
// row. Linear models and trees have their own explainers. Other models are explained by predicting perturbed rows.
import { dirname, resolve } from 'node:path';
import { concatLists } from '../../base/lists.ts';
import { throwConfigError, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { readPositiveClass } from '../metrics/positive-class.ts';
import { makeFolder, writeFileAtomic } from '#node/base/files/atomic-file';
import { predictRows } from '../core/evaluate/evaluate.ts';
import type { Session, TrainedModel, SampleFacts } from '../core/model.ts';
import { countEqualRows } from '../core/prepare/sample-weights.ts';
import { takeSamples } from '../core/holdout/subset.ts';
import type {
  ColumnExplanation,
  Explainer,
  Explanation,
  ExplainRequest,
  CurvePoint,
  RowExplanation,
} from './explanation.ts';
import { describeFactors, readFactorVectors } from './factors.ts';
import { getOffset, formatCell, formatShort, formatSubject, type Field } from './fields.ts';
import { createPartialDependence, type Curves, type ExplainTarget } from './curves.ts';
import {
  countAffordableRows,
  explainPredictions,
  notExplainableMessage,
} from './model-agnostic.ts';
import { viewDenseRow, sampleDenseRows } from './sample.ts';
import {
  computePermutationImportance,
  shuffles,
  type PermutationImportance,
} from './permutation-importance.ts';
import { writeContributions } from '#node/models/explain/contributions';
import { iterateShapValues, listShapFeatures, type ShapValues } from './shap-values.ts';
import { listShapValues } from './row-values.ts';
import { countSampleRows } from './shapley-paths.ts';
import { countOffsetDigits } from '../core/prepare/label-offset.ts';
import { createTensorLookup } from '../store/tensors.ts';
import { copyTensor } from '../store/windows.ts';

type Request = ExplainRequest<Samples>;

const columnsShown = 20;

/** Reads the row to explain, and predicts it. */
async function predictRequestedRow(
  { session, model, trained }: ExplainTarget,
  data: Samples,
  number: number,
) {
  if (number > data.rows) {
    const rule = msg`--row must be a row of the data, 1 to ${data.rows}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${number}`);
  }
  const { arena } = session.host;
  const single = takeSamples(arena, data, [number - 1]);
  const predictions = await predictRows(session, model, trained, single, { probabilities: false });
  const row = {
    number,
    single,
    cells: viewDenseRow(arena, sampleDenseRows(session, single, 1), 0),
  };
  if (predictions.kind === 'numbers') {
    return {
      ...row,
      prediction: formatShort(predictions.values[0]!, predictions.offsetDigits),
      best: 0,
    };
  }
  if (predictions.kind !== 'classes') return { ...row, prediction: '', best: 0 };
  const best = predictions.best[0]!;
  return { ...row, prediction: predictions.classes[best] ?? '', best };
}

type PredictedRow = Awaited<ReturnType<typeof predictRequestedRow>>;

/**
 * The class whose score is explained. In order of preference: the requested class, the model's positive class (so
 * that all explanations are about the same class), the predicted class of the explained row, the last class.
 */
function chooseExplainedClass(
  { facts }: TrainedModel<SampleFacts>,
  label: string | undefined,
  row: PredictedRow | undefined,
): number {
  const { classes } = facts;
  if (classes.length === 0) return 0;
  const positiveClass = readPositiveClass(facts);
  const fallback = positiveClass >= 0 ? positiveClass : (row?.best ?? classes.length - 1);
  const index = label === undefined ? fallback : classes.indexOf(label);
  if (index >= 0) return index;
  const rule = msg`--class must be one of ${classes.slice(0, 20).join(', ')}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got "${label}"`);
}

async function explainRow(
  { fields, sharesOf, margin }: Explainer,
  { number, single, cells, prediction }: PredictedRow,
): Promise<RowExplanation> {
  const margins = Array.from((await margin?.load(single)) ?? [], (value) => {
    return { name: margin!.name, featureValue: formatShort(value), value };
  });
  return {
    number,
    prediction,
    ...listShapValues(await sharesOf(cells), { fields, cells, margins }),
  };
}

/** For each point of a curve, the share of rows whose value is nearest to it. */
function computeHistogram(
  rows: readonly Float32Array[],
  field: Field,
  curve: readonly CurvePoint[],
): readonly number[] {
  const counts = curve.map(() => 0);
  const indexByValue = new Map(curve.map(({ value }, i) => [value, i]));
  const isLine = curve.length > 0 && curve.every(({ x }) => x !== undefined);
  for (const cells of rows) {
    const x = cells[field.columns[0]!]!;
    const distanceTo = (i: number) => Math.abs(curve[i]!.x! - x);
    const at =
      isLine && !Number.isNaN(x)
        ? curve.reduce((best, _, i) => (distanceTo(i) < distanceTo(best) ? i : best), 0)
        : indexByValue.get(formatCell(field, cells));
    if (at !== undefined) counts[at]! += 1;
  }
  return counts.map((count) => Number((count / rows.length).toPrecision(3)));
}

/** Checks that a model without its own explainer can be explained from these rows. @throws ERR_CONFIG */
function checkExplainable({ model, trained }: ExplainTarget, data: Samples | undefined): void {
  const { image, task } = trained.facts;
  if (model.labels === 'none' || task === 'autoencoder')
    throwConfigError(notExplainableMessage(trained));
  if (image !== undefined) {
    const rule = 'explain works on features, and each feature of an image is a single pixel';
    throwConfigError(
      `${rule}: use perpetuum evaluate to see which classes ${trained.model} confuses`,
    );
  }
  if (data !== undefined) return;
  const remedy = 'pass a data file, ideally a labeled test set';
  throwConfigError(`explaining ${trained.model} needs data: ${remedy}`);
}

/** Creates the model's own explainer, or else one that works from its predictions. */
async function prepareExplainer(target: ExplainTarget, { data, row: number, label }: Request) {
  const { session, model, trained } = target;
  if (model.explain === undefined) checkExplainable(target, data);
  const row =
    data && number !== undefined ? await predictRequestedRow(target, data, number) : undefined;
  const classIndex = chooseExplainedClass(trained, label, row);
  if (label !== undefined && trained.facts.classes.length === 0)
    throw new SystemError('ERR_CONFIG', msg`--class is for classifiers: remove it`);
  const context = { ...target, classIndex };
  const sample = data && sampleDenseRows(session, data, countSampleRows(trained.facts.features));
  const builtIn = await model.explain?.(session, trained, { one: classIndex, data });
  if (builtIn === undefined) checkExplainable(target, data);
  return {
    row,
    context,
    sample,
    explainer: builtIn ?? (await explainPredictions(context, sample!)),
  };
}

/** The most important columns, at most `show`. `rows`: the sample for the histogram of each curve. */
async function describeColumns(
  explainer: Explainer,
  {
    importance,
    curves,
    rows,
  }: {
    readonly importance: PermutationImportance | undefined;
    readonly curves: Curves | undefined;
    readonly rows: readonly Float32Array[] | undefined;
  },
  show: number,
): Promise<readonly ColumnExplanation[]> {
  const costs = importance?.costs ?? [];
  const order = [...explainer.fields.keys()];
  if (importance) order.sort((a, b) => (costs[b]?.loss ?? 0) - (costs[a]?.loss ?? 0));
  const columns: ColumnExplanation[] = [];
  for (const i of order.slice(0, show)) {
    const field = explainer.fields[i]!;
    const cost = costs[i];
    const { name, gain } = field;
    const points = explainer.curveOf?.(field) ?? [];
    const curve = curves ? await curves.compute(field, points) : points;
    const { minor = cost !== undefined, ...effects } = explainer.effectsOf?.(field) ?? {};
    columns.push({
      name,
      gain,
      ...effects,
      ...cost?.shown,
      ...(minor && cost?.isCertain !== true && { minor: true }),
      partialDependence: curve.map((point) =>
        point.x === undefined ? point : { ...point, x: point.x + getOffset(field.feature) },
      ),
      ...(rows && { rows: computeHistogram(rows, field, curve) }),
    });
  }
  return columns;
}

async function explainColumns(target: ExplainTarget, request: Request): Promise<Explanation> {
  const { session, trained } = target;
  const { data, show = columnsShown, rows: file } = request;
  const { row, context, sample, explainer } = await prepareExplainer(target, request);
  const { what, unit, intercept } = explainer;
  const curves = sample && (await createPartialDependence(context, sample, unit));
  const fields = explainer.fields.slice(0, Math.max(show, limits.explainedColumnsMax));
  const hasLabels = data !== undefined && data.unlabelled !== true;
  const affordable = countAffordableRows(context, shuffles * fields.length);
  const compared =
    sample && explainer.isSampled && affordable < sample.rows
      ? sampleDenseRows(session, sample, affordable)
      : sample;
  const importance =
    compared && hasLabels
      ? await computePermutationImportance(context, compared, {
          fields,
          independentRows: await countEqualRows(session, data),
        })
      : undefined;
  const rows =
    sample &&
    Array.from({ length: sample.rows }, (_, i) => viewDenseRow(session.host.arena, sample, i));
  const columns = await describeColumns(explainer, { importance, curves, rows }, show);
  const { facts } = trained;
  const subject = formatSubject(facts, context.classIndex);
  const { labelOffset, labelScale = 1 } = trained.facts;
  const offsetDigits = countOffsetDigits(facts);
  if (file !== undefined)
    await writeContributions(session, explainer, {
      data: data!,
      file,
      offsetDigits,
      ...request.rowsFormat,
    });
  return {
    score: what === '' ? subject : `${what} "${facts.classes[context.classIndex]}"`,
    unit,
    subject,
    baseValue: curves?.mean ?? explainer.mean,
    ...(intercept !== undefined && { intercept }),
    ...(labelOffset !== undefined && { resolution: labelScale / 10 }),
    importanceMeasure: importance?.measure ?? explainer.gainMeasure,
    ...(importance && {
      metric: importance.metric,
      baselineScore: importance.quality,
      nSamples: Math.min(importance.rows, data!.rows),
    }),
    columns,
    ...(row && { row: await explainRow(explainer, row) }),
    ...(file !== undefined && { shapFile: file }),
  };
}

/** The SHAP values of all rows. @throws ERR_CONFIG unless the model is a tree or linear model */
export async function computeShapValues(
  { session, model, trained }: ExplainTarget,
  { data, label }: { readonly data: Samples; readonly label: string | undefined },
): Promise<ShapValues> {
  const one = chooseExplainedClass(trained, label, undefined);
  const explainer = await model.explain?.(session, trained, { one, data });
  if (explainer === undefined) {
    const rule = 'shapValues supports only tree and linear models';
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}: for other models, call explain with the row option`,
    );
  }
  const parts = [];
  for await (const part of iterateShapValues(session, explainer, data)) parts.push(part);
  return {
    features: listShapFeatures(explainer),
    scale: explainer.unit,
    ...(trained.facts.classes.length > 0 && { label: trained.facts.classes[one]! }),
    baseValue: parts[0]!.baseValue,
    values: concatLists(parts.map(({ values }) => values)),
  };
}

/** Explains cluster models by their centres, factor models by their vectors, and all others by their columns. */
async function buildExplanation(target: ExplainTarget, request: Request): Promise<Explanation> {
  const { session, model, trained } = target;
  const { data, show: limit = limits.clustersShown } = request;
  if (model.clusters !== undefined) {
    const clusters = await model.clusters(session, trained, { data, most: limit });
    return { score: 'clusters', columns: [], clusters };
  }
  if (model.factors === undefined) return explainColumns(target, request);
  const { name = 'direction' } = model.codes?.of(trained.facts) ?? {};
  const factors = describeFactors(session, model, trained, limit);
  return { score: name, columns: [], factors };
}

async function listRules({ host }: Session, { facts, tensors }: TrainedModel, tree: number) {
  const { formatRules } = await import('./rules.ts');
  const copies = tensors.map((tensor) => ({ ...tensor, values: copyTensor(host.arena, tensor) }));
  const options = { tree, maxDepth: Infinity, showMissing: true };
  return { rules: formatRules(facts as never, createTensorLookup(copies), options) };
}

/** @throws ERR_CONFIG if the sample weights would be ignored, or would renumber the rows */
function checkWeights({ model, trained }: ExplainTarget, { data, row, rows }: Request): void {
  if (model.clusters ?? model.factors ?? model.groupBy?.(trained.facts))
    throwConfigError(msg`--sample-weight is for classifiers and regressors: remove it`);
  if (data?.weights === undefined)
    throwConfigError(msg`--sample-weight needs rows to explain, and a weight for each`);
  if ((row ?? rows) !== undefined && data.rowNumbers !== undefined)
    throwConfigError(
      msg`--row and --rows number all rows, but those of weight 0 are skipped: remove --sample-weight`,
    );
}

/** @throws ERR_CONFIG for models that predict neither classes nor numbers, and for models that need rows */
export async function explainModel(
  session: Session,
  { model, trained }: Omit<ExplainTarget, 'session'>,
  request: Request,
): Promise<Explanation> {
  const { page } = request;
  if (request.weights !== undefined) checkWeights({ session, model, trained }, request);
  const rules = request.tree === undefined ? {} : await listRules(session, trained, request.tree);
  const explanation = {
    ...(await buildExplanation({ session, model, trained }, request)),
    ...rules,
  };
  if (page === undefined) return explanation;
  const { renderExplanationPage } = await import('#node-lazy/models/explain/page/html');
  const { toImageUrl } = await import('#node-lazy/models/explain/page/pictures');
  const { image } = trained.facts;
  const pictures = readFactorVectors(session, model, trained).map((vector) =>
    toImageUrl(vector, image),
  );
  await makeFolder(dirname(resolve(page.file)));
  await writeFileAtomic(page.file, msg`--page ${page.file}`, [
    renderExplanationPage(explanation, page, pictures),
  ]);
  return { ...explanation, page: page.file };
}
