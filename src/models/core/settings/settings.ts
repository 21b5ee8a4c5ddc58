// Settings: the plain values that a model is trained with, each with its source. A saved model stores them, and a later
// training can replay them. docs/reference/rules.md lists the rules and trials by name.
import type { ModelOptions } from '../options/options.ts';

/** A value of a training, and where it came from. */
export type Setting = {
  readonly value: ModelOptions[string] | readonly number[] | readonly string[];
  /** `default`: a constant. `replay`: the settings of another model. */
  readonly source: 'user' | 'default' | 'rule' | 'trial' | 'replay';
  /** The name of the rule or trial. */
  readonly by?: string;
};

/** Settings by name. Options have their names in programs, such as `learningRate`. */
export type SettingMap = Readonly<Record<string, Setting>>;

/** What a model was trained with. */
export type Settings = {
  /** The task and the hyperparameters, and values such as the number of rounds that early stopping has chosen. */
  readonly options: SettingMap;
  /** If each target has a model of its own: what was chosen for each. */
  readonly targets?: Readonly<Record<string, SettingMap>>;
};
