// The sections on accuracy, from the quality sweep.
import { formatNinetieth, formatRatios, formatTable } from './format.mjs';

export function describeAccuracy(results) {
  const jobs = results.readJobs('quality').filter(({ losses }) => losses?.peer > 0);
  const rows = ['public', 'synthetic'].flatMap((source) =>
    [true, false].flatMap((hasDefaults) => {
      const ratios = jobs
        .filter((job) => job.source === source && job.hasDefaults === hasDefaults)
        // JSON stores a loss that is not finite as null.
        .map(({ losses }) => (losses.ours ?? Infinity) / losses.peer);
      if (ratios.length === 0) return [];
      return [
        [
          source,
          hasDefaults ? 'default' : 'drawn',
          ratios.length,
          formatRatios(ratios),
          formatNinetieth(ratios),
        ],
      ];
    }),
  );
  return [
    formatTable(['tables', 'hyperparameters', 'jobs', 'test loss ratio', '90th percentile'], rows),
  ];
}

export function describeFailedChecks(results) {
  const jobs = results.readJobs('quality');
  const failures = jobs
    .map(({ verdicts }) => Object.keys(verdicts).filter((check) => verdicts[check]))
    .filter((checks) => checks.length > 0);
  const counts = [...new Set(failures.flat())].map(
    (check) => `${check} (${failures.filter((checks) => checks.includes(check)).length})`,
  );
  return [
    failures.length > 0 &&
      `**A failed quality check**, in ${failures.length} of ${jobs.length} jobs: ${counts.join(', ')}. [The results](../bench/results/quality.md) list each one.`,
  ];
}
