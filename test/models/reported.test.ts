// The last objective that a training reports is the objective of its result: the page of a run draws the reports and
// states the result.
import { basename } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { smallData } from '../helpers/small-data.ts';

const { classes, numbers, ratings, wide } = smallData('reported');

for (const line of [
  `boosting ${classes} --trees 9`,
  `boosting ${classes} --trees 9 --early-stopping no`,
  `dml ${classes} --rank 2 --passes 2`,
  `elastic-net ${numbers} --passes 2`,
  `kmeans ${classes} --clusters 3 --passes 2`,
  `logistic ${classes} --passes 2`,
  `mf ${ratings} --solver als --passes 2`,
  `mlr ${classes} --passes 2`,
  `nmf ${wide} --rank 2 --passes 2`,
  `sparse-coding ${wide} --atoms 3 --passes 2`,
  `svm ${classes} --passes 2`,
  `svr ${numbers} --passes 2`,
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
