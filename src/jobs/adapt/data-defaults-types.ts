// What the steps of data-defaults.ts are given, and what they return.
import type { TableOptions } from '../../data/load/sample-options.ts';
import type { LooseModel, Session, TrainRequest } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import type { Message } from '../../base/message.ts';

/** The settings that the defaults may change, and the data that was read with them. */
export type TrainingSetup<Read> = {
  readonly options: ModelOptions;
  readonly table: TableOptions | undefined;
  readonly read: Read;
  /** Tells the user what was chosen, and why. */
  readonly note?: Message;
};

export type DefaultsContext<Read> = {
  readonly session: Session;
  readonly model: LooseModel;
  /** The result of `shouldStandardize`. If false, the user has chosen the scaling or the penalty. */
  readonly alike: boolean;
  /** Names of the options that the user set. */
  readonly typed: readonly string[];
  /** The request of a trial, apart from its data and options. `from` is the model of a warm start. */
  readonly request: Omit<TrainRequest<never>, 'data' | 'options'>;
  /** A training with checkpoints must read its data the same way when it resumes. */
  readonly hasCheckpoint?: boolean;
  /** A resumed training keeps its original scaling. */
  readonly keepsScaling?: boolean;
  /** Reads the training data again, with other settings. */
  reload(settings: Omit<TrainingSetup<Read>, 'read'>): Promise<Read>;
};
