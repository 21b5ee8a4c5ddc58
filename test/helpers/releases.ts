// The files that releases have stored, in a folder of test/testdata/releases each.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from './command.ts';

export const releases = join(packageFolder, 'test/testdata/releases');

/** The folders with models and a transcript, as `COMMIT/NAME`. */
export const listStoredFolders = (): readonly string[] =>
  readdirSync(releases)
    .flatMap((release) => readdirSync(join(releases, release)).map((name) => `${release}/${name}`))
    .filter((place) => existsSync(join(releases, place, 'commands.txt')));
