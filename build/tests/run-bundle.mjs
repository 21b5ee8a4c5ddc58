// Runs a bundle of tests, or a test's command line program, with V8's code cache. bundle.mjs writes its callers.
import { loadCompiled } from '../../src/base/code-cache.ts';

export async function runBundle(name) {
  const { exports: loaded, keep } = loadCompiled(new URL(`./${name}.js`, import.meta.url), 'test');
  const writeCache = () => keep();
  // A command line exits while it is loading. Tests write the cache before V8 discards the code that ran only once.
  process.once('exit', writeCache);
  await loaded;
  process.off('exit', writeCache);
  writeCache();
}
