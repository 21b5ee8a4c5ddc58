// Selects the test files for `npm test -- --changed`: those that ran the changed functions when they were recorded
// (coverage.mjs). The record may be old, so an unknown function stands for its file, and an unknown file for its importers.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { transformSync } from 'esbuild';
import { collectImports, listImports } from '../imports.mjs';
import { listSources } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { findCovering, readCoverage } from './coverage.mjs';
import { withParser } from './declarations.mjs';
import { sumSeconds, takeCheapest } from './durations.mjs';
import { collectHelpers, findPrograms, read, readWithHelpers } from './files.mjs';

/** It runs the examples of all pages, or of those that PERPETUUM_PAGES matches. */
const manualTest = 'docs-manual';

const gitOptions = { cwd: root, encoding: 'utf8', maxBuffer: Infinity };

/** The files that differ from a commit, untracked ones included. */
function listChangedFiles(commit) {
  const git = (...args) => execFileSync('git', args, gitOptions).split('\0');
  return [
    ...git('diff', '--name-only', '--no-renames', '-z', commit, '--'),
    ...git('ls-files', '--others', '--exclude-standard', '-z'),
  ].filter((path) => path !== '');
}

/** A source at a commit and now, without types and comments. A missing file is empty. */
const readVersions = (file, commit) =>
  [
    spawnSync('git', ['show', `${commit}:${file}`], gitOptions).stdout,
    existsSync(join(root, file)) ? read(file) : '',
  ].map((text) => transformSync(text, { loader: 'ts', minifyWhitespace: true }).code);

/** The names of the parts that were added, removed or edited. */
function listDifferences(before, after) {
  const joinCode = (parts, name) =>
    parts.flatMap((part) => (part.name === name ? part.code : [])).join();
  const names = new Set([...before, ...after].map(({ name }) => name));
  return [...names].filter((name) => joinCode(before, name) !== joinCode(after, name));
}

const escape = (text) => text.replace(/[^\w/-]/g, '\\$&');
const matchWords = (words) => new RegExp(`(?<!\\w)(${words.map(escape).join('|')})(?!\\w)`);
const orElse = (names, fallback) => (names.length > 0 ? names : fallback());

/** What the searches below share. A test's own `files` are it, its helpers and its programs. */
function createIndex(tests, parse) {
  const entries = tests.map((test) => ({
    name: test.name,
    files: collectHelpers([test, ...findPrograms([test])]),
    text: readWithHelpers([test]),
  }));
  const sources = listSources('src');
  const importers = new Map();
  for (const file of new Set([...sources, ...entries.flatMap(({ files }) => files)])) {
    for (const imported of listImports(file))
      importers.set(imported, [...(importers.get(imported) ?? []), file]);
  }
  return {
    parse,
    sources,
    coverage: readCoverage(),
    listImporters: (file) => importers.get(file) ?? [],
    findTests: (isAffected) => entries.filter(isAffected).map(({ name }) => name),
  };
}

function findByFile(index, file, visited = new Set()) {
  if (visited.has(file)) return [];
  visited.add(file);
  if (!file.startsWith('src/')) return index.findTests(({ files }) => files.includes(file));
  return orElse(findCovering(index.coverage, file), () =>
    index.listImporters(file).flatMap((importer) => findByFile(index, importer, visited)),
  );
}

const findByFunction = (index, file, name) =>
  orElse(findCovering(index.coverage, file, name), () => findByFile(index, file));

/** A constant is not run, so it stands for its file and for the importers that mention it. */
function findByValue(index, file, name) {
  const users = index.listImporters(file).filter((one) => matchWords([name]).test(read(one)));
  const names = users.flatMap((user) => findByFile(index, user));
  return orElse([...findCovering(index.coverage, file), ...names], () => findByFile(index, file));
}

function findBySource(index, file, commit) {
  const versions = readVersions(file, commit);
  if (versions[0] === versions[1]) return [];
  const [before, after] = versions.map(index.parse);
  const names = [
    ...listDifferences(before.functions, after.functions).flatMap((name) =>
      findByFunction(index, file, name),
    ),
    ...listDifferences(before.values, after.values).flatMap((name) =>
      findByValue(index, file, name),
    ),
  ];
  const unrecorded = index.findTests(
    ({ name, files }) =>
      !index.coverage.bitsByTest.has(name) &&
      index.listImporters(file).some((importer) => files.includes(importer)),
  );
  return [...orElse(names, () => findByFile(index, file)), ...unrecorded];
}

/** A file of assembly stands for the kernels that contain it, and a kernel for the functions and tests that call it. */
function findByKernels(index, file) {
  const modules = listSources('assembly');
  const exported = modules.filter((path) => path.endsWith('/index.ts')).map(read);
  const kernels = modules
    .filter((path) => collectImports([path]).includes(file))
    .flatMap((path) => read(path).match(/(?<=^export function )\w+/gm) ?? [])
    .filter((name) => exported.some((text) => matchWords([name]).test(text)));
  if (kernels.length === 0) return index.findTests(({ name }) => name.startsWith('kernels-'));
  const pattern = matchWords(kernels);
  const callers = index.sources.filter((path) => pattern.test(read(path)));
  const names = callers.flatMap((path) => {
    const { functions, values } = index.parse(read(path));
    const [calling, naming] = [functions, values].map((parts) =>
      parts.filter(({ code }) => pattern.test(code)),
    );
    // The tables of src/engine/memory name every kernel.
    const isChosen = naming.length > 0 && !path.startsWith('src/engine/memory/');
    return [
      ...calling.flatMap(({ name }) => findByFunction(index, path, name)),
      ...(isChosen ? findByFile(index, path) : []),
    ];
  });
  return [...names, ...index.findTests(({ text }) => pattern.test(text))];
}

/** Tests that import a file, or that name it or a folder around it: a fixture, a page, a script. */
function findByName(index, file) {
  const paths = [];
  for (let path = file.replace(/^test\//, ''); path !== '.'; path = posix.dirname(path))
    paths.push(escape(path));
  const pattern = new RegExp(`(?<![\\w-])(${paths.join('|')})/?['"\`$]`);
  const isImportedOnly = /^test\/(?!testdata\/).*\.ts$/.test(file);
  return index.findTests(
    ({ files, text }) => files.includes(file) || (!isImportedOnly && pattern.test(text)),
  );
}

/** Every test file is built from these, or started by them. */
const isFoundation = (file) =>
  /^(actors\/|build\/(bundles|kernels)\/|(test\/)?package(-lock)?\.json$)/.test(file);

function findAffected(index, file, commit) {
  if (isFoundation(file)) return index.findTests(() => true);
  if (/^src\/.*\.ts$/.test(file)) return findBySource(index, file, commit);
  if (file.startsWith('assembly/')) return findByKernels(index, file);
  if (file.startsWith('src/') && !file.endsWith('.md')) return findByFile(index, file);
  return findByName(index, file);
}

/** The tests that each of the files affects, by name. The tidy tests read all files. */
const findAffectedTests = (files, commit, tests) =>
  withParser((parse) => {
    const index = createIndex(tests, parse);
    const tidy = index.findTests(({ name }) => /^tidy\b/.test(name));
    return new Map(files.map((file) => [file, [...findAffected(index, file, commit), ...tidy]]));
  });

/**
 * Of the tests that the changes since `commit` affect, the `selected` ones take about `seconds` of processor time, and
 * the others are `left`, by name. Both begin with the cheapest. Edited test files and pages run whatever they take.
 */
export function selectChanged(tests, commit, seconds) {
  const files = listChangedFiles(commit);
  const namesByFile = findAffectedTests(files, commit, tests);
  const affected = [...new Set([...namesByFile.values()].flat())];
  const pages = files.filter((file) => namesByFile.get(file).includes(manualTest));
  const hasOnlyPages = pages.length > 0 && pages.every((file) => file.endsWith('.md'));
  const edited = tests.filter(({ path }) => files.includes(path)).map(({ name }) => name);
  const required = hasOnlyPages ? [...edited, manualTest] : edited;
  const others = affected.filter((name) => !required.includes(name));
  const cheapest = takeCheapest(others, Math.max(seconds - sumSeconds(edited), seconds / 2));
  const environment = { PERPETUUM_PAGES: pages.map(escape).join('|') };
  return {
    selected: takeCheapest([...required, ...cheapest], Infinity)
      .map((name) => tests.find((test) => test.name === name))
      .map((test) => (hasOnlyPages && test.name === manualTest ? { ...test, environment } : test)),
    left: takeCheapest(others, Infinity).slice(cheapest.length),
  };
}
