// The draws of wrappers.ts: an estimator, a small table, and roles that say what its rows and its predictions mean.
import type { Library } from '../../../../bench/quality/library.ts';
import type { Random } from '../../../../bench/quality/random.ts';
import { upTo } from '../../../../src/base/lists.ts';
import type { Options, Subject } from './exports.ts';
import { listChoices, listSizes } from './options.ts';

export type Row = Readonly<Record<string, number | string | boolean>>;

/** The values of a row that are no features, by their option. Each has a column of this name. */
export const roleColumns = {
  sampleWeight: 'weight',
  groups: 'patient',
  time: 'day',
  baseMargin: 'margin',
  exposure: 'years',
} as const;
export type RowRole = keyof typeof roleColumns;

/** `option`: the estimator names the column. `column`: the call of `fit` does. `list`: that call has the values. */
type Place = 'option' | 'column' | 'list';

const places: Readonly<Record<RowRole, readonly Place[]>> = {
  sampleWeight: ['option', 'column', 'list'],
  groups: ['column', 'list'],
  time: ['column', 'list'],
  baseMargin: ['option', 'column', 'list'],
  exposure: ['option'],
};

/** Text and numbers sort the second pair differently, and the rarer class of each pair is its first or its second. */
const classSets = [
  ['bad', 'good'],
  ['6', '12'],
  [true, false],
  [3, 10],
  ['basic', 'pro', 'team'],
] as const;

const features = ['x0', 'x1', 'x2'];
/** Folds of folds still have the 21 distinct rows at which copies are recognized. */
const distinctRows = 84;

function drawRows(random: Random, count: number, classes: readonly Row[string][] | undefined) {
  const [isSkewed, cut] = [random.chance(0.3), random.pick([-0.4, 0.4])];
  return random.shuffle(upTo(count)).map((day): Row => {
    const [a = 0, b = 0, c = 0, margin = 0] = random.normals(4);
    const score = a - 0.5 * b + 0.5 * margin + 0.4 * random.normal();
    const years = 0.5 + 2 * random.uniform();
    const k = Number(score > cut) + Number(classes?.length === 3 && c > 0.3);
    return {
      // Positive, for the models of counts.
      ...{ x0: 5 + a, x1: Math.abs(6 + 2 * b), x2: Math.abs(c) },
      y: classes ? classes[k]! : years * Math.exp((isSkewed ? 1.2 : 0.3) * score),
      ...{ weight: 100 + 900 * random.uniform(), patient: `p${day % 21}`, day },
      ...{ margin: margin / 2, years },
    };
  });
}

function drawDecision(classes: readonly unknown[], random: Random): Options[] {
  if (classes.length !== 2) return [];
  const rule = [{ threshold: 0.25 }, { costs: { falseNegative: 6, falsePositive: 1 } }, {}, {}];
  return [random.chance(0.5) ? { positive: random.pick(classes) } : {}, random.pick(rule)];
}

/** A stack or a calibration gets folds that its saved model must remember. */
function drawFolds(library: Library, random: Random): Options {
  const splitters = [
    new library.TimeSeriesSplit({ nSplits: 2 }),
    new library.KFold({ nSplits: 2, shuffle: true, randomState: 7 }),
  ];
  return { cv: random.pick(splitters) };
}

/** Wrappers repeat a fit in many folds. So a search of the class itself is short, and most draws leave no trial to run. */
function listQuickOptions(library: Library, subject: Subject, hasTrials: boolean): Options {
  const { name, model, role } = subject;
  const [C, alpha] = [{ C: 0.5 }, { alpha: 0.05 }].map((one) => ({ ...one, standardize: true }));
  if (model === 'ensemble') {
    const [Type, own] =
      role === 'regressor' ? [library.Ridge, alpha] : [library.LogisticRegression, C];
    const members = [
      { finalEstimator: new Type(own) },
      { linear: new Type(own) },
      { estimator__C: 1 },
    ];
    const accepts = (one: Options) => subject.accepts(one);
    return Object.assign({}, ...[...members, { cv: 2 }].filter(accepts));
  }
  if (name === 'LogisticRegressionCV') return { cv: 2, Cs: [0.1, 1] };
  if (name === 'RidgeCV') return { cv: 2, alphas: [0.1, 1] };
  if (name.endsWith('CV')) return { cv: 2, path: 3 };
  if (hasTrials) return model === 'boosting' ? { learningRate: 0.5 } : listSizes(subject);
  const penalty = [C!, alpha!, { lambda: 0.01 }].find((one) => subject.accepts(one));
  const rounds = [{ nEstimators: 5 }, { maxIter: 5 }].find((one) => subject.accepts(one));
  return {
    ...listSizes(subject),
    ...penalty,
    ...(/boost|forest|extra|dnn|fm/.test(model) && rounds),
  };
}

/** Half of the draws are for the models that take all roles. */
function drawSubject(subjects: readonly Subject[], random: Random) {
  const suited = subjects.filter(
    ({ role, model }) =>
      ['classifier', 'regressor'].includes(role) && !['auto', 'cnn', ''].includes(model),
  );
  const rich = suited.filter((subject) => subject.accepts({ baseMargin: 'margin' }));
  const ensembles = suited.filter(({ model }) => model === 'ensemble');
  const models = random.chance(0.1) ? ensembles : random.pick([suited, rich]);
  const model = random.pick([...new Set(models.map((subject) => subject.model))]);
  return random.pick(models.filter((subject) => subject.model === model));
}

export function drawRoles(library: Library, subjects: readonly Subject[], random: Random) {
  const subject = drawSubject(subjects, random);
  const classes = subject.role === 'classifier' ? random.pick(classSets) : undefined;
  const hasTrials = random.chance(0.3);
  let options = listQuickOptions(library, subject, hasTrials);
  const add = (more: Options) => {
    const isAccepted = subject.accepts(more);
    if (isAccepted) options = { ...options, ...more };
    return isAccepted;
  };
  const choices = listChoices(subject).flat();
  // A saved model has no functions, and the decision is drawn below.
  const plain = choices.filter((one) => !('objective' in one || 'threshold' in one));
  if (plain.length > 0 && random.chance(0.3)) add(random.pick(plain));
  const hasSplitter =
    subject.model === 'ensemble' && random.chance(0.6) && add(drawFolds(library, random));
  const dependence = random.pick(hasSplitter ? [''] : ['groups', 'time', 'copies', '']);
  const offset =
    classes?.length === 3 ? '' : random.pick(['baseMargin', classes ? '' : 'exposure', '']);
  const roles: Partial<Record<RowRole, Place>> = {};
  for (const role of [random.chance(0.6) ? 'sampleWeight' : '', dependence, offset] as RowRole[]) {
    if (!(role in places)) continue;
    const [place, named] = [random.pick(places[role]), { [role]: roleColumns[role] }];
    const hasLogLink = /Poisson|Gamma/.test(subject.name);
    const loss = role === 'exposure' && !hasLogLink && { loss: 'poisson' };
    const isFree = role === 'groups' || role === 'time';
    const isTaken = subject.model === 'ensemble' ? role === 'sampleWeight' : subject.accepts(named);
    if (place === 'option' ? add({ ...named, ...loss }) : isFree || isTaken) roles[role] = place;
  }
  const hasProbabilities = subject.model !== 'svm' && options['voting'] !== 'hard';
  if (hasProbabilities) for (const decision of drawDecision(classes ?? [], random)) add(decision);
  // Costs hold out rows of their own, also within the first period of a split by time, or a few groups.
  const count = distinctRows * (options['costs'] && (roles.time ?? roles.groups) ? 3 : 1);
  const rows = drawRows(random, count + 60, classes);
  const distinct = rows.slice(0, count);
  const hasCopies = dependence === 'copies';
  return {
    subject,
    options: { ...options, threads: 1 },
    roles,
    classes,
    hasCopies,
    hasTrials,
    train: hasCopies ? random.shuffle([...distinct, ...distinct]) : distinct,
    /** Also the batch of an update. */
    test: rows.slice(count),
  };
}

export type RoleDraw = ReturnType<typeof drawRoles>;

const listRoles = ({ roles }: RoleDraw, ...wanted: Place[]) =>
  (Object.keys(roles) as RowRole[]).filter((role) => wanted.includes(roles[role]!));

/** The rows, their labels and the last argument of `fit`. */
export function toFitArguments(draw: RoleDraw, rows = draw.train): [Row[], unknown[], Options] {
  const names = [
    ...features,
    ...listRoles(draw, 'option', 'column').map((one) => roleColumns[one]),
  ];
  const call = listRoles(draw, 'column', 'list').map((role) => {
    const name = roleColumns[role];
    return [role, draw.roles[role] === 'list' ? rows.map((row) => row[name]) : name] as const;
  });
  return [
    rows.map((row) => Object.fromEntries(names.map((name) => [name, row[name]!]))),
    rows.map((row) => row['y']),
    Object.fromEntries(call),
  ];
}

/** The arguments of `predict`. */
export function toPredictArguments(draw: RoleDraw): unknown[] {
  const [X, , { baseMargin }] = toFitArguments(draw, draw.test);
  return Array.isArray(baseMargin) ? [X, { baseMargin }] : [X];
}

/** The columns that the estimator learns from. A column of times is among them. */
export const listFeatures = ({ roles }: RoleDraw) =>
  roles.time === 'column' ? [...features, roleColumns.time] : features;
