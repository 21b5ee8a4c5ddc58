// Names of months and weekdays in several languages, by the same rules as for files: assembly/parse/month-names.ts.

/** January to December, then weekdays: the first three letters of each name, and how many letters may follow them. */
const NAMES =
  'jan134ene2gen4,feb45fev146,mar12maa2mrz0mrt0,apr23avr2abr2,may1maj0mai1mei0mag3,jun12jui1giu3,jul12jui4lug3,' +
  'aug345aou1ago3,sep167set156,oct4okt4ott4out4,nov56,dec5dez5dic56,' +
  'mon3tue4wed6thu5fri3sat5sun3die5mit5don7fre4sam34son4lun2mer5jeu2ven5dim5mar3mie6jue3vie4sab3dom4';

export const stripAccents = (text: string): string =>
  text.replace(/[À-Ýà-ý]/g, (letter) => letter.normalize('NFD')[0]!);

/** 1 … 12 for a month, 13 for a weekday, NaN for another word. */
export function parseMonthName(word: string): number {
  const lower = word.toLowerCase();
  // By prefix and length alone, "juil" would match "juin", and "mardi" would match "march".
  if (lower === 'juil') return 7;
  if (lower === 'mardi') return 13;
  const extraLetters = lower.length - 3;
  if (extraLetters < 0 || extraLetters > 7) return NaN;
  const at = NAMES.search(`${lower.slice(0, 3)}\\d*${extraLetters || '\\d'}`);
  return at < 0 ? NaN : NAMES.slice(0, at).split(',').length;
}
