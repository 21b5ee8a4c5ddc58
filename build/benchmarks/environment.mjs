// Describes the machine, the commit and the peers, and finds what a full run lacks.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { arch, cpus, platform, totalmem } from 'node:os';
import { join } from 'node:path';
import { importSource } from '../bundles/import-source.mjs';
import { hashInputs } from '../incremental.mjs';
import { root } from '../setup.mjs';

const { env } = process;
const { python } = await importSource(join(root, 'bench/peers/python.ts'));

/** Undefined if the command fails. */
function readOutput(command, ...args) {
  const done = command ? spawnSync(command, args, { cwd: root, encoding: 'utf8' }) : undefined;
  return done?.status === 0 ? done.stdout.trim() : undefined;
}

export const describeMachine = () => ({
  machine: `${cpus()[0]?.model.trim()}, ${cpus().length} cores, ${Math.round(totalmem() / 2 ** 30)} GiB, ${platform()} ${arch()}`,
  node: process.versions.node,
});

/** Only changes to `files` make the commit dirty. */
export function describeCommit(files) {
  const changes = readOutput('git', 'status', '--porcelain', '--untracked-files=all') ?? '';
  const isDirty = changes.split(/\s+/).some((path) => files.includes(path));
  const commit = readOutput('git', 'rev-parse', '--short', 'HEAD') ?? 'unknown';
  return {
    commit: commit + (isDirty ? '-dirty' : ''),
    date: new Date().toISOString().slice(0, 10),
  };
}

const findVersion = (interpreter, name) =>
  readOutput(interpreter, '-c', `import ${name}; print(${name}.__version__)`);

/** For programs that report no version. */
const describeFile = (path) =>
  path && existsSync(path)
    ? `build ${hashInputs([], readFileSync(path, 'hex')).slice(0, 8)}`
    : undefined;

function findMallet() {
  const home = env.MALLET_HOME ?? readOutput(python, '-c', 'import sys; print(sys.prefix)') ?? '';
  const hasJava = [join(home, 'bin/java'), 'java'].some((java) => readOutput(java, '--version'));
  return hasJava ? describeFile(join(home, 'dist/mallet.jar')) : undefined;
}

function findRTables() {
  const script = readFileSync(join(root, 'bench/peers/scripts/tables.R'), 'utf8');
  const packages = [...new Set(script.match(/(?<=list\()"\w+"/g))].join();
  return readOutput(
    'Rscript',
    '-e',
    `for (p in c(${packages})) find.package(p); cat(format(getRversion()))`,
  );
}

/** Returns the peers' versions, and the names of all that is missing. */
export function findPeers() {
  const peers = {
    'scikit-learn': findVersion(python, 'sklearn'),
    LightGBM: findVersion(python, 'lightgbm'),
    XGBoost: findVersion(python, 'xgboost'),
    PyTorch: findVersion(env.PERPETUUM_BENCH_TORCH_PYTHON, 'torch'),
    ...Object.fromEntries(
      ['faiss', 'shap', 'numpy', 'pandas', 'polars'].map((name) => [
        name,
        findVersion(python, name),
      ]),
    ),
    LIBMF: describeFile(env.LIBMF_LIBRARY),
    MALLET: findMallet(),
    cc: readOutput('cc', '-dumpversion'),
  };
  const needs = {
    ...peers,
    "R's tables": findRTables(),
    MNIST: existsSync(join(env.PERPETUUM_BENCH_DATA ?? '', 'mnist')),
    'Linux with taskset': readOutput('taskset', '--version'),
  };
  return { peers, missing: Object.keys(needs).filter((name) => !needs[name]) };
}
