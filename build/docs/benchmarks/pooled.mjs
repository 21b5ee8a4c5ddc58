// The medians of bench/results/sweep.md, which pools several seeds and has a commit of its own.

/** The rows of the table "By shape" or "By model", by their first cell. Few jobs have no interval: `low` and `high` are then NaN. */
export function readPooledMedians(results, field) {
  const tables = results.hasReport('sweep') ? results.readReport('sweep').tables : [];
  const { rows = [] } = tables.find(({ title }) => title.startsWith(`By ${field}`)) ?? {};
  return new Map(
    rows.map(([name, jobs, text]) => {
      const numbers = text.replaceAll('failed', 'Infinity').match(/[\d.]+|Infinity/g) ?? [];
      const [ratio, low, high] = [0, 1, 2].map((i) => Number(numbers[i]));
      return [name, { jobs, text, ratio, low, high }];
    }),
  );
}
