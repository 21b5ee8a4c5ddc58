// Runs libraries.py with the real XGBoost, LightGBM and ONNX Runtime. INTEROP_PYTHONS lists interpreters that have them,
// separated as in PATH. Otherwise micromamba, if it is on PATH, installs two versions of each from conda-forge.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { packageFolder } from '../../../helpers/command.ts';
import { installFromCondaForge } from '../../../helpers/conda-forge.ts';

/** The newest two minor versions of each that conda-forge builds for processors. */
const environments = [
  ['python=3.12', 'py-xgboost=3.4=cpu*', 'lightgbm=4.7=cpu*', 'onnxruntime=1.24=*cpu'],
  ['python=3.11', 'py-xgboost=3.2=cpu*', 'lightgbm=4.6=cpu*', 'onnxruntime=1.26=*cpu'],
];

/** The interpreters; none without micromamba. `folder`: where they may be installed. */
export const findPythons = (folder: string): readonly string[] =>
  process.env['INTEROP_PYTHONS']?.split(delimiter) ??
  environments.flatMap((packages, i) => {
    const prefix = join(folder, `environment-${i}`);
    if (!installFromCondaForge([...packages, 'pandas', 'skl2onnx'], prefix)) return [];
    return join(prefix, process.platform === 'win32' ? 'python.exe' : 'bin/python');
  });

/** JSON in which an infinite number is one that overflows. */
export const formatJson = (value: unknown): string =>
  JSON.stringify(value, (_, x) => (x === Infinity || x === -Infinity ? `${x}` : x)).replace(
    /"(-?)Infinity"/g,
    (_, sign) => `${sign}1e999`,
  );

export type Libraries = ReturnType<typeof startLibraries>;

export function startLibraries(python: string) {
  const program = join(packageFolder, 'test/models/interop/differential/libraries.py');
  const env = { ...process.env, OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' };
  const child = spawn(python, [program], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const [closed, lines] = [once(child, 'close'), createInterface(child.stdout)];
  const answers = lines[Symbol.asyncIterator]();
  return {
    async ask(request: object) {
      child.stdin.write(`${formatJson(request)}\n`);
      const { value, error } = JSON.parse((await answers.next()).value);
      if (error !== undefined) throw new Error(`${python}: ${error}`);
      return value;
    },
    close: () => (child.stdin.end(), closed),
  };
}
