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
  '§target: 1': /Alias of `label`/,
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

test.run();
