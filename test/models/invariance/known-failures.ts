// Cells of the table that should hold, and do not yet. They run, and must fail: a fix removes its cells from here.
export const knownFailures: readonly {
  readonly reason: string;
  readonly cells: readonly string[];
}[] = [
  {
    reason: 'copies of a row fall into different folds',
    cells: [
      'elastic-net regression mixed: weight 2 equals the row twice',
      'lasso regression mixed: weight 2 equals the row twice',
    ],
  },
];
