// The README and the pages in docs/ are correct: their commands and programs run on small files of the names that
// they use, their options exist, and their links lead somewhere.
import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { listAliasSpecs } from '../../src/models/core/options/aliases.ts';
import { isProgramPath } from '../../src/base/program-path.ts';
import { synonyms } from '../../src/apps/cli/arguments/aliases.ts';
import { commandNames, listCommandOptions } from '../../src/apps/cli/arguments/commands.ts';
import { commonOptions } from '../../src/apps/cli/arguments/option.ts';
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import { formatResult } from '../../src/apps/cli/result.ts';
import { isAddress } from '../../src/base/files/address.ts';
import type { JobDone, JobEvent } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { listAvailableModels } from '../../src/apps/cli/program-options.ts';
import { trainable as models } from '../helpers/registry.ts';
import { packageFolder } from '../helpers/command.ts';
import {
  listAnchors,
  findCommands,
  mustMatchOutput,
  findLinks,
  findOutputs,
  findPrograms,
  readPages,
} from '../helpers/manual.ts';
import type { Command, Page } from '../helpers/manual.ts';
import {
  createPageFolder,
  joinProgram,
  ratings,
  requireGoodScores,
  sampleExampleData,
} from '../helpers/manual-files.ts';
import { all } from '../helpers/long.ts';
import { trainShared } from '../helpers/models.ts';
import { createPooledHost } from '../helpers/pooled-hosts.ts';
import { hasPathPrefix } from '../helpers/source-tree.ts';

const pages = readPages();
/** The pages whose commands and programs run. */
const followed = pages.filter(({ path }) => path.match(process.env['PERPETUUM_PAGES'] ?? ''));
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-docs-'));
test.after(() => {
  // Windows removes no folder that a process is in.
  process.chdir(packageFolder);
  rmSync(folder, { recursive: true, force: true });
});

/** Commands that start processes of their own, and those that read their results. */
const ofProcesses = /^(launch|profile|simulate|new|view|diff|rerun|replay)$/;
const starts = ({ words: [command = '', ...rest], piped }: Command) =>
  piped || ofProcesses.test(command) || rest.some((word) => /^--(log|dashboard)$/.test(word));

/**
 * Nothing calls another machine: of several hosts only those of `launch --local` run. `npm test` has no
 * time for many processes.
 */
function runsHere(command: Command): boolean {
  const { line, words, piped } = command;
  if (!all && starts(command)) return false;
  if (words.some(isAddress)) return false;
  // It needs the reader's Git history: test/tools/profiler/against.test.ts has one.
  if (words.includes('--against')) return false;
  if (words[0] === 'launch') return words.includes('--local');
  return (piped || line.startsWith('perpetuum ')) && !words.includes('--master');
}

/** Places that a reader has and the test has not, and trainings that are cut short. */
function adaptWords({ words }: Command, page: Page): string[] {
  const takesLong =
    !mustMatchOutput(page) && words[0] === 'train' && /^((med)?lda|dnn)$/.test(words[1] ?? '');
  const short = takesLong && !words.includes('--max-iter') ? ['--max-iter', '2'] : [];
  return [...words.map((word) => (word === '/big/disk' ? folder : word)), ...short];
}

type Ended = { readonly code: number | null; readonly out: string; readonly err: string };

function run(args: readonly string[], cwd: string, input = ''): Promise<Ended> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, args, { cwd, timeout: 200_000 });
    let [out, err] = ['', ''];
    child.stdout.on('data', (text: Buffer) => (out += text.toString()));
    child.stderr.on('data', (text: Buffer) => (err += text.toString()));
    child.on('close', (code) => resolve({ code, out, err }));
    child.stdin.on('error', () => undefined).end(input);
  });
}

const perpetuum = join(packageFolder, 'build/perpetuum.mjs');
/** By page, and then by the line of a command; a page's programs are one. */
const ended = new Map<string, Map<string, Ended>>();

const misunderstood: string[] = [];

/** The job of a command, on the programs that lie in the folder. */
const parseRequest = async (words: readonly string[]) =>
  parseCommandLine(words, await listAvailableModels(words, models));

/** Carries out a command's host process in this one; a command with several hosts is run as it is. */
async function runCommand(command: Command, own: string, page: Page): Promise<Ended> {
  const words = adaptWords(command, page);
  const out: string[] = [];
  const onEvent = (event: JobEvent) => event.kind === 'output' && out.push(event.text);
  try {
    const request = await parseRequest(words);
    // Listeners of a run are not part of its host process.
    if (command.piped || request.kind !== 'job' || request.watch !== undefined) {
      return await run([perpetuum, ...words], own, ratings);
    }
    const { job } = request;
    const hooks = { onEvent, signal: new AbortController().signal };
    const isStale = 'consistency' in job && job.consistency !== 'bsp';
    const done: JobDone =
      job.command === 'train' && (isStale || isProgramPath(job.model))
        ? { command: 'train', result: await trainShared(job, hooks) }
        : await runJob(job, { ...hooks, makeHost: createPooledHost });
    return {
      code: 0,
      out: out.join('') + formatResult(done, job, { width: 80, details: request.view.details }),
      err: '',
    };
  } catch (thrown) {
    return { code: 1, out: '', err: String(thrown) };
  }
}

/** The pages that have written their programs to program.mjs in `own`. */
const programs: { readonly own: string; readonly results: Map<string, Ended> }[] = [];

/** Runs the program of each folder among its arguments, and prints a null character after each. */
const programRunner = `
const { pathToFileURL } = process.getBuiltinModule('node:url');
for (const folder of process.argv.slice(2)) {
  process.chdir(folder);
  await import('' + pathToFileURL('program.mjs'));
  process.stdout.write('\\0');
}`;

/**
 * Loading the library takes longer than most programs, so they share a process; in `npm run test:all` each has its own.
 * A program that fails ends the process, and the remaining ones get another.
 */
async function runPrograms(): Promise<void> {
  const runner = join(folder, 'run-programs.mjs');
  writeFileSync(runner, programRunner);
  for (let next = 0; next < programs.length;) {
    const batch = programs.slice(next, all ? next + 1 : undefined);
    const { code, out, err } = await run([runner, ...batch.map(({ own }) => own)], folder);
    const outputs = out.split('\0').slice(0, batch.length);
    for (const [i, text] of outputs.entries()) {
      const isLast = i === outputs.length - 1;
      programs[next++]!.results.set('program', { code: isLast ? code : 0, out: text, err });
    }
  }
}

/** True if a page shows output that its commands have not printed yet. */
function awaitsOutput(page: Page, results: ReadonlyMap<string, Ended>): boolean {
  const printed = comparable([...results.values()].map(({ out }) => out).join(''), page);
  return (
    findOutputs(page).some((text) => !printed.includes(comparable(text, page))) ||
    findCommands(page).inBlocks.some(({ line, prints }) => prints !== '' && !results.has(line))
  );
}

/** Runs the commands of a page in their order, and writes its programs. */
async function follow(page: Page): Promise<void> {
  const { named, others } = findPrograms(page);
  const { inBlocks, inText } = findCommands(page);
  if (others.length + inBlocks.length + inText.length + findOutputs(page).length === 0) return;
  const own = createPageFolder(folder, page, 'commands');
  process.chdir(own);
  const results = new Map<string, Ended>();
  ended.set(page.path, results);
  for (const { path, code } of named) writeFileSync(join(own, path), code);
  for (const { line, words } of [...inBlocks, ...inText]) {
    const wrong = await parseRequest(words).then(() => undefined, String);
    if (wrong !== undefined) misunderstood.push(`${page.path}: ${line}: ${wrong}`);
  }
  // Only documented output needs all of the data, and programs that score a model or select rows by number.
  let canShrink =
    !all && mustMatchOutput(page) && !others.some((code) => /\.s(core|lice)\(/.test(code));
  const shrinkData = () => {
    if (!canShrink || awaitsOutput(page, results)) return;
    sampleExampleData(own);
    canShrink = false;
  };
  shrinkData();
  for (const command of inBlocks.filter(runsHere)) {
    results.set(command.line, await runCommand(command, own, page));
    shrinkData();
  }
  // Programs load what the commands have trained.
  if (others.length === 0) return;
  const program = joinProgram(others);
  writeFileSync(
    join(own, 'program.mjs'),
    mustMatchOutput(page) ? requireGoodScores(program) : program,
  );
  programs.push({ own, results });
}

test.before(async () => {
  for (const page of followed) await follow(page);
  await runPrograms();
});
test('docs: at least 20 commands and programs are run', () => {
  const runs = [...ended.values()].reduce((sum, results) => sum + results.size, 0);
  assert.ok(runs >= 20 || followed.length < pages.length, `${runs} commands and programs`);
});

/** Times differ from machine to machine; most pages train on the beginning of their data. */
function comparable(text: string, page: Page): string {
  const numbers = mustMatchOutput(page) ? /\d[\d.,]*(?= s\b)/g : /\d[\d.,]*/g;
  return text.replaceAll(numbers, '#').replaceAll(/ +/g, ' ');
}

test('docs: every documented command parses', () => assert.equal(misunderstood, []));

for (const page of followed) {
  const { inBlocks } = findCommands(page);

  for (const { line, prints } of inBlocks.filter(runsHere)) {
    test(`${page.path}: ${line}`, () => {
      const { code, out, err } = ended.get(page.path)!.get(line)!;
      assert.is(code, 0, err);
      if (prints === '') return;
      const [shown, more] = prints.split(/^ *…$/m);
      const [wanted = '', got = ''] = [shown, out.trimEnd()].map((text = '') => {
        return comparable(text, page);
      });
      assert.is(more === undefined ? got : got.slice(0, wanted.length), wanted);
    });
  }

  if (mustMatchOutput(page) && findOutputs(page).length > 0) {
    test(`${page.path}: its commands print the documented output`, () => {
      const outputs = [...ended.get(page.path)!.values()].map(({ out }) => out);
      const own = join(folder, page.path.replaceAll('/', '-'), 'commands');
      const tables = readdirSync(own).filter((name) => /^predictions/.test(name));
      const files = tables.map((name) => readFileSync(join(own, name), 'utf8'));
      const printed = comparable([...outputs, ...files].join(''), page);
      const others = findOutputs(page).filter((text) => !printed.includes(comparable(text, page)));
      assert.equal(others, []);
    });
  }

  if (findPrograms(page).others.length === 0) continue;
  test(`${page.path}: its programs run`, () => {
    const { code, err } = ended.get(page.path)!.get('program')!;
    assert.is(code, 0, err);
  });
}

test('docs: every score that a page shows beats its baseline', () => {
  const scores = pages.flatMap(({ path, text }) =>
    Array.from(
      text.matchAll(/^(\w[\w ]*?) ([\d.]+)%?(?: ± [\d.]+)? \(baseline ([\d.]+)%?\)/gm),
      ([line, metric, score, baseline]) => ({
        place: `${path}: ${line}`,
        gain: (/error|MAE|RMSE|loss|deviance/i.test(metric) ? -1 : 1) * (score - baseline),
      }),
    ),
  );
  assert.ok(scores.length >= 5, `${scores.length} scores`);
  assert.equal(
    scores.filter(({ gain }) => !(gain > 0)).map(({ place }) => place),
    [],
  );
});

test('docs: links lead to existing files and headings', () => {
  const wrong = pages.flatMap((page) =>
    findLinks(page).flatMap((link) => {
      const [path = '', anchor] = link.split('#');
      const target = pages.find((one) => one.path === path);
      const found =
        anchor === undefined || target === undefined || listAnchors(target).includes(anchor);
      return hasPathPrefix(path) && found ? [] : [`${page.path}: ${link}`];
    }),
  );
  assert.equal(wrong, []);
});

/** Options of other programs that pages speak of. */
const foreign =
  /--(shared-memory|global-base|mpi|bind-to|nnodes|no-python|cpus-per-task|signal|nodes|ntasks|time|requeue|open-mode|host|max-old-space-size|allow-git|permission|allow-(worker|fs-read|fs-write|net|child-process)|save-dev|external|logdir|use-env-proxy|pty|experimental-wasm-revectorize|experimental-vm-modules)\b/;

test('docs: every documented option exists', () => {
  const own = [
    ...commonOptions,
    ...commandNames.flatMap(listCommandOptions),
    ...models.flatMap((m) => [...m.options, ...listAliasSpecs(m.options)]),
  ];
  const known = new Set(own.flatMap(({ name }) => [`--${name}`, `--no-${name}`]));
  const wrong = pages.flatMap(({ path, text }) => {
    const prose = text.replaceAll(/^```[^]*?^```$/gm, '');
    const named = [...prose.matchAll(/(?<![\w-])--[a-z][\w-]*/g)].map(([name]) => name);
    return named
      .filter((name) => !known.has(name) && !synonyms.has(name.slice(2)) && !foreign.test(name))
      .map((name) => `${path}: ${name}`);
  });
  assert.equal(wrong, []);
});

test.run();
