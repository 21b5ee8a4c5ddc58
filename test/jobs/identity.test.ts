// A state of --checkpoint serves the training that it was saved for: the same options, and files of the same content.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { diffIdentities, computeIdentity } from '../../src/jobs/checkpoint/identity.ts';
import { withFolder } from '../helpers/command.ts';
import { parseTrainJob } from '../helpers/resumed.ts';

const identify = (line: string) =>
  computeIdentity(parseTrainJob(line), 'plain', { signal: new AbortController().signal });

test('identity: files that options name count by their content, wherever they lie', () =>
  withFolder(async (folder) => {
    for (const [name, centre] of Object.entries({ a: 1, b: 2 })) {
      mkdirSync(join(folder, name));
      writeFileSync(join(folder, name, 'start.csv'), `x,y\n${centre},1\n3,4\n`);
      writeFileSync(join(folder, name, 'stop.txt'), `word${centre}\n`);
    }
    cpSync(join(folder, 'a', 'start.csv'), join(folder, 'copy.csv'));
    const data = join(folder, 'data.csv');
    writeFileSync(data, 'x,y\n1,2\n');
    const beginWith = (path: string) => identify(`kmeans ${data} --centers ${join(folder, path)}`);
    const first = await beginWith('a/start.csv');
    assert.equal(diffIdentities(first, await beginWith('copy.csv')), []);
    const changed = ['the file of --centers has changed'];
    assert.equal(diffIdentities(first, await beginWith('b/start.csv')), changed);
    cpSync(join(folder, 'b', 'start.csv'), join(folder, 'a', 'start.csv'));
    assert.equal(diffIdentities(first, await beginWith('a/start.csv')), changed);
    assert.match(diffIdentities(first, await identify(`kmeans ${data}`)).join(), /--centers was/);

    const without = (path: string) =>
      identify(`lda ${data} --stop-words ${join(folder, path, 'stop.txt')}`);
    const found = diffIdentities(await without('a'), await without('b'));
    assert.equal(found, ['the file of --stop-words has changed']);
  }));

test('identity: the rows that decide when to stop are data, wherever they lie', () =>
  withFolder(async (folder) => {
    const inFolder = (name: string) => join(folder, name);
    for (const name of ['data.csv', 'same.csv', 'copy.csv']) {
      writeFileSync(inFolder(name), 'x,y\n1,a\n2,b\n');
    }
    const stopBy = (name: string) =>
      identify(`boosting ${inFolder('data.csv')} --validation ${inFolder(name)}`);
    const first = await stopBy('same.csv');
    assert.equal(diffIdentities(first, await stopBy('copy.csv')), []);
    writeFileSync(inFolder('same.csv'), 'x,y\n1,b\n2,b\n');
    assert.equal(diffIdentities(first, await stopBy('same.csv')), ['the data has changed']);
  }));

test('identity: states of earlier versions know the names of these files alone', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'data.csv');
    writeFileSync(data, 'x,y\n1,2\n');
    writeFileSync(join(folder, 'start.csv'), 'x,y\n1,2\n');
    writeFileSync(join(folder, 'other.csv'), 'x,y\n1,2\n');
    const beginWith = (name: string) => identify(`kmeans ${data} --centers ${join(folder, name)}`);
    const { named: _, ...old } = await beginWith('start.csv');
    assert.equal(diffIdentities(old, await beginWith('start.csv')), []);
    const [difference] = diffIdentities(old, await beginWith('other.csv'));
    assert.is(difference, '--centers was "start.csv" and is now "other.csv"');
  }));

test.run();
