// Code that the library runs names options only in `msg` templates. A flag in a plain string would reach the
// library's users in the command line's spelling.
import { transform } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { catalogue } from '../src/models/catalogue.ts';
import { readTree } from './helpers/source-tree.ts';

const exceptions = Object.values({
  'dashes of another kind': ['base/message.ts', 'data/convert/mail.ts'],
  'the flags of other programs': [
    'apps/api/hosts/return-memory.ts',
    'base/package-files.ts',
    'base/permission-model.ts',
    'base/platform-advice.ts',
    'base/revectorizer.ts',
    'data/probe/reject.ts',
    'data/remote/credentials.ts',
    'engine/wasm/adopt.ts',
    'models/custom/load-module.ts',
    'jobs/launcher/fork-host.ts',
    'jobs/launcher/rank-cores.ts',
    'jobs/launcher/remote/ssh.ts',
  ],
  'command lines, and text that only commands show': [
    'data/inspect.ts',
    'engine/simulator/options.ts',
    'jobs/launcher/kubernetes.ts',
    'jobs/options/input-options.ts',
    'jobs/options/train-options.ts',
    'models/topics/shared/page/detail.ts',
  ],
})
  .flat()
  .map((path) => `src/${path}`)
  .sort();

/** The plain strings of a module that contain a flag. */
async function listPlainFlags(text) {
  const supported = { 'template-literal': false };
  const { code } = await transform(text, { loader: 'ts', charset: 'utf8', supported });
  const plain = code.replace(/__template\(\[.*?\]\)\)|^\s*(\/\/|\/?\*).*/gm, '');
  return plain.match(/(?<=["'])([^"'\n]*[ (])?--([a-zC][^"'\n]*)?(?=["'])/g) ?? [];
}

test('the scan tells templates from plain strings', async () => {
  const code = "f(msg`--a ${x ? 'or --b' : msg`--c`}`, `--${y}`, z[--i]); // --d";
  assert.equal(await listPlainFlags(code), ['or --b', '--']);
});

test('outside help texts and commands, flags stand only in msg templates', async () => {
  const help = JSON.stringify(catalogue);
  const isShown = (text) =>
    /\bperpetuum [a-z]+/.test(text) || (text !== '--' && help.includes(text));
  const files = readTree().filter(
    ({ path, text }) => /^src\/(?!apps\/(cli|tab)|tools).*\.ts$/.test(path) && text.includes('--'),
  );
  const found = new Map();
  for (const { path, text } of files) {
    const flags = (await listPlainFlags(text)).filter((flag) => !isShown(flag));
    if (flags.length > 0) found.set(path, flags);
  }
  const unexpected = [...found].filter(([path]) => !exceptions.includes(path));
  assert.equal(unexpected, []);
  assert.equal([...found.keys()].sort(), exceptions, 'every exception is needed');
});

test.run();
