// perpetuum convert: exports saved models to the formats of other programs, and imports models from them.
import { defineCommand, createJobRequest } from './command.ts';
import { deadline, json } from './train-options.ts';
import { usageError } from './values.ts';

export const convert = defineCommand({
  name: 'convert',
  summary: 'exports models to other programs, or imports theirs',
  usage: ['convert MODELDIR FILE', 'convert FILE MODELDIR'],
  about: [
    'The extension selects the format: .onnx for ONNX Runtime and most other programs, .json for ' +
      'XGBoost (trees), .safetensors for PyTorch (neural networks).',
    'Trees of XGBoost (JSON) and LightGBM (text or JSON) can be imported, and ONNX of linear models, trees ' +
      'and k-means, as skl2onnx writes them for scikit-learn.',
  ],
  examples: ['convert model model.onnx', 'convert churn.onnx model'],
  options: { deadline, json },
  read({ words: [from, to, extra], given, context }) {
    const example = `${context} MODELDIR FILE.json, or ${context} FILE.json MODELDIR`;
    if (from === undefined || to === undefined)
      throw usageError(`${context} needs FROM and TO`, example);
    if (extra !== undefined)
      throw usageError(`${context} takes FROM and TO, got "${extra}"`, example);
    return createJobRequest(given, { command: 'convert', from, to });
  },
});
