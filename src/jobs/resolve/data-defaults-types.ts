// What the steps that choose defaults from the data (resolve.ts) are given, and what they return.
import type { TableOptions } from '../../data/load/sample-options.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { LooseModel, Session, PenaltyScaler, TrainRequest } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import type { Message } from '../../base/message.ts';
import type { SettingMap } from '../../models/core/settings/settings.ts';
import type { OptionSources } from '../../models/core/settings/sources.ts';

/** The settings that the defaults may change, and the data that was read with them. */
export type TrainingSetup<Read> = {
  readonly options: ModelOptions;
  readonly table: TableOptions | undefined;
  readonly read: Read;
  /** The options and table options that rules and trials have chosen, by their names in programs. */
  readonly settings?: SettingMap;
  /** Tell the user what was chosen, and why. */
  readonly notes?: readonly Message[];
};

/** Where an estimator class differs from its model. */
export type ClassRules = {
  /** Options of the model that depend on the rows, by their names on the command line. */
  readonly deriveOptions?: (data: Samples, options: ModelOptions) => ModelOptions;
  readonly scalePenalty?: PenaltyScaler;
  /** The options stand for no penalty, so they do not depend on the unit of the columns. */
  readonly isUnregularized?: boolean;
};

export type DefaultsContext<Read> = {
  readonly session: Session;
  readonly model: LooseModel;
  readonly sources: OptionSources;
  /** The request of a trial, apart from its data and options. `from` is the model of a warm start. */
  readonly request: Omit<TrainRequest<never>, 'data' | 'options'>;
  readonly classRules?: ClassRules;
  /** A resumed training has the results of its trials among its options. */
  readonly isResumed?: boolean;
  /** A resumed training keeps its original scaling. */
  readonly keepsScaling?: boolean;
  /** On several hosts: this host alone, with all rows. */
  readonly readAlone?: () => Promise<{
    readonly context: DefaultsContext<Read>;
    readonly read: Read;
  }>;
  /** Reads the training data again, with other settings. @throws ERR_LIMIT unless it fits into memory twice */
  reload(settings: Omit<TrainingSetup<Read>, 'read'>): Promise<Read>;
};
