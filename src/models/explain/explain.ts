// Explains a model: the most important columns, their effects on the score, and the reasons for the prediction of a
// row. Linear models and trees have their own explainers. Other models are explained by predicting perturbed rows.
import { dirname, resolve } from 'node:path';
import { refuse, SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { LabelScaling, Samples } from '../../engine/dataset/dataset.ts';
import { wantedIn } from '../metrics/wanted.ts';
import { makeFolder, writeWhole } from '../../base/files/file.ts';
import { predictRows } from '../core/evaluate.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { takeSamples } from '../core/subset.ts';
import type {
  ColumnExplained,
  Explainer,
  Explanation,
  ExplainRequest,
  Point,
  RowExplained,
} from './explanation.ts';
import { describeFactors, vectorsOf } from './factors.ts';
import { getOffset, cellOf, short, subjectOf, type ColumnFacts, type Field } from './fields.ts';
import { openCurves, type Curves, type Explained } from './curves.ts';
import { explainPredictions, notExplained } from './predicted.ts';
import { rowAt, sampleRows } from './sample.ts';
import { shuffleFields, type Shuffled } from './shuffle.ts';
import { writeShares } from './shares.ts';
import { countOffsetDigits } from '../core/label-offset.ts';

type Request = ExplainRequest<Samples>;

const columnsShown = 20;

/** Reads the row to explain, and predicts it. */
async function openRow({ session, model, trained }: Explained, data: Samples, number: number) {
  if (number > data.rows) {
    const rule = `--row must be a row of the data, 1 to ${data.rows}`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${number}`);
  }
  const { arena } = session.host;
  const own = takeSamples(arena, data, [number - 1]);
  const found = await predictRows(session, model, trained, own, { probabilities: false });
  const row = { number, cells: rowAt(arena, sampleRows(session, own, 1), 0) };
  if (found.kind === 'numbers') {
    return { ...row, prediction: short(found.values[0]!, found.offsetDigits), best: 0 };
  }
  if (found.kind !== 'classes') return { ...row, prediction: '', best: 0 };
  const best = found.best[0]!;
  return { ...row, prediction: found.classes[best] ?? '', best };
}

type OpenRow = Awaited<ReturnType<typeof openRow>>;

/**
 * The class whose score is explained. In order of preference: the requested class, the model's class of interest (so
 * that all explanations are about the same class), the predicted class of the explained row, the last class.
 */
function classOf(
  { facts }: TrainedModel,
  label: string | undefined,
  row: OpenRow | undefined,
): number {
  const { classes } = facts as ColumnFacts;
  if (classes.length === 0) return 0;
  const wanted = wantedIn(facts);
  const usual = wanted >= 0 ? wanted : (row?.best ?? classes.length - 1);
  const found = label === undefined ? usual : classes.indexOf(label);
  if (found >= 0) return found;
  const rule = `--class must be one of ${classes.slice(0, 20).join(', ')}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got "${label}"`);
}

async function explainRow(
  { fields, sharesOf }: Explainer,
  { number, cells, prediction }: OpenRow,
): Promise<RowExplained> {
  const { mean, adds } = await sharesOf(cells);
  const parts = fields.map((field, i) => {
    return { name: field.name, cell: cellOf(field, cells), adds: adds[i]! };
  });
  const score = adds.reduce((sum, x) => sum + x, mean);
  const own = parts.filter((part) => part.adds !== 0);
  own.sort((a, b) => Math.abs(b.adds) - Math.abs(a.adds));
  return { number, prediction, mean, score, parts: own };
}

/** For each point of a curve, the share of rows whose value is nearest to it. */
function sharesAt(
  rows: readonly Float32Array[],
  field: Field,
  curve: readonly Point[],
): readonly number[] {
  const counts = curve.map(() => 0);
  const places = new Map(curve.map(({ at }, i) => [at, i]));
  const isLine = curve.length > 0 && curve.every(({ x }) => x !== undefined);
  for (const cells of rows) {
    const x = cells[field.columns[0]!]!;
    const distanceOf = (i: number) => Math.abs(curve[i]!.x! - x);
    const at =
      isLine && !Number.isNaN(x)
        ? curve.reduce((best, _, i) => (distanceOf(i) < distanceOf(best) ? i : best), 0)
        : places.get(cellOf(field, cells));
    if (at !== undefined) counts[at]! += 1;
  }
  return counts.map((count) => Number((count / rows.length).toPrecision(3)));
}

/** Checks that a model without its own explainer can be explained from these rows. @throws ERR_CONFIG */
function checkAsked({ model, trained }: Explained, data: Samples | undefined): void {
  const { image, task } = trained.facts as ColumnFacts & { readonly task?: string };
  if (model.labels === 'none' || task === 'autoencoder') refuse(notExplained(trained));
  if (image !== undefined) {
    const rule = 'explain describes columns, and in images each column is a single pixel';
    refuse(`${rule}: use perpetuum evaluate to see which classes ${trained.model} confuses`);
  }
  if (data !== undefined) return;
  const remedy = 'name a file that it can predict, best with labels that it has not learnt from';
  refuse(`${trained.model} can only be explained with rows: ${remedy}`);
}

/** Opens the model's own explainer, or else one that works from its predictions. */
async function openColumns(explained: Explained, { data, row: number, label }: Request) {
  const { session, model, trained } = explained;
  const started = performance.now();
  if (model.explain === undefined) checkAsked(explained, data);
  const row = data && number !== undefined ? await openRow(explained, data, number) : undefined;
  const one = classOf(trained, label, row);
  if (label !== undefined && (trained.facts as ColumnFacts).classes.length === 0)
    session.warn('--class has no effect: the model predicts numbers');
  const asked = {
    ...explained,
    one,
    isLate: () => performance.now() - started > limits.explainMs,
  };
  const { features } = trained.facts as ColumnFacts;
  const most = Math.min(limits.explainedRowsMax, Math.floor(limits.explainedCellsMax / features));
  const sample = data && sampleRows(session, data, most);
  const own = await model.explain?.(session, trained, { one, data });
  if (own === undefined) checkAsked(explained, data);
  return { row, asked, sample, explainer: own ?? (await explainPredictions(asked, sample!)) };
}

/** The most important columns, at most `show`. `rows`: the sample for the histogram of each curve. */
async function columnsOf(
  explainer: Explainer,
  {
    shuffled,
    curves,
    rows,
  }: {
    readonly shuffled: Shuffled | undefined;
    readonly curves: Curves | undefined;
    readonly rows: readonly Float32Array[] | undefined;
  },
  show: number,
): Promise<readonly ColumnExplained[]> {
  const costs = shuffled?.costs ?? [];
  const order = [...explainer.fields.keys()];
  if (shuffled) order.sort((a, b) => (costs[b]?.loss ?? 0) - (costs[a]?.loss ?? 0));
  const columns: ColumnExplained[] = [];
  for (const i of order.slice(0, show)) {
    const field = explainer.fields[i]!;
    const cost = costs[i];
    const { name, gain } = field;
    const points = explainer.curveOf?.(field) ?? [];
    const curve = curves ? await curves.of(field, points) : points;
    const { minor = cost !== undefined, ...effects } = explainer.effectsOf?.(field) ?? {};
    columns.push({
      name,
      gain,
      ...effects,
      ...cost?.shown,
      ...(minor && cost?.isCertain !== true && { minor: true }),
      curve: curve.map((point) =>
        point.x === undefined ? point : { ...point, x: point.x + getOffset(field.feature) },
      ),
      ...(rows && { rows: sharesAt(rows, field, curve) }),
    });
  }
  return columns;
}

async function explainColumns(explained: Explained, request: Request): Promise<Explanation> {
  const { session, trained } = explained;
  const { data, show = columnsShown, rows: file } = request;
  const { row, asked, sample, explainer } = await openColumns(explained, request);
  const { what, unit, intercept } = explainer;
  const curves = sample && (await openCurves(asked, sample, unit));
  const fields = explainer.fields.slice(0, Math.max(show, limits.explainedColumnsMax));
  const isKnown = data !== undefined && data.unlabelled !== true;
  const shuffled = sample && isKnown ? await shuffleFields(asked, sample, fields) : undefined;
  if (shuffled && shuffled.costs.length < fields.length) {
    session.warn(`there was time to shuffle ${shuffled.costs.length} of ${fields.length} columns`);
  }
  const rows =
    sample && Array.from({ length: sample.rows }, (_, i) => rowAt(session.host.arena, sample, i));
  const columns = await columnsOf(explainer, { shuffled, curves, rows }, show);
  const facts = trained.facts as ColumnFacts;
  const subject = subjectOf(facts, asked.one);
  const { labelOffset, labelScale = 1 } = trained.facts as LabelScaling;
  const offsetDigits = countOffsetDigits(facts);
  if (file !== undefined)
    await writeShares(session, explainer, { data: data!, file, offsetDigits });
  return {
    score: what === '' ? subject : `${what} "${facts.classes[asked.one]}"`,
    unit,
    subject,
    mean: curves?.mean ?? explainer.mean,
    ...(intercept !== undefined && { intercept }),
    ...(labelOffset !== undefined && { resolution: labelScale / 10 }),
    ...(shuffled && { metric: shuffled.metric, quality: shuffled.quality, tried: shuffled.rows }),
    columns,
    ...(row && { row: await explainRow(explainer, row) }),
    ...(file !== undefined && { rows: file }),
  };
}

/** Explains cluster models by their centres, factor models by their vectors, and all others by their columns. */
async function explanationOf(explained: Explained, request: Request): Promise<Explanation> {
  const { session, model, trained } = explained;
  const { data, show: most = limits.clustersShown } = request;
  if (model.clusters !== undefined) {
    const clusters = await model.clusters(session, trained, { data, most });
    return { score: 'clusters', columns: [], clusters };
  }
  if (model.factors === undefined) return explainColumns(explained, request);
  const { name = 'direction' } = model.codes?.of(trained.facts) ?? {};
  const factors = describeFactors(session, model, trained, most);
  return { score: name, columns: [], factors };
}

/** @throws ERR_CONFIG for models that predict neither classes nor numbers, and for models that need rows */
export async function explainModel(
  session: Session,
  { model, trained }: Omit<Explained, 'session'>,
  request: Request,
): Promise<Explanation> {
  const { page } = request;
  const found = await explanationOf({ session, model, trained }, request);
  if (page === undefined) return found;
  const { explanationPage } = await import('./page/html.ts');
  const { pictureOf } = await import('./page/pictures.ts');
  const { image } = trained.facts as ColumnFacts;
  const pictures = vectorsOf(session, model, trained).map((vector) => pictureOf(vector, image));
  await makeFolder(dirname(resolve(page.file)));
  await writeWhole(page.file, `--page ${page.file}`, [explanationPage(found, page, pictures)]);
  return { ...found, page: page.file };
}
