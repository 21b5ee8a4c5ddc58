// Ensembles need members. Each class is drawn with two sets of them, and with options of its own.
import type { Library } from '../../../../bench/quality/library.ts';
import type { Options } from './exports.ts';

type EnsembleSubject = {
  /** What sets its members apart, in the name of a draw. */
  readonly members: string;
  /** The options that name its members. */
  createDefaults(library: Library): Options;
  readonly choices: readonly Options[];
};

const small = { nEstimators: 8, maxDepth: 3 };

const classifiers = {
  'linear, boosting': (library: Library) => [
    ['linear', new library.LogisticRegression()],
    ['trees', new library.GradientBoostingClassifier(small)],
  ],
  'calibrated svm, forest': (library: Library) => [
    ['linear', new library.CalibratedClassifierCV(new library.LinearSVC(), { cv: 2 })],
    ['trees', new library.RandomForestClassifier(small)],
  ],
};

const regressors = {
  'linear, boosting': (library: Library) => [
    ['linear', new library.Ridge()],
    ['trees', new library.GradientBoostingRegressor(small)],
  ],
  'neighbours, forest': (library: Library) => [
    ['linear', new library.KNeighborsRegressor({ nNeighbors: 3 })],
    ['trees', new library.ExtraTreesRegressor(small)],
  ],
};

const listSubjects = (
  sets: Readonly<Record<string, (library: Library) => unknown>>,
  defaults: Options,
  choices: readonly Options[],
): EnsembleSubject[] =>
  Object.entries(sets).map(([members, create]) => ({
    members,
    createDefaults: (library) => ({ estimators: create(library), ...defaults }),
    choices: [...choices, { trees__maxDepth: 2 }],
  }));

const voting = [{ weights: [1, 3] }, { linear: 'drop' }];
const stacking = [{ passthrough: true }, { cv: 2 }, { linear: 'drop' }];
const calibration = [{ method: 'isotonic' }, { ensemble: false }, { cv: 2 }];

export const ensembles: Readonly<Record<string, readonly EnsembleSubject[]>> = {
  VotingClassifier: listSubjects(classifiers, { voting: 'soft' }, [...voting, { voting: 'hard' }]),
  VotingRegressor: listSubjects(regressors, {}, voting),
  StackingClassifier: listSubjects(classifiers, { cv: 3 }, [
    ...stacking,
    { stackMethod: 'predict' },
    { finalEstimator__C: 10 },
  ]),
  StackingRegressor: listSubjects(regressors, { cv: 3 }, stacking),
  CalibratedClassifierCV: [
    { members: 'svm', createDefaults: () => ({ cv: 3 }), choices: calibration },
    {
      members: 'forest',
      createDefaults: (library) => ({
        estimator: new library.RandomForestClassifier(small),
        cv: 3,
      }),
      choices: [...calibration, { estimator__maxDepth: 2 }],
    },
  ],
};
