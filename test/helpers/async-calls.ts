// Every asynchronous function and method of the library, with arguments. The API reference, which is generated from the
// declarations, says which names are asynchronous; the exports and the fitted models say who has them. One that lacks an
// entry here is an error.
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as library from '../../src/index.ts';
import { createInputs, type Form, type Inputs } from './async-inputs.ts';
import { packageFolder } from './command.ts';

type Options = library.AbortOptions;

/** Makes the call itself: `call` with these arguments, or with others in their place. */
export type Caller = (call: (...args: unknown[]) => unknown, args: readonly unknown[]) => unknown;

export type Start = (options: Options, caller?: Caller) => Promise<unknown>;

export type AsyncCall = {
  readonly name: string;
  /** It runs the code of another call, with another algorithm or form of input. */
  readonly isVariant?: boolean;
  /** Makes the arguments, with about so many rows. That is not part of the call. */
  readonly prepare: (rows: number) => Promise<Start>;
};

const reference = readFileSync(join(packageFolder, 'docs/reference/api.md'), 'utf8');

/** Names of the functions, or of the members of any type, whose declarations return a promise or an async generator. */
function listAsyncNames(prefix: 'function ' | '- `'): ReadonlySet<string> {
  const names = reference.split('\n').flatMap((line) => {
    if (!line.startsWith(prefix)) return [];
    let outline = line.slice(prefix.length).split('`')[0]!.replaceAll('=>', ':');
    const innermost = /[(<{][^()<>{}]*[)>}]/g;
    while (outline.match(innermost)) outline = outline.replace(innermost, '');
    return /^(\w+).*: (?:Promise|AsyncGenerator)$/.exec(outline)?.[1] ?? [];
  });
  return new Set(names);
}

const methodNames = listAsyncNames('- `');
const listMethods = (owner: object) => [...methodNames].filter((name) => name in owner);
const exported = library as unknown as Readonly<Record<string, new (options?: object) => object>>;

/** Resolves to the result of a method; of a generator, to its first item, once it has ended. */
async function invoke(
  owner: object,
  name: string,
  args: readonly unknown[],
  caller: Caller = (call, own) => call(...own),
): Promise<object> {
  const method = Reflect.get(owner, name) as (...args: unknown[]) => unknown;
  const result = (await caller(method.bind(owner), args)) as object;
  if (!(Symbol.asyncIterator in Object(result))) return result;
  let first: object | undefined;
  for await (const item of result as AsyncIterable<object>) first ??= item;
  return first!;
}

type Subject = {
  /** The name of an exported class. */
  readonly name: string;
  /** Tells subjects of one class apart. */
  readonly title?: string;
  readonly forms: readonly Form[];
  readonly create: () => object;
  /** The share of the rows that it gets, if its time grows faster than their number. */
  readonly share?: number;
};

const define = (
  name: string,
  forms: Form | Form[],
  options: object = {},
  share = 1,
  variant?: string,
): Subject => ({
  name,
  title: variant ? `${name} with ${variant}` : name,
  forms: [forms].flat(),
  create: () => new exported[name]!(options),
  share,
});

const tables: Form[] = ['records', 'nested', 'sparse', 'columns', 'table'];
const [trees, once] = [{ nEstimators: 2, maxDepth: 3 }, { maxIter: 1 }];
const net = { ...once, hiddenLayerSizes: [4] };
const createBayes = () => new library.GaussianNB();
const userCode = {
  objective({ labels, scores, gradients, hessians }: Record<string, Float32Array>) {
    for (let i = 0; i < labels.length; i++) gradients[i] = scores[i] - labels[i];
    hessians.fill(1);
  },
  evalMetric: library.makeScorer(library.meanAbsoluteError, { greaterIsBetter: false }),
  validationFraction: 0.2,
};
const grid = { varSmoothing: [1e-9, 1e-3] };

const scaleThen = (last: { fit(...data: never): unknown }) =>
  library.makePipeline(new library.StandardScaler(), last);

/** A subject for each class of models. All methods of the estimator and its model are called, with its first form. */
const mainSubjects: readonly Subject[] = [
  define('GradientBoostingClassifier', ['classes', ...tables], trees),
  define('GradientBoostingRegressor', 'numbers', { ...trees, interval: 80 }),
  define('DecisionTreeClassifier', ['outputs', 'classes'], { maxDepth: 3 }),
  define('DummyClassifier', ['classes', 'records']),
  define('Autoencoder', 'unlabelled', net),
  define('PCA', 'unlabelled', { nComponents: 2 }),
  define('UMAP', 'unlabelled', { nEpochs: 1, nNeighbors: 3 }, 0.1),
  define('KMeans', 'unlabelled', { ...once, nClusters: 2 }),
  define('GaussianMixture', 'unlabelled', { ...once, nComponents: 2 }),
  define('DBSCAN', 'unlabelled', { eps: 0.25, minSamples: 2 }, 0.1),
  define('HDBSCAN', 'unlabelled', { minSamples: 2, storeCenters: 'centroid' }, 0.1),
  define('IsolationForest', 'unlabelled', { nEstimators: 2, contamination: 0.1 }),
  define('NearestNeighbors', 'unlabelled', { nNeighbors: 2 }),
  define('NearestNeighbors', 'nested', { algorithm: 'approximate', m: 2, efConstruction: 2 }),
  define('LatentDirichletAllocation', ['texts', 'counts'], { ...once, nComponents: 2 }),
  define('MatrixFactorization', 'ratings', { ...once, nComponents: 2 }),
  define('StandardScaler', ['unlabelled', 'nested', 'numericRecords']),
  define('PolynomialFeatures', ['unlabelled', 'sparse'], { degree: 1 }),
  define('GaussianNB', 'classes'),
  {
    name: 'Pipeline',
    forms: ['classes', 'nested', 'numericRecords'],
    create: () => scaleThen(createBayes()),
  },
  { name: 'Pipeline', forms: ['unlabelled'], create: () => scaleThen(new library.PCA()) },
  {
    name: 'GridSearchCV',
    forms: ['classes'],
    create: () => new library.GridSearchCV(createBayes(), grid, { cv: 2 }),
  },
];

/** Other algorithms behind the same classes of models. They are fitted, and predict or transform. */
const otherSubjects: readonly Subject[] = [
  define('GradientBoostingRanker', ['queries', 'mixedQueries'], { ...trees, group: 'g' }),
  define(
    'GradientBoostingRegressor',
    'numbers',
    { ...trees, quantile: [0.1, 0.9] },
    1,
    'quantiles',
  ),
  define('GradientBoostingRegressor', 'numbers', { ...trees, ...userCode }, 1, 'custom code'),
  define('RandomForestClassifier', ['classes', 'records'], trees),
  define('RandomForestRegressor', 'numbers', trees),
  define('ExtraTreesClassifier', 'classes', trees),
  define('ExtraTreesRegressor', 'numbers', trees),
  define('DecisionTreeRegressor', 'numbers', { maxDepth: 3 }),
  define('LogisticRegression', ['classes', ...tables]),
  define('LinearSVC', 'classes', once),
  define('LinearSVR', 'numbers', once),
  define('Ridge', ['numbers', 'records']),
  define('Lasso', 'numbers', { alpha: 0.01 }),
  define('LassoCV', 'numbers', { alphas: 2, cv: 2 }),
  define('ElasticNetCV', 'numbers', { alphas: [0.1], cv: 2 }),
  define('RidgeCV', 'numbers', { alphas: [1], cv: 2 }),
  define('LogisticRegressionCV', 'classes', { Cs: [1], cv: 2 }),
  define('KNeighborsClassifier', 'classes', { nNeighbors: 3 }),
  define('KNeighborsRegressor', 'numbers', { nNeighbors: 3 }),
  define('FMClassifier', 'classes', once),
  define('FMRegressor', 'numbers', once),
  define('MLPClassifier', 'classes', net),
  define('MLPRegressor', 'numbers', net),
  define('CNNClassifier', 'classes', { ...once, layers: 'conv 2', image: '2x4x1' }),
  define('CNNRegressor', 'numbers', { ...once, layers: 'conv 2', image: '2x4x1' }),
  define('AutoClassifier', 'classes', { budget: '1s' }),
  define('AutoRegressor', 'numbers', { budget: '1s' }),
  define('AutoClassifier', 'classes', { budget: '8s', ensemble: true }, 1, 'ensemble'),
  define('TruncatedSVD', 'unlabelled', { nComponents: 2 }),
  define('NMF', 'unlabelled', { ...once, nComponents: 2 }),
  define('DictionaryLearning', 'unlabelled', { ...once, nComponents: 2 }),
  define('MetricLearning', 'classes', { ...once, nComponents: 2 }),
  define('VotingClassifier', 'classes', { estimators: [['bayes', createBayes()]], voting: 'soft' }),
  define('VotingRegressor', 'numbers', { estimators: [['ridge', new library.Ridge()]] }),
  define('StackingClassifier', ['classes', 'records'], {
    estimators: [['bayes', createBayes()]],
    cv: 2,
  }),
  define('StackingRegressor', 'numbers', {
    estimators: [['ridge', new library.Ridge()]],
    cv: 2,
    passthrough: true,
  }),
  define('CalibratedClassifierCV', 'classes', {
    estimator: createBayes(),
    cv: 2,
    method: 'isotonic',
  }),
  define('MinMaxScaler', 'unlabelled'),
  define('RobustScaler', 'unlabelled'),
  {
    name: 'RandomizedSearchCV',
    forms: ['classes'],
    create: () => new library.RandomizedSearchCV(createBayes(), grid, { cv: 2, nIter: 1 }),
  },
];

/** True if a subject has a method only to refuse it. */
const refuses = ({ name, forms: [form] }: Subject, method: string) =>
  (/Proba|decision/.test(method) &&
    /^(numbers|unlabelled)$/.test(form!) &&
    !/Mixture|Isol/.test(name)) ||
  (method === 'transform' && /^(Pipeline|\w+SearchCV)$/.test(name) && form === 'classes') ||
  (name === 'Pipeline' && (form === 'classes' ? /Transform/ : /redict/).test(method));

/** Exports that are not called, and why. */
const exemptions: Readonly<Record<string, string>> = {
  close: 'it only waits for other calls, which have their own signals',
};

type Context = {
  readonly getInputs: (rows: number) => Inputs;
  /** A few hundred rows, for the models whose methods are called. */
  readonly sample: Inputs;
  readonly createFolder: () => string;
};

type MethodContext = Context & {
  readonly inputs: Inputs;
  readonly owner: object;
  readonly X: unknown;
  readonly y: unknown;
};

/** The arguments of each method before its options. */
function listArguments(method: string, context: MethodContext): unknown[] | Promise<unknown[]> {
  const { owner, X, y, inputs } = context;
  const isOne = (names: string) => names.split(' ').includes(method);
  const labels = y === undefined ? [] : [y];
  if (method === 'score' && owner instanceof library.TargetsModel) return [X, { y, z: y }];
  if (isOne('fit fitTransform fitPredict partialFit'))
    return y === undefined && /Pipeline|SearchCV/.test(owner.constructor.name)
      ? [X, y]
      : [X, ...labels];
  if (isOne('score report')) {
    if (
      owner instanceof library.FactorModel ||
      owner instanceof library.PipelineModel ||
      labels.length > 0
    )
      return [X, typeof y === 'string' ? undefined : y];
    return [X];
  }
  const targets = () => ({ y: inputs.forms.classes()[1], z: inputs.forms.classes()[1] });
  if (isOne('fitTargets')) return [X, targets()];
  if (isOne('inverseTransform')) return invoke(owner, 'transform', [X]).then((codes) => [codes]);
  if (isOne('save')) return [context.createFolder()];
  if (isOne('recommend')) return ['u1'];
  if (isOne('similarItems')) return ['i1'];
  if (isOne('recommendAll')) return [];
  const takesRows = `predict predictProba predictLogProba predictIntervals decisionFunction stagedPredict stagedPredictProba apply transform scoreSamples kneighbors radiusNeighbors approximatePredict explain shapValues aic bic perplexity`;
  if (isOne(takesRows)) return [X];
  throw new Error(`the asynchronous method ${method} has no case`);
}

type MethodCalls = Context & {
  readonly title: string;
  readonly isVariant?: boolean;
  readonly form: Form;
  readonly methods: readonly string[];
  readonly getOwner: () => object | Promise<object>;
};

function listMethodCalls({
  title,
  isVariant = false,
  form,
  methods,
  getOwner,
  ...context
}: MethodCalls): AsyncCall[] {
  return methods.map((method) => ({
    name: `${title}.${method}(${form})`,
    isVariant,
    async prepare(rows) {
      const inputs = context.getInputs(rows);
      const [owner, [X, y]] = [await getOwner(), await inputs.forms[form]()];
      const args = await listArguments(method, { ...context, inputs, owner, X, y });
      const required = method === 'radiusNeighbors' && { radius: 0.05 };
      return (options, caller) =>
        invoke(owner, method, [...args, required ? { ...required, ...options } : options], caller);
    },
  }));
}

/** `called`: the methods that have a call, each with the class of its model. */
async function listSubjectCalls(subject: Subject, context: Context, called: Set<string>) {
  const { name, title = name, create, forms, share = 1 } = subject;
  const getInputs = (rows: number) => context.getInputs(Math.max(200, share * rows));
  const calls: AsyncCall[] = [];
  let kind: unknown;
  for (const form of forms) {
    let fitting: Promise<object> | undefined;
    const fit = async () => invoke(create(), 'fit', await context.sample.forms[form]());
    const getModel = () => (fitting ??= fit());
    const model = mainSubjects.includes(subject) && form === forms[0] && (await getModel());
    const selectNew = (owner: object, prefix: string) =>
      listMethods(owner).filter((method) => {
        const key = `${prefix} ${model && model.constructor.name}.${method}`;
        return !refuses(subject, method) && !called.has(key) && called.add(key);
      });
    const isTransformer = 'fitTransform' in create() && name !== 'Pipeline';
    const usual = isTransformer ? ['transform'] : ['predict', 'score'];
    const own = [...new Set(['fit', ...(model ? selectNew(create(), 'estimator') : [])])];
    const methods = model ? selectNew(model, 'model') : usual;
    const common = { ...context, getInputs, form, isVariant: !model };
    calls.push(
      ...listMethodCalls({ ...common, title, methods: own, getOwner: create }),
      ...listMethodCalls({ ...common, title: `${title} model`, methods, getOwner: getModel }),
    );
    if (model) kind = model.constructor;
  }
  return { calls, kind };
}

const program = `import { defineSamples } from '${pathToFileURL(join(packageFolder, 'build/dist/index.js')).href}';
export const program = defineSamples({
  maxIter: 1,
  tables: () => [{ name: 'w', rows: 1, columns: 1 }],
  push: () => undefined,
  probabilities: true,
  predict: () => [0.5, 0.5],
});`;

const constantRatings = library.defineRatings({ tables: () => [], push() {}, predict: () => 1 });

/** The models that no `fit` returns. */
async function listOtherModelCalls(context: Context, module: string) {
  const [X, y] = context.sample.forms.classes() as [library.FlatMatrix, number[]];
  const models = [
    await createBayes().fitTargets(X, { y, z: y }),
    await library.run(module, { data: X, target: y, threads: 1 }),
  ];
  const calls = models.flatMap((model) =>
    listMethodCalls({
      ...context,
      title: model.constructor.name,
      form: 'classes',
      methods: listMethods(model).filter((name) => name !== 'recommend'),
      getOwner: () => model,
    }),
  );
  const [data] = context.sample.forms.ratings() as [library.ProgramData];
  const recommender = await library.run(constantRatings, { data });
  const recommending = { title: 'ProgramModel', form: 'ratings', methods: ['recommend'] } as const;
  calls.push(...listMethodCalls({ ...context, ...recommending, getOwner: () => recommender }));
  return { calls, classes: models.map(({ constructor }) => constructor) };
}

type Case = readonly [title: string, listArguments: () => unknown[] | Promise<unknown[]>];

/** The arguments of each function. The last is its options. */
function listFunctionCases(context: Context, inputs: Inputs, module: string) {
  const [{ sample, createFolder, getInputs }, { forms }] = [context, inputs];
  const cv = { cv: 2 };
  const withForms = (
    names: Form[],
    list: (data: unknown[], form: Form) => unknown[] | Promise<unknown[]>,
  ) => names.map((form): Case => [form, async () => list(await forms[form](), form)]);
  const validate = (options: object, ...names: Form[]) =>
    withForms(['classes', ...names], (data) => [createBayes(), ...data, { ...cv, ...options }]);
  const validateWith = (title: string, create: () => object): Case => [
    title,
    () => [createBayes(), ...forms.classes(), { ...cv, ...create() }],
  ];
  const search = (options: object, ...names: Form[]) =>
    withForms(['classes', ...names], (data) => [
      createBayes(),
      grid,
      ...data,
      { ...cv, ...options },
    ]);
  const fitSample = async (form: Form) => invoke(createBayes(), 'fit', await sample.forms[form]());
  let forest: Promise<library.RegressionModel> | undefined;
  const fitForest = () =>
    (forest ??= invoke(
      new library.ExtraTreesRegressor({ nEstimators: 3, minSamplesLeaf: 1 }),
      'fit',
      forms.numbers(),
    ) as never);
  const saveForest = async () => {
    const folder = createFolder();
    await (await fitForest()).save(folder);
    return folder;
  };
  const exportForest = async (name: string) => [await saveForest(), join(createFolder(), name), {}];
  const cases: Readonly<Record<string, readonly Case[]>> = {
    crossValidate: [
      ...validate({}, ...tables),
      validateWith('weights and groups', () => ({
        sampleWeight: inputs.weights(),
        groups: inputs.groups(),
      })),
      [
        'margins by class',
        () => [
          new library.GradientBoostingClassifier(trees),
          ...forms.threeClasses(),
          { ...cv, baseMargin: inputs.margins(3) },
        ],
      ],
      validateWith('times', () => ({ time: inputs.times() })),
      validateWith('a splitter', () => ({
        cv: new library.StratifiedKFold({ nSplits: 2, shuffle: true }),
      })),
    ],
    crossValScore: [
      ...['f1', 'matthews_corrcoef', 'adjusted_rand_score', 'roc_auc_ovr_weighted'].map((scoring) =>
        validateWith(scoring, () => ({ scoring })),
      ),
      ...['neg_mean_squared_log_error', 'explained_variance'].map((scoring): Case => [
        scoring,
        () => [
          new library.DecisionTreeRegressor({ maxDepth: 2 }),
          ...forms.numbers(),
          { ...cv, scoring },
        ],
      ]),
    ],
    crossValPredict: validate({ method: 'predictProba' }),
    learningCurve: validate({ trainSizes: [0.5] }),
    validationCurve: validate({ paramName: 'varSmoothing', paramRange: [1e-9] }),
    gridSearch: search({}, 'records', 'nested'),
    randomSearch: search({ nIter: 1 }),
    halvingSearch: search({}),
    permutationImportance: withForms(['classes', 'records'], async (data, form) => [
      await fitSample(form),
      ...data,
      { nRepeats: 1 },
    ]),
    partialDependence: withForms(['classes', 'records'], async ([X], form) => [
      await fitSample(form),
      X,
      0,
      { gridResolution: 2 },
    ]),
    readTable: [['CSV', () => [inputs.file(), {}]]],
    readCsv: [['CSV', () => [inputs.file(), {}]]],
    train: [
      [
        'CSV',
        () => [
          {
            model: 'boosting',
            data: inputs.file(),
            label: 'y',
            out: createFolder(),
            options: trees,
          },
        ],
      ],
    ],
    run: withForms(['classes', 'records'], ([data, target]) => [module, { data, target }]),
    toBytes: [['a forest', async () => [await fitForest(), {}]]],
    load: [
      ['bytes', async () => [await library.toBytes(await fitForest()), {}]],
      ['a folder', async () => [await saveForest(), library.ExtraTreesRegressor, {}]],
    ],
    convert: [
      ['to ONNX', () => exportForest('model.onnx')],
      ['to XGBoost', () => exportForest('model.json')],
      [
        'from XGBoost',
        async () => {
          const [from, to] = (await exportForest('model.json')) as [string, string];
          await library.convert(from, to);
          return [to, createFolder(), {}];
        },
      ],
    ],
  };
  const withValues = (form: 'classes' | 'records') => {
    const values = {
      sampleWeight: inputs.weights(),
      groups: inputs.groups(),
      time: inputs.times(),
    };
    return [new library.GradientBoostingClassifier(trees), ...forms[form](), values];
  };
  const withMargins = (title: string, form: Form, width: number, create: () => object) => {
    const listFitArguments = async (own: Inputs) => [
      ...(await own.forms[form]()),
      { baseMargin: own.margins(width) },
    ];
    const fit = async () => invoke(create(), 'fit', await listFitArguments(sample));
    const name = `${title} with ${width === 1 ? 'margins' : 'margins by class'}`;
    return {
      fit: [name, async () => [create(), ...(await listFitArguments(inputs))]],
      predict: [
        name,
        async () => [await fit(), ...(await listFitArguments(inputs)).toSpliced(1, 1)],
      ],
      score: [name, async () => [await fit(), ...(await listFitArguments(inputs))]],
    } satisfies Record<string, Case>;
  };
  const createBoosting = () => new library.GradientBoostingClassifier(trees);
  const margins = [
    withMargins('boosting', 'classes', 1, createBoosting),
    withMargins('boosting', 'threeClasses', 3, createBoosting),
    withMargins('a pipeline', 'threeClasses', 3, () => scaleThen(createBoosting())),
    withMargins('logistic', 'threeClasses', 3, () => new library.LogisticRegression()),
    withMargins('ridge', 'numbers', 1, () => new library.Ridge()),
    withMargins('Poisson', 'numbers', 1, () => new library.PoissonRegressor()),
  ];
  const listIds = () => inputs.weights().map((_, row) => row);
  const createIndex = () => new library.VectorIndex<number>({ m: 2, efConstruction: 2 });
  const fillIndex = async () => {
    const index = createIndex();
    await invoke(index, 'upsert', [listIds(), ...forms.unlabelled()]);
    return index;
  };
  /** Methods with arguments that `listArguments` does not make. The first is the owner. */
  const methodCases: Readonly<Record<string, readonly Case[]>> = {
    save: [
      ['a forest', async () => [await fitForest(), createFolder(), {}]],
      ['a vector index', async () => [await fillIndex(), createFolder(), {}]],
    ],
    upsert: [['a vector index', () => [createIndex(), listIds(), ...forms.unlabelled(), {}]]],
    delete: [['a vector index', async () => [await fillIndex(), listIds(), {}]]],
    search: [
      [
        'a vector index',
        async () => {
          const index = await fillIndex();
          return [index, index.get(0), { k: Infinity }];
        },
      ],
    ],
    recommend: [
      [
        'a program, many items',
        async () => [await library.run(constantRatings, { data: inputs.catalogue() }), 'u1', {}],
      ],
      [
        'factors, many items',
        async () => [
          await new library.MatrixFactorization({ ...once, nComponents: 2 }).fit(
            inputs.catalogue(),
          ),
          'u1',
          {},
        ],
      ],
    ],
    predict: [
      ['a forest', async () => [await fitForest(), sample.forms.classes()[0], {}]],
      ...margins.map(({ predict }) => predict),
    ],
    score: margins.map(({ score }) => score),
    fit: [
      ...(['classes', 'records'] as const).map((form): Case => [
        `${form} with weights, groups and times`,
        () => withValues(form),
      ]),
      ...margins.map(({ fit }) => fit),
      [
        'a validation set with margins by class',
        () => {
          const [[X, y], baseMargin] = [forms.threeClasses(), inputs.margins(3)];
          const fifth = getInputs(Math.max(200, baseMargin.length / 5));
          const [rows, labels] = fifth.forms.threeClasses();
          const validation = { X: rows, y: labels, baseMargin: fifth.margins(3) };
          return [createBoosting(), X, y, { baseMargin, validation }];
        },
      ],
    ],
  };
  return { ...cases, ...methodCases };
}

/** The exports that no call stands for. A class that trains the same model for the same task as a subject needs none. */
function listUncovered(functions: readonly string[], modelClasses: ReadonlySet<unknown>): string[] {
  type Loadable = {
    readonly loading?: {
      readonly of: string;
      readonly spec: { name: string; otherModels?: string[] };
    };
  };
  const findModels = (name: string) => {
    const { loading } = exported[name] as Loadable;
    return loading?.spec.name === name ? [loading.of, ...(loading.spec.otherModels ?? [])] : [name];
  };
  const covered = new Set(
    [...mainSubjects, ...otherSubjects].flatMap(({ name }) => findModels(name)),
  );
  const isEstimator = (name: string) => {
    try {
      return listMethods(new exported[name]!()).length > 0;
    } catch {
      // Its constructor needs arguments.
      return /\bfit\(|Promise</.test(reference.split(`\n### ${name}\n`)[1]?.split('\n#')[0] ?? '');
    }
  };
  const asyncFunctions = listAsyncNames('function ');
  return Object.keys(exported).filter((name) => {
    const value = exported[name]!;
    if (name in exemptions || functions.includes(name) || modelClasses.has(value)) return false;
    if (!/^[A-Z]/.test(name)) return asyncFunctions.has(name);
    if (typeof value !== 'function' || covered.has(findModels(name)[0]!)) return false;
    return listMethods((value.prototype ?? {}) as object).length > 0 || isEstimator(name);
  });
}

const cacheByRows = <T>(create: (rows: number) => T) => {
  const cache = new Map<number, T>();
  return (rows: number) => cache.get(rows) ?? cache.set(rows, create(rows)).get(rows)!;
};

/** All calls, and the asynchronous exports that have none. `folder` must be empty. */
export async function listAsyncCalls(folder: string) {
  const createFolder = () => mkdtempSync(join(folder, 'out-'));
  const getInputs = cacheByRows((rows) => createInputs(rows, folder));
  const context = { getInputs, sample: getInputs(200), createFolder };
  const module = join(folder, 'program.mjs');
  writeFileSync(module, program);
  const [fitted, called] = [
    [] as Awaited<ReturnType<typeof listSubjectCalls>>[],
    new Set<string>(),
  ];
  for (const subject of [...mainSubjects, ...otherSubjects])
    fitted.push(await listSubjectCalls(subject, context, called));
  const others = await listOtherModelCalls(context, module);
  const getCases = cacheByRows((rows) => listFunctionCases(context, getInputs(rows), module));
  const functionCalls = Object.entries(getCases(200)).flatMap(([name, list]) =>
    list.map(([title], index) => ({
      name: `${name}(${title})`,
      async prepare(rows: number): Promise<Start> {
        const all = await getCases(rows)[name]![index]![1]();
        const [owner, ...args] = name in library ? [library, ...all] : all;
        return (options, caller) =>
          invoke(
            owner as object,
            name,
            args.with(-1, { ...(args.at(-1) as object), ...options }),
            caller,
          );
      },
    })),
  );
  const classes = new Set([
    ...fitted.map(({ kind }) => kind),
    ...others.classes,
    library.VectorIndex,
  ]);
  return {
    calls: [...fitted.flatMap(({ calls }) => calls), ...others.calls, ...functionCalls],
    uncovered: listUncovered(Object.keys(getCases(200)), classes),
  };
}
