// NumPy structured arrays: padding, nested fields, both byte orders, times and strings.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createNpy, createZip } from '../../helpers/archives.ts';
import { openAsText, openFailure } from '../../helpers/opened.ts';

const npy = { wrapping: 'npy' } as const;

/** Writes the fields of one element behind each other. */
function element(
  ...fields: readonly (readonly [bytes: number, write: (view: DataView) => void])[]
) {
  return Buffer.concat(
    fields.map(([bytes, write]) => {
      const field = new Uint8Array(bytes);
      write(new DataView(field.buffer));
      return field;
    }),
  );
}

test('arrays: padding in an aligned structured dtype is skipped', async () => {
  const type = "[('a', '|i1'), ('', '|V7'), ('b', '<f8'), ('y', '<U2'), ('', '|V4')]";
  const row = (a: number, b: number, y: string) =>
    element(
      [8, (view) => view.setInt8(0, a)],
      [8, (view) => view.setFloat64(0, b, true)],
      [12, (view) => [...y].forEach((c, i) => view.setUint32(4 * i, c.codePointAt(0) ?? 0, true))],
    );
  const cells = Buffer.concat([row(-1, 0.5, 'é'), row(2, 1e-7, 'no')]);
  const { lines } = await openAsText(createNpy(type, [2], cells), npy);
  assert.equal(lines, ['a,b,y', '-1,0.5,é', '2,1e-7,no']);
});

test('arrays: structured dtypes support subarray, time, string and nested fields', async () => {
  const long = (value: number) =>
    [8, (view: DataView) => view.setBigInt64(0, BigInt(value), true)] as const;
  const fields = {
    "'v', '>f4', (2,)": [8, (view: DataView) => view.setFloat32(4, 1.5)] as const,
    "'day', '<M8[D]'": long(18_266),
    "'month', '<M8[M]'": long(601),
    "'at', '<M8[ns]'": long(1.5782454e18),
    "'took', '<m8[s]'": long(90_061),
    "'gone', '<m8[us]'": [8, (view: DataView) => view.setUint8(7, 128)] as const,
    "'s', '|S3'": [3, (view: DataView) => view.setUint16(0, 0x6162)] as const,
    "'ok', '|b1'": [1, (view: DataView) => view.setUint8(0, 1)] as const,
    [`"it's", [('x', '>u2'), ('', '|V6'), ('z', '<i8')]`]: [
      16,
      (view: DataView) => {
        view.setUint16(0, 7);
        view.setBigInt64(8, -8n, true);
      },
    ] as const,
  };
  const type = `[${Object.keys(fields)
    .map((field) => `(${field})`)
    .join(', ')}]`;
  const { lines } = await openAsText(createNpy(type, [1], element(...Object.values(fields))), npy);
  assert.equal(lines, [
    "v.0,v.1,day,month,at,took,gone,s,ok,it's.x,it's.z",
    '0,1.5,2020-01-05,2020-02-01,2020-01-05 17:30:00,25:01:01,,ab,true,7,-8',
  ]);
});

test('arrays: big-endian numbers load, and unsupported dtypes are rejected', async () => {
  const cells = element([4, (view) => view.setInt16(2, -2)]);
  const archive = createZip({
    'X.npy': createNpy("'>i2'", [1, 2], cells),
    'y.npy': createNpy("'|b1'", [1], cells),
  });
  const { lines } = await openAsText(archive, { wrapping: 'zip' });
  assert.equal(lines, ['X.0,X.1,y', '0,-2,false']);
  const column = createZip({
    'X.npy': createNpy("'>i2'", [1, 2], cells),
    'y.npy': createNpy("'|b1'", [1, 1], cells),
  });
  assert.equal((await openAsText(column, { wrapping: 'zip' })).lines, lines, 'labels in a column');
  for (const type of ["'|O'", "[('a', '|V4')]", "'<c8'"]) {
    assert.match(
      await openFailure(createNpy(type, [1], cells), npy),
      /^ERR_DATA FILE: .*Python objects/,
    );
  }
});

test.run();
