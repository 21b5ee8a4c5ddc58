// npm run bench -- --seed N [--minutes N] [--smoke]
//   Measures all steps, or resumes them, and generates the manual's figures.
// npm run bench -- --only NAME [--save] [--no-build] …
//   Runs one benchmark, which gets the other options. --save writes its tables to bench/results. --no-build keeps the previous build.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { writeReport, writeRun } from './benchmarks/results.mjs';
import { listMeasuredFiles, runNode, runSteps } from './benchmarks/run.mjs';
import { listSteps } from './benchmarks/steps.mjs';
import { writePages } from './docs/benchmarks/pages.mjs';
import { nodeOptions, root, setup, setupTests } from './setup.mjs';

setup();
setupTests();
const { describeCommit, describeMachine, findPeers } = await import('./benchmarks/environment.mjs');
const { buildKernels } = await import('./kernels/modules.mjs');
const { bundlePackage } = await import('./bundles/dist.mjs');
const { bundleTests } = await import('./tests/bundle.mjs');
const { listBenchmarks } = await import('./tests/files.mjs');
const { importSource } = await import('./bundles/import-source.mjs');
const tiles = await importSource(join(root, 'src/base/revectorizer.ts'));

function refuse(message) {
  console.error(message);
  process.exit(2);
}

async function build(benchmarks) {
  await buildKernels();
  await bundlePackage();
  await bundleTests({ benchmarks });
}

const listArguments = (name, flags) => [
  ...nodeOptions,
  ...flags,
  join(root, 'build/test', `${name}.bench.js`),
];

async function runOne(name, words) {
  const benchmark = listBenchmarks().find((found) => found.name === `${name}.bench`);
  if (benchmark === undefined) refuse(`There is no benchmark "${name}": see bench/README.md.`);
  if (!words.includes('--no-build')) await build([benchmark]);
  const origin = { ...describeMachine(), ...describeCommit(listMeasuredFiles(name)) };
  const options = words.filter((word) => !['--no-build', '--save'].includes(word));
  // With PERPETUUM_WIDE_TILES=on, the benchmark's own process gets wide tiles too.
  const args = [...listArguments(name, tiles.listRevectorizerFlags()), ...options];
  const { report, failure } = await runNode(args, process.env);
  if (!failure && words.includes('--save')) {
    writeReport(root, { name, report }, origin);
    writePages(root);
  }
  return [{ name, failure }];
}

/** Returns the peers' versions, or exits with all that is missing. */
async function checkRequirements() {
  const { peers, missing } = findPeers();
  const lts = tiles.testedNodeVersions.at(-1);
  if (parseInt(process.versions.node) !== lts || !tiles.canRevectorize())
    missing.push(`Node.js ${lts} with wide tiles`);
  if (missing.length > 0) refuse(`Missing: ${missing.join(', ')}. See bench/README.md.`);
  const network = await importSource(join(root, 'test/helpers/namespaces.ts'));
  const reason = network.whyNoNamespaces() ?? network.whyNoRates();
  if (reason) console.error(`The 1 Gbit/s link will be left out: ${reason}.`);
  return peers;
}

async function runAll() {
  const options = {
    seed: { type: 'string' },
    minutes: { type: 'string' },
    smoke: { type: 'boolean' },
  };
  const { smoke, seed = smoke && '1', minutes = Infinity } = parseArgs({ options }).values;
  if (!/^\d+$/.test(seed)) refuse('Pass --seed N, with an integer that nobody has tuned on.');
  if (!(minutes > 0)) refuse('--minutes takes a positive number.');
  const conditions = { ...describeMachine(), peers: await checkRequirements(), seed, smoke };
  const steps = listSteps(seed, smoke).map((step) => {
    const program = listArguments(step.benchmark, []);
    return { ...step, args: [...program, ...step.options, ...(smoke ? ['--smoke'] : [])] };
  });
  await build(listBenchmarks());
  const origin = describeCommit(steps.flatMap(({ benchmark }) => listMeasuredFiles(benchmark)));
  if (!smoke && origin.commit.endsWith('-dirty')) refuse('Commit the measured code first.');
  const outcomes = await runSteps(steps, { conditions, minutes: Number(minutes) });
  const folder = smoke ? join(root, 'build/bench/preview') : root;
  if (smoke)
    cpSync(join(root, 'bench/results'), join(folder, 'bench/results'), { recursive: true });
  writeRun(folder, outcomes, { ...origin, ...conditions });
  writePages(folder);
  console.error(`Wrote ${join(folder, 'docs/benchmarks.md')}`);
  return outcomes;
}

const words = process.argv.slice(2);
const onlyAt = words.indexOf('--only');
const outcomes = await (onlyAt < 0
  ? runAll()
  : runOne(words[onlyAt + 1], words.toSpliced(onlyAt, 2)));
for (const { name, failure } of outcomes.filter((outcome) => outcome.failure)) {
  console.error(`${name} is incomplete: ${failure}`);
  process.exitCode = 1;
}
