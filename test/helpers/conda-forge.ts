// Installs programs that long tests need.
import { spawnSync } from 'node:child_process';
import * as assert from 'uvu/assert';

/** Installs packages of conda-forge into the folder `prefix`. False if micromamba is not on PATH. */
export function installFromCondaForge(names: string | readonly string[], prefix: string): boolean {
  const words = [
    'create',
    '-q',
    '-y',
    '-p',
    prefix,
    '--override-channels',
    '-c',
    'conda-forge',
    ...[names].flat(),
  ];
  const { error, status, stderr } = spawnSync('micromamba', words, { encoding: 'utf8' });
  if (error !== undefined) return false;
  assert.is(status, 0, `micromamba: ${stderr}`);
  return true;
}
