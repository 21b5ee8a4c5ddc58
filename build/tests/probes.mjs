// Finds out which functions of src each test file runs: a recorded run puts a probe at the start of each, in the bundles
// for Node. V8's own coverage would lose what a killed process has run. Bundles for browsers get no probes.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listFiles } from '../incremental.mjs';
import { root } from '../setup.mjs';
import { withParser } from './declarations.mjs';

/** Lines keep their numbers. `getIndex`: the probe of a function's name. */
function insertProbes(text, functions, getIndex) {
  let [code, copied] = ['', 0];
  for (const { name, isBlock, bodyStart, end } of functions) {
    const probe = `__ran[${getIndex(name)}]||__mark(${getIndex(name)})`;
    const body = text.slice(bodyStart, end);
    code += text.slice(copied, bodyStart) + (isBlock ? `${probe};${body}` : `(${probe},${body})`);
    copied = end;
  }
  const runtime = JSON.stringify(join(root, 'build/tests/probe.mjs'));
  return `${code}${text.slice(copied)}\nimport { __ran, __mark } from ${runtime};`;
}

/** The sources with probes by their absolute paths, and the function of each probe as `PATH NAME`. */
function probeSources(parse) {
  const [sources, indexes] = [new Map(), new Map()];
  for (const path of listFiles('src').filter((one) => /(?<!\.d)\.ts$/.test(one))) {
    const text = readFileSync(join(root, path), 'utf8');
    const { functions } = parse(text);
    if (functions.length === 0) continue;
    const getIndex = (name) => {
      const key = `${path} ${name}`;
      if (!indexes.has(key)) indexes.set(key, indexes.size);
      return indexes.get(key);
    };
    sources.set(join(root, path), insertProbes(text, functions, getIndex));
  }
  return { sources, keys: [...indexes.keys()] };
}

export function createProbes() {
  const { sources, keys } = withParser(probeSources);
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-probes-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const plugin = {
    name: 'probes',
    setup({ onLoad }) {
      onLoad({ filter: /\.ts$/, namespace: 'file' }, ({ path }) =>
        sources.has(path) ? { contents: sources.get(path), loader: 'ts' } : undefined,
      );
    },
  };
  return {
    /** Adds the probes to esbuild's options. */
    addTo: (options) => ({
      ...options,
      define: { ...options.define, PROBE_COUNT: String(keys.length) },
      plugins: [...options.plugins, plugin],
    }),
    /** Returns the environment variables for a test file's process. */
    start(name) {
      writeFileSync(join(folder, name), Buffer.alloc(keys.length));
      return { TEST_PROBES: join(folder, name) };
    },
    /** The functions that a test file has run. */
    read(name) {
      const ran = readFileSync(join(folder, name));
      return keys.filter((_, index) => ran[index] === 1);
    },
  };
}
