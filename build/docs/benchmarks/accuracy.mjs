// The sections on accuracy, from the quality sweep.
import { formatList, formatNinetieth, formatRatios, formatTable } from './format.mjs';

/** The jobs that have a ratio of Perpetuum's test loss to the peer's. */
export const readLossRatios = (results) =>
  results
    .readJobs('quality')
    .filter(({ losses }) => losses?.peer > 0)
    // JSON stores a loss that is not finite as null.
    .map((job) => ({ ...job, ratio: (job.losses.ours ?? Infinity) / job.losses.peer }));

export function describeAccuracy(results) {
  const jobs = readLossRatios(results);
  const rows = ['public', 'synthetic'].flatMap((source) =>
    [true, false].flatMap((hasDefaults) => {
      const ratios = jobs
        .filter((job) => job.source === source && job.hasDefaults === hasDefaults)
        .map(({ ratio }) => ratio);
      if (ratios.length === 0) return [];
      return [
        [
          source,
          hasDefaults ? 'default' : 'random',
          ratios.length,
          formatRatios(ratios),
          formatNinetieth(ratios),
        ],
      ];
    }),
  );
  return [
    formatTable(['data', 'hyperparameters', 'jobs', 'test loss ratio', '90th percentile'], rows),
  ];
}

const checkNames = {
  peer: 'against the other library',
  constant: 'against a constant prediction',
};

export function describeFailedChecks(results) {
  const jobs = results.readJobs('quality');
  const failures = jobs
    .map(({ verdicts }) => Object.keys(verdicts).filter((check) => verdicts[check]))
    .filter((checks) => checks.length > 0);
  const counts = [...new Set(failures.flat())].map((check) => {
    const count = failures.filter((checks) => checks.includes(check)).length;
    return `${count} ${checkNames[check] ?? `in the check "${check}"`}`;
  });
  return [
    failures.length > 0 &&
      `**Accuracy.** ${failures.length} of ${jobs.length} jobs failed a quality check: ${formatList(counts)}.\n[The results](../bench/results/quality.md) list each one.`,
  ];
}
