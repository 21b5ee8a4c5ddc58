// Recognizes the files of models, of this library or of others, so that no output replaces one.
import { attempt } from '../../base/attempt.ts';
import { withBytes } from '../../base/files/bytes.ts';

/** Bytes that are read at each end of a file. */
const END_BYTES = 1024;

export const hasModelName = (path: string): boolean =>
  /(^|[/\\])(model|pipeline)\.json$|\.(safetensors|onnx|pth?|ckpt|joblib|keras|gguf|tflite|ubj|cbm)$/i.test(
    path,
  );

/** XGBoost's JSON, and LightGBM's text and JSON. */
const MODEL_HEAD =
  /^(\s*\{\s*("learner"\s*:\s*\{|"name"\s*:\s*"tree",\s*"version")|tree\r?\nversion=)/;
/** Our ONNX files name their producer, and our PyTorch files list the offsets of a tensor first. */
const EXPORT_HEAD = /^([^]{4}perpetuum|[^]{8}\{"\d+\.weight":\{"data_offsets")/;
/** XGBoost itself sorts these keys. */
const EXPORT_TAIL = /"num_feature":"\d+","num_class"/;

/** `export`: an earlier result of `convert`. Undefined for a local file that is no model. */
export function identifyModelFile(path: string): 'export' | 'model' | undefined {
  const [head = '', tail = ''] =
    attempt(() =>
      withBytes(path, ({ read, size }) =>
        [0, Math.max(0, size - END_BYTES)].map((at) => read(at, END_BYTES).toString('latin1')),
      ),
    ) ?? [];
  if (!hasModelName(path) && !MODEL_HEAD.test(head)) return undefined;
  return EXPORT_HEAD.test(head) || EXPORT_TAIL.test(tail) ? 'export' : 'model';
}
