// Exports a saved model to ONNX, trees to XGBoost's JSON, or a network to PyTorch.
import { dirname, resolve } from 'node:path';
import { editMessage, throwConfigError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { makeFolder, openAtomicFile, writeFileAtomic } from '../../base/files/atomic-file.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import { sourceColumnName } from '../../engine/dataset/schema.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import type { TrainedModel } from '../core/model.ts';
import { requireSingleTarget } from '../core/save/targets.ts';
import { toStreamedTensor, writeSafetensors } from '../store/safetensors.ts';
import { treeEnsembles } from '../trees/stored.ts';
import { viewTensors, type ConversionTask } from './tasks.ts';
import { throwIfAborted } from '../../base/abort.ts';

export type Conversion = {
  /** The paths of the source and of the result. */
  readonly from: string;
  readonly to: string;
  readonly signal: AbortSignal;
  readonly warn: (text: string) => void;
  readonly runTask: (task: ConversionTask) => Promise<unknown>;
};

/** Writes the file of an export that cannot be refused any more. */
type FileWriter = (path: string) => Promise<void>;

const createFileWriter =
  (content: unknown): FileWriter =>
  async (path) =>
    void (await writeFileAtomic(path, path, [content as Uint8Array]));

type Encoding = Pick<Conversion, 'runTask'> & { readonly arena: Arena };

type Format = {
  readonly name: string;
  /** The models whose own score the format can give. All others are refused. */
  readonly models: readonly string[];
  /** @throws ERR_CONFIG for a part of the model that the format cannot express */
  encode(trained: TrainedModel, context: Encoding): Promise<FileWriter>;
};

const linearModels = ['logistic', 'mlr', 'svm', 'lasso', 'elastic-net', 'svr'];
const networks = ['dnn', 'cnn'];

const onnx: Format = {
  name: 'ONNX',
  models: [...linearModels, ...treeEnsembles, 'kmeans', ...networks],
  async encode(trained, { runTask }) {
    return createFileWriter(
      await runTask({
        format: networks.includes(trained.model) ? 'ONNX network' : 'ONNX',
        trained,
      }),
    );
  },
};

const xgboost: Format = {
  name: 'XGBoost',
  models: treeEnsembles,
  encode: async (trained, { runTask }) =>
    createFileWriter(await runTask({ format: 'XGBoost', trained })),
};

const pytorch: Format = {
  name: 'PyTorch',
  models: networks,
  async encode(trained, { arena }) {
    const [{ facts }, { floats }] = [trained, viewTensors(arena, trained)];
    const { sequentialTensors } = await import('./pytorch.ts');
    const tensors = sequentialTensors(facts as Parameters<typeof sequentialTensors>[0], floats);
    return async (path) => {
      const file = await openAtomicFile(path, path);
      try {
        await writeSafetensors(file, tensors.map(toStreamedTensor));
        await file.finish();
      } finally {
        await file.discard();
      }
    };
  },
};

/** @throws ERR_CONFIG unless the format gives the model's own score */
async function encodeModel(format: Format, context: Encoding, trained: TrainedModel) {
  const { model, facts } = trained;
  const found =
    ('program' in facts && 'a custom algorithm') ||
    (facts['kernels'] !== undefined && 'a network with custom layers') ||
    (!format.models.includes(model) && model);
  if (found)
    throwConfigError(`${format.name} export supports ${format.models.join(', ')}, got ${found}`);
  if (facts.baseMargin !== undefined) {
    const rule = `${format.name} export would predict without the base margin of this model`;
    throwConfigError(`${rule}: use perpetuum/anywhere, or train it without one`);
  }
  if ('quantiles' in facts)
    throwConfigError(`${format.name} export supports one quantile: train a model for each level`);
  return format.encode(trained, context);
}

/** The distance between neighbouring 32-bit floats near a number. */
const measureSpacing = (near: number) =>
  Number((2 ** (Math.floor(Math.log2(Math.abs(near))) - 23)).toPrecision(3));

/** The warning for a format whose predictions are f32, which cannot hold all digits of labels near `offset`. */
function describeRounding(path: string, offset: number): string {
  const rule = `${path} predicts 32-bit floats, which are ${measureSpacing(offset)} apart near ${offset}`;
  return `${rule}; FILE.onnx keeps full precision`;
}

/** Warnings for XGBoost and PyTorch, which subtract no offsets: they round a column as it is given. */
const describeRoundedColumns = (facts: TrainedModel['facts']): string[] =>
  listOffsets(facts).map(({ column, offset }) => {
    const name = facts.columnNames?.[column] ?? `column ${column}`;
    const rule = `${name} is near ${offset}, where 32-bit floats are ${measureSpacing(offset)} apart`;
    return `${rule}: this format rounds it, so predictions may differ; FILE.onnx keeps full precision`;
  });

/** Warnings about the steps before and after the score that the file leaves to its user. */
function listOmittedSteps(format: Format, { model, facts }: TrainedModel, path: string): string[] {
  const { exposure, operatingPoint: point, schema } = facts;
  const hasOnlyScores = format !== onnx || networks.includes(model);
  const derived = schema?.features.find(({ kind, part }) => kind === 'words' || part !== undefined);
  const coded = schema?.features.find(({ kind }) => kind === 'code');
  const markers = schema?.missingValues?.filter((text) => !Number.isNaN(Number(text))).join(', ');
  return [
    exposure !== undefined && "predicts a rate: multiply it by each row's exposure",
    hasOnlyScores &&
      point &&
      `has no threshold: predict ${point.label} from a probability of ${point.threshold}`,
    hasOnlyScores && markers && `does not take ${markers} for a missing value: replace it by NaN`,
    hasOnlyScores &&
      coded &&
      `has no category names: pass each value of a column such as ${sourceColumnName(coded)} as its index in the categories of model.json`,
    hasOnlyScores &&
      derived &&
      `takes encoded features: compute those of the column ${sourceColumnName(derived)} yourself`,
  ].flatMap((text) => (text ? `${path} ${text}` : []));
}

/** Writes a saved model in the format that the name of the result asks for. @throws ERR_CONFIG, as `encodeModel` does */
export async function exportModel(
  arena: Arena,
  trained: TrainedModel,
  { to, warn, runTask, signal }: Conversion,
): Promise<string> {
  const { model, facts } = trained;
  requireSingleTarget(facts, 'convert');
  const format = to.endsWith('.onnx') ? onnx : to.endsWith('.safetensors') ? pytorch : xgboost;
  const write = await encodeModel(format, { arena, runTask }, trained).catch(
    async (thrown: unknown) => {
      throwIfAborted(signal);
      const fitsOnnx =
        format !== onnx &&
        (await encodeModel(onnx, { arena, runTask }, trained).then(Boolean, () => false));
      throw fitsOnnx ? editMessage(thrown, (text) => msg`${text}\nexport it to FILE.onnx`) : thrown;
    },
  );
  if (format !== onnx) {
    const offset = getLabelOffset(facts);
    if (offset !== 0) warn(describeRounding(to, offset));
    for (const text of describeRoundedColumns(facts)) warn(text);
  }
  for (const text of listOmittedSteps(format, trained, to)) warn(text);
  throwIfAborted(signal);
  await makeFolder(dirname(resolve(to)));
  await write(to);
  return model;
}
