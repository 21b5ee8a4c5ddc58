// Facts have their options' names in memory, and their released keys in model.json.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { downgradeFacts, upgradeFacts } from '../../src/base/stored-names/facts.ts';
import { releases } from '../helpers/releases.ts';

const cards = readdirSync(releases, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('model.json'))
  .map((name) => JSON.parse(readFileSync(join(releases, name), 'utf8')));

test('the facts of every stored model are written as they were read', () => {
  assert.ok(cards.length > 100);
  for (const { model, facts } of cards) {
    const upgraded = upgradeFacts({ model, facts });
    assert.not.match(JSON.stringify(upgraded), /"(wanted|rank|clusters|topics|atoms|hidden)":/);
    assert.equal(upgradeFacts({ model, facts: upgraded }), upgraded);
    assert.is(JSON.stringify(downgradeFacts({ model, facts: upgraded })), JSON.stringify(facts));
  }
});

test('a member has the names of its own model', () => {
  const members = [
    { model: 'lasso', facts: { alpha: 1 } },
    { model: 'naive-bayes', facts: { alpha: 2 } },
  ];
  const upgraded = upgradeFacts({ model: 'ensemble', facts: { members } });
  assert.equal(
    upgraded.members.map(({ facts }) => facts),
    [{ l1Ratio: 1 }, { alpha: 2 }],
  );
});

test.run();
