// Process entry of a runner of `perpetuum report`. A runner executes untimed runs one after the other, which saves
// starting a process and its threads for each.
import { loadCompiled } from '../src/base/code-cache.ts';

const program = new URL('./program.cjs', import.meta.url);
const { exports } = loadCompiled<typeof import('./program.ts')>(program, 'host');
void exports.serveLane();
// The report's process has ended.
process.on('disconnect', () => process.exit(1));
