// Which spellings are one unit: kg and KG, lb and lbs., $ and USD and US$. `foldUnit` in assembly/parse/measures.ts does the same.
import type { CellFormat } from '../../engine/dataset/schema.ts';

/** Letter case tells these apart: metres from millions, milli from mega, and bits from bytes. */
const CASED = /^(m$|m[B-KM-Z\u00c0-\uffff]|[KMGT]b)/;

/** The spelling by which units are compared: in capitals, without a plural or a final point. USD and US$ become US. */
export function foldUnit(unit: string): string {
  let folded = unit.replace(/(?<=.)\.$/s, '');
  if (!CASED.test(folded)) folded = folded.replace(/[a-z]/g, (letter) => letter.toUpperCase());
  while (/.[a-z]s$/is.test(folded)) folded = folded.slice(0, -1);
  return /^[A-Z]{2}[D$]$/.test(folded) ? folded.slice(0, 2) : folded;
}

const currencyCodes = new Map(
  Object.entries({ $: 'USD', '€': 'EUR', '£': 'GBP', '₹': 'INR', '₩': 'KRW', '₽': 'RUB' }),
);

/** The sign of a currency's code, such as € for EUR. */
export const findCurrencySign = (unit: string): string | undefined =>
  [...currencyCodes].find(([, code]) => foldUnit(code) === foldUnit(unit))?.[0];

/** The folded unit and the sign that the cells of a column may have. A currency's sign and its code stand for each other. */
export function resolveUnit({ unit, sign }: CellFormat): Pick<CellFormat, 'unit' | 'sign'> {
  const name = unit ?? currencyCodes.get(sign ?? '');
  if (name === undefined) return sign === undefined ? {} : { sign };
  const own = sign === '' ? (findCurrencySign(name) ?? '') : sign;
  return { unit: foldUnit(name), ...(own !== undefined && { sign: own }) };
}
