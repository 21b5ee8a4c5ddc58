// The text of a mail: its declared charset counts as stated, and HTML loses only its tags.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readDocument } from '../../../src/data/convert/document.ts';
import { extractMailText } from '../../../src/data/convert/mail.ts';
import { withFolder } from '../../helpers/command.ts';

function read(subject: string, type: string, body: string, encoding?: string): string {
  const mail = `Subject: ${subject}\r\nContent-Type: ${type}\r\n\r\n${body}`;
  return extractMailText(Buffer.from(mail, 'latin1'), { path: 'a.eml', encoding });
}

test('mail: a declared charset overrides the option, which applies where none is declared', () => {
  assert.is(read('\xe4', 'text/plain; charset="ISO-8859-1"', '\x80', 'koi8-r'), 'ä\n€');
  assert.is(read('a', 'text/plain; charset=ks_c_5601-1987', '\x8c\x63'), 'a\n똠');
  for (const type of ['text/plain', 'text/plain; charset=unknown-8bit']) {
    assert.is(read('\xe4', type, '\xe4', 'windows-1251'), 'д\nд');
    assert.is(read('voil\xc3\xa0', type, '\xc3\xa4'), 'voilà\nä');
    assert.throws(() => read('a', type, 'b\r\n\xe4'), /^a.eml:5: .*\n.*--encoding windows-1252/);
  }
  assert.throws(() => read('a', 'text/plain; charset=utf-8', '\xe4'), /^a.eml:4: .*\n.*declares/);
});

test('mail: encoded words are joined, also inside a character', () => {
  const japanese = '=?ISO-2022-JP?B?GyRCJCIbKEI=?=';
  const subjects = {
    '=?utf-8?Q?a_=E2=82?= =?utf-8?B?rA==?= =?iso-8859-2?q?=F8?=': 'a €ř',
    [`${japanese} ${japanese}`]: 'ああ',
  };
  for (const [raw, text] of Object.entries(subjects))
    assert.is(read(raw, 'text/plain', ''), `${text}\n`);
});

test('mail: the entities of HTML are letters', () => {
  const html = '<p>Gr&uuml;&szlig;e &#128512; &lt;b&gt; &amp;lt; R&D</p>';
  assert.is(read('a', 'text/html', html), 'a\n Grüße 😀 <b> &lt; R&D ');
});

test('mail: a file named .eml needs no MIME headers, but a forum post keeps its own', () =>
  withFolder(async (folder) => {
    const readAs = (name: string, text: string) => {
      const path = join(folder, name);
      writeFileSync(path, text);
      return readDocument(path, { path });
    };
    const mail = 'From: a@example.com\nSubject: =?utf-8?Q?caf=C3=A9?=\n\nbody';
    assert.is(await readAs('a.EML', mail), 'café\nbody');
    assert.is(await readAs('a.txt', mail), mail);
    assert.is(await readAs('b.eml', 'no headers\n\nbody'), 'no headers\n\nbody');
  }));

test.run();
