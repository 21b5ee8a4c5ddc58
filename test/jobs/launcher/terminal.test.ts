// Signals that reach the monitor and the launcher: repetitions by people count, those of the system do not.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { listenToTerminal } from '../../../src/jobs/launcher/terminal.ts';

test('terminal: the echo of a SIGHUP or SIGTERM is no second request, another Ctrl-C or a later signal is', async () => {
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
