// Every way in which Perpetuum writes something that is kept: the commands, and the library's ways to save or export.
// The tests of leaks and of outputs are generated from this list; output-routes.test.ts checks that it is complete.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as library from '../../src/index.ts';
import { packageFolder, perpetuum, type ProcessResult } from './command.ts';
import { isWindows, linkPackage } from './platform.ts';

/** The path, relative to the folder of the run, or the URL of each input. */
export type RouteInputs = Readonly<Record<'table' | 'texts' | 'ratings' | 'vectors', string>>;

export const localInputs: RouteInputs = {
  table: 'table.csv',
  texts: 'texts.csv',
  ratings: 'ratings.csv',
  vectors: 'vectors.jsonl',
};

export type RouteOutput = {
  /** Relative to the folder of the run. No two routes share one. */
  readonly path: string;
  /** Every kind but `file` is a folder. A finished training removes its checkpoint. */
  readonly kind:
    | 'file'
    | 'model'
    | 'pipeline'
    | 'parts'
    | 'checkpoint'
    | 'log'
    | 'record'
    | 'profile'
    | 'project';
  /** False if the path is a default, which the user has not typed. */
  readonly isNamed: boolean;
};

export type CallContext = {
  readonly library: typeof library;
  /** The absolute form of a path in the folder of the run. A URL stays as it is. */
  readonly at: (path: string) => string;
  readonly inputs: RouteInputs;
};

export type OutputRoute = {
  readonly name: string;
  /** Routes whose outputs it reads. They come earlier in the list. */
  readonly needs: readonly string[];
  /** Empty if it only prints, or returns its result. */
  readonly writes: readonly RouteOutput[];
  /** For `npm run test:all`: it takes seconds, `report` a minute, or it resembles another route. */
  readonly isLong: boolean;
} & (
  | {
      /** The arguments of `perpetuum`. TABLE, TEXTS, RATINGS and VECTORS stand for the inputs. */
      readonly line: string;
    }
  | {
      /** The exported functions and methods that it stands for, such as `KMeansModel.save`. */
      readonly covers: readonly string[];
      /** Returns what a caller might keep, such as the bytes of `toBytes`. */
      readonly call: (context: CallContext) => Promise<unknown>;
    }
);

type RouteDetails = Partial<Pick<OutputRoute, 'needs' | 'writes' | 'isLong'>>;

const named = (path: string, kind: RouteOutput['kind'] = 'file'): RouteOutput => ({
  path,
  kind,
  isNamed: true,
});
const byDefault = (path: string, kind?: RouteOutput['kind']) => ({
  ...named(path, kind),
  isNamed: false,
});
const defaults = { needs: [], writes: [], isLong: false };
const command = (name: string, line: string, details: RouteDetails = {}): OutputRoute => ({
  ...defaults,
  name,
  line,
  ...details,
});

const table = 'TABLE --label late --drop notes --threads 1';
const needsModel = { needs: ['train'] };

const commandRoutes: readonly OutputRoute[] = [
  command('inspect', 'inspect TABLE --label late --drop notes --json'),
  command('train', `train logistic ${table} --test 20% --out model --log log --json`, {
    writes: [named('model', 'model'), named('log', 'log')],
  }),
  command(
    'train with a checkpoint',
    `train boosting ${table} --max-iter 3 --out trees --fallback-out spare --checkpoint state --json`,
    { writes: [named('trees', 'model'), named('state', 'checkpoint')] },
  ),
  command('train with a recording', `train logistic ${table} --record recording --json`, {
    writes: [named('recording', 'record')],
  }),
  command(
    'train out of core',
    `train logistic ${table} --spill spill --warm-start model --out spilled --json`,
    { ...needsModel, writes: [named('spilled', 'model')], isLong: true },
  ),
  command('train with a profile', `train logistic ${table} --profile --json`, {
    writes: [byDefault('profile', 'profile')],
    isLong: true,
  }),
  command('train auto', `train auto ${table} --budget 2s --out best --json`, {
    writes: [named('best', 'model')],
    isLong: true,
  }),
  command('train a search', `train logistic ${table} --search C=0.1,1 --out winner --json`, {
    writes: [named('winner', 'model')],
    isLong: true,
  }),
  command(
    'train a custom algorithm',
    `train ./program.mjs ${table} --max-iter 2 --out own --json`,
    {
      writes: [named('own', 'model')],
    },
  ),
  command(
    'train topics',
    'train lda TEXTS --text text --n-components 2 --max-iter 3 --threads 1 --out lda --page lda.html --json',
    { writes: [named('lda', 'model'), named('lda.html')] },
  ),
  command(
    'train ratings',
    'train mf RATINGS --n-components 2 --max-iter 2 --threads 1 --out mf --json',
    {
      writes: [named('mf', 'model')],
    },
  ),
  command('train a network', `train dnn ${table} --max-iter 1 --out net --json`, {
    writes: [named('net', 'model')],
    isLong: true,
  }),
  command('evaluate', 'evaluate model TABLE --page evaluate.html --json', {
    ...needsModel,
    writes: [named('evaluate.html')],
  }),
  command('explain', 'explain model TABLE --page explain.html --rows shap.csv --json', {
    ...needsModel,
    writes: [named('explain.html'), named('shap.csv')],
  }),
  command('predict', 'predict model TABLE --out predicted.csv --json', {
    ...needsModel,
    writes: [named('predicted.csv')],
  }),
  command('predict to Parquet', 'predict model TABLE --out predicted.parquet --json', {
    ...needsModel,
    writes: [named('predicted.parquet')],
    isLong: true,
  }),
  command('predict into parts', 'predict model TABLE --out predicted/ --json', {
    ...needsModel,
    writes: [named('predicted', 'parts')],
  }),
  command('prediction page', 'predict model --page predict.html', {
    ...needsModel,
    writes: [named('predict.html')],
  }),
  command('recommend', 'recommend mf --all-users --out recommended.csv --json', {
    needs: ['train ratings'],
    writes: [named('recommended.csv')],
  }),
  command('recommend into parts', 'recommend mf --all-users --out recommended/ --json', {
    needs: ['train ratings'],
    writes: [named('recommended', 'parts')],
    isLong: true,
  }),
  command('topics', 'topics lda TEXTS --text text --page browser.html --json', {
    needs: ['train topics'],
    writes: [named('browser.html')],
  }),
  command('map', 'map VECTORS --drop passport,notes --threads 1 --out mapped.csv --json', {
    writes: [byDefault('map.html'), named('mapped.csv')],
  }),
  command('map to a page', 'map VECTORS --drop passport,notes --threads 1 --page named-map.html', {
    writes: [named('named-map.html')],
    isLong: true,
  }),
  command('export to ONNX', 'convert model model.onnx --json', {
    ...needsModel,
    writes: [named('model.onnx')],
  }),
  command('export to XGBoost', 'convert trees xgboost.json --json', {
    needs: ['train with a checkpoint'],
    writes: [named('xgboost.json')],
  }),
  command('export to PyTorch', 'convert net net.safetensors --json', {
    needs: ['train a network'],
    writes: [named('net.safetensors')],
    isLong: true,
  }),
  command('import', 'convert xgboost.json imported --json', {
    needs: ['export to XGBoost'],
    writes: [named('imported', 'model')],
  }),
  command('view', 'view log --out view.html', { ...needsModel, writes: [named('view.html')] }),
  command('diff', 'diff log log --json', needsModel),
  command('rerun', 'rerun log --out again --log log-again --json', {
    ...needsModel,
    writes: [named('again', 'model'), named('log-again', 'log')],
  }),
  command('replay', 'replay recording --json', { needs: ['train with a recording'] }),
  command('status', 'status --json'),
  command('why', 'why --json', { needs: ['train auto'], isLong: true }),
  command('models', 'models'),
  command('doctor', 'doctor', { isLong: true }),
  command('demo', 'demo --max-iter 1 --threads 1 --out demo --json', {
    writes: [named('demo', 'model'), byDefault('topics.html')],
    isLong: true,
  }),
  command('profile', `profile --out flames --json -- train logistic ${table}`, {
    writes: [named('flames', 'profile')],
  }),
  command(
    'launch',
    `launch --local 2 --secret secret -- train logistic ${table} --out launched --log launch-log --json`,
    { writes: [named('launched', 'model'), named('launch-log', 'log')] },
  ),
  command('launch with a profile', `launch --local 2 --profile=hosts -- train logistic ${table}`, {
    writes: [named('hosts', 'profile')],
    isLong: true,
  }),
  command('launch plan', `launch --local 2 --secret secret --dry-run -- train logistic ${table}`),
  command('manifest', `launch --kubernetes 2 -- train logistic ${table} --out /data/model`),
  command(
    'simulate',
    'simulate --hosts 2 --only ssp:1 --json -- train logistic TABLE --label late --drop notes --max-iter 2',
    { isLong: true },
  ),
  command('new', 'new project', { writes: [named('project', 'project')] }),
  command('kernel', 'kernel build sum.kernel.ts', {
    writes: [byDefault('sum.kernel.wasm'), byDefault('sum.kernel.debug.wasm')],
    isLong: true,
  }),
  command(
    'profile with captured calls',
    `profile --out captured --capture calls -- train ./summing.mjs ${table} --max-iter 2`,
    {
      needs: ['kernel'],
      writes: [named('captured', 'profile'), named('calls', 'profile')],
      isLong: true,
    },
  ),
  command('report', 'report --quick --only map --data report.csv', {
    writes: [byDefault('report.html'), named('report.csv')],
    isLong: true,
  }),
  command('report to a page', 'report --quick --only map --out named-report.html', {
    writes: [named('named-report.html')],
    isLong: true,
  }),
];

type Fit = (context: CallContext) => Promise<{ save(directory: string): Promise<void> }>;

const call = (
  name: string,
  covers: readonly string[],
  body: (context: CallContext) => Promise<unknown>,
  details: RouteDetails = {},
): OutputRoute => ({ ...defaults, name, covers, call: body, ...details });

/** Fits a model of the class `type`, and saves it in a folder of the route's name. */
const saving = (type: string, fit: Fit, path = type): OutputRoute =>
  call(
    `save ${path}`,
    [`${type}.save`],
    async (context) => (await fit(context)).save(context.at(path)),
    { writes: [named(path, type === 'PipelineModel' ? 'pipeline' : 'model')] },
  );

const one = { threads: 1 };
const dropping = { ...one, table: { drop: ['notes'] } };
const readRows = async (
  { library: { readTable }, at, inputs }: CallContext,
  input = inputs.table,
) => (await readTable(at(input))).toArray();
/** Makes a route's function from one that takes the library and the rows of the table. */
const onRows =
  <T>(use: (P: typeof library, rows: never[]) => Promise<T>) =>
  async (context: CallContext) =>
    use(context.library, (await readRows(context)) as never[]);
const fitClassifier = onRows((P, rows) => new P.LogisticRegression(dropping).fit(rows, 'late'));
const matrix = Array.from({ length: 40 }, (_, i) => [i % 7, (i * i) % 11, i % 2]);
const members = (P: typeof library) =>
  [
    ['linear', new P.LogisticRegression(dropping)],
    ['tree', new P.DecisionTreeClassifier(dropping)],
  ] as never;

const libraryRoutes: readonly OutputRoute[] = [
  saving('ClassificationModel', fitClassifier),
  saving(
    'RegressionModel',
    onRows((P, rows) => new P.Ridge(dropping).fit(rows, 'amount')),
  ),
  saving(
    'TargetsModel',
    onRows((P, rows) => new P.Ridge(dropping).fitTargets(rows, ['amount', 'age'])),
  ),
  saving('MultiOutputModel', ({ library: P }) => new P.Ridge(one).fit(matrix, matrix)),
  saving(
    'DummyClassifierModel',
    onRows((P, rows) => new P.DummyClassifier().fit(rows, 'late')),
  ),
  saving(
    'KMeansModel',
    onRows((P, rows) => new P.KMeans({ ...dropping, nClusters: 2 }).fit(rows)),
  ),
  saving(
    'GaussianMixtureModel',
    onRows((P, rows) => new P.GaussianMixture(dropping).fit(rows)),
  ),
  saving(
    'DBSCANModel',
    onRows((P, rows) => new P.DBSCAN(dropping).fit(rows)),
  ),
  saving(
    'HDBSCANModel',
    onRows((P, rows) => new P.HDBSCAN(dropping).fit(rows)),
  ),
  saving(
    'UMAPModel',
    onRows((P, rows) => new P.UMAP({ ...dropping, nEpochs: 11 }).fit(rows)),
  ),
  saving(
    'NearestNeighborsModel',
    onRows((P, rows) => new P.NearestNeighbors(dropping).fit(rows)),
  ),
  saving('VectorIndex', async ({ library: P }) => {
    const index = new P.VectorIndex<number>(one);
    await index.upsert([...matrix.keys()], matrix);
    return index;
  }),
  saving(
    'IsolationForestModel',
    onRows((P, rows) => new P.IsolationForest({ ...dropping, nEstimators: 3 }).fit(rows)),
  ),
  saving(
    'FactorModel',
    onRows((P, rows) => new P.PCA({ ...dropping, nComponents: 2 }).fit(rows)),
  ),
  saving(
    'AutoencoderModel',
    onRows((P, rows) => new P.Autoencoder({ ...dropping, maxIter: 1 }).fit(rows)),
  ),
  saving('TopicModel', async (context) => {
    const texts = (await readRows(context, context.inputs.texts)).map(({ text }) => String(text));
    const { LatentDirichletAllocation } = context.library;
    return new LatentDirichletAllocation({ ...one, nComponents: 2, maxIter: 2 }).fit(texts);
  }),
  saving('MatrixFactorizationModel', async (context) => {
    const ratings = (await readRows(context, context.inputs.ratings)) as never[];
    return new context.library.MatrixFactorization({ ...one, maxIter: 2 }).fit(ratings);
  }),
  saving('ScalerModel', ({ library: P }) => new P.StandardScaler().fit(matrix)),
  saving('PolynomialFeaturesModel', ({ library: P }) => new P.PolynomialFeatures().fit(matrix)),
  saving(
    'PipelineModel',
    onRows((P, rows) =>
      P.makePipeline(new P.PCA({ ...dropping, nComponents: 2 }), new P.Ridge(one)).fit(
        rows,
        'amount',
      ),
    ),
  ),
  saving(
    'ClassificationModel',
    onRows((P, rows) => new P.VotingClassifier({ estimators: members(P) }).fit(rows, 'late')),
    'ensemble',
  ),
  saving(
    'ProgramModel',
    async (context) =>
      context.library.run(context.at('program.mjs'), {
        ...dropping,
        data: (await readRows(context)) as never[],
        target: 'late',
        maxIter: 2,
      }),
    'ProgramModel',
  ),
  call('toBytes', ['toBytes'], async (context) =>
    context.library.toBytes(await fitClassifier(context)),
  ),
  call(
    'exportText',
    ['exportText'],
    onRows(async (P, rows) =>
      P.exportText(await new P.DecisionTreeClassifier(dropping).fit(rows, 'late')),
    ),
  ),
  call(
    'fit with a checkpoint',
    [],
    async (context) => {
      const checkpoint = { directory: context.at('fit-state') };
      const estimator = new context.library.XGBClassifier({ ...dropping, maxIter: 3, checkpoint });
      await estimator.fit((await readRows(context)) as never[], 'late');
    },
    { writes: [named('fit-state', 'checkpoint')] },
  ),
  call(
    'train()',
    ['train'],
    ({ library: P, at, inputs }) =>
      P.train({
        ...one,
        model: 'logistic',
        data: at(inputs.table),
        label: 'late',
        table: { drop: ['notes'] },
        out: at('trained'),
        log: at('trained-log'),
      }),
    { writes: [named('trained', 'model'), named('trained-log', 'log')] },
  ),
  call(
    'convert()',
    ['convert'],
    ({ library: P, at }) => P.convert(at('trained'), at('trained.onnx')),
    {
      needs: ['train()'],
      writes: [named('trained.onnx')],
    },
  ),
];

export const outputRoutes: readonly OutputRoute[] = [...commandRoutes, ...libraryRoutes];

/** Every cell that no model uses begins with this, and so does the secret of the hosts. */
export const canaryPrefix = 'CANARY';

const program = `import { defineSamples } from 'perpetuum';
export const program = defineSamples({
  tables: () => [{ name: 'w', rows: 1, columns: 1 }],
  push: (ctx) => ctx.table('w').inc(0, [1]),
  predict: () => 0,
});`;

const kernel = `export function sum(count: i32, x: usize): f64 {
  let total: f64 = 0;
  for (let i = 0; i < count; i++) total += load<f32>(x + 4 * <usize>i);
  return total;
}`;

const toCsv = (rows: readonly object[]) =>
  `${[Object.keys(rows[0]!), ...rows.map((row): unknown[] => Object.values(row))].join('\n')}\n`;

/**
 * The files that the routes read, by name. Models drop `passport` as an ID, and the routes
 * drop `notes`.
 */
export function createRouteFiles(): Readonly<Record<string, string>> {
  const draw = <T>(create: (i: number) => T) => Array.from({ length: 120 }, (_, i) => create(i));
  const unused = (i: number) => ({
    passport: `${canaryPrefix}passport${4410 + 37 * i}`,
    notes: `${canaryPrefix}notes${i % 3}`,
  });
  const words = ['apple pear plum cherry', 'engine wheel brake clutch', 'river lake ocean stream'];
  const rows = draw((i) => ({
    ...unused(i),
    age: 20 + ((i * 7) % 45),
    amount: ((i * 37) % 101) / 4,
    plan: ['basic', 'plus', 'team'][i % 3],
    late: ((i * 7) % 45) + (i % 11) > 27 ? 'yes' : 'no',
  }));
  const vectors = draw((i) => ({
    id: i,
    text: words[i % 3],
    ...unused(i),
    vector: [1 + (i % 3) * 5, ((i * 7) % 13) / 9, ((i * 5) % 17) / 9, 3 - (i % 3)],
  }));
  return {
    [localInputs.table]: toCsv(rows),
    [localInputs.texts]: toCsv(
      draw((i) => ({ text: `${words[i % 3]} ${words[i % 2]}`, notes: unused(i).notes })),
    ),
    [localInputs.ratings]: toCsv(
      draw((i) => ({ user: `u${i % 12}`, item: `i${i % 11}`, rating: 1 + (i % 5), ...unused(i) })),
    ),
    [localInputs.vectors]: vectors.map((row) => `${JSON.stringify(row)}\n`).join(''),
    'program.mjs': program,
    'summing.mjs': `export const kernels = './sum.kernel.wasm';\n${program.replace('[1]', '[ctx.userKernels.sum(1, ctx.rows().blocks[0].x)]')}`,
    'sum.kernel.ts': kernel,
    secret: `${canaryPrefix}clusterSecret0123456789`,
  };
}

/** Writes the inputs of all routes into `folder`, and links the package and the compiler of kernels. */
export function prepareRouteFolder(folder: string): void {
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  linkPackage(join(folder, 'node_modules/perpetuum'));
  const compiler = 'node_modules/assemblyscript';
  if (!isWindows) symlinkSync(join(packageFolder, compiler), join(folder, compiler));
  for (const [name, text] of Object.entries(createRouteFiles()))
    writeFileSync(join(folder, name), text, { mode: 0o600 });
}

/** The arguments of a command's route. */
export const toRouteArguments = (line: string, inputs = localInputs): readonly string[] =>
  line
    .split(' ')
    .map((word) =>
      /^(TABLE|TEXTS|RATINGS|VECTORS)$/.test(word)
        ? inputs[word.toLowerCase() as keyof RouteInputs]
        : word,
    );

/** The routes that must have run before this one, in order. */
export const listPrerequisites = ({ needs }: OutputRoute): readonly OutputRoute[] =>
  outputRoutes
    .filter(({ name }) => needs.includes(name))
    .flatMap((route) => [...listPrerequisites(route), route]);

/** `value` is what a call has returned. A call that throws has the code 1, and its error in `err`. */
export type RouteResult = ProcessResult & { readonly value?: unknown };

/** Runs one route in a folder of `prepareRouteFolder`: a command in a process of its own, a call in this one. */
export async function runRoute(
  route: OutputRoute,
  folder: string,
  inputs = localInputs,
): Promise<RouteResult> {
  if ('line' in route) return perpetuum(toRouteArguments(route.line, inputs), folder);
  const at = (path: string) => (path.includes('://') ? path : join(folder, path));
  return route.call({ library, at, inputs }).then(
    (value) => ({ code: 0, out: '', err: '', value }),
    (error: unknown) => ({ code: 1, out: '', err: String(error) }),
  );
}
