// What an editor shows for the library's classes and methods.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { readHovers } from '../../helpers/language-server.ts';

const program = `
import { GradientBoostingClassifier, KMeans, Lasso } from ${JSON.stringify(join(packageFolder, 'src/index.ts'))};
interface Customer { age: number; churned: boolean }
declare const rows: Customer[];
§GradientBoostingClassifier;
const estimator = new §GradientBoostingClassifier({ nEstimators: 5 });
estimator.§fit;
const model = await estimator.§fit(rows, 'churned');
await new §Lasso().fit(rows, 'age');
await new Lasso().§fit(rows, 'age');
await new KMeans().§fit(rows);
(await model.score(rows)).§auc;
`;

test('hover: a class and its fit show a short signature, a sentence and an example', async () => {
  const hovers = await withFolder((folder) => readHovers(folder, program));
  assert.match(hovers.pop()!, /auc: number[^]*Area under the ROC curve/);
  assert.is(hovers.length, 7);
  for (const hover of hovers) {
    const signature = hover.slice(0, hover.search(/(Gradient-boosted|Linear|Fits a) /));
    assert.ok(signature.length > 20 && signature.length < 300, hover);
    assert.not.match(signature, /extends [^,>]* \? /);
    assert.match(hover, /const model = await new \w+\(/);
  }
});

/** Options of `train`, and what the package's declarations say about them. */
const trainOptions = {
  '§out: ""': /Folder to save the model in\. Default: not saved/,
  '§fallbackOut: ""': /if `out` cannot be written/,
  '§delimiter: ";"': /Column delimiter/,
  '§label: 1': /by name or 0-based index/,
  '§target: 1': /The same as `label`/,
  '§maxIter: 1': /Maximum number of epochs/,
  '§maxRestarts: 1': /Default: 0, unless `checkpoint`/,
  'search: { space: {}, §cv: 2 }': /folds of the search/,
};

test("hover: an option of train shows its table's help, or else its doc comment", async () => {
  const entry = JSON.stringify(join(packageFolder, 'build/types/package/index.mjs'));
  const lines = Object.keys(trainOptions).join(',\n');
  const call = `import { train } from ${entry};\nawait train({ model: '', data: '',\n${lines} });`;
  const hovers = await withFolder((folder) => readHovers(folder, call));
  Object.values(trainOptions).forEach((text, at) => assert.match(hovers[at]!, text, hovers[at]));
});

/** Options of classes, and their hovers: the type, and all of the text. */
const classOptions = {
  'SVC({ §kernel: "linear" })': /"linear" \| "rbf"[^]*boundaries\. Default: `'rbf'`\.$/,
  'SVC({ §gamma: 1 })': /With `kernel: 'rbf'`: kernel coefficient/,
  'Lasso({ §phaseSize: 1 })': /With `updates: 'independent'`: number of [^]* Default: 32\.$/,
  'LogisticRegression({ §l1Ratio: 1 })': /undefined\s*The share of L1 [^]* Default: 0\.$/,
  'XGBClassifier({ §classWeight: { a: 2 } })': /Record<string, number>[^]*`\{ yes: 5, no: 1 \}`/,
  'XGBClassifier({ §nIterNoChange: 2 })': /number \| false[^]*The same as `earlyStoppingRounds`/,
  'XGBClassifier({ §maxBin: 255 })': /Accepted and ignored: a feature always has at most 255 bins/,
  'RandomForestRegressor({ §oobScore: true })': /Accepted and ignored/,
  'KMeans({ §maxIter: 1 })': /Default: 300\.$/,
  'KNeighborsClassifier({ §p: 1 })': /1 \| 2[^]*`1` is `metric: 'manhattan'`/,
  '§GridSearchCV(new ml.Ridge(), { alpha: [1] })':
    /options\?: ml.GridSearchCVOptions<[^]*A grid search/,
};

test('hover: an option of a class shows its real type, and its text for TypeScript', async () => {
  const entry = JSON.stringify(join(packageFolder, 'build/types/package/index.mjs'));
  const lines = Object.keys(classOptions).map((call) => `new ml.${call};`);
  const text = [`import * as ml from ${entry};`, ...lines].join('\n');
  const hovers = await withFolder((folder) => readHovers(folder, text));
  Object.values(classOptions).forEach((each, at) =>
    assert.match(hovers[at]!.trim(), each, hovers[at]),
  );
});

test.run();
