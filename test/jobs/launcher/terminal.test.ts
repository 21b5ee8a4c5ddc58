// The monitor and the launcher ignore signals that the system duplicates, but not those that a user repeats.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { listenToTerminal } from '../../../src/jobs/launcher/terminal.ts';

test('terminal: SIGHUP and SIGTERM are debounced, but Ctrl-C is not', async () => {
  const heard: string[] = [];
  const end = listenToTerminal({ deadlineMs: undefined, out: process.stdout }, (input) => {
    if (input.kind === 'signal') heard.push(input.name);
  });
  const sent = ['SIGHUP', 'SIGHUP', 'SIGTERM', 'SIGHUP', 'SIGTERM', 'SIGINT', 'SIGINT'] as const;
  for (const name of sent) process.emit(name, name);
  await new Promise((resolve) => setTimeout(resolve, limits.signalEchoMs + 50));
  process.emit('SIGTERM', 'SIGTERM');
  end();
  assert.equal(heard, ['SIGHUP', 'SIGTERM', 'SIGINT', 'SIGINT', 'SIGTERM']);
});

test.run();
