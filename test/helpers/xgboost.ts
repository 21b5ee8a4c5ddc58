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
  if (!installFromCondaForge(['py-xgboost=*=cpu*', 'pandas'], prefix)) return undefined;
  return join(prefix, process.platform === 'win32' ? 'python.exe' : 'bin/python');
}

const program = `
import json, sys, numpy, pandas, xgboost
outputs = []
for job in json.load(sys.stdin):
    booster = xgboost.Booster(model_file=job['file'], params={'nthread': 1})
    frame = pandas.DataFrame(job['rows'])[booster.feature_names]
    frame = frame.astype({name: 'category' if kind == 'c' else float for name, kind in zip(frame, booster.feature_types)})
    matrix = xgboost.DMatrix(frame, enable_categorical=True)
    contributions = booster.predict(matrix, pred_contribs=True).sum(axis=-1)
    assert numpy.allclose(contributions, booster.predict(matrix, output_margin=True), atol=1e-3), job['file']
    outputs.append(booster.predict(matrix).reshape(len(frame), -1).tolist())
json.dump(outputs, sys.stdout)
`;

/** A model file, and the rows of a data frame. Its categories are those that occur, in alphabetical order. */
export type XgboostJob = { readonly file: string; readonly rows: readonly object[] };

/** For each job, the outputs of each row. */
export function predictInXgboost(python: string, jobs: readonly XgboostJob[]): number[][][] {
  const options = { input: JSON.stringify(jobs), encoding: 'utf8', maxBuffer: 1 << 28 } as const;
  const { status, signal, stdout, stderr, error } = spawnSync(python, ['-c', program], options);
  assert.is(status, 0, `${python}: ${signal ?? error?.message ?? stderr}`);
  return JSON.parse(stdout) as number[][][];
}
