// XGBoost itself, in Python. XGBOOST_PYTHON names an interpreter that has it. Otherwise micromamba, if it is on PATH,
// installs the newest version of conda-forge into a temporary folder.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { installFromCondaForge } from './conda-forge.ts';

/** The interpreter, or undefined if there is none. `folder`: where it may be installed. */
export function findPython(folder: string): string | undefined {
  const given = process.env['XGBOOST_PYTHON'];
  if (given !== undefined) return given;
  const prefix = join(folder, 'xgboost-environment');
  if (!installFromCondaForge('py-xgboost=*=cpu*', prefix)) return undefined;
  return join(prefix, process.platform === 'win32' ? 'python.exe' : 'bin/python');
}

const program = `
import json, sys, numpy, xgboost
outputs = []
for job in json.load(sys.stdin):
    booster = xgboost.Booster(model_file=job['file'], params={'nthread': 1})
    rows = numpy.array([[row[name] for name in booster.feature_names] for row in job['rows']], dtype=float)
    matrix = xgboost.DMatrix(
        rows, feature_names=booster.feature_names, feature_types=booster.feature_types, enable_categorical=True)
    outputs.append(booster.predict(matrix).reshape(len(rows), -1).tolist())
json.dump(outputs, sys.stdout)
`;

/** A model file, and rows with a number for each of its feature names; NaN is missing. */
export type XgboostJob = {
  readonly file: string;
  readonly rows: readonly Readonly<Record<string, number>>[];
};

/** For each job, the outputs of each row. */
export function predictInXgboost(python: string, jobs: readonly XgboostJob[]): number[][][] {
  const options = { input: JSON.stringify(jobs), encoding: 'utf8', maxBuffer: 1 << 28 } as const;
  const { status, signal, stdout, stderr, error } = spawnSync(python, ['-c', program], options);
  assert.is(status, 0, `${python}: ${signal ?? error?.message ?? stderr}`);
  return JSON.parse(stdout) as number[][][];
}
