// The seven groups of src: the direction of their imports, and the files of each that other groups may import.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { exceptions, interfaces } from './helpers/group-interfaces.ts';
import { listImports, readTree } from './helpers/source-tree.ts';

const tree = readTree().filter(({ path }) => path.endsWith('.ts'));
const imports = tree
  .filter(({ path }) => path.startsWith('src/') && path !== 'src/index.ts')
  // Stubs take their types from the modules that they replace.
  .filter(({ path }) => !path.startsWith('src/apps/tab/stubs/'))
  .flatMap(listImports)
  .filter(({ to }) => to.startsWith('src/'));

/** From the bottom up: each group imports only from those before it. */
const groups = ['base', 'engine', 'data', 'models', 'jobs', 'tools', 'apps'];

/** The same for folders inside a group. `*` stands for all that are not named. */
const layers: Readonly<Record<string, readonly string[]>> = {
  engine: [
    'wasm',
    'memory',
    'dataset',
    'transport',
    'parameter-server',
    'scheduler',
    'collectives',
    'program',
    'runtime',
    'mailbox',
    'supervisor',
    'simulator',
  ],
  models: ['traits', 'splits', 'metrics', '*', 'anywhere'],
  jobs: ['*', 'launcher'],
  tools: ['dashboard', 'profiler', 'report'],
  apps: ['cli', 'api', 'tab'],
};

const getGroup = (path: string) => path.split('/')[1] ?? '';

function getLevel(path: string): number {
  const [, group = '', folder = ''] = path.split('/');
  const order = layers[group] ?? ['*'];
  const layer = order.indexOf(order.includes(folder) ? folder : '*');
  assert.ok(groups.includes(group) && layer >= 0, `${path}: give its folder a place in this test`);
  return groups.indexOf(group) * 100 + layer;
}

const describe = ({ from, to }: (typeof imports)[number]) => `${from} imports ${to}`;

test('groups: no group imports a higher layer', () => {
  assert.ok(imports.length > 3000, `${imports.length} imports`);
  assert.equal(imports.filter(({ from, to }) => getLevel(from) < getLevel(to)).map(describe), []);
});

const isCoveredBy = (entry: string, path: string) =>
  entry.endsWith('/') ? path.startsWith(entry) : path === entry;
const crossing = imports.filter(
  ({ from, to }) => getGroup(from) !== getGroup(to) && getGroup(to) !== 'base',
);
const registered = imports
  .filter(({ from }) => from === 'src/models/registry.ts')
  .map(({ to }) => to);
const isAllowed = ({ from, to }: (typeof imports)[number]) =>
  (getGroup(from) === 'apps' && registered.includes(to)) ||
  interfaces.some(
    ({ users, entries }) =>
      users.includes(getGroup(from)) && entries.some((entry) => isCoveredBy(entry, to)),
  );

test('groups: others import only the interface of a group', () => {
  const outside = crossing.filter((edge) => !isAllowed(edge));
  const listed = Object.entries(exceptions).flatMap(([to, importers]) =>
    importers.map((from) => `${from} imports ${to}`),
  );
  // Equality, so that an exception that is no longer needed must be deleted.
  assert.equal([...new Set(outside.map(describe))].sort(), listed.sort());
});

test('groups: an interface is short, and each of its entries is used', () => {
  for (const { entries } of interfaces) {
    assert.ok(entries.length <= 27, `${entries.length} entries from ${entries[0]} on`);
    const unused = entries.filter((entry) => !crossing.some(({ to }) => isCoveredBy(entry, to)));
    assert.equal(unused, []);
  }
});

test('groups: the tests of the engine need only the engine and base', () => {
  const byPath = new Map(tree.map((file) => [file.path, file]));
  const reached = new Set([...byPath.keys()].filter((path) => path.startsWith('test/engine/')));
  const above: string[] = [];
  for (const path of reached) {
    for (const edge of listImports(byPath.get(path)!)) {
      if (edge.to.startsWith('test/')) reached.add(edge.to);
      else if (/^src\/(?!base|engine)/.test(edge.to)) above.push(describe(edge));
    }
  }
  assert.ok(reached.size > 80, `${reached.size} files`);
  assert.equal(above, []);
});

test.run();
