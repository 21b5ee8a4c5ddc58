// Pipes are read like files, whichever end opens them first; one that gets no data ends with a message.
import { execFileSync, spawn } from 'node:child_process';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { SystemError } from '../../../src/base/errors.ts';
import { copyPipe } from '../../../src/data/convert/pipe.ts';
import { CONTROL_BYTES, controlCell } from '../../../src/data/tasks.ts';
import { captureLoadError, put, loadPlainSamples } from '../../helpers/loading.ts';
import { closeHosts, host } from '../../helpers/ways.ts';
import { pngFile } from '../../helpers/images.ts';

test.after(closeHosts);

const hasPipes = process.platform !== 'win32';
const plain = 'a,b,kind\n1,2,x\n3,4,y\n5,6,x\n';
let pipes = 0;

function pipe(): string {
  const path = join(host().folder, `pipe${pipes++}`);
  execFileSync('mkfifo', [path]);
  return path;
}

if (hasPipes) {
  test('pipes: an image is read from a pipe', async () => {
    const image = pngFile([[10, 20]], { colours: 'grey', depth: 8 });
    const path = pipe();
    const write =
      'fs.createReadStream(process.argv[1]).pipe(fs.createWriteStream(process.argv[2]))';
    const writer = spawn(process.execPath, ['-e', write, put(host(), image), path]);
    const ended = new Promise((resolve) => writer.once('close', resolve));
    const got = await loadPlainSamples(host(), [path], { labels: 'none' });
    assert.equal(
      got.data.map(({ values }) => values.map((value) => Math.round(value * 255))),
      [[10, 20]],
    );
    await ended;
  });

  test('pipes: data from a pipe is read like a file', async () => {
    const wanted = await loadPlainSamples(host(), [put(host(), plain)]);
    for (const content of [plain, gzipSync(plain)]) {
      for (const waitMs of [0, 500]) {
        const path = pipe();
        const write = `console.log('up'); setTimeout(() => fs.createReadStream(process.argv[1]).pipe(fs.createWriteStream(process.argv[2])), ${waitMs})`;
        const writer = spawn(process.execPath, ['-e', write, put(host(), content), path]);
        const ended = new Promise((resolve) => writer.once('close', resolve));
        // A busy machine may take longer to start a process than a pipe is waited for.
        await new Promise((up) => writer.stdout.once('data', up));
        assert.equal(await loadPlainSamples(host(), [path]), wanted);
        await ended;
      }
    }
  });

  test('pipes: an aborted load fails with ERR_ABORTED instead of blocking', async () => {
    const control = new SharedArrayBuffer(CONTROL_BYTES);
    new Int32Array(control)[controlCell.cancel] = 1;
    const to = '';
    const waited = copyPipe(pipe(), { to, control, notify: () => undefined });
    assert.is(await waited.catch((error: SystemError) => error.code), 'ERR_ABORTED');
  });

  test('pipes: a pipe without a writer fails with ERR_DATA', async () => {
    const path = pipe();
    const { code, message } = await captureLoadError(host(), () =>
      loadPlainSamples(host(), [path]),
    );
    assert.match(`${code} ${message}`, /^ERR_DATA pipe\d+: this pipe has no writer/);
  });
}

test('pipes: standard input without data fails with ERR_DATA', async () => {
  const { code, message } = await captureLoadError(host(), () => loadPlainSamples(host(), ['-']));
  assert.match(`${code} ${message}`, /^ERR_DATA -: (no data received|standard input is)/);
});

test.run();
