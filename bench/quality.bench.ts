// Do the defaults hold on any data? Checks the quality of randomly drawn jobs; bench/quality/README.md has the method.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { upTo } from '../src/base/lists.ts';
import { digits, smoke, table } from './bench.ts';
import { openJournal } from './journal.ts';
import { isInstalled, skipsPeers } from './peers/programs.ts';
import { families } from './quality/families.ts';
import { createTableFamily } from './quality/families/tables.ts';
import type { DrawnJob, Judgement } from './quality/family.ts';
import { describeError, importLibrary } from './quality/library.ts';
import { modelLists } from './quality/models.ts';
import { startPeers } from './quality/peer.ts';
import { readPublicTables } from './quality/public-tables.ts';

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
const smokeLists = [...upTo(16).map(() => 'first'), ...Object.keys(families)];
const lists = options.list?.split(',') ?? (smoke ? smokeLists : ['first']);
const seed = Number(options.seed ?? 1);
const count = Number(options.count ?? (smoke ? smokeLists.length : 200));
const numbers = options.jobs?.split(',').map(Number) ?? upTo(count).map((i) => i + 1);
if (![seed, count, ...numbers].every(Number.isInteger))
  throw new Error('--seed, --count and --jobs take integers');
const knownLists = Object.keys({ ...modelLists, ...families });
if (!lists.every((list) => knownLists.includes(list)))
  throw new Error(`--list takes some of ${knownLists.join(',')}`);

// The library's warnings about the drawn tables would bury the results.
process.removeAllListeners('warning');
const library = await importLibrary(options.project ?? '.');
const hasTables =
  lists.some((list) => list in modelLists) &&
  isInstalled('the public tables', ['Rscript', '--version'], 'see bench/peers/scripts/tables.R');
const publicTables = hasTables ? await readPublicTables(library) : [];
const peers = startPeers();

async function judge(job: DrawnJob): Promise<Judgement> {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-quality-'));
  try {
    const judgement = await job.judge({ library, folder, askPeer: peers.ask });
    return { ...judgement, verdicts: { fit: false, ...judgement.verdicts } };
  } catch (error) {
    return { verdicts: { fit: describeError(error) } };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const listFindings = ({ verdicts }: Judgement) =>
  Object.entries(verdicts)
    .flatMap(([name, verdict]) => (verdict ? `${name}: ${verdict}` : []))
    .join('; ')
    .replaceAll('|', '\\|');

const listLosses = ({ losses = {} }: Judgement) =>
  Object.entries(losses)
    .map(([name, loss]) => `${name} ${digits(loss)}`)
    .join(', ');

const journal = openJournal<Judgement & { readonly name: string }>();
for (const number of numbers) {
  const list = lists[(number - 1) % lists.length]!;
  const family = families[list] ?? createTableFamily(modelLists[list]!, publicTables);
  const job = family({ seed, number, maxRows: smoke ? 200 : Infinity });
  if (job === undefined) continue;
  const id = `${seed}.${number}`;
  await journal.measure(id, async () => {
    const judgement = await judge(job);
    const cells = [`${id} of ${list}`, job.name, listLosses(judgement), listFindings(judgement)];
    process.stderr.write(`${cells.join(' | ')}\n`);
    return { name: job.name, ...judgement };
  });
}
peers.close();
await library.close();

const all = journal.records;
const findings = all.filter(listFindings).map((job) => [job.name, listFindings(job)]);
const checks = new Set(all.flatMap(({ verdicts }) => Object.keys(verdicts)));
table(
  `Seed ${seed}: ${findings.length} of ${all.length} jobs fail a check`,
  ['check', 'jobs', 'failed'],
  [...checks].map((name) => {
    const verdicts = all.flatMap(({ verdicts }) => verdicts[name] ?? []);
    return [name, `${verdicts.length}`, `${verdicts.filter(Boolean).length}`];
  }),
);
if (findings.length > 0) table('Failed jobs', ['model and data', 'findings'], findings);
// The smoke size is the sweep's quick part, which the tests run.
if (findings.length > 0 && skipsPeers) process.exitCode = 1;
