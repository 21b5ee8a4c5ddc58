// The sections on the runs of sheer size, which have their own commits.
import { cite, code, formatDigits, formatTable, groupByModel } from './format.mjs';

/** A cell lists the megabytes of each host. */
const formatPeak = (cell) => `${formatDigits(Math.max(...cell.split(', ').map(Number)), 5)} MB`;

export function describeModelSize(results) {
  const report = results.readReport('large');
  const findRows = (start) => report.tables.find(({ title }) => title.startsWith(start)).rows;
  const runs = findRows('Models that').map(([name, , memory]) => {
    const [, model, size, unit] = /^(\w+): (\S+) (.*)/.exec(name);
    return { model, unit, cell: memory === 'refused' ? `${size}: too large` : size };
  });
  const rows = groupByModel(runs).map(([model, own]) => [
    model === 'program' ? 'custom algorithm' : code(model),
    own[0].unit,
    ...own.map(({ cell }) => cell),
  ]);
  const [[tokens, , nonzero, memory, seconds]] = findRows('A million topics');
  const [cold, warm] = findRows('A service');
  return [
    formatTable(
      ['model', 'size is counted in', '1 host', 'trained on 2 hosts', 'trained on 4 hosts'],
      rows,
    ),
    `**A trillion counts.** Four hosts ran one iteration of \`lda\` with a million topics and a million words, on ${tokens} tokens.\n` +
      `That model has a trillion counts, but only ${nonzero} of them are nonzero, and only those take memory.\n` +
      `The run took up to ${formatPeak(memory)} on each host, and ${seconds} s of CPU time in all. Its documents are random, so it shows capacity, not topic quality.`,
    `**Serving.** A process that serves recommendations from an \`mf\` model of ${formatPeak(warm[0])} uses ${formatPeak(warm[2])} of memory.\nIt takes ${cold[3]} ms per user at first, and ${warm[3]} ms when warm.`,
    cite('large', report),
  ];
}

export function describeDataSize(results) {
  const report = results.readReport('data-lake');
  const rows = report.tables.map(({ title, rows: [train, predict] }) => [
    title,
    train[1],
    ...[train[2], train[3], predict[3]].map(formatPeak),
  ]);
  return [
    formatTable(
      [
        'Parquet data',
        'hosts',
        'read per host',
        'peak memory per host, training',
        'peak memory per host, prediction',
      ],
      rows,
    ),
    cite('data-lake', report),
  ];
}

export const describeManyRows = (results) =>
  ['rows-logistic', 'rows-boosting'].filter(results.hasReport).flatMap((name) => {
    const report = results.readReport(name);
    const [{ title, rows }] = report.tables;
    const header = [
      'rows',
      'hosts',
      'passes',
      'CPU seconds',
      'peak memory per host',
      'test log loss',
    ];
    const cells = rows.map((row) => row.with(4, formatPeak(row[4])));
    return [`${title}:`, formatTable(header, cells), cite(name, report)];
  });
