// Process entry of a lane of `perpetuum report`. A lane executes untimed runs one after the other, which saves starting
// a process and its threads for each.
import { loadCompiled } from '../src/base/compiled.ts';

declare const PERPETUUM_PROGRAM: string;

const program = new URL('./program.cjs', import.meta.url);
const { exports } = loadCompiled<typeof import('./program.ts')>(program, PERPETUUM_PROGRAM, 'host');
void exports.serveLane();
// The report's process has ended.
process.on('disconnect', () => process.exit(1));
