// The last objective that a training reports is the objective of its result: the page of a run draws the reports and
// states the result.
import { basename } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { smallData } from '../helpers/small-data.ts';

const { classes, numbers, ratings, wide } = smallData('reported');

for (const line of [
  `boosting ${classes} --n-estimators 9 --early-stopping=auto`,
  `boosting ${classes} --n-estimators 9 --no-early-stopping`,
  `dml ${classes} --n-components 2 --max-iter 2`,
  `elastic-net ${numbers} --max-iter 2`,
  `kmeans ${classes} --n-clusters 3 --max-iter 2`,
  `logistic ${classes} --max-iter 2`,
  `mf ${ratings} --solver als --max-iter 2`,
  `mlr ${classes} --max-iter 2`,
  `nmf ${wide} --n-components 2 --max-iter 2`,
  `sparse-coding ${wide} --n-components 3 --max-iter 2`,
  `svm ${classes} --max-iter 2`,
  `svr ${numbers} --max-iter 2`,
]) {
  const [model, , ...rest] = line.split(' ');
  test(`the last reported objective matches the result: ${[basename(model!), ...rest].join(' ')}`, async () => {
    const seen: number[] = [];
    const { objective } = await trainOnSite(parseTrainJob(line), { threads: [1] }, () => ({
      onEvent(event) {
        const value = event.kind === 'progress' ? event.values['objective'] : undefined;
        if (value !== undefined) seen.push(value);
      },
    }));
    const last = seen.at(-1) ?? objective;
    assert.ok(Math.abs(last / objective - 1) < 1e-5, `${last}, and the result has ${objective}`);
  });
}

test.run();
