// The static checks, each as a name and Node's arguments.
import { join } from 'node:path';
import { listFiles } from '../incremental.mjs';
import { root } from '../setup.mjs';

const tool = (script) => join(root, 'node_modules', script);
const checkTypes = (name, ...projects) => [name, [tool('typescript/bin/tsc'), '-b', ...projects]];

export const engineCheck = checkTypes(
  'types of the engine with base alone (tsc)',
  'src/engine/tsconfig.alone.json',
);

export function listChecks() {
  const pages = listFiles('src').filter((path) => path.endsWith('/tsconfig.json'));
  return [
    checkTypes(
      'types of the sources, the pages and the benchmarks, each alone (tsc)',
      '.',
      ...pages,
      'bench',
    ),
    engineCheck,
    ['format (oxfmt)', [tool('oxfmt/bin/oxfmt'), '--check', '.']],
    [
      'lint (oxlint, type-aware)',
      [tool('oxlint/bin/oxlint'), '--type-aware', '--max-warnings', '0'],
    ],
  ];
}
