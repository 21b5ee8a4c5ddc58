// The positive class is found by its name, or by its number of rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  choosePositiveClass,
  readPositiveClass,
} from '../../../src/models/metrics/positive-class.ts';

const positiveLabel = (labels: readonly string[], rows?: readonly number[]) =>
  labels[choosePositiveClass(labels, rows)];

test('positive class: is the label that means yes, regardless of frequency', () => {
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
      assert.is(positiveLabel([yes, no], rows), yes, pair);
      assert.is(positiveLabel([no, yes], rows), yes, pair);
    }
  }
});

test('positive class: is found if only one of the labels means yes or no', () => {
  assert.is(positiveLabel(['left', 'no'], [9, 1]), 'left');
  assert.is(positiveLabel(['Betrug', 'nein'], [9, 1]), 'Betrug');
  assert.is(positiveLabel(['unknown', 'yes'], [1, 9]), 'yes');
});

test('positive class: falls back to the rarer label, then to the second', () => {
  assert.is(positiveLabel(['active', 'churned'], [1, 9]), 'active');
  assert.is(positiveLabel(['Gekündigt', 'Verlängert'], [3, 9]), 'Gekündigt');
  // Letters and numbers mean yes and no only beside their counterpart.
  assert.is(positiveLabel(['f', 'm'], [3, 9]), 'f');
  assert.is(positiveLabel(['1', '2'], [9, 3]), '2');
  assert.is(positiveLabel(['a', 'b'], [5, 5]), 'b');
  assert.is(positiveLabel(['a', 'b']), 'b');
  assert.is(positiveLabel(['no', 'perhaps', 'yes']), undefined);
  assert.is(positiveLabel([]), undefined);
});

test("positive class: a saved class takes precedence over the threshold's class and the default", () => {
  const classes = ['ja', 'nein'];
  const operatingPoint = { label: 'nein', threshold: 0.2 };
  assert.is(readPositiveClass({ classes }), 0);
  assert.is(readPositiveClass({ classes, operatingPoint }), 1);
  assert.is(readPositiveClass({ classes, operatingPoint, positiveClass: 'ja' }), 0);
  assert.is(readPositiveClass({ classes: ['a', 'b', 'c'], positiveClass: 'b' }), 1);
  assert.is(readPositiveClass({ clusters: 3 }), -1);
});

test.run();
