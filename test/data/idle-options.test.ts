// Input options that have no effect on a file are reported.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import { put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import { formatMessage } from '../../src/base/message.ts';

const host = startHost(1);
test.after(() => host.close());

const table = 'size,town,y\n1.5,Oslo,a\n2,Rome,b\n4,Oslo,a\n';
const libsvm = '1 1:2 2:1\n0 1:1\n';
const json = '{"size":1,"y":"a"}\n{"size":2,"y":"b"}\n';
const dated = 'day,y\n04/03/2001,a\n05/03/2001,b\n';
const quoted = '"size,y"\n"1,a"\n"2,b"\n"3,a"\n';

const cases: readonly (readonly [name: string, text: string, SamplesOptions, idle: string])[] = [
  ['sheet for CSV', table, { sheet: '2' }, '--sheet has'],
  ['image size for CSV', table, { imageSize: { width: 8, height: 8 } }, '--image-size has'],
  ['date order without dates', table, { table: { dayFirst: false } }, '--day-first has'],
  ['date order with dates', dated, { table: { dayFirst: false } }, ''],
  [
    'columns of libsvm',
    libsvm,
    { table: { drop: ['1'], missingValues: [9] } },
    '--drop and --missing-values have',
  ],
  ['the label of libsvm', libsvm, { label: '2' }, '--label has'],
  ['label merging for libsvm', libsvm, { table: { ignoreCase: true } }, ''],
  ['the delimiter of libsvm', libsvm, { format: 'libsvm', delimiter: ',' }, '--delimiter has'],
  [
    'dialect options for JSON',
    json,
    { delimiter: ';', header: false },
    '--delimiter and --header have',
  ],
  ['dialect options for CSV', table, { delimiter: ',', header: true }, ''],
  ['dialect options for converted CSV', quoted, { delimiter: ';', header: true }, ''],
];

for (const [name, text, options, idle] of cases) {
  test(`only options that have no effect are reported: ${name}`, async () => {
    const told: string[] = [];
    const onNote = ({ text }) => void told.push(formatMessage(text));
    const { warnings } = await loadPlainSamples(host, [put(host, text)], { ...options, onNote });
    const found = [...told, ...warnings].flatMap((own) => /(--.*) no effect/.exec(own)?.[1] ?? []);
    assert.is(found.join(), idle);
  });
}

test.run();
