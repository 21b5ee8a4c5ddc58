// Only the version that made a recording replays it.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { exitCodeOf, toFault } from '../../src/base/errors.ts';
import { loadRecordings, saveRecording } from '../../src/jobs/simulation/recording-files.ts';
import { withFolder } from '../helpers/command.ts';

test('recordings: one of another version is refused, with the version that replays it', () =>
  withFolder(async (folder) => {
    const run = { variant: 'release', rank: 0, threads: [1], job: {}, files: [], modelHash: '' };
    await saveRecording(folder, { ...run, version: '0.1.0' }, []);
    const { code, message } = toFault(
      await loadRecordings(folder).catch((error: unknown) => error),
    );
    assert.is(exitCodeOf(code), 7);
    assert.match(message, 'replay it with perpetuum 0.1.0');
  }));

test.run();
