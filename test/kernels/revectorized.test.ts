// V8's revectorizer is experimental, and applies to every kernel. Hosts get its flag only on the versions of Node.js on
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

  longTest(`${title}: only hosts of networks get the flag, and train the same model`, async () => {
    if (!isInstalled) return;
    const [log, preload, out] = ['options.log', 'preload.cjs', 'model'].map((name) =>
      join(folder, name),
    );
    writeFileSync(
      preload!,
      `require('fs').appendFileSync(${JSON.stringify(log)}, process.execArgv.join())`,
    );
    async function train(words: readonly string[], setting = '') {
      writeFileSync(log!, '');
      const command = [
        'build/perpetuum.mjs',
        'train',
        ...words,
        'examples/data/digits.csv.gz',
        '--threads',
        '1',
        '--out',
        out!,
      ];
      await run(node, command, {
        PERPETUUM_WIDE_TILES: setting,
        NODE_OPTIONS: `--require ${preload}`,
      });
      const { modelHash } = JSON.parse(readFileSync(join(out!, 'model.json'), 'utf8'));
      rmSync(out!, { recursive: true });
      assert.type(modelHash, 'string');
      return { modelHash, hasFlag: readFileSync(log!, 'utf8').includes(revectorizerFlag) };
    }
    const network = [
      'cnn',
      '--layers',
      'conv 16, conv 32, conv 40 5x5, pool, 64',
      '--max-iter',
      '2',
    ];
    const wide = await train(network);
    assert.ok(wide.hasFlag);
    assert.equal(await train(network, 'off'), { ...wide, hasFlag: false });
    const custom = [
      'dnn',
      '--hidden-layer-sizes',
      '16, own slope weights 1',
      '--kernels',
      'build/wasm/slope.kernel.wasm',
      '--max-iter',
      '1',
    ];
    assert.not((await train(custom)).hasFlag);
    assert.ok((await train(custom, 'on')).hasFlag);
    assert.not((await train(['boosting', '--n-estimators', '2'])).hasFlag);
  });

  longTest(`${title}: doctor names the tiles`, async () => {
    if (!isInstalled) return;
    assert.match(await perpetuum(['doctor']), /256 bits for networks/);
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
