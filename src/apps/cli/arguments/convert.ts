// perpetuum convert: exports saved models to the formats of other programs, and imports models from them.
import { defineCommand, createJobRequest } from './command.ts';
import { deadline, json } from './train-options.ts';
import { usageError } from './values.ts';

export const convert = defineCommand({
  name: 'convert',
  summary: 'exports and imports models (ONNX, XGBoost, LightGBM)',
  usage: ['convert MODELDIR FILE', 'convert FILE MODELDIR'],
  about: [
    'The file extension selects the format: .onnx for ONNX Runtime and most other tools, ' +
      '.json for XGBoost (tree models), .safetensors for PyTorch (neural networks).',
    'Imports XGBoost (JSON) and LightGBM (text or JSON) models, and scikit-learn linear ' +
      'models, trees and k-means exported to ONNX with skl2onnx.',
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
