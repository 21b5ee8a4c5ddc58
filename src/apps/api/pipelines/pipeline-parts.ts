// Fits and clones a pipeline of two parts, a transformer and an estimator. Longer pipelines nest these.
import { configError } from '../../../base/errors.ts';
import {
  estimatorInfos,
  snapshotEstimator,
  findNamedPositive,
} from '../estimators/estimator-info.ts';
import { addHiddenEntries, registerEstimator } from '../fitted/fitted-params.ts';
import { PipelineModel, readLabelColumn, applyStep } from './pipeline-model.ts';
import { withRowList, readInSlices } from '../inputs/row-list.ts';
import {
  type FitCallOptions,
  resolveFitOptions,
  findValidationRows,
} from '../estimators/validation-rows.ts';
import { isPosition, omitColumns, checkRowsKept } from '../inputs/selection.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import {
  captureData,
  captureInput,
  captureLabels,
  captureRowOptions,
  keepCaptured,
} from '../inputs/capture-input.ts';
import { checkSignal, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { runToCompletion, type Steps } from '../../../base/steps.ts';
import { requireOptionsObject } from '../options/resolve-options.ts';
import {
  callWithMetadata,
  isOffset,
  listMetadataColumns,
  pickColumns,
  pickMetadata,
  readMetadata,
  routeMetadata,
} from '../inputs/row-metadata.ts';
import { runMethod } from '../calls/life-cycle.ts';

/** A part of a pipeline. A user's own part may lack `params` and `clone`. */
export type Part = { readonly params?: object; clone?(changes: never): Part; fit?: unknown };
type Parts = Readonly<Record<'step' | 'model', Part>>;

export type Chain = {
  readonly params: object;
  clone(changes?: object): Chain;
  fit(X: unknown, y: unknown, options?: FitCallOptions): Promise<PipelineModel>;
};

type PipelineData = {
  readonly X: unknown;
  readonly y: unknown;
  readonly target: string | undefined;
};
type FittedStep = PipelineModel['step'];
type FinalModel = PipelineModel['model'];

const partNames = ['step', 'model'] as const;

/** Splits `step.nComponents` into the part and its option. @throws ERR_CONFIG for another prefix */
function splitName(name: string): readonly [keyof Parts, string] {
  const part = partNames.find((prefix) => name.startsWith(`${prefix}.`));
  if (part !== undefined) return [part, name.slice(part.length + 1)];
  throw configError('an option of a pipeline must begin with "step." or "model."', name);
}

/** @throws ERR_CONFIG if there are changes, and the part has no `clone` */
export function clonePart(
  name: string,
  part: Part,
  changes: readonly (readonly [string, unknown])[],
): Part {
  if (changes.length === 0) return snapshotEstimator(part);
  const cloned = part.clone?.(Object.fromEntries(changes) as never);
  if (cloned !== undefined) return cloned;
  throw configError(`the ${name} of the pipeline needs a clone method to change`, changes[0]![0]);
}

function cloneParts(parts: Parts, changes: object): Parts {
  requireOptionsObject('clone', changes, { 'step.…': true, 'model.…': true });
  const named = Object.entries(changes).map(
    ([name, value]) => [...splitName(name), value] as const,
  );
  const clone = (name: keyof Parts) => {
    const own = named.filter(([part]) => part === name).map(([, ...entry]) => entry);
    return clonePart(name, parts[name], own);
  };
  return { step: clone('step'), model: clone('model') };
}

/** The transformer reads the rows twice. A transformer of the user's may take any input, which is passed on as it is. */
const withRows = <T>(
  parts: Parts,
  { X, signal }: { X: unknown } & AbortOptions,
  use: (rows: unknown) => Promise<T>,
) => (estimatorInfos.has(parts.step) ? withRowList(X, signal, use) : use(X));

/** The metadata that the options of a part give the rows. A position refers to the part's own input, so it is left out. */
const findOwnMetadata = (part: Part): MetadataOptions =>
  pickMetadata(estimatorInfos.get(part)?.metadata, (_, names) => !isPosition(names));

/** Fits the transformer. A user's own gets the columns that the final model names, since it may pass them on. */
function* fitStep(parts: Parts, { X, y, target }: PipelineData, options: FitCallOptions) {
  const { step } = parts;
  const labels = target === undefined ? y : yield* readLabelColumn(X, target);
  const own = findOwnMetadata(parts.model);
  const { given, columns, ...routed } = yield* routeMetadata(X, own, { sources: [options] });
  const offsets = pickMetadata(given, (role, names) => isOffset(role) && names === undefined);
  const both = Object.keys(pickColumns(X, own)).find((role) => role in offsets);
  if (both) throw configError(`${both} must be a column or a list`, 'both');
  const needed = listMetadataColumns(X, findOwnMetadata(step));
  const hidden = [...columns.filter((name) => !needed.includes(name)), target];
  const isOwn = estimatorInfos.has(step);
  const features = keepCaptured(X, isOwn ? yield* omitColumns(X, hidden) : routed.features);
  // Offsets are for the final model only, and a list in its options is not the transformer's.
  const shared = pickMetadata(given, (role) => !isOffset(role) && role in pickMetadata(options));
  const { fit } = step as { readonly fit: (...data: unknown[]) => Promise<FittedStep> };
  // The second parameter of a user's transformer may be a setting with a default value, which labels must not replace.
  const data = fit.length < 2 ? [] : [labels, ...(Object.keys(shared).length > 0 ? [shared] : [])];
  const call = { ...shared, signal: options.signal };
  const fitting = isOwn
    ? callWithMetadata<FittedStep>([step, 'fit'], [features, labels], call)
    : fit.call(step, features, ...data);
  return Promise.resolve(fitting).then((fitted) => ({ step: fitted, labels, features, given }));
}

async function fitParts(parts: Parts, X: unknown, y: unknown, options: FitCallOptions) {
  const { signal } = options;
  const run = <T>(steps: Steps<T>) => runCooperatively(steps, signal);
  // The library's transformers would learn from the label column, and their output has no columns by name.
  const target = typeof y === 'string' && estimatorInfos.has(parts.step) ? y : undefined;
  const fitting = fitStep(parts, { X, y, target }, options);
  // A user's transformer gets rows that are not captured, so it must get them at once.
  const { step, labels, features, given } = await (estimatorInfos.has(parts.step)
    ? readInSlices(X, fitting, signal)
    : runToCompletion(fitting));
  const own = findOwnMetadata(parts.model);
  /** Transforms `input`. Those of `columns` that the transformer loses become lists. */
  async function transform(rows: unknown, input: unknown, columns: MetadataOptions) {
    const output = await applyStep(step, input, { signal, next: parts.model });
    const lost = pickColumns(rows, columns, output);
    return { output, lost, lists: await run(readMetadata(rows, lost)) };
  }
  const held = findValidationRows(options, y);
  const validation =
    held &&
    (await withRows(parts, { X: held.X, signal }, async (rows) => {
      const named = { ...own, ...pickMetadata(options), ...pickMetadata(held), time: undefined };
      const { output, lists } = await transform(rows, rows, named);
      const isNamed = target !== undefined && typeof held.y === 'string';
      const cells = isNamed ? await run(readLabelColumn(rows, held.y as string)) : held.y;
      checkRowsKept(output, { ...pickMetadata(held), ...lists });
      return { ...held, ...lists, X: output, y: cells };
    }));
  const { output, lost, lists } = await transform(X, features, { ...own, ...given });
  checkRowsKept(output, { ...given, ...lists });
  const call = { ...given, ...lists, validation, signal };
  const model = await callWithMetadata<FinalModel>([parts.model, 'fit'], [output, labels], call);
  const columns = { target, ...pickMetadata(lost, isOffset) };
  return new PipelineModel(step, model, columns as PipelineModel['columns']);
}

async function fitPipeline(
  parts: Parts,
  X: unknown,
  y: unknown,
  options?: FitCallOptions,
): Promise<PipelineModel> {
  // A user's own transformer gets its input as it is.
  const copying = estimatorInfos.has(parts.step) ? parts.step.params : { copy: false };
  const call = captureRowOptions(resolveFitOptions(options));
  checkSignal(call.signal, X);
  const [labels, held] = [captureLabels(y), findValidationRows(call, y)];
  const validation = held && captureInput(captureRowOptions(held), copying);
  const current = cloneParts(parts, {});
  const fit = (rows: unknown) => fitParts(current, rows, labels, { ...call, validation });
  return registerEstimator(
    await withRows(parts, { X: captureData(X, copying), signal: call.signal }, fit),
    createPipeline(current),
  );
}

/** The pipeline of two estimators. */
export function createPipeline(parts: Parts): Chain {
  const listParams = () =>
    partNames.flatMap((part) =>
      Object.entries(parts[part].params ?? {}).map(([name, value]: [string, unknown]) => [
        `${part}.${name}`,
        value,
      ]),
    );
  const created: Chain = {
    get params() {
      const params = Object.fromEntries(listParams()) as object;
      for (const part of partNames) addHiddenEntries(params, parts[part].params ?? {}, `${part}.`);
      return params;
    },
    clone: (changes = {}) => createPipeline(cloneParts(parts, changes)),
    fit: (...args) => runMethod(args, (captured) => fitPipeline(parts, ...captured)),
  };
  const infos = { step: estimatorInfos.get(parts.step), model: estimatorInfos.get(parts.model) };
  estimatorInfos.set(created, {
    // A user's own part may not be safe to fit several times at once.
    prefixes: partNames.some((part) => !infos[part]?.prefixes.length)
      ? []
      : partNames.flatMap((part) => infos[part]!.prefixes.map((prefix) => `${part}.${prefix}`)),
    metadata: findOwnMetadata(parts.model),
    positiveOption: infos.model?.positiveOption && `model.${infos.model.positiveOption}`,
    positive: findNamedPositive(parts.model),
    snapshot: () => created.clone(),
    findOption(name) {
      const [part, option] = splitName(name);
      return infos[part]?.findOption(option);
    },
  });
  return created;
}
