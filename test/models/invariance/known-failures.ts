// Cells of the table that should hold, and do not yet. They run, and must fail: a fix removes its cells from here.
export const knownFailures: readonly {
  readonly reason: string;
  readonly cells: readonly string[];
}[] = [
  {
    reason: 'ratings are read as 32-bit floats without an offset; the training warns of it',
    cells: [
      'mf regression ratings --no-implicit: labels + 1e9',
      'mf regression ratings --solver als --no-continuation: labels + 1e9',
      'mf regression ratings --solver als --non-negative: labels + 1e9',
      'mf regression ratings --solver als: labels + 1e9',
      'mf regression ratings --solver ccd --schedule dynamic: labels + 1e9',
      'mf regression ratings --solver ccd --schedule random: labels + 1e9',
      'mf regression ratings --solver ccd --schedule static: labels + 1e9',
      'mf regression ratings --solver ccd: labels + 1e9',
      'mf regression ratings --solver sgd: labels + 1e9',
      'mf regression ratings: labels + 1e9',
    ],
  },
  {
    reason:
      'an absent class gets its saved weights back, but the hidden layers have moved, so it wins rows that are not its own; the training warns of it',
    cells: [
      'cnn multiclass images --activation gelu: warm start with fewer classes',
      'cnn multiclass images --class-weight balanced: warm start with fewer classes',
      'cnn multiclass images --dropout 0.2: warm start with fewer classes',
      'cnn multiclass images --flip: warm start with fewer classes',
      'cnn multiclass images --loss softmax: warm start with fewer classes',
      'cnn multiclass images --no-batch-norm: warm start with fewer classes',
      'cnn multiclass images --no-standardize: warm start with fewer classes',
      'cnn multiclass images --optimizer momentum: warm start with fewer classes',
      'cnn multiclass images --schedule constant: warm start with fewer classes',
      'cnn multiclass images --schedule linear: warm start with fewer classes',
      'cnn multiclass images: warm start with fewer classes',
      'dnn multiclass mixed: warm start with fewer classes',
      'dnn multiclass sparse: warm start with fewer classes',
      'dnn multiclass table --batch-norm: warm start with fewer classes',
    ],
  },
  {
    reason: 'added trees and hidden layers also move the predictions for an absent category',
    cells: [
      'boosting multiclass table --balanced: warm start keeps what the batch lacks',
      'boosting multiclass table --class-weight balanced: warm start keeps what the batch lacks',
      'dnn multiclass table --no-standardize: warm start keeps what the batch lacks',
      'dnn multiclass table --optimizer adarevision: warm start keeps what the batch lacks',
    ],
  },
  {
    reason: 'the divergence of the updated parts is twice that of a new model',
    cells: ['nmf unsupervised table --loss kullback-leibler: warm start with fewer categories'],
  },
  {
    reason: 'with dates and texts, the library and the command line agree to fewer than six digits',
    cells: [
      'dml binary mixed: the prediction paths agree',
      'dml multiclass mixed: the prediction paths agree',
      'sparse-coding unsupervised mixed: the prediction paths agree',
    ],
  },
  {
    reason:
      'weighted rows and repeated rows give slightly different models; for nmf of dates and texts, quite different ones',
    cells: [
      'dnn multiclass table --activation sigmoid: weight 2 equals the row twice',
      'elastic-net regression mixed: weight 2 equals the row twice',
      'lasso regression mixed: weight 2 equals the row twice',
      'nmf unsupervised mixed: weight 2 equals the row twice',
      'nmf unsupervised mixed: weights × 0.001 give a model as good',
      'nmf unsupervised mixed: weights × 1000 give a model as good',
      'nmf unsupervised sparse: weight 2 equals the row twice',
    ],
  },
  {
    reason: 'on sorted rows the network ends with a larger loss than the plain run',
    cells: ['dnn multiclass table --held-out 0.2 --stop-by accuracy: hosts 1, threads 1, sorted'],
  },
];
