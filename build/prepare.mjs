// npm runs this after `npm install` in a clone, before it packs, and when the package is installed from a git URL:
// a clone has no build, but an installed package needs one.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { markInstalled, root, startPidFile } from './setup.mjs';

/** True while `npm start` builds the rest of what `npx perpetuum` needs. */
function isStarting() {
  try {
    return process.kill(Number(readFileSync(startPidFile, 'utf8')), 0);
  } catch {
    return false;
  }
}

const command = process.env.npm_command;
const isPublished = command === 'pack' || command === 'publish';
const built = ['build/dist/index.js'];
// `npx perpetuum` in a clone only runs the command: it need not wait for types.
if (command !== 'exec') built.push('build/types/package/index.d.ts');
const isBuilt = built.every((path) => existsSync(join(root, path)));
// Without development packages, as after `npm install --omit=dev`, there is nothing to build with.
const hasTools = existsSync(join(root, 'node_modules/esbuild'));

if (isPublished) {
  // An archive always has the current sources, whatever was built before.
  await import('./build.mjs');
} else if (!isBuilt && hasTools && !(command === 'exec' && isStarting())) {
  // npm has just installed the locked packages.
  if (['install', 'ci'].includes(command)) markInstalled();
  await import('./package.mjs').then(({ buildPackage }) => buildPackage());
}
