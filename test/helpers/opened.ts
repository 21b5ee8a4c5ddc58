// Opens a file that parsers cannot read directly: returns its text, for the tests of src/data/convert.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { listOpenFiles } from './platform.ts';
import { runConversion } from '../../src/data/convert/convert.ts';
import { CONTROL_BYTES, type OpenTask } from '../../src/data/tasks.ts';
import { formatMessage } from '../../src/base/message.ts';

type OpenedText = {
  readonly lines: readonly string[];
  readonly notes: readonly string[];
};

/** Opens `content` as the file `name`. @throws the error of opening it */
export async function openAsText(
  content: string | Uint8Array,
  how: Pick<OpenTask, 'wrapping'> & Partial<OpenTask>,
): Promise<OpenedText> {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-opened-'));
  const [place, to] = [join(folder, 'from'), join(folder, 'to')];
  try {
    writeFileSync(place, content);
    writeFileSync(to, '');
    const control = new SharedArrayBuffer(CONTROL_BYTES);
    const task = { kind: 'open', path: 'FILE', gzip: false, place, to, control } as const;
    const { notes } = await runConversion({ ...task, ...how });
    const text = readFileSync(to, 'utf8');
    return {
      lines: text.replace(/\n$/, '').split('\n'),
      notes: notes.map((note) => formatMessage(note.text)),
    };
  } finally {
    const leaked = listOpenFiles(folder);
    rmSync(folder, { recursive: true });
    assert.equal(leaked, [], 'open files');
  }
}

/** The code and the message that opening `content` fails with. */
export async function openFailure(
  content: string | Uint8Array,
  how: Pick<OpenTask, 'wrapping'> & Partial<OpenTask>,
): Promise<string> {
  return openAsText(content, how).then(
    () => 'the file was opened',
    (error: Error) => `${'code' in error ? String(error.code) : error.name} ${error.message}`,
  );
}
