// src/models/traits/by-model.ts is generated and committed.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { catalogue } from '../../src/models/catalogue.ts';
import { traits } from '../../src/models/traits/by-model.ts';

test('the traits are those of the definitions; npm run build rewrites them', () => {
  for (const model of catalogue) assert.equal(traits[model.name], model.traits, model.name);
});

test.run();
