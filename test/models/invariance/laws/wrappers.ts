// A trivial wrapper changes nothing: a chain of up to three predicts what the bare estimator does. And whatever holds out
// rows gives each inner fit the values of just its rows, and divides no group, period or set of copies.
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { createRandom, type Random } from '../../../../bench/quality/random.ts';
import { groupBy } from '../../../../src/base/lists.ts';
import type { Settings } from '../../../../src/models/core/settings/settings.ts';
import { assertSame, show } from './compare.ts';
import type { Options } from './exports.ts';
import { isRefusal, unlessRefused, type Context, type Duck } from './job.ts';
import { drawRoles, listFeatures, roleColumns, type RoleDraw, type Row } from './roles.ts';
import { toFitArguments, toPredictArguments, type RowRole } from './roles.ts';

/** `fits`: the rows and the last argument of each fit of a user's estimator. */
type Job = Context &
  RoleDraw & { random: Random; chain: readonly string[]; fits: { X: Row[]; call: Options }[] };

/**
 * `model`: set if a wrapper has made it; else it is still to be fitted. `path`: the names that lead to the bare estimator.
 * `owned`: the roles that a search names, so that the call does not.
 */
type Link = { estimator: Duck; model?: Duck; path: readonly string[]; owned: readonly string[] };

type Wrapper = {
  /** Whether the manual allows it around the wrappers so far. */
  suits?(draw: RoleDraw, inner: readonly string[]): boolean;
  wrap(job: Job, link: Link): Partial<Link> | Promise<Partial<Link>>;
};

const create = (job: Job, name: string, ...parts: unknown[]) =>
  Reflect.construct<unknown[], Duck>(Reflect.get(job.library, name) as never, parts);
const nameTask = ({ classes }: RoleDraw) => (classes ? 'Classifier' : 'Regressor');

function listArguments(job: Job, { owned }: Link, rows = job.train) {
  const [X, y, call] = toFitArguments(job, rows);
  const own = Object.entries(call).filter(([role]) => !owned.includes(role));
  return [X, y, Object.fromEntries(own)] as [never, never, object];
}

async function fit(job: Job, link: Link, rows?: Row[]): Promise<Duck> {
  const model: Duck = await link.estimator.fit(...listArguments(job, link, rows));
  return (model['bestEstimator'] as unknown as Duck | undefined) ?? model;
}

const getModel = async (job: Job, link: Link) => link.model ?? (await fit(job, link));

/** Copies the rows, as any preprocessing does, and passes all other arguments on. */
const passThrough = (job: Job, inner: Duck): Duck =>
  ({
    params: {},
    clone: (changes = {}) =>
      passThrough(job, Object.keys(changes).length > 0 ? (inner.clone(changes) as never) : inner),
    async fit(X: Row[], y: unknown, ...rest: Options[]) {
      job.fits.push({ X, call: rest[0] ?? {} });
      const copies = Array.from(X, (row) => ({ ...row }));
      const model: Duck = await inner.fit(copies, y, ...rest);
      return model['bestEstimator'] ?? model;
    },
  }) as never;

/** These make an estimator of an estimator. */
const estimatorWrappers: Readonly<Record<string, Wrapper>> = {
  pipeline: {
    wrap: (job, { estimator, path }) => ({
      estimator: create(job, 'Pipeline', [['only', estimator]]),
      path: ['only', ...path],
    }),
  },
  search: {
    // The first period of a period has too few rows for costs.
    suits: ({ options: { costs }, roles, hasTrials }) => !hasTrials && !(costs && roles.time),
    wrap(job, { estimator, owned, path }) {
      // No wrapper sees into a user's estimator, so there the roles come from the call.
      const isHidden = job.chain.indexOf('own estimator') > job.chain.indexOf('search');
      const named = Object.entries(toFitArguments(job)[2]).filter(
        ([, value]) => typeof value === 'string' && job.random.chance(0.5) && !isHidden,
      );
      const options = { cv: 2, ...Object.fromEntries(named) };
      return {
        estimator: create(job, 'GridSearchCV', estimator, {}, options),
        path: ['estimator', ...path],
        owned: [...owned, ...named.map(([role]) => role)],
      };
    },
  },
  vote: {
    suits: (draw) => draw.subject.model !== 'svm',
    wrap: (job, { estimator, path }) => ({
      estimator: create(job, `Voting${nameTask(job)}`, [['only', estimator]], {
        threads: 1,
        ...(job.classes && { voting: job.options['voting'] ?? 'soft' }),
      }),
      path: ['only', ...path],
    }),
  },
  'own estimator': { wrap: (job, { estimator }) => ({ estimator: passThrough(job, estimator) }) },
};

/** The estimator of a model. A search's options are not among its own. */
const restart = (job: Job, model: Duck) => ({
  estimator: job.library.clone<Duck>(model),
  owned: [],
});

/** Trains again with the settings of the model that `findSource` makes. They alone stand for the options of a bare estimator. */
const replayOf = (findSource: (job: Job, link: Link) => Promise<Duck>): Wrapper => ({
  // A class that searches tunes its options again.
  suits: ({ subject }) => subject.model !== 'ensemble' && !subject.name.endsWith('CV'),
  async wrap(job, link) {
    const model = await findSource(job, link);
    // The model of an outermost search is its best estimator.
    const path = link.path.slice(Number(link.path[0] === 'estimator'));
    let settings = model;
    for (const name of path) {
      const parts = settings['namedSteps'] ?? settings['namedEstimators'];
      const part = name === 'estimator' ? settings['bestEstimator'] : Reflect.get(parts!, name);
      settings = (part as Duck | undefined) ?? settings;
    }
    const estimator =
      path.length === 0
        ? job.subject.create({ settings, threads: 1 })
        : model.clone({ [[...path, 'settings'].join('__')]: settings });
    return { estimator: estimator as Duck, owned: [] };
  },
});

const replayInOtherUnit = replayOf((job, link) => {
  const factor = job.random.pick([2 ** -20, 2 ** 10]);
  const rows = job.train.map((row) => ({ ...row, weight: factor * Number(row['weight']) }));
  return fit(job, link, rows);
});

const replayOfUpdate = replayOf(async (job, link) => {
  const model = await getModel(job, link);
  const estimator = job.subject.create({ warmStart: model, threads: 1 }) as Duck;
  return (
    (await unlessRefused(() => fit(job, { ...link, estimator, owned: [] }, job.test))) ?? model
  );
});

const isBare = (inner: readonly string[]) => !inner.some((name) => name in estimatorWrappers);

/** These make an estimator, or a model, of a model. */
const modelWrappers: Readonly<Record<string, Wrapper>> = {
  'save and load': {
    async wrap(job, link) {
      const folder = join(job.folder, 'saved');
      await (await getModel(job, link)).save(folder);
      const model = (await job.library.load(folder)) as unknown as Duck;
      return { ...restart(job, model), model };
    },
  },
  'clone and refit': { wrap: async (job, link) => restart(job, await getModel(job, link)) },
  replay: replayOf(getModel),
  'replay of an update': {
    ...replayOfUpdate,
    suits: (draw, inner) =>
      replayOfUpdate.suits!(draw, inner) &&
      isBare(inner) &&
      draw.subject.accepts({ warmStart: {} }),
  },
  'replay of other weight units': {
    ...replayInOtherUnit,
    suits: (draw, inner) =>
      replayInOtherUnit.suits!(draw, inner) && inner.length === 0 && 'sampleWeight' in draw.roles,
  },
  'named features': {
    suits: ({ subject }, inner) => inner.length === 0 && subject.model !== 'ensemble',
    wrap: (job, { estimator }) => ({
      estimator: estimator.clone({ table: { columns: listFeatures(job) } }) as never,
    }),
  },
};

const wrappers = { ...estimatorWrappers, ...modelWrappers };

/** Labels and probabilities, or numbers. */
async function respond(job: Job, model: Duck): Promise<number[][]> {
  const call = toPredictArguments(job);
  const predicted: unknown[] = Array.from(await model.predict(...call));
  if (job.classes === undefined) return predicted.map((value) => [value].flat() as number[]);
  const shares: number[][] | undefined = await unlessRefused(() => model.predictProba(...call));
  const classes = model['classes'] as unknown as unknown[];
  return predicted.map((label, i) => [
    job.classes!.indexOf(label as never),
    ...(shares ? job.classes!.map((one) => shares[i][classes.indexOf(one)]) : []),
  ]);
}

/** The rows of the table that a fit has received, and their values of each role that the call has given. */
function checkReceived(job: Job, { X, call }: Job['fits'][number], given: readonly string[]) {
  const byFeature = new Map([...job.train, ...job.test].map((row) => [row['x0'], row]));
  const rows = Array.from(X, (row) => byFeature.get(row['x0'])!);
  for (const role of given as RowRole[]) {
    const own = call[role] as string | ArrayLike<number> | undefined;
    assert.ok(own, `a fit has received no ${role}`);
    const values = typeof own === 'string' ? X.map((row) => row[own]!) : Array.from(own);
    const expected = rows.map((row) => row[roleColumns[role]]!);
    // Groups and times may arrive as codes.
    const normalize = (list: unknown[]) =>
      role === 'groups'
        ? list.map((value) => list.indexOf(value))
        : role === 'time'
          ? list.map((value) => list.filter((other) => other! < value!).length)
          : list.map((value) => Math.fround(value as number));
    assert.equal(normalize(values), normalize(expected), `a fit has the ${role} of other rows`);
  }
  return rows;
}

function checkHeldOut(job: Job, rows: readonly Row[]) {
  const others = job.train.filter((row) => !rows.includes(row));
  const count = (some: readonly Row[], name: string) => groupBy(some, (row) => row[name]);
  const key = job.hasCopies ? 'x0' : job.roles.groups && roleColumns.groups;
  for (const [value, members] of key ? count(rows, key) : []) {
    const what = job.hasCopies ? 'the copies of a row' : 'a group';
    assert.is(members.length, count(job.train, key!).get(value)!.length, `a fold divides ${what}`);
  }
  if (job.roles.time === undefined) return;
  const last = Math.max(...rows.map((row) => Number(row['day'])));
  assert.not.ok(
    others.some((row) => Number(row['day']) < last),
    'a fold trains on later rows than it holds out',
  );
}

function readPositive({ classes }: Job, model: Duck) {
  const { settings } = model['summary'] as unknown as { settings: Settings };
  return classes?.find((one) => String(one) === String(settings.input?.['positive']?.value));
}

async function crossValidate(job: Job, link: Link, bare: Link) {
  const { library, classes } = job;
  const [X, y, call] = listArguments(job, link);
  const hasAuc = classes?.length === 2 && (await respond(job, bare.model!))[0]!.length > 1;
  const own = library.makeScorer(library.rocAucScore, { responseMethod: 'predictProba' });
  const scores = await library.crossValidate(link.estimator as never, X, y, {
    ...call,
    ...(hasAuc && { scoring: { named: 'roc_auc', own } }),
    cv: 3,
    returnEstimator: true,
    returnIndices: true,
  });
  const rows = scores.indices!.train[2]!.map((row) => job.train[row]!);
  const positive = readPositive(job, bare.model!);
  let expected = await fit(job, bare, rows);
  // A fold's model has the positive class of all rows.
  if (readPositive(job, expected) !== positive)
    expected = await fit(
      job,
      { ...bare, estimator: bare.estimator.clone({ positive }) as never },
      rows,
    );
  const actual = await respond(job, scores.estimator![2] as Duck);
  assertSame(actual, await respond(job, expected), 'the model of a fold');
  if (!hasAuc) return;
  const [named, custom] = ['testNamed', 'testOwn'].map(
    (key) => Reflect.get(scores, key)[2] as number,
  );
  assert.ok(
    !(Math.abs(named! - custom!) > 1e-6),
    `a scorer gives ${show(custom!)} for ${show(named!)}`,
  );
}

/** The new probabilities are decided by the estimator's threshold. */
async function calibrate(job: Job, link: Link, bare: Link) {
  const estimator = create(job, 'CalibratedClassifierCV', link.estimator, { cv: 3, threads: 1 });
  const model = await fit(job, { ...link, estimator });
  const { threshold, costs } = job.options;
  if (threshold === undefined || costs !== undefined) return;
  const k = job.classes!.indexOf(readPositive(job, bare.model!) as never);
  for (const [label, ...shares] of await respond(job, model))
    assert.is(label === k, shares[k]! >= Number(threshold), 'the threshold is lost');
}

const stack = (job: Job, link: Link) => {
  const members = [['only', link.estimator]];
  const finalEstimator = job.classes
    ? create(job, 'LogisticRegression', { C: 1 })
    : create(job, 'Ridge', { alpha: 1 });
  const options = { finalEstimator, cv: 3, threads: 1 };
  const estimator = create(job, `Stacking${nameTask(job)}`, members, options);
  return fit(job, { ...link, estimator });
};

const holdouts = { 'cross-validation': crossValidate, calibration: calibrate, stack };

/** A draw is named `CLASS {OPTIONS} [ROLES]: WRAPPER > WRAPPER`, from the inside. */
export function drawChain(seed: number, { library, exports }: Omit<Context, 'folder'>) {
  const random = createRandom(seed, 142);
  const draw = drawRoles(library, exports.subjects, random);
  const { subject, options, roles, classes, hasCopies } = draw;
  const outer = random.pick(['cross-validation', 'stack', classes ? 'calibration' : '']);
  const isQuick = subject.model !== 'ensemble' && !draw.hasTrials;
  const holdout = isQuick && random.chance(0.45) ? outer : '';
  const chain = holdout && random.chance(0.6) ? ['own estimator'] : [];
  const length = holdout ? random.below(3) : 1 + random.below(3);
  for (const name of random.shuffle(Object.keys(holdout ? estimatorWrappers : wrappers))) {
    const suits = !chain.includes(name) && wrappers[name]!.suits?.(draw, chain) !== false;
    if (chain.length < length && suits) chain.push(name);
  }
  const traits = [
    ...Object.entries(roles).map((entry) => entry.join(' as ')),
    ...(hasCopies ? ['copies'] : []),
    ...(classes ? [classes.join('/')] : []),
  ];
  const shown = JSON.stringify(options, (key, value: object) =>
    typeof value === 'object' && (key === 'cv' || 'fit' in value) ? value.constructor.name : value,
  );
  const head = `${subject.name} ${shown.replaceAll('"', '')} [${traits.join(', ')}]`;
  const name = `${head}: ${[...chain, holdout].filter(Boolean).join(' > ')}`;
  return { ...draw, random, name, chain, holdout: holdout as keyof typeof holdouts | '' };
}

/** Returns false if the bare estimator refuses the drawn options. @throws if the law is broken */
export async function checkChain(draw: ReturnType<typeof drawChain>, context: Context) {
  const job: Job = { ...context, ...draw, fits: [] };
  const start: Link = { estimator: draw.subject.create(draw.options) as Duck, path: [], owned: [] };
  const model = await fit(job, start).catch((error: unknown) => {
    if (!isRefusal(error)) throw error;
  });
  if (!model) return false;
  let link: Link = { ...start, model };
  for (const name of draw.chain)
    link = { ...link, model: undefined, ...(await wrappers[name]!.wrap(job, link)) };
  if (draw.holdout) await holdouts[draw.holdout](job, link, { ...start, model });
  else {
    const actual = await respond(job, await getModel(job, link));
    assertSame(actual, await respond(job, model), 'the prediction');
  }
  const given = Object.keys(toFitArguments(job)[2]);
  for (const received of job.fits) checkHeldOut(job, checkReceived(job, received, given));
  return true;
}
