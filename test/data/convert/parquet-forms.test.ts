// Typed Parquet values are encoded like the same records in JSON.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { loadPlainSamples, put, startHost, toDenseRows } from '../../helpers/loading.ts';

const host = startHost(1);
test.after(() => host.close());

/** `records` by PyArrow: timestamps with and without a zone, a date, a boolean, a double, a list, Spark's vectors. */
const parquet = Buffer.from(
  'UEFSMRUAFSwVLCwVBBUAFQYVBhwAAAACAAAABAEAGv/FUcgGAAAgR5QWugYAFQAVLBUsLBUEFQAVBhUGHAAAAAIAAAAEAQAa/8VR' +
    'yAYAACBHlBa6BgAVABUcFRwsFQQVABUGFQYcAAAAAgAAAAQBUFYAAJtVAAAVABUOFQ4sFQQVABUGFQYcAAAAAgAAAAQBARUAFSwV' +
    'LCwVBBUAFQYVBhwAAAACAAAABAEAAAAAAAAAQAAAAAAAAPA/FQAVQBVALBUGFQAVBhUGHAAAAAIAAAADAgMAAAADHwADAAAAZWNv' +
    'CAAAAG5leHQgZGF5FQAVHBUcLBUEFQAVBhUGHAAAAAIAAAAEAgAAAAABAAAAFQAVFhUWLBUEFQAVBhUGHAAAAAMAAAADBgADAAAA' +
    'FQAVJBUkLBUEFQAVBhUGHAAAAAIAAAAEAAQAAAADDAAAAQAAABUAFVgVWCwVCBUAFQYVBhwAAAACAAAAAwwCAAAACAQAAAAAAADg' +
    'PwAAAAAAAPg/AAAAAAAAAAAAAAAAAAAEQBUAFVAVUCwVBBUAFQYVBhwAAAACAAAABAENAAAAWzEsMiwzLDQsMC41XQ0AAABbNSw0' +
    'LDMsMiwxLjVdFQQZ/BM1ABgGc2NoZW1hFRAAFQQlAhgHaW5zdGFudCUUTIwRHCwAAAAAABUEJQIYBW5haXZlJRRMjBIcLAAAAAAA' +
    'FQIlAhgDZGF5JQxMbAAAABUAJQIYA3ZpcAAVCiUCGAhzdG9yZV9pZAA1AhgEdGFncxUCFQZMPAAAADUEGARsaXN0FQIAFQwlAhgH' +
    'ZWxlbWVudCUATBwAAAA1AhgFc3BhcmsVCAAVAiUCGAR0eXBlJR5MrBMIEQAAABUCJQIYBHNpemUANQIYB2luZGljZXMVAhUGTDwA' +
    'AAA1BBgEbGlzdBUCABUCJQIYB2VsZW1lbnQANQIYBnZhbHVlcxUCFQZMPAAAADUEGARsaXN0FQIAFQolAhgHZWxlbWVudAAVDCUC' +
    'GAR0ZXh0JQBMHAAAABYEGRwZvCYAHBUEGSUGABkYB2luc3RhbnQVABYEFlIWUiYISRwVABUAFQIAPCkGGSYABAAAACYAHBUEGSUG' +
    'ABkYBW5haXZlFQAWBBZSFlImWkkcFQAVABUCADwpBhkmAAQAAAAmABwVAhklBgAZGANkYXkVABYEFkIWQiasAUkcFQAVABUCADwp' +
    'BhkmAAQAAAAmABwVABklBgAZGAN2aXAVABYEFjQWNCbuAUkcFQAVABUCADwpBhkmAAQAAAAmABwVChklBgAZGAhzdG9yZV9pZBUA' +
    'FgQWUhZSJqICSRwVABUAFQIAPCkGGSYABAAAACYAHBUMGSUGABk4BHRhZ3MEbGlzdAdlbGVtZW50FQAWBhZmFmYm9AJJHBUAFQAV' +
    'AgA8FhYZJgQCGUYAAgAEAAAAJgAcFQIZJQYAGSgFc3BhcmsEdHlwZRUAFgQWQhZCJtoDSRwVABUAFQIAPCkGGTYAAAQAAAAmABwV' +
    'AhklBgAZKAVzcGFyawRzaXplFQAWBBY8FjwmnARJHBUAFQAVAgA8KQYZNgACAgAAACYAHBUCGSUGABlIBXNwYXJrB2luZGljZXME' +
    'bGlzdAdlbGVtZW50FQAWBBZKFkom2ARJHBUAFQAVAgA8KSYEABlWAAIAAAIAAAAmABwVChklBgAZSAVzcGFyawZ2YWx1ZXMEbGlz' +
    'dAdlbGVtZW50FQAWCBZ+Fn4mogVJHBUAFQAVAgA8KSYEBBlWAAAAAAgAAAAmABwVDBklBgAZGAR0ZXh0FQAWBBZ2FnYmoAZJHBUA' +
    'FQAVAgA8FjQZBhkmAAQAAAAWjgcWBCYIFo4HACggcGFycXVldC1jcHAtYXJyb3cgdmVyc2lvbiAyNS4wLjAZvBwAABwAABwAABwA' +
    'ABwAABwAABwAABwAABwAABwAABwAAADdAwAAUEFSMQ==',
  'base64',
);

const records = [
  {
    instant: '2030-06-30T22:30:00-04:00',
    naive: '2030-07-01 02:30',
    day: '2030-07-01',
    vip: 1,
    store_id: 2,
    tags: ['eco', 'next day'],
    spark: [0, 0.5, 0],
    text: [1, 2, 3, 4, 0.5],
  },
  {
    instant: '2029-12-31T19:00:00-05:00',
    naive: '2030-01-01 00:00',
    day: '2030-01-01',
    vip: 0,
    store_id: 1,
    tags: [],
    spark: [1.5, 0, 2.5],
    text: [5, 4, 3, 2, 1.5],
  },
];

const writeJson = (rows: readonly object[]) =>
  put(host, rows.map((row) => `${JSON.stringify(row)}\n`).join(''));

test('parquet: timestamps, dates, booleans, tags and vectors encode as in JSON Lines', async () => {
  const rows = upTo(200).map((i) => ({ ...records[i % 2]!, store_id: `${i % 3}.0`, y: i % 2 }));
  const like = await loadPlainSamples(host, [writeJson(rows)], {
    table: { timeZone: 'America/New_York' },
  });
  for (const name of ['hour of instant=22', 'store_id=2.0', 'tags: eco', 'spark.2', 'text.4'])
    assert.ok(like.columnNames.includes(name), name);
  const apply = async (path: string) => toDenseRows(await loadPlainSamples(host, [path], { like }));
  assert.equal(await apply(put(host, parquet)), await apply(writeJson(records)));
});

test.run();
