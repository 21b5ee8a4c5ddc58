// perpetuum convert: exports saved models to the formats of other programs, and imports models from them.
import { command, jobRequest } from './command.ts';
import { deadline, json } from './train-options.ts';
import { usage } from './values.ts';

export const convert = command({
  name: 'convert',
  summary: 'writes models for other programs, or takes theirs over',
  usage: ['convert MODELDIR FILE', 'convert FILE MODELDIR'],
  about: [
    'The end of the name says what is written: .onnx for ONNX Runtime and most other programs; .json has ' +
      'trees, for XGBoost; .safetensors a neural network, for PyTorch.',
    'Trees of XGBoost (JSON) and LightGBM (text or JSON) are taken over, and ONNX of linear models, trees ' +
      'and k-means, as skl2onnx writes them for scikit-learn.',
  ],
  examples: ['convert model model.onnx', 'convert churn.onnx model'],
  options: { deadline, json },
  read({ words: [from, to, extra], given, context }) {
    const example = `${context} MODELDIR FILE.json, or ${context} FILE.json MODELDIR`;
    if (from === undefined || to === undefined)
      throw usage(`${context} needs FROM and TO`, example);
    if (extra !== undefined) throw usage(`${context} takes FROM and TO, got "${extra}"`, example);
    return jobRequest(given, { command: 'convert', from, to });
  },
});
