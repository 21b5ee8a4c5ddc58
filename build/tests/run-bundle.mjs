// Runs a bundle of tests, or a test's command line program, with V8's code cache. bundle.mjs writes its callers.
import { loadCompiled } from '../../src/base/code-cache.ts';
import { leanFlags } from './lean-flags.mjs';

export async function runBundle(name) {
  // V8 rejects a cache that was made with other options. So hosts, which share theirs with the command, inherit none.
  const kind = process.execArgv.includes(leanFlags[0]) ? 'lean-test' : 'test';
  process.execArgv = process.execArgv.filter((flag) => !leanFlags.includes(flag));
  const { exports: loaded, keep } = loadCompiled(new URL(`./${name}.js`, import.meta.url), kind);
  const writeCache = () => keep();
  // A command line exits while it is loading. Tests write the cache before V8 discards the code that ran only once.
  process.once('exit', writeCache);
  await loaded;
  process.off('exit', writeCache);
  writeCache();
}
