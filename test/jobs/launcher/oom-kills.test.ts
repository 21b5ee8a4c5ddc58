// OOM kill detection: the system-wide counter cannot tell which process was killed.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { watchOomKills } from '../../../src/jobs/launcher/oom-kills.ts';

const events = '/sys/fs/cgroup/batch.slice/memory.events';

test('OOM kills are read from the cgroup, falling back to the system-wide counter', () => {
  const files: Record<string, string> = {
    '/proc/self/cgroup': '0::/batch.slice\n',
    '/proc/vmstat': 'oom_kill 3\n',
    [events]: 'oom 0\noom_kill 0\noom_group_kill 0\n',
  };
  const ranOut = watchOomKills((path) => files[path]);
  files['/proc/vmstat'] = 'oom_kill 4\n';
  assert.is(ranOut('SIGKILL'), false, 'it was another group');
  files[events] = 'oom 1\noom_kill 1\n';
  assert.equal([ranOut('SIGKILL'), ranOut('SIGTERM'), ranOut(null)], [true, false, false]);

  delete files[events];
  const onMachine = watchOomKills((path) => files[path]);
  assert.is(onMachine('SIGKILL'), false);
  files['/proc/vmstat'] = 'oom_kill 5\n';
  assert.is(onMachine('SIGKILL'), true);
});

test.run();
