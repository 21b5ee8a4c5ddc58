// Parquet columns keep the order and the types of the schema.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openAsText, openFailure } from '../../helpers/opened.ts';

/**
 * Times of day in milliseconds, nanoseconds and, in an object, microseconds; a duration of pandas; unsigned
 * numbers of 32 bits, in differences and in lists; by PyArrow, with pages of version 2.
 */
const typed = Buffer.from(
  'UEFSMRUGFRQVFFwVBhUCFQYVABUEFQASHAAAAAMFoC/FAQxaJgUVBhU0FTRcFQYVABUGFQAVBBUAEhwAAAAGAQAo8xEDGwAAAAAA' +
    'AAAAAAAANrRVlE4AABUGFTQVNFwVBhUAFQYVABUEFQASHAAAAAYBgEpdBQAAAAAAAAAAAAAAACT6////////FQYVOBU4XBUGFQAV' +
    'BhUKFQQVABIcAAAABgGAAQQDAf3///8PAwAAADAAAAAAAAAAAAAAABUGFSIVIlwVChUEFQYVABUGFQQSHAAAAAMSA88CAQAAgAIA' +
    'AAADAAAAFQYVJhUmXBUGFQIVBhUAFQYVABIcAAAAAwoAAKST1gAAAAAASCetAQAAABUGFSIVIlwVBhUAFQYVABUEFQASHAAAAAYB' +
    'AQAAAGEBAAAAYgEAAABhFQQZvDUAGAZzY2hlbWEVDgAVAiUCGAJtc2x8EhwcAAAAAAAVBCUCGAJuc2x8Ehw8AAAAAAAVBCUCGARn' +
    'b25lABUCJQIYAmlkJRpMrBMgEgAAADUCGAF4FQIVBkw8AAAANQQYBGxpc3QVAgAVAiUCGAdlbGVtZW50JRpMrBMgEgAAADUCGAJh' +
    'dBUCABUEJQIYBGZyb21sfBIcLAAAAAAAFQwlAhgBeSUATBwAAAAWBhkcGXwmABwVAhklBgAZGAJtcxUAFgYWRBZEJghJHBUAFQAV' +
    'AgA8KQYZJgIEAAAAJgAcFQQZJQYAGRgCbnMVABYGFmQWZCZMSRwVABUAFQIAPCkGGSYABgAAACYAHBUEGSUGABkYBGdvbmUVABYG' +
    'FmQWZCawAUkcFQAVABUCADwpBhkmAAYAAAAmABwVAhklBgoZGAJpZBUAFgYWaBZoJpQCSRwVABUKFQIAPCkGGSYABgAAACYAHBUC' +
    'GSUGABk4AXgEbGlzdAdlbGVtZW50FQAWChZSFlIm/AJJHBUAFQAVAgA8KSYGBBlGAgACBgAAACYAHBUEGSUGABkoAmF0BGZyb20V' +
    'ABYGFlYWVibOA0kcFQAVABUCADwpBhk2AgAEAAAAJgAcFQwZJQYAGRgBeRUAFgYWUhZSJqQESRwVABUAFQIAPBYGGQYZJgAGAAAA' +
    'Fu4EFgYmCBbuBAAZHBgGcGFuZGFzGEJ7ImNvbHVtbnMiOlt7ImZpZWxkX25hbWUiOiJnb25lIiwibnVtcHlfdHlwZSI6InRpbWVk' +
    'ZWx0YTY0W21zXSJ9XX0AGCBwYXJxdWV0LWNwcC1hcnJvdyB2ZXJzaW9uIDI1LjAuMRl8HAAAHAAAHAAAHAAAHAAAHAAAHAAAAJIC' +
    'AABQQVIx',
  'base64',
);

test('parquet: preserves nested column order, times and unsigned integers', async () => {
  const { lines } = await openAsText(typed, { wrapping: 'parquet' });
  assert.equal(lines, [
    'ms,ns,gone,id,x.0,x.1,at.from,y',
    '08:15:00,08:15:00,25:00:00,4294967295,2147483649,2,01:00:00,a',
    ',00:00:00,00:00:00,2147483648,,,02:00:00,b',
    '23:59:59.500,23:59:59,-00:00:01.500,7,3,,,a',
  ]);
});

test('parquet: the first value of a delta page may be unsigned, as DuckDB writes it', async () => {
  const file = Buffer.from(typed);
  const pageHeader = Buffer.from('80010403', 'hex');
  // The zigzag codes of the first value, 3e9, and of the delta, 1000; then four bit widths of 0.
  file.write('80f882ad16d00f00000000', file.indexOf(pageHeader) + pageHeader.length, 'hex');
  const { lines } = await openAsText(file, { wrapping: 'parquet' });
  const ids = lines.map((line) => line.split(',')[3]);
  assert.equal(ids, ['id', '3000000000', '3000001000', '3000002000']);
});

test('parquet: the error for a corrupt file includes its path', async () => {
  const cut = openFailure(typed.subarray(0, 600), { wrapping: 'parquet' });
  assert.match(await cut, /^ERR_DATA FILE: .*corrupt or truncated/);
});

test.run();
