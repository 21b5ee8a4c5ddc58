// The results in plain words: the opening of the benchmarks page, and the README's sentence on speed.
import { median } from '../svg.mjs';
import { readLossRatios } from './accuracy.mjs';
import { formatList, formatRatio } from './format.mjs';
import { getModelName, getShapeName } from './names.mjs';
import { readPooledMedians } from './pooled.mjs';
import { formatSpeedupRange, readTurns } from './scaling.mjs';
import { readList } from './speed.mjs';

/** faiss is named if it was the fastest peer of a pooled job. */
function describePeers(results) {
  const { rows } = results.readReport('sweep').tables[0];
  const faiss = rows.some(([, , peer]) => peer.endsWith('faiss')) ? ['faiss'] : [];
  return `the fastest of ${formatList(['scikit-learn', 'LightGBM', 'XGBoost', ...faiss])}`;
}

function formatSmallRatio(results) {
  const ratios = readList(results, 'small').map(({ ratio }) => ratio);
  return ratios.length > 0 && `${median(ratios).toFixed(1)} times as long`;
}

/** For the README. The pooled seeds have the most jobs, and so the most reliable median. */
export function describeSpeedSummary(results) {
  const all = readPooledMedians(results, 'shape').get('all');
  const small = formatSmallRatio(results);
  return [
    all &&
      `On one thread, Perpetuum takes ${formatRatio(all.ratio)} times as long as ${describePeers(results)} (median of ${all.jobs} random jobs on synthetic data)` +
        (small
          ? `,\nbut it is slower on small tables, where a fit lasts milliseconds and takes ${small}.`
          : '.'),
  ];
}

/** Names the models and shapes whose confidence interval lies wholly on one side of 1. */
function describeClearCases(results, word, isClear) {
  const list = (field, getName) =>
    formatList(
      [...readPooledMedians(results, field)].flatMap(([name, interval]) =>
        name !== 'all' && isClear(interval) ? [getName(name)] : [],
      ),
    );
  const [models, shapes] = [list('model', getModelName), list('shape', getShapeName)];
  const cases = [models && `for ${models}`, shapes && `on ${shapes}`].filter(Boolean);
  return cases.length > 0 && `It is clearly ${word} ${cases.join(', and ')}.`;
}

export function describeSummary(results) {
  const all = readPooledMedians(results, 'shape').get('all');
  const small = formatSmallRatio(results);
  const losses = readLossRatios(results).map(({ ratio }) => ratio);
  const [threads, hosts] = ['2 threads', '2 hosts'].map((setup) =>
    formatSpeedupRange(readTurns(results), setup),
  );
  const items = [
    all && [
      `**[Speed](#speed).** On one thread, Perpetuum takes ${formatRatio(all.ratio)} times as long as ${describePeers(results)}, in the median of ${all.jobs} random jobs.`,
      describeClearCases(results, 'faster', ({ high }) => high < 1),
      describeClearCases(results, 'slower', ({ low }) => low > 1),
    ],
    small && [
      `**[Small tables](#by-group-of-models)** are slower. A fit takes only milliseconds, but ${small} as in those libraries.`,
    ],
    losses.length > 0 && [
      `**[Accuracy](#accuracy).** The test loss is ${formatRatio(median(losses))} times that of scikit-learn or LightGBM, in the median of ${losses.length} random jobs.`,
    ],
    threads &&
      hosts && [
        `**[Scaling](#threads-and-hosts).** On large jobs, two threads are ${threads} times as fast as one, and two processes ${hosts} times.`,
        'Separate machines have not been measured.',
      ],
  ];
  return [
    items
      .filter(Boolean)
      .map((sentences) => `- ${sentences.filter(Boolean).join('\n  ')}`)
      .join('\n'),
  ];
}
