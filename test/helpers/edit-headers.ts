// Edits checkpoints, so that they look as another release or training would have written them.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addChecksum } from '../../src/base/checksum.ts';
import { isState } from '../../src/jobs/checkpoint/files.ts';

/** Changes the first line of each state, and gives it a new checksum. */
export function editHeaders(directory: string, change: (text: string) => string): void {
  for (const file of readdirSync(directory).filter(isState)) {
    const path = join(directory, file);
    const bytes = readFileSync(path);
    const end = bytes.indexOf('\n');
    const header = addChecksum(JSON.parse(change(bytes.toString('utf8', 0, end))));
    writeFileSync(path, Buffer.concat([Buffer.from(JSON.stringify(header)), bytes.subarray(end)]));
  }
}
