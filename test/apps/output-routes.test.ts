// The list of output routes is complete, so the tests that are generated from it miss no command and no way to save.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { commandNames, listCommandOptions } from '../../src/apps/cli/arguments/commands.ts';
import * as library from '../../src/index.ts';
import { outputRoutes } from '../helpers/output-routes.ts';

const lines = outputRoutes.flatMap((route) => ('line' in route ? [route.line.split(/[ =]/)] : []));

test('output routes: every command has one', () => {
  assert.equal(
    commandNames.filter((name) => !lines.some(([first]) => first === name)),
    [],
  );
});

/** Options whose path is only read. */
const inputOption =
  /^(vocabulary|stop-words|test|settings|secret|token-file|exclude-known|filter|users|ratings|hosts|against|program)$/;

test('output routes: every option that names an output has one', () => {
  const missing = commandNames.flatMap((command) =>
    listCommandOptions(command)
      .filter(({ placeholder = '' }) => /FILE|DIR|FOLDER|PATH/.test(placeholder))
      .filter(({ name }) => !inputOption.test(name))
      .filter(
        ({ name }) => !lines.some((line) => line[0] === command && line.includes(`--${name}`)),
      )
      .map(({ name }) => `${command} --${name}`),
  );
  assert.equal(missing, []);
});

test('output routes: every function and method that saves or exports has one', () => {
  const isWriter = (name: string) => /^(save|export|write|dump|convert|train$|to[A-Z])/.test(name);
  const exported: Record<string, unknown> = { ...library };
  const findWriter = (path: string): unknown => {
    const [name = '', method] = path.split('.');
    const value = exported[name] as { prototype?: Record<string, unknown> } | undefined;
    return method === undefined ? value : value?.prototype?.[method];
  };
  // Compared by identity, since a class may have several names.
  const covered = outputRoutes.flatMap((route) => ('covers' in route ? route.covers : []));
  const writers = new Set(covered.map(findWriter));
  const missing = Object.entries(exported).flatMap(([name, value]) => {
    const methods = Object.getOwnPropertyNames((value as { prototype?: object }).prototype ?? {});
    return [
      ...(isWriter(name) ? [name] : []),
      ...methods.filter(isWriter).map((method) => `${name}.${method}`),
    ].filter((path) => !writers.has(findWriter(path)));
  });
  assert.equal(missing, []);
});

test('output routes: names and paths are unique, and a route follows those that it needs', () => {
  const names = outputRoutes.map(({ name }) => name);
  const paths = outputRoutes.flatMap(({ writes }) => writes.map(({ path }) => path.toLowerCase()));
  assert.is(new Set(names).size, names.length);
  assert.is(new Set(paths).size, paths.length);
  for (const [i, { name, needs }] of outputRoutes.entries())
    for (const needed of needs) assert.ok(names.slice(0, i).includes(needed), `${name}: ${needed}`);
});

test.run();
