// Nothing is lost, on every route by which output is written: not by an interruption, a second writer or a foreign file
// in the way. Private results stay private. The routes share one folder, and run in their order.
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { EarlyEnd } from '../../../src/base/signals.ts';
import { runCommandHere } from '../../helpers/command-in-process.ts';
import { withFileHooks } from '../../helpers/file-changes.ts';
import { longTest } from '../../helpers/long.ts';
import {
  createRouteFiles,
  localInputs,
  outputRoutes,
  prepareRouteFolder,
  runRoute,
  toRouteArguments,
  type OutputRoute,
  type RouteOutput,
} from '../../helpers/output-routes.ts';
import { broken, describeOutput, hashFile, listTree } from '../../helpers/output-state.ts';
import { isWindows } from '../../helpers/platform.ts';

const folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'perpetuum-test-')));
const home = process.cwd();

test.before(() => {
  prepareRouteFolder(folder);
  process.chdir(folder);
  // Every host in this process adds its listeners.
  process.setMaxListeners(0);
});
test.after(() => {
  process.chdir(home);
  fs.rmSync(folder, { recursive: true });
});

const readLine = (route: OutputRoute) => ('line' in route ? route.line : '');
/** These start processes, whose changes to files no hook sees. */
const hasProcesses = (route: OutputRoute) => /^(launch|report) /.test(readLine(route));
const isTraining = (route: OutputRoute) => /^(train|profile|rerun|demo) /.test(readLine(route));

let version = 0;

/** Changes a training so that it cannot end before it is asked to. A log must stay that of the same training. */
function toEndless(line: string): string {
  if (/--log /.test(line)) return line;
  const long = line.replace(/--max-iter \d+/, '--max-iter 10000');
  if (line.startsWith('demo')) return long;
  // A log keeps a small training from the monitor's own host, which cannot be told to stop.
  const logged = `${long} --log stopped-${version}`;
  if (!/--(record|spill|profile)|^profile /.test(line)) return logged;
  // Threads would finish Newton's few iterations at once.
  return logged
    .replace('train logistic', 'train mlr --solver sgd --max-iter 10000')
    .replace(' --warm-start model', '');
}

/** Routes that take long, and write through the same code as a quick one. */
const isRedundant = ({ name }: OutputRoute) =>
  /^(save (?!Classification|Pipeline|Dummy)|train a custom|rerun)/.test(name);

/** Runs the route on inputs that lack a few other rows each time, so that its results differ. */
function run(route: OutputRoute, cause?: EarlyEnd) {
  version += 1;
  for (const [name, text] of Object.entries(createRouteFiles())) {
    const isData = Object.values(localInputs).includes(name);
    const lines = text.split('\n').filter((_, i) => !isData || i !== 1 + (version % 100));
    fs.writeFileSync(`${name}.next`, lines.join('\n'), { mode: 0o600 });
    fs.renameSync(`${name}.next`, name);
  }
  if (!('line' in route) || hasProcesses(route)) return runRoute(route, folder);
  return runCommandHere(toRouteArguments(cause ? toEndless(route.line) : route.line), cause);
}

async function succeed(route: OutputRoute): Promise<void> {
  const { code, err } = await run(route);
  assert.is(code, 0, err);
}

const describeAll = ({ writes }: OutputRoute) => writes.map(describeOutput);
const remove = (path: string) => fs.rmSync(path, { recursive: true, force: true });
const isFile = (path: string) => fs.statSync(path).isFile();
const readMode = (path: string) => fs.statSync(path).mode & 0o777;

/** The files and folders of the outputs, with the staged files beside them. */
const listOutputs = ({ writes }: OutputRoute) =>
  fs
    .readdirSync('.')
    .filter((name) => writes.some(({ path }) => name === path || name.startsWith(`${path}.new-`)))
    .flatMap(listTree);

const listLeftovers = (route: OutputRoute) =>
  listOutputs(route).filter((path) => /\.new-|\.lock$|\.partial|staged-/.test(path));

/** A kill could come before any change of a file. */
async function checkEveryMoment(route: OutputRoute): Promise<void> {
  const before = describeAll(route);
  const moments: string[][] = [];
  const onChange = () => void moments.push(describeAll(route));
  await withFileHooks(folder, { onChange }, () => succeed(route));
  const after = describeAll(route);
  for (const [i, { path }] of route.writes.entries()) {
    assert.is.not(after[i], broken, path);
    const others = moments.filter((moment) => ![before[i], after[i]].includes(moment[i]));
    assert.is(others.length, 0, `at times, ${path} is neither the old result nor the new one`);
  }
  assert.equal(listLeftovers(route), []);
}

/** A training is stopped; anything else finds the disk full. */
async function checkStop(route: OutputRoute): Promise<void> {
  const before = describeAll(route);
  const onPublish = (_: string, to: string) => {
    if (route.writes.some(({ path, kind }) => kind !== 'log' && to.startsWith(resolve(path))))
      throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC', syscall: 'rename' });
  };
  const cause = (['SIGTERM', 'SIGHUP', 'deadline'] as const)[version % 3];
  const { code, err } = await (isTraining(route)
    ? run(route, cause)
    : withFileHooks(folder, { onPublish }, () => run(route)));
  assert.equal(describeAll(route), before, err);
  assert.is.not(code, 0, 'it was interrupted');
  assert.equal(listLeftovers(route), []);
  if (!isTraining(route)) return void assert.match(err, 'the disk is full');
  for (const { path } of route.writes.filter(({ kind }) => kind === 'model')) {
    const other = /the unfinished one is saved in (\S+)/.exec(err)?.[1];
    assert.is.not(describeOutput({ path: other!, kind: 'model', isNamed: false }), broken, err);
    assert.is(readMode(join(other!, 'model.json')), readMode(join(path, 'model.json')));
  }
  for (const { path } of route.writes.filter(({ kind }) => kind === 'checkpoint')) remove(path);
}

/** The second run begins when the first one is about to publish its first file. */
async function checkSecondWriter(route: OutputRoute): Promise<void> {
  const before = describeAll(route);
  const results = route.writes.filter(({ kind }) => kind !== 'log' && kind !== 'checkpoint');
  let second: Promise<unknown> | undefined;
  let [during, staged] = [before, { path: '', hash: '' }];
  let onLocked: () => void = () => undefined;
  const onPublish = async (from: string, to: string) => {
    if (second || !results.some(({ path }) => to.startsWith(resolve(path)))) return;
    // While a part is saved, it occupies the threads on which the second pipeline is fitted.
    if (results[0]!.kind === 'pipeline' && !to.endsWith('pipeline.json')) return;
    staged = { path: to, hash: hashFile(from) };
    const isWaiting = new Promise<void>((done) => (onLocked = done));
    // A call of the library waits in a queue, which no hook sees, before it gets to the lock.
    const isQueued = 'call' in route ? [sleep(200)] : [];
    await Promise.race([(second = run(route)), isWaiting, ...isQueued]);
    during = describeAll(route);
  };
  await withFileHooks(folder, { onPublish, onLocked: () => onLocked() }, async () => {
    await succeed(route).finally(() => second);
  });
  assert.ok(second, 'it stages its files');
  for (const [i, output] of route.writes.entries()) {
    assert.is.not(describeOutput(output), broken, output.path);
    if (output.kind !== 'file') assert.is(during[i], before[i], `${output.path} has no lock`);
    else if (resolve(output.path) === staged.path) assert.is(hashFile(output.path), staged.hash);
  }
  assert.equal(listLeftovers(route), []);
}

async function checkRacingProcesses(route: OutputRoute): Promise<void> {
  const results = await Promise.all([run(route), runRoute(route, folder)]);
  assert.ok(results.some(({ code }) => code === 0) && results.every(({ code }) => code !== 1));
  assert.not(describeAll(route).includes(broken));
  assert.equal(listLeftovers(route), []);
}

/** The route may refuse or succeed, but leaves the files alone. */
async function checkSurvival(route: OutputRoute, paths: readonly string[]): Promise<void> {
  const text = '// the work of a user\n';
  for (const path of paths) {
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, text);
    fs.utimesSync(path, 0, 0);
  }
  const { code, err } = await run(route);
  const lost = paths.filter(
    (path) => !fs.existsSync(path) || String(fs.readFileSync(path)) !== text,
  );
  paths.forEach(remove);
  assert.equal(lost, []);
  assert.ok(code === 0 || /ERR_CONFIG|^SystemError/.test(err), err);
}

/** The files that an output writes under names that the user has not given. Parts and TensorBoard files have unique ones. */
const listImpliedNames = ({ path, kind, isNamed }: RouteOutput) =>
  listTree(path).filter(
    (one) =>
      isFile(one) &&
      !(kind === 'file' && isNamed) &&
      !/part-|tfevents|attempt|unfinished/.test(relative(path, one)),
  );

async function checkForeignFiles(route: OutputRoute): Promise<void> {
  for (const output of route.writes) {
    const folders = listTree(output.path).filter((path) => !isFile(path));
    // Among the files of an earlier result.
    const names = ['_notes.txt', '_backup.new-2024-01'];
    const beside = folders.flatMap((path) => names.map((name) => join(path, name)));
    if (beside.length > 0) await checkSurvival(route, beside);
    // Alone, under each name that the route writes.
    const implied = listImpliedNames(output);
    if (implied.length === 0) continue;
    fs.renameSync(output.path, 'aside');
    try {
      for (const path of implied)
        await checkSurvival(route, [path]).finally(() => remove(output.path));
    } finally {
      fs.renameSync('aside', output.path);
    }
  }
}

async function checkPermissions(route: OutputRoute): Promise<void> {
  const chooseMode = (path: string) => (isFile(path) ? 0o640 : 0o750);
  for (const path of listOutputs(route)) fs.chmodSync(path, chooseMode(path));
  const exposed = new Set<string>();
  const isHidden = (path: string): boolean =>
    path !== '.' && ((readMode(path) & 0o077) === 0 || isHidden(dirname(path)));
  // A lock has no content of the result, and a checkpoint replaces nothing.
  const isResult = (path: string) =>
    !path.endsWith('.lock') &&
    !route.writes.some((output) => output.kind === 'checkpoint' && path.startsWith(output.path));
  const onChange = () => {
    for (const path of listOutputs(route).filter(isResult))
      if (readMode(path) & ~chooseMode(path) && !isHidden(path)) exposed.add(path);
  };
  await withFileHooks(folder, { onChange }, () => succeed(route));
  const changed = listOutputs(route).filter((path) => readMode(path) !== chooseMode(path));
  assert.equal({ changed, exposed: [...exposed] }, { changed: [], exposed: [] });
}

for (const route of outputRoutes.filter(({ writes }) => writes.length > 0)) {
  const has = (kind: RouteOutput['kind']) => route.writes.some((output) => output.kind === kind);
  const canReplace = !has('project') && route.writes.some(({ kind }) => kind !== 'checkpoint');
  const isWatched = !hasProcesses(route);
  const check = (title: string, body: (route: OutputRoute) => Promise<void>) =>
    (route.isLong || isRedundant(route) || !isWatched ? longTest : test)(
      `${route.name}: ${title}`,
      () => body(route),
    );
  check('writes its outputs', succeed);
  if (canReplace && !isWindows) check('private results stay private', checkPermissions);
  if (canReplace && isWatched)
    check('a kill at any moment leaves a whole result', checkEveryMoment);
  if (canReplace && isWatched) check('unfinished work replaces nothing', checkStop);
  // A report takes a minute, and two at once disturb each other's measurements.
  if (canReplace && !route.name.startsWith('report'))
    check('two writers do not mix', isWatched ? checkSecondWriter : checkRacingProcesses);
  check('no foreign file is lost', checkForeignFiles);
}

test.run();
