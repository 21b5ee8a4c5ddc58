// V8's revectorizer is experimental, and its flag applies to every kernel. It is used only on the versions of Node.js on
// which all tests of kernels read bit-identical results with it, in optimized code. The versions come from conda-forge.
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { revectorizerFlag, testedNodeVersions } from '../../src/base/revectorizer.ts';
import { installFromCondaForge } from '../helpers/conda-forge.ts';
import { longTest } from '../helpers/long.ts';

// Inside the project, where `profile kernel` finds the compiler.
const folder = mkdtempSync(resolve('build/test/nodes-'));
test.after(() => rmSync(folder, { recursive: true }));

const run = async (node: string, words: readonly string[], variables = {}) =>
  (await promisify(execFile)(node, words, { env: { ...process.env, ...variables } })).stdout;

const files = readdirSync('test/kernels')
  .filter((file) => /^ *onEvery(Build|Tile)\(/m.test(readFileSync(`test/kernels/${file}`, 'utf8')))
  .map((file) => `kernels-${file.replace('.test.ts', '')}`);

async function listHashes(node: string, file: string, flags: readonly string[]) {
  const words = ['--no-liftoff', ...flags, process.argv[1]!, file];
  // Both runs must use the same seeds.
  const variables = { TEST_HASHES: '1', TEST_ALL: undefined, PERPETUUM_FUZZ_SECONDS: '0' };
  return (await run(node, words, variables)).match(/^HASH .*/gm) ?? [];
}

for (const version of testedNodeVersions) {
  const [prefix, title] = [join(folder, `${version}`), `Node.js ${version}`];
  const node = join(prefix, 'bin/node');
  const perpetuum = (words: readonly string[], setting = '') =>
    run(node, ['build/perpetuum.mjs', ...words], { PERPETUUM_WIDE_TILES: setting });
  let isInstalled = false;

  longTest(`${title}: every kernel is bit-identical with the revectorizer`, async () => {
    isInstalled = process.arch === 'x64' && installFromCondaForge(`nodejs=${version}`, prefix);
    if (!isInstalled)
      return void process.stdout.write(`SKIPPED ${title}: needs x64 and micromamba\n`);
    let count = 0;
    for (const file of files) {
      const [narrow, wide] = await Promise.all(
        [[], [revectorizerFlag]].map((flags) => listHashes(node, file, flags)),
      );
      assert.equal(wide, narrow, file);
      count += wide!.length;
    }
    assert.ok(count > files.length, 'the tests printed their hashes');
  });

  longTest(
    `${title}: the library widens its tiles, and leaves V8's flags as they were`,
    async () => {
      if (!isInstalled) return;
      const program = `
      const v8 = require('node:v8');
      v8.setFlagsFromString(process.env.FLAG);
      const [tag, P] = [v8.cachedDataVersionTag(), require('./build/dist/index.cjs')];
      const X = Array.from({ length: 300 }, (_, i) => Array.from({ length: 40 }, (_, j) => Math.sin(i * j)));
      new P.MLPRegressor({ maxIter: 2, randomState: 1, consistency: 'bsp' }).fit(X, X.map((x) => x[1]))
        .then(async (model) => console.log(tag === v8.cachedDataVersionTag(), (await model.predict(X)).join()));`;
      const train = (FLAG: string, setting = '') =>
        run(node, ['-e', program], { FLAG, PERPETUUM_WIDE_TILES: setting });
      const narrow = await train('--liftoff', 'off');
      assert.match(narrow, /^true /);
      for (const flag of ['--liftoff', '--no-wasm-deopt --no-liftoff', revectorizerFlag])
        assert.is(await train(flag), narrow, flag);
    },
  );

  longTest(`${title}: doctor names the tiles`, async () => {
    if (!isInstalled) return;
    assert.match(await perpetuum(['doctor']), /256 bits/);
    assert.match(await perpetuum(['doctor'], 'off'), /128 bits: PERPETUUM_WIDE_TILES is off/);
  });

  longTest(`${title}: profile kernel says whether a kernel was widened`, async () => {
    if (!isInstalled) return;
    const source = join(folder, 'pairs.kernel.ts');
    writeFileSync(source, kernels);
    const profile = (name: string, setting?: string) =>
      perpetuum(['profile', 'kernel', source, name], setting);
    assert.match(await profile('pairs'), /Not widened .* opt in/);
    assert.match(await profile('pairs', 'on'), /Widened to 256 bits in line/);
    assert.match(await profile('single', 'on'), /Not widened .* side by side/);
  });
}

const kernels = `
export function pairs(n: i32, x: usize): void {
  for (const end = x + (<usize>(n & ~7) << 2); x < end; x += 32) {
    const low = v128.load(x), high = v128.load(x, 16);
    v128.store(x, f32x4.add(low, low));
    v128.store(x, f32x4.add(high, high), 16);
  }
}
export function single(n: i32, x: usize): void {
  for (const end = x + (<usize>(n & ~3) << 2); x < end; x += 16) v128.store(x, f32x4.neg(v128.load(x)));
}
`;

test.run();
