// Compressed files: damage is detected, and a valid file is never called corrupt.
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { openAsText, openFailure } from '../../helpers/opened.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const decode = (text: string) => Buffer.from(text, 'base64');
const lines = ['x,y', '0.125,left', '7.5,right', '-31,up', '4096,down', '5,no'];
const files = {
  zstd: decode('KLUv/QRYeQEAeCx5CjAuMTI1LGxlZnQKNy41LHJpZ2h0Ci0zMSx1cAo0MDk2LGRvd24KNSxubwp+0c53'),
  bzip2: decode(
    'QlpoOTFBWSZTWV61WygAABbZgAAQAAd/oAfl1uAgADFAANAAAUaTTENM0geU3qIE+elat4E6GRnaNoG7S5Tuvip/AO9UPAJeSyLuSKcKEgvWq2UA',
  ),
  xz: decode(
    '/Td6WFoAAATm1rRGAgAhAQwAAACPmEGcAQAueCx5CjAuMTI1LGxlZnQKNy41LHJpZ2h0Ci0zMSx1cAo0MDk2LGRvd24KNSxubwoAAKoKJ9eo+VQOAAFHL7BRbzQftvN9AQAAAAAEWVo=',
  ),
  gzip: decode(
    'H4sIAAAAAAAAA6vQqeQy0DM0MtXJSU0r4TLXM9UpykzPKOHSNTbUKS3gMjGwNNNJyS/P4zLVycvnAgA/hEL6LwAAAA==',
  ),
};

for (const wrapping of ['zstd', 'bzip2', 'xz', 'gzip'] as const) {
  test(`${wrapping}: a flipped bit never silently changes the output`, async () => {
    const file = files[wrapping];
    assert.equal((await openAsText(file, { wrapping })).lines, lines);
    for (const [at, byte] of file.entries()) {
      await openAsText(file.with(at, byte ^ (1 << (at % 8))), { wrapping }).then(
        (text) => assert.equal(text.lines, lines, `byte ${at}`),
        (error: { code: string }) => assert.is(error.code, 'ERR_DATA'),
      );
    }
    assert.match(
      await openFailure(file.with(-3, file.readUInt8(file.length - 3) ^ 1), { wrapping }),
      /corrupt/,
    );
    assert.match(await openFailure(file.subarray(0, -2), { wrapping }), /truncated/);
  });
}

for (const wrapping of ['zstd', 'bzip2', 'xz', 'gzip'] as const) {
  test(`${wrapping}: concatenated files are all read, and none may be truncated`, async () => {
    const { length } = files[wrapping];
    const both = Buffer.concat([files[wrapping], files[wrapping]]);
    assert.equal((await openAsText(both, { wrapping })).lines, [...lines, ...lines]);
    for (const end of [20, length - 1, length + 8, length + 30, 2 * length - 1])
      assert.match(
        await captureRefusal(() => openAsText(both.subarray(0, end), { wrapping })),
        /^ERR_DATA/,
      );
  });
}

test('a JSON list that ends between two records is truncated', async () => {
  for (const end of ['', ',', ',\n']) {
    const opening = () => openAsText(Buffer.from(`[{"a":1},\n{"a":2}${end}`), { wrapping: 'json' });
    assert.match(await captureRefusal(opening), /^ERR_DATA.*must end with \]/);
  }
});

test('zstd: decodes frames much longer than their window', async () => {
  const long = readFileSync('test/testdata/parquet/window.zst');
  const rows = upTo(5000).map((i) => `${i % 97},${Math.floor(i / 500)}`);
  const text = await openAsText(Buffer.concat([long, files.zstd, long]), { wrapping: 'zstd' });
  assert.equal(text.lines, [...rows, ...lines, ...rows]);
});

test('an unsupported compression feature is reported with a workaround', async () => {
  const xz = decode('/Td6WFoAAArh+wyhAAAAABzfRCEYm0uaAQAAAAAKWVo=');
  assert.match(
    await openFailure(xz, { wrapping: 'xz' }),
    /^ERR_DATA FILE: this is an xz .*SHA-256.*xz -dk/,
  );
  const zstd = Buffer.from('28b52ffd21070109000078', 'hex');
  assert.match(
    await openFailure(zstd, { wrapping: 'zstd' }),
    /^ERR_DATA FILE: this is .*needs a dictionary; /,
  );
});

test.run();
