// The folder of generated input files.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { smoke } from '../bench.ts';

const named = process.env['PERPETUUM_BENCH_WORK'] ?? join(tmpdir(), 'perpetuum-peers');

/** A smoke run keeps nothing. */
export const work = smoke ? mkdtempSync(join(tmpdir(), 'perpetuum-bench-')) : named;
mkdirSync(work, { recursive: true });
if (smoke) process.on('exit', () => rmSync(work, { recursive: true, force: true }));
