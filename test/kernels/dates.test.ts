// Date parsing: every format against JavaScript's Date, invalid input, and no out-of-bounds reads.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { compileKernels, instantiateKernels } from '../../src/engine/memory/kernels.ts';

const memory = new WebAssembly.Memory({ initial: 256, maximum: 65536, shared: true });
const kernels = instantiateKernels(compileKernels('debug'), memory);
const bytes = new Uint8Array(memory.buffer);
const STATE = 64 * 1024;
const TEXT = 128 * 1024;

/** The numbers of assembly/parse/dates.ts. */
const form = {
  yearFirst: 1,
  monthOnly: 2,
  dayFirst: 4,
  monthFirst: 8,
  dayName: 16,
  nameDay: 32,
  compact: 64,
  year: 128,
  serial: 256,
  unix: 512,
};
const all = 1023;

function read(text: string, forms = all) {
  bytes.fill(0x39, TEXT, TEXT + 200); // digits behind the text would be seen
  bytes.set(Buffer.from(text + ','), TEXT);
  const found = kernels.date_read(TEXT, TEXT + Buffer.byteLength(text), forms, STATE);
  return { found, days: new Float64Array(memory.buffer)[(STATE + 64) / 8] ?? NaN };
}

const toDays = (date: string) => Date.parse(date) / 86_400_000;

function agrees(text: string, date: string, found: number): void {
  const got = read(text);
  assert.is(got.found, found, text);
  assert.ok(Math.abs(got.days - toDays(date)) < 1e-8, `${text}: ${got.days}, not ${toDays(date)}`);
}

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

test('1,000 random dates parse correctly in every format', () => {
  const prng = createPrng(3);
  for (let i = 0; i < 1000; i++) {
    const day = prng.below(180_000) - 100_000; // 1696 to 2189
    const date = new Date(day * 86_400_000).toISOString().slice(0, 10);
    const [y = '', m = '', d = ''] = date.split('-');
    const name = months[Number(m) - 1] ?? '';
    agrees(date, date, form.yearFirst);
    agrees(`${y}/${m}/${d}`, date, form.yearFirst);
    agrees(`${y}.${Number(m)}.${Number(d)}`, date, form.yearFirst);
    agrees(`${y}${m}${d}`, date, form.compact);
    agrees(`${d}.${m}.${y}`, date, form.dayFirst);
    agrees(`${Number(d)} ${name} ${y}`, date, form.dayName);
    agrees(`${name} ${Number(d)}, ${y}`, date, form.nameDay);
    agrees(`${y}-${m}`, `${y}-${m}-01`, form.monthOnly);
    const slashes = Number(d) > 12 ? form.dayFirst : form.dayFirst | form.monthFirst;
    agrees(`${d}/${m}/${y}`, date, slashes);
    assert.equal(read(`${m}/${d}/${y}`, form.monthFirst), { found: form.monthFirst, days: day });
  }
});

test('times parse as fractions of a day, converted to UTC if a zone is given', () => {
  for (const [text, date, found] of [
    ['2001-03-04T12:30:00Z', '2001-03-04T12:30Z', form.yearFirst],
    ['2001-03-04 12:30', '2001-03-04T12:30Z', form.yearFirst],
    ['2001-03-04 12:30:05', '2001-03-04T12:30:05Z', form.yearFirst],
    ['2001/03/04T23:59:59', '2001-03-04T23:59:59Z', form.yearFirst],
    ['14.03.2001 12:30:05', '2001-03-14T12:30:05Z', form.dayFirst],
    ['2001-03-04 00:30:15.250+02:00', '2001-03-03T22:30:15.250Z', form.yearFirst],
    ['2001-03-04 12:30:00,5 UTC', '2001-03-04T12:30:00.500Z', form.yearFirst],
    ['2001-03-04 12:30:00-0700', '2001-03-04T19:30Z', form.yearFirst],
    ['20010304T123000Z', '2001-03-04T12:30Z', form.compact],
    ['20010304123000', '2001-03-04T12:30Z', form.compact],
    ['3/14/2001 1:05 PM', '2001-03-14T13:05Z', form.monthFirst],
    ['14/03/2001 12:05 am', '2001-03-14T00:05Z', form.dayFirst],
    ['04/Mar/2001:12:30:00 +0100', '2001-03-04T11:30Z', form.dayName],
    ['Sun, 04 Mar 2001 12:30:00 EST', '2001-03-04T17:30Z', form.dayName],
    ['Sun Mar  4 12:30:00 PDT 2001', '2001-03-04T19:30Z', form.nameDay],
    ['Sun Mar 04 12:30:00 +0000 2001', '2001-03-04T12:30Z', form.nameDay],
  ] as const) {
    agrees(text, date, found);
  }
});

test('month names may be full or abbreviated, in any case', () => {
  for (const text of ['4th March 2001', '04-MAR-2001', '04mar2001', '4. march 2001']) {
    agrees(text, '2001-03-04', form.dayName);
  }
  for (const text of ['March 4th, 2001', 'MAR 4 2001', 'Sunday, Mar. 4, 2001']) {
    agrees(text, '2001-03-04', form.nameDay);
  }
  agrees('Sept. 1, 2001', '2001-09-01', form.nameDay);
  agrees('September 2001', '2001-09-01', form.monthOnly);
  agrees('09/2001', '2001-09-01', form.monthOnly);
  for (const text of ['Marble 4, 2001', '4 Maitre 2001', 'Monday', 'May', '4 Mon 2001']) {
    assert.is(read(text).found, 0, text);
  }
});

test('month names parse in seven languages, with or without accents', () => {
  const march = ['4. März 2001', '4 mars 2001', '4 de marzo de 2001', '4-mar-2001', '4. Mrz. 2001'];
  for (const text of [...march, 'domingo 4 marzo 2001', '4 de março de 2001', '4 maart 2001']) {
    agrees(text, '2001-03-04', form.dayName);
  }
  const others = ['1 août 2001', '1er aout 2001', '1 agosto del 2001', 'mercredi 1 AOÛT 2001'];
  for (const text of others) agrees(text, '2001-08-01', form.dayName);
  agrees('14 juil. 2001', '2001-07-14', form.dayName);
  agrees('14 juin 2001', '2001-06-14', form.dayName);
  agrees('mardi 3 avril 2001', '2001-04-03', form.dayName);
  agrees('Dezember 2001', '2001-12-01', form.monthOnly);
  agrees('févr. 2001', '2001-02-01', form.monthOnly);
});

test('a trailing two-digit year maps to 1930–2029', () => {
  for (let year = 1930; year < 2030; year++) {
    const short = String(year).slice(2);
    agrees(`14.03.${short}`, `${year}-03-14`, form.dayFirst);
    agrees(`3/14/${short}`, `${year}-03-14`, form.monthFirst);
    agrees(`14-MAR-${short} 12:30`, `${year}-03-14T12:30Z`, form.dayName);
  }
  agrees('04/03/01', '2001-03-04', form.dayFirst | form.monthFirst);
});

test('a leading two-digit year parses only when that format is requested', () => {
  const readShortYearFirst = (text: string) => read(text, 1024);
  assert.equal(readShortYearFirst('95/01/26'), { found: 1024, days: toDays('1995-01-26') });
  assert.equal(readShortYearFirst('01-03-04 12:00'), {
    found: 1024,
    days: toDays('2001-03-04') + 0.5,
  });
  for (const text of ['95/13/26', '1/03/04', '01/03/4', '01/03/2004']) {
    assert.is(readShortYearFirst(text).found, 0, text);
  }
  assert.is(read('95/01/26').found, 0);
});

test('numbers parse as years, spreadsheet serials or Unix times, by magnitude', () => {
  agrees('1998', '1998-01-01', form.year);
  agrees('36954', '2001-03-04', form.serial);
  agrees('36954.5', '2001-03-04T12:00Z', form.serial);
  for (const zeros of ['', '000', '000000', '000000000']) {
    agrees(`983664000${zeros}`, '2001-03-04', form.unix);
  }
  assert.ok(Math.abs(read('1998.5').days - toDays('1998-07-02')) < 1);
  for (const text of ['123456', '20011304', '99999999999', '-36954', '12345678901234567890123']) {
    assert.is(read(text).found, 0, text);
  }
});

test('invalid dates and disallowed formats are rejected', () => {
  const none = [
    '',
    ' ',
    '2001-02-29',
    '1900-02-29',
    '2001-13-01',
    '2001-00-10',
    '31/04/2001',
    '13/13/2001',
    '2001-03/04',
    '2001-03-04T',
    '2001-03-04 25:00',
    '2001-03-04 12:61',
    '2001-03-04 noon',
    '2001-03-04 25:00:00',
    '2001-03-04 12:60:00',
    '2001-03-04 12-30-05',
    '2001-03-04 2005',
    '04/03/1',
    '04/03/001',
    '13/13/01',
    '1-2-3',
    '2001-03-04x',
    'x2001-03-04',
    '192.168.0.1',
    '1.2.3',
    '12:30',
    '4 Mar',
    '2001--03',
    '2001-03-',
    '0000-01-01',
    '13 PM',
    'NA',
    '-',
    '+',
    '.',
    'e5',
  ];
  for (const text of none) assert.is(read(text).found, 0, text);
  assert.is(read('2000-02-29').found, form.yearFirst);
  assert.is(read('1998', all - form.year).found, 0);
  assert.is(read('04/03/2001', form.monthFirst).days, toDays('2001-04-03'));
  assert.is(read(' 2001-03-04\t').found, form.yearFirst);
});

test('random input is rejected or parses to a finite date', () => {
  const prng = createPrng(5);
  const letters = '0123456789 -/.:,+TZaeMarpmSun\t"é';
  for (let i = 0; i < 50_000; i++) {
    const length = prng.below(30);
    const text = Array.from({ length }, () => letters[prng.below(letters.length)]).join('');
    const { found, days } = read(text);
    assert.ok(found === 0 || Number.isFinite(days), text);
  }
});

test.run();
