// npm run site: builds the manual as a static site with VitePress. vitepress/pages.mjs says which pages it has.
// A site that is up to date is not built again.
//
//   --preview     then serves the site on this machine, until it is interrupted
//   --base PATH   the path under which a server will publish it, such as /perpetuum/; default: /
//   --out DIR     a folder that is empty or has an earlier build; default: build/site
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { hashInputs, runStep } from './incremental.mjs';
import { planSite } from './vitepress/pages.mjs';
import { root, runTool, setupSite } from './setup.mjs';

const { values: options } = parseArgs({
  options: {
    preview: { type: 'boolean', default: false },
    base: { type: 'string', default: '/' },
    out: { type: 'string' },
  },
});
const base = posix.join('/', options.base, '/');
const out = resolve(options.out ?? join(root, 'build/site'));
const cwd = join(root, 'build/vitepress');
const generated = join(cwd, 'generated');

function writeGenerated(path, text) {
  mkdirSync(dirname(join(generated, path)), { recursive: true });
  writeFileSync(join(generated, path), text);
}

// VitePress empties the folder, and writes hashmap.json into each build.
const isForeign =
  existsSync(out) && readdirSync(out).length > 0 && !existsSync(join(out, 'hashmap.json'));
if (options.out !== undefined && isForeign) {
  console.error(
    `${out} has other files than a site, which the build would delete: name an empty folder`,
  );
  process.exit(2);
}

setupSite();
const { pages, files, navigation, searchTexts, problems } = planSite(root);
if (problems.length > 0) {
  console.error(problems.join('\n'));
  process.exit(1);
}
const settings = JSON.stringify({ base, navigation, searchTexts });

function buildSite() {
  rmSync(generated, { recursive: true, force: true });
  for (const [path, text] of pages) writeGenerated(path, text);
  for (const path of files)
    cpSync(join(root, path), join(generated, 'public', path), { recursive: true });
  writeGenerated('site.json', settings);
  const vitepress = 'build/vitepress/node_modules/vitepress/bin/vitepress.js';
  const status = runTool(vitepress, ['build', '--outDir', out], { cwd });
  // After a failure, the pages stay: VitePress's message names their lines.
  if (status !== 0) process.exit(status);
  rmSync(generated, { recursive: true });
  return [out];
}

const tools = ['.vitepress/config.mjs', '.vitepress/theme', 'commands.mjs', 'package-lock.json'];
const inputs = [...files, ...tools.map((path) => `build/vitepress/${path}`)];
await runStep('site', hashInputs(inputs, [out, settings, ...pages]), buildSite);

if (options.preview) {
  // Vite's server listens on localhost only; that of VitePress would listen on every interface.
  const words = ['preview', '--outDir', out, '--base', base];
  process.exitCode = runTool('build/vitepress/node_modules/vite/bin/vite.js', words, { cwd });
} else {
  console.log(`The site is in ${out}. It needs a web server: npm run site -- --preview`);
}
