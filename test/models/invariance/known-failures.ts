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
    reason: 'copies of a row fall into different folds',
    cells: [
      'elastic-net regression mixed: weight 2 equals the row twice',
      'lasso regression mixed: weight 2 equals the row twice',
    ],
  },
];
