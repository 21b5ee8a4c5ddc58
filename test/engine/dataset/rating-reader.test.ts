// Sorting spilled ratings takes many small reads, whose garbage counts against --memory.
import { tmpdir } from 'node:os';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRatingReader } from '../../../src/engine/dataset/rows/rating-reader.ts';
import { closeSpill, openSpill } from '../../../src/engine/dataset/spill/file.ts';
import { toFileLocation } from '../../../src/engine/dataset/spill/locations.ts';
import { measurePromotedBytes } from '../../helpers/garbage.ts';

test('a read of spilled ratings promotes less than 100 bytes to the old generation', async () => {
  const spill = await openSpill(tmpdir(), 0);
  try {
    const cells = Int32Array.of(7, 8, 9, 0, 0, 0);
    const reader = createRatingReader({ u8: new Uint8Array(cells.buffer) }, { spill }, 12);
    const [user, item, value] = [0, 4, 8].map(toFileLocation);
    const block = { count: 1, user, item, value };
    reader.write(block, { count: 1, user: 0, item: 4, value: 8 });
    const each = await measurePromotedBytes(10_000, () => reader.read(block));
    assert.equal([...cells], [7, 8, 9, 7, 8, 9]);
    assert.ok(each < 100, `${each} bytes for each read`);
  } finally {
    await closeSpill(spill);
  }
});

test.run();
