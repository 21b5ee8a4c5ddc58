// Exports a saved model to ONNX, trees to XGBoost's JSON, or a network to PyTorch.
import { dirname, resolve } from 'node:path';
import { editMessage, throwConfigError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { makeFolder, openAtomicFile, writeFileAtomic } from '../../base/files/atomic-file.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import { sourceColumnName } from '../../engine/dataset/schema.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import type { TrainedModel, ColumnFacts } from '../core/model.ts';
import { requireSingleTarget } from '../core/save/targets.ts';
import { toStreamedTensor, writeSafetensors } from '../store/safetensors.ts';
import { readTreeValues } from '../trees/one-row.ts';
import { treeEnsembles, type TreesMetadata } from '../trees/stored.ts';
import { writeXgboost } from './xgboost/write.ts';

declare const PERPETUUM_VERSION: string;

/** The paths of the source and of the result. */
export type Conversion = { readonly from: string; readonly to: string; warn(text: string): void };

/** Looks up a model's tensors by name, as f32 or i32. A missing tensor is empty. */
function createTensorLookup(arena: Arena, { tensors }: TrainedModel) {
  const find = (name: string) => {
    const { shape = [0], at = 0 } = tensors.find((tensor) => tensor.name === name) ?? {};
    return { shape, from: at / 4, to: at / 4 + shape.reduce((all, size) => all * size, 1) };
  };
  const floats = (name: string) => {
    const { shape, from, to } = find(name);
    return { shape, values: arena.f32.subarray(from, to) };
  };
  const integers = (name: string) => {
    const { from, to } = find(name);
    return arena.i32.subarray(from, to);
  };
  return { floats, integers };
}

/** Writes the file of an export that cannot be refused any more. */
type FileWriter = (path: string) => Promise<void>;

const createFileWriter =
  (content: Uint8Array | string): FileWriter =>
  async (path) =>
    void (await writeFileAtomic(path, path, [content]));

type Format = {
  readonly name: string;
  /** The models whose own score the format can give. All others are refused. */
  readonly models: readonly string[];
  /** @throws ERR_CONFIG for a part of the model that the format cannot express */
  encode(
    trained: TrainedModel,
    tensors: ReturnType<typeof createTensorLookup>,
  ): Promise<FileWriter>;
};

const linearModels = ['logistic', 'mlr', 'svm', 'lasso', 'elastic-net', 'svr'];
const networks = ['dnn', 'cnn'];

const onnx: Format = {
  name: 'ONNX',
  models: [...linearModels, ...treeEnsembles, 'kmeans', ...networks],
  async encode(trained, { floats, integers }) {
    if (networks.includes(trained.model)) {
      const { writeOnnx } = await import('./onnx/nets.ts');
      const network = trained.facts as Parameters<typeof writeOnnx>[0];
      return createFileWriter(writeOnnx(network, floats, PERPETUUM_VERSION));
    }
    const { writeTableModel } = await import('./onnx/table-models.ts');
    const find = { floats: (name: string) => floats(name).values, integers };
    return createFileWriter(writeTableModel(trained, find, PERPETUUM_VERSION));
  },
};

const xgboost: Format = {
  name: 'XGBoost',
  models: treeEnsembles,
  encode(trained, { floats, integers }) {
    const facts = trained.facts as TreesMetadata & ColumnFacts;
    const values = { ...readTreeValues(facts, { integers }), notes: floats('notes').values };
    return Promise.resolve(createFileWriter(writeXgboost(facts, values)));
  },
};

const pytorch: Format = {
  name: 'PyTorch',
  models: networks,
  async encode({ facts }, { floats }) {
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
async function encodeModel(format: Format, arena: Arena, trained: TrainedModel) {
  const { model, facts } = trained;
  const found =
    ('program' in facts && 'a custom algorithm') ||
    (facts['kernels'] !== undefined && 'a network with custom layers') ||
    (!format.models.includes(model) && model);
  if (found)
    throwConfigError(`${format.name} export supports ${format.models.join(', ')}, got ${found}`);
  return format.encode(trained, createTensorLookup(arena, trained));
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
  const markers = schema?.missingValues?.filter((text) => !Number.isNaN(Number(text))).join(', ');
  return [
    exposure !== undefined && "predicts a rate: multiply it by each row's exposure",
    hasOnlyScores &&
      point &&
      `has no threshold: predict ${point.label} from a probability of ${point.threshold}`,
    hasOnlyScores && markers && `does not take ${markers} for a missing value: replace it by NaN`,
    hasOnlyScores &&
      derived &&
      `takes encoded features: compute those of the column ${sourceColumnName(derived)} yourself`,
  ].flatMap((text) => (text ? `${path} ${text}` : []));
}

/** Writes a saved model in the format that the name of the result asks for. @throws ERR_CONFIG, as `encodeModel` does */
export async function exportModel(
  arena: Arena,
  trained: TrainedModel,
  { to, warn }: Conversion,
): Promise<string> {
  const { model, facts } = trained;
  requireSingleTarget(facts, 'convert');
  const format = to.endsWith('.onnx') ? onnx : to.endsWith('.safetensors') ? pytorch : xgboost;
  const write = await encodeModel(format, arena, trained).catch(async (thrown: unknown) => {
    const fitsOnnx =
      format !== onnx && (await encodeModel(onnx, arena, trained).then(Boolean, () => false));
    throw fitsOnnx ? editMessage(thrown, (text) => msg`${text}\nexport it to FILE.onnx`) : thrown;
  });
  if (format !== onnx) {
    const offset = getLabelOffset(facts);
    if (offset !== 0) warn(describeRounding(to, offset));
    for (const text of describeRoundedColumns(facts)) warn(text);
  }
  for (const text of listOmittedSteps(format, trained, to)) warn(text);
  await makeFolder(dirname(resolve(to)));
  await write(to);
  return model;
}
