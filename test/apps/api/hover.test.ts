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
    assert.ok(signature.length > 20 && signature.length < 260, hover);
    assert.not.match(signature, /extends [^,>]* \? /);
    assert.match(hover, /const model = await new \w+\(/);
  }
});

test.run();
