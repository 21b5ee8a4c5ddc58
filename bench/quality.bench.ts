// Do the defaults hold on any table? Checks the quality of randomly drawn jobs; bench/quality/README.md has the method.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { upTo } from '../src/base/lists.ts';
import { smoke, table } from './bench.ts';
import { openJournal } from './journal.ts';
import { isInstalled, skipsPeers } from './peers/programs.ts';
import { python, pythonHint } from './peers/python.ts';
import { compareLosses, qualityChecks, type Result } from './quality/checks.ts';
import { describeJob, drawJob } from './quality/job.ts';
import { fit, importLibrary, type Trial } from './quality/library.ts';
import { modelLists } from './quality/models.ts';
import { predict } from './quality/outputs.ts';
import { startPeer } from './quality/peer.ts';
import { readPublicTables } from './quality/public-tables.ts';
import { routeChecks } from './quality/routes.ts';

const text = { type: 'string' } as const;
const { values: options } = parseArgs({
  options: {
    seed: text,
    list: text,
    count: text,
    jobs: text,
    project: text,
    smoke: { type: 'boolean' },
  },
});
const seed = Number(options.seed ?? 1);
const count = Number(options.count ?? (smoke ? 16 : 200));
const numbers = options.jobs?.split(',').map(Number) ?? upTo(count).map((i) => i + 1);
if (![seed, count, ...numbers].every(Number.isInteger))
  throw new Error('--seed, --count and --jobs take integers');
const models = modelLists[options.list ?? 'first'];
if (models === undefined) throw new Error(`--list takes ${Object.keys(modelLists).join(' or ')}`);

// The library's warnings about the drawn tables would bury the results.
process.removeAllListeners('warning');
const library = await importLibrary(options.project ?? '.');
const hasPeers = isInstalled(
  'the peers',
  [python, '-c', 'import sklearn, lightgbm, pandas'],
  pythonHint,
);
const hasTables = isInstalled(
  'the public tables',
  ['Rscript', '--version'],
  'see bench/peers/scripts/tables.R',
);
const peer = hasPeers ? startPeer() : undefined;
const publicTables = hasTables ? await readPublicTables(library) : [];

const checks = { ...qualityChecks, ...routeChecks };

/** By check: what is wrong, or false. Checks that do not apply are absent. */
type Verdicts = Record<string, string | false>;
type Judgement = {
  readonly verdicts: Verdicts;
  readonly losses?: ReturnType<typeof compareLosses>;
};

const describeError = (error: unknown) => `error: ${String(error).split('\n')[0]!.slice(0, 200)}`;

async function judge(trial: Trial): Promise<Judgement> {
  const asked = peer?.predict(trial);
  const fitted = await fit(trial, trial.table.train)
    .then(async (model) => ({ model, predictions: await predict(trial, model, trial.table.test) }))
    .catch(describeError);
  const answer = await asked;
  if (typeof fitted === 'string') return { verdicts: { fit: fitted } };
  if (typeof answer === 'string') process.stderr.write(`the peer failed: ${answer}\n`);
  const result: Result = {
    ...trial,
    ...fitted,
    peer: typeof answer === 'string' ? undefined : answer,
  };
  const verdicts: Verdicts = { fit: false };
  for (const [name, check] of Object.entries(checks)) {
    const verdict = await Promise.resolve(result).then(check).catch(describeError);
    if (verdict !== undefined) verdicts[name] = verdict;
  }
  return { verdicts, losses: compareLosses(result) };
}

const listFindings = ({ verdicts }: Judgement) =>
  Object.entries(verdicts)
    .flatMap(([name, verdict]) => (verdict ? `${name}: ${verdict}` : []))
    .join('; ')
    .replaceAll('|', '\\|');

const journal = openJournal<Judgement & { readonly name: string }>();
for (const number of numbers) {
  const job = drawJob(models, { seed, number, maxRows: smoke ? 200 : Infinity }, publicTables);
  // What fits into a time budget depends on the machine's load, and a test must not.
  if (smoke && 'budget' in job.options) continue;
  const [id, name] = [`${seed}.${number}`, describeJob(job)];
  await journal.measure(id, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'perpetuum-quality-'));
    const judgement = await judge({ ...job, library, folder }).finally(() =>
      rmSync(folder, { recursive: true }),
    );
    process.stderr.write(`${id} | ${name} | ${listFindings(judgement)}\n`);
    const isPublic = publicTables.some((one) => one.name === job.table.traits[0]);
    return {
      name,
      source: isPublic ? 'public' : 'synthetic',
      hasDefaults: job.hasDefaults,
      ...judgement,
    };
  });
}
peer?.close();
await library.close();

const all = journal.records;
const findings = all.filter(listFindings).map((job) => [job.name, listFindings(job)]);
table(
  `Seed ${seed}: ${findings.length} of ${all.length} jobs fail a check`,
  ['check', 'jobs', 'failed'],
  ['fit', ...Object.keys(checks)].map((name) => {
    const verdicts = all.flatMap(({ verdicts }) => verdicts[name] ?? []);
    return [name, `${verdicts.length}`, `${verdicts.filter(Boolean).length}`];
  }),
);
if (findings.length > 0) table('Failed jobs', ['model and table', 'findings'], findings);
// The smoke size is the sweep's quick part, which the tests run.
if (findings.length > 0 && skipsPeers) process.exitCode = 1;
