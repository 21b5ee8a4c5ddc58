// Settings: the plain values that a model is trained with, each with its source. A saved model stores them, and a later
// training can replay them. docs/reference/rules.md lists the rules and trials by name.

/** A value of a training, and where it came from. */
export type Setting = {
  readonly value: number | string | boolean | readonly (number | string)[];
  /** `default`: a constant. `replay`: the settings of another model. */
  readonly source: 'user' | 'default' | 'rule' | 'trial' | 'replay';
  /** The name of the rule or trial. A replay keeps it, has `default` for a constant, and none for a value of the user. */
  readonly by?: string;
  /** For a value whose effect depends on the scale of the weights, the target or the features: that scale. A replay keeps value / unit, unless the value is the user's. */
  readonly unit?: number;
};

/** Settings by name. Options have their names in programs, such as `learningRate`. */
export type SettingMap = Readonly<Record<string, Setting>>;

/** What a model was trained with. */
export type Settings = {
  /** The task and the hyperparameters, and values such as the number of rounds that early stopping has chosen. */
  readonly options: SettingMap;
  /** The label, the positive class, and the options for reading the data. */
  readonly input?: SettingMap;
  /** The columns of a table, grouped by their type and its source. */
  readonly columns?: readonly (Setting & { readonly columnNames: readonly string[] })[];
  /** If each target or quantile has a model of its own: what was chosen for each. */
  readonly targets?: Readonly<Record<string, SettingMap>>;
  /** After a warm start: the settings of the last full training, which a replay repeats. */
  readonly full?: Settings;
};

/** Settings that describe the input, and the winners of searches that the user has asked for. */
const lastingChoices =
  /^(task|standardize|tf-idf|warm-start|search|auto|(cluster|topic)-count|boosting-early-stopping)$/;

/** The names of a linear model's penalty, whose effect depends on the unit of the weights. */
export const penaltyNames: readonly string[] = ['C', 'lambda', 'alpha', 'ridgeAlpha'];

/** True for a hyperparameter that was chosen for one problem, and is chosen again for another. A default penalty is one. */
export const isChoice = (name: string, { by }: Setting): boolean =>
  by === 'default' ? penaltyNames.includes(name) : by !== undefined && !lastingChoices.test(by);

/** True if a replay converts the value to the unit of its data. */
export const isConverted = ({ source, by, unit }: Setting): boolean =>
  unit !== undefined && (by !== undefined || source === 'default');

/** The settings as a replay has them. */
export const toReplayed = (settings: SettingMap): SettingMap =>
  Object.fromEntries(
    Object.entries(settings).map(([name, setting]) => [
      name,
      { ...setting, source: 'replay', ...(setting.source === 'default' && { by: 'default' }) },
    ]),
  );

/** A replayed setting that is no option, for the stages that all models share. */
export const getReplayed = (request: { readonly replayed?: Settings | undefined }, name: string) =>
  request.replayed?.options[name]?.value;

/** This setting is no option, but a rule adds it to the options, so that saved models and checkpoints have it. */
export const isScalingNonzeros = (request: {
  readonly options: Readonly<Record<string, unknown>>;
  readonly replayed?: Settings | undefined;
}) => (request.options['scales-nonzeros'] ?? getReplayed(request, 'scalesNonzeros')) === true;

/** The replayed settings of one of `targets`. */
export const selectTargetSettings = (replayed: Settings | undefined, name: string) =>
  replayed && { options: { ...replayed.options, ...replayed.targets?.[name] } };
