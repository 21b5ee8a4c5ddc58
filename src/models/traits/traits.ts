// Facts about a model that code without the catalogue needs, such as pages. The build copies them to by-model.ts.

export type Traits = {
  /** What one of its `--max-iter` is called. Default: iteration. */
  readonly stepUnit?: 'round' | 'tree' | 'epoch';
  /** `short`: it needs few passes over the rows. `long`: it may compute for minutes on a small file. */
  readonly duration?: 'short' | 'long';
  /** Its training consists of dense matrix products, which gain from wide tiles. */
  readonly isDense?: true;
  /** The saved model contains rows of its training data. */
  readonly containsRows?: true;
  /** It has no loss to report. Its objective is 0 in results, and is not shown to people. */
  readonly hasNoObjective?: true;
  /** A prediction uses each parameter many times, so their number understates its work. */
  readonly reusesParameters?: true;
  /** Only predictions for rows can show which features matter. */
  readonly isBlackBox?: true;
};
