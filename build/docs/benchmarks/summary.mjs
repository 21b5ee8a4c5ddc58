// The results in plain words: the opening of the benchmarks page, and the README's sentence on speed.
import { median } from '../svg.mjs';
import { readLossRatios } from './accuracy.mjs';
import { formatList, formatRatio, groupByModel } from './format.mjs';
import { getModelName, getShapeName } from './names.mjs';
import { formatSpeedupRange, readTurns } from './scaling.mjs';
import { groupByShape, isLong, longSeconds, readFullSizeJobs, readList } from './speed.mjs';

const formatMedianRatio = (jobs) => formatRatio(median(jobs.map(({ ratio }) => ratio)));

/** Sentences on all jobs, and on the long and the short ones. Empty without jobs. */
function describeMedians(jobs) {
  if (jobs.length === 0) return [];
  const { long, short } = Object.groupBy(jobs, (job) => (isLong(job) ? 'long' : 'short'));
  return [
    `On one thread, Perpetuum takes ${formatMedianRatio(jobs)} times as long as the fastest native library, such as scikit-learn, LightGBM or XGBoost (median of ${jobs.length} random jobs on synthetic data).`,
    long &&
      short &&
      `Where that library needs over ${longSeconds} s, the ratio is ${formatMedianRatio(long)}; on shorter jobs it is ${formatMedianRatio(short)}.`,
  ];
}

function describeSmallTables(results) {
  const jobs = readList(results, 'small');
  return (
    jobs.length > 0 &&
    `On small tables, where a fit lasts milliseconds, it takes ${formatMedianRatio(jobs)} times as long.`
  );
}

/** For the README. */
export function describeSpeedSummary(results) {
  const sentences = [...describeMedians(readFullSizeJobs(results)), describeSmallTables(results)];
  return [sentences.filter(Boolean).join('\n')];
}

/** The two-sided sign test at 5%: whether `wins` of `count` fair coins are too many for chance. */
function isSignificant(wins, count) {
  let [tail, probability] = [0, 0.5 ** count];
  for (let losses = 0; losses <= count - wins; losses++) {
    tail += probability;
    probability *= (count - losses) / (losses + 1);
  }
  return 2 * tail < 0.05;
}

/** Names the models and shapes with significantly many jobs for which `isWin` holds. */
function describeClearCases(jobs, word, isWin) {
  const list = (groups, getName) =>
    formatList(
      [...groups].flatMap(([name, own]) =>
        isSignificant(own.filter(isWin).length, own.length) ? [getName(name)] : [],
      ),
    );
  const models = list(groupByModel(jobs), getModelName);
  const shapes = list(groupByShape(jobs), getShapeName);
  const cases = [models && `for ${models}`, shapes && `on ${shapes}`].filter(Boolean);
  return cases.length > 0 && `It is clearly ${word} ${cases.join(', and ')}.`;
}

export function describeSummary(results) {
  const jobs = readFullSizeJobs(results);
  const [overall, byLength] = describeMedians(jobs);
  const losses = readLossRatios(results).map(({ ratio }) => ratio);
  const [threads, hosts] = ['2 threads', '2 hosts'].map((setup) =>
    formatSpeedupRange(readTurns(results), setup),
  );
  const items = [
    overall && [
      `**[Speed](#speed).** ${overall}`,
      byLength,
      describeClearCases(jobs, 'faster', ({ ratio }) => ratio < 1),
      describeClearCases(jobs, 'slower', ({ ratio, isBound }) => ratio > 1 && !isBound),
      describeSmallTables(results),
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
