// esbuild: programs that share code, as parts that src/base/code-cache.ts runs. The first file of a program has the
// static imports of its entry. Dynamic imports are loaded when they are needed.
//
//   sources ── split ──▶ chunks ── bundle ──▶ ENTRY.cjs        all that a program needs to start
//                                             ENTRY.HASH.cjs   what its usual later imports need,
//                                                              and what many of the others share
//                                             part.HASH.cjs    each other chunk, for all programs
//
// A file costs more to load than its code: chunks that a program loads together are one file, even if other programs
// then have copies of them.
import { build } from 'esbuild';
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { root } from '../setup.mjs';

/** A chunk shared by at least this many dynamic imports goes into a common file. */
const COMMON_CHUNK_MIN_USES = 6;

const hashText = (text) => createHash('sha256').update(text).digest('hex').slice(0, 16);

/** Cuts the programs at their dynamic imports. Returns the chunks by name, with their imports and exports. */
async function split(options, entries) {
  const { outputFiles, metafile } = await build({
    ...options,
    entryPoints: entries.map(({ in: path, out }) => ({ in: path, out })),
    write: false,
    metafile: true,
    format: 'esm',
    splitting: true,
    sourcemap: options.sourcemap && 'inline',
    chunkNames: 'part.[hash]',
    banner: {},
    outExtension: { '.js': '.cjs' },
  });
  const outputs = new Map(
    Object.entries(metafile.outputs).map(([name, output]) => [basename(name), output]),
  );
  return new Map(
    outputFiles.map(({ path: file, text }) => {
      const name = basename(file);
      const { imports, exports, entryPoint } = outputs.get(name);
      const listImports = (kind) =>
        imports.filter((item) => item.kind === kind).map((item) => basename(item.path));
      const source = entryPoint && relative(root, join(process.cwd(), entryPoint));
      const [needs, later] = [listImports('import-statement'), listImports('dynamic-import')];
      return [name, { text, exports, source, needs, later }];
    }),
  );
}

/** The names of a chunk and of all chunks that are loaded together with it. */
function collectClosure(chunks, name, closure = new Set()) {
  if (!chunks.has(name) || closure.has(name)) return closure;
  closure.add(name);
  for (const needed of chunks.get(name).needs) collectClosure(chunks, needed, closure);
  return closure;
}

/** The chunks that a program imports dynamically, from any of its chunks. */
function collectLazyChunks(chunks, entry) {
  const seen = collectClosure(chunks, entry);
  const later = new Set();
  for (const name of seen) {
    for (const next of chunks.get(name).later.filter((item) => chunks.has(item))) {
      later.add(next);
      for (const needed of collectClosure(chunks, next)) seen.add(needed);
    }
  }
  return later;
}

/**
 * The chunks of a program's own files, in the order in which it loads them, and those of other files. What a chunk needs
 * lies in the same file or in one before it.
 */
function groupChunks(chunks, { out, usual = [], seldom = [] }) {
  const placed = new Set();
  const take = (names) => {
    const left = [...new Set(names)].filter((name) => !placed.has(name));
    for (const name of left) placed.add(name);
    return left;
  };
  const first = take(collectClosure(chunks, `${out}.cjs`));
  const later = [...collectLazyChunks(chunks, `${out}.cjs`)].filter((name) => !placed.has(name));
  const loaded = later.map((name) => [name, [...collectClosure(chunks, name)]]);
  const isUsual = ([name]) => usual.includes(chunks.get(name).source);
  const second = take(loaded.filter(isUsual).flatMap(([, all]) => all));
  const uses = loaded.flatMap(([name, all]) =>
    seldom.includes(chunks.get(name).source) ? [] : all,
  );
  const counts = new Map();
  for (const name of uses) counts.set(name, (counts.get(name) ?? 0) + 1);
  const isShared = (name) => counts.get(name) >= COMMON_CHUNK_MIN_USES;
  return {
    first,
    others: [second, take(uses.filter(isShared))],
    alone: take(loaded.flatMap(([, all]) => all)),
  };
}

/** The chunks of each file; for the first file of a program also the files in which its other chunks lie. */
function assignFiles(chunks, entries) {
  const files = new Map();
  for (const entry of entries) {
    const { first, others, alone } = groupChunks(chunks, entry);
    const partFiles = {};
    for (const names of others.filter(({ length }) => length > 0)) {
      const file = `${entry.out}.${hashText(names.join())}.cjs`;
      files.set(file, { names });
      for (const name of names) partFiles[`./${name}`] = `./${file}`;
    }
    files.set(`${entry.out}.cjs`, { names: first, partFiles });
    for (const name of alone) files.set(name, { names: [name] });
  }
  return files;
}

/** Names that chunks with these texts import from the chunk `name`. */
function listImportedNames(name, texts) {
  const imports = /\bimport\s*\{([^}]*)\}\s*from\s*"\.\/([^"]*)"/g;
  const imported = texts.flatMap((text) =>
    [...text.matchAll(imports)]
      .filter(([, , from]) => from === name)
      .flatMap(([, names]) => names.split(',').map((item) => item.trim().split(/\s/)[0])),
  );
  return [...new Set(imported)];
}

/** Imports between chunks: inside of a file they are bundled, and chunks of other files are requested by name. */
const chunkImports = (chunks, files) => ({
  name: 'chunk-imports',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /.*/ }, ({ path, kind, importer }) => {
      if (kind === 'entry-point') return { path, namespace: 'output' };
      const name = basename(path);
      if (!chunks.has(name) || kind === 'dynamic-import') return { path, external: true };
      const [file] = importer.split('#');
      const namespace = files.get(file).names.includes(name) ? 'chunk' : 'part';
      return { path: `${file}#${name}`, namespace };
    });
    onLoad({ filter: /.*/, namespace: 'chunk' }, ({ path }) => ({
      contents: chunks.get(path.split('#')[1]).text,
    }));
    onLoad({ filter: /.*/, namespace: 'part' }, ({ path }) => {
      const [file, name] = path.split('#');
      const texts = files.get(file).names.map((chunk) => chunks.get(chunk).text);
      const names = listImportedNames(name, texts).join();
      // Chunks are loaded only for their exports: one from which nothing is imported is left out.
      if (names === '') return { contents: '' };
      return { contents: `const {${names}} = __part("./${name}"); export {${names}};` };
    });
    onLoad({ filter: /.*/, namespace: 'output' }, ({ path: file }) => {
      const { names: chunkNames, partFiles } = files.get(file);
      const all = chunkNames.map((name, i) => {
        const names = chunks.get(name).exports;
        const imports = names.map((item) => `${item} as ${item}_${i}`).join();
        const values = names.map((item) => `${item}: ${item}_${i}`).join();
        return [`import {${imports}} from "./${name}";`, `"./${name}": () => ({${values}})`];
      });
      const imports = all.map(([line]) => line).join('');
      const parts = `__exports.parts = {${all.map(([, part]) => part).join()}};`;
      if (partFiles === undefined) return { contents: imports + parts };
      const entry = `Object.assign(__exports, __exports.parts["./${file}"]());`;
      return {
        contents: `${imports}${parts}${entry}__exports.partFiles = ${JSON.stringify(partFiles)};`,
      };
    });
  },
});

/**
 * esbuild leaves characters outside of ASCII only in regular expressions. They are escaped, too, since pure ASCII is
 * read much faster.
 */
const escapeUnit = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

function wrapAsFunction(code) {
  const body = code
    .replace(/[^\0-\x7f]/g, escapeUnit)
    // For a script from the code cache V8 does not know which file imports, so the loader imports instead. Texts that
    // begin with `import(` stay as they are.
    .replace(/(?<!["'`.$\w])import\(/g, '__import(');
  const pathGlobals = [
    ['__dirname', "require('node:path').dirname(__filename)"],
    ['__url', "require('node:url').pathToFileURL(__filename).href"],
  ];
  const declarations = pathGlobals
    .filter(([name]) => body.includes(name))
    .map(([name, value]) => `const ${name}=${value};`);
  const head = `(function(__exports,require,__filename,__import,__part){'use strict';`;
  return `${head}${declarations.join('')}${body}\nreturn __exports;})`;
}

/**
 * Writes the files of programs. `usual`: sources that most runs import later; `seldom`: sources that few runs import.
 * Returns the hash of each first file; the other files have theirs in their names.
 */
export async function buildParts(options, entries) {
  const chunks = await split(options, entries);
  const files = assignFiles(chunks, entries);
  const entryPoints = [...files.keys()].map((name) => {
    return { in: name, out: name.replace(/\.cjs$/, '') };
  });
  const { outputFiles } = await build({
    ...options,
    entryPoints,
    format: 'cjs',
    write: false,
    banner: {},
    outExtension: { '.js': '.cjs' },
    plugins: [chunkImports(chunks, files)],
  });
  mkdirSync(options.outdir, { recursive: true });
  const hashes = new Map();
  for (const { path, text } of outputFiles) {
    const content = path.endsWith('.map') ? text : wrapAsFunction(text);
    hashes.set(basename(path), hashText(content));
    writeFileSync(path, content);
  }
  return entries.map(({ out }) => hashes.get(`${out}.cjs`));
}
