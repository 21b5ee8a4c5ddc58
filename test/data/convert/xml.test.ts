// The tags of a workbook's XML do not depend on where its chunks end.
import { Readable } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readAttribute, tokenizeXml } from '../../../src/data/convert/tables/xml.ts';

const xml = Buffer.from(
  '\ufeff<?xml version="1.0"?><x:si r:id="a>&amp;"><t>é&#128512;<![CDATA[<R&amp;D>]]>' +
    "<!-- <t>b</t> -->&amp;lt; &\r\n&#13;</t><c id='_x0041_' /></x:si>",
);

test('xml: CDATA, comments, entities, line breaks and prefixes, in chunks of any size', async () => {
  for (const size of [1, 2, 7, xml.length]) {
    const chunks: Buffer[] = [];
    for (let at = 0; at < xml.length; at += size) chunks.push(xml.subarray(at, at + size));
    const found: unknown[] = [];
    for await (const tags of tokenizeXml(Readable.from(chunks)))
      found.push(...tags.map((tag) => [tag.name, readAttribute(tag, 'id'), tag.text]));
    assert.equal(found.slice(1), [
      ['si', 'a>&', ''],
      ['t', undefined, 'é😀<R&amp;D>&lt; &\n\r'],
      ['/t', undefined, ''],
      ['c/', 'A', ''],
      ['/si', undefined, ''],
    ]);
  }
});

test.run();
