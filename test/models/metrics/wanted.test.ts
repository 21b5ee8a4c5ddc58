// The positive class is found by its name, or by its number of rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { wantedClass, wantedIn } from '../../../src/models/metrics/wanted.ts';

const wanted = (labels: readonly string[], rows?: readonly number[]) =>
  labels[wantedClass(labels, rows)];

test('wanted: the label that means yes, however many rows it has', () => {
  const pairs = [
    'yes/no',
    'ja/nein',
    'ja/nee',
    'oui/non',
    'sí/no',
    'Sì/No',
    'sim/não',
    'SIM/NAO',
    'waar/onwaar',
    'True/False',
    'wahr/falsch',
    'vrai/faux',
    'verdadero/falso',
    'vero/falso',
    'Y/N',
    'J/N',
    's/n',
    '1/0',
    '1/-1',
    'on/off',
  ];
  for (const pair of pairs) {
    const [yes = '', no = ''] = pair.split('/');
    for (const rows of [undefined, [1, 9], [9, 1]]) {
      assert.is(wanted([yes, no], rows), yes, pair);
      assert.is(wanted([no, yes], rows), yes, pair);
    }
  }
});

test('wanted: the alternative to no, and yes beside anything', () => {
  assert.is(wanted(['left', 'no'], [9, 1]), 'left');
  assert.is(wanted(['Betrug', 'nein'], [9, 1]), 'Betrug');
  assert.is(wanted(['unknown', 'yes'], [1, 9]), 'yes');
});

test('wanted: else the rarer of two, and the second where nothing decides', () => {
  assert.is(wanted(['active', 'churned'], [1, 9]), 'active');
  assert.is(wanted(['Gekündigt', 'Verlängert'], [3, 9]), 'Gekündigt');
  // Letters and numbers mean yes and no only beside their counterpart.
  assert.is(wanted(['f', 'm'], [3, 9]), 'f');
  assert.is(wanted(['1', '2'], [9, 3]), '2');
  assert.is(wanted(['a', 'b'], [5, 5]), 'b');
  assert.is(wanted(['a', 'b']), 'b');
  assert.is(wanted(['no', 'perhaps', 'yes']), undefined);
  assert.is(wanted([]), undefined);
});

test('wanted: a saved model names it, or has the one that it decides about, or the rule finds it', () => {
  const classes = ['ja', 'nein'];
  const operatingPoint = { label: 'nein', threshold: 0.2 };
  assert.is(wantedIn({ classes }), 0);
  assert.is(wantedIn({ classes, operatingPoint }), 1);
  assert.is(wantedIn({ classes, operatingPoint, wanted: 'ja' }), 0);
  assert.is(wantedIn({ classes: ['a', 'b', 'c'], wanted: 'b' }), 1);
  assert.is(wantedIn({ clusters: 3 }), -1);
});

test.run();
