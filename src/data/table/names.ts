// Guesses the meaning of a column from its name.
import { quoteExcerpt } from '../parse/codes.ts';
import type { ColumnStats } from './column-stats.ts';
import type { Schema } from '../../engine/dataset/schema.ts';

export { foldName, formatColumnArgument } from '../../base/column-names.ts';

/** Nouns that may precede "id" in a one-word name, so that userid is an id, but paid, valid and fluid are not. */
const OWNERS =
  /^(account|article|batch|book|branch|building|campaign|card|case|category|channel|city|claim|client|company|contact|contract|country|course|customer|device|doc|document|driver|employee|event|family|film|group|guest|house|household|image|invoice|item|job|listing|loan|location|machine|member|message|movie|object|order|page|parcel|participant|passenger|patient|payment|person|player|policy|post|product|project|property|provider|record|region|request|room|row|sample|school|seller|sensor|session|shop|site|song|station|store|student|subject|supplier|team|test|ticket|track|transaction|trip|tweet|unit|user|vehicle|vendor|video|visit|visitor|zone|kunden|artikel|auftrags|patienten|produkt)id$/;
/** Words for people and their accounts. A number in such a column is a person's id, which may occur in several rows. */
const PEOPLE =
  /^(subject|patient|participant|respondent|person|individual|customer|user|employee|student|pupil|member|account|kunde|cliente?|mitarbeiter|konto)$/;
/** Entities whose "number" is an id, as in "order number". A number of rooms or visits is a count instead. */
const NUMBERED =
  /^(account|article|bill|card|case|claim|contract|customer|employee|household|invoice|loan|member|order|parcel|passenger|patient|payment|person|policy|product|receipt|respondent|student|subject|supplier|ticket|transaction|user|vehicle|vendor|cliente?|pedido|factura|commande|facture)$/;
const ID = /^(id|uuid|guid)$/;
const NUMBER = /^(number|no|nr|num|nbr|nummer|numero|número|numéro|ref|reference|key)$/;
/** Words for "number" that may come first: numéro de client, code client. English names like num_cards are counts. */
const NUMBER_OF = /^(numero|número|numéro|code)$/;
/** German one-word ids: Kundennummer, Artikelnr. */
const GERMAN_NUMBER =
  /(artikel|auftrags?|bestell|beleg|fall|kunden|konto|matrikel|mitglieds?|patienten|personal|produkt|rechnungs?|vertrags?|^(art|best|kdn?|mitgl|pers|rg))(nr|nummer)$/;
const GERMAN_PERSON =
  /(konto|kunden|matrikel|mitglieds?|patienten|personal|^(kdn?|mitgl|pers))(id|nr|nummer)$/;
export const INDEX_NAME =
  /^(unnamed: ?\d+|index|row|rownames|row[_ ]?(id|num|number|names?)|#|nr\.?|no\.?|s(eria)?l?\.?[ _]?(no|num|number|nr)\.?|serial|lfd\.?[ _]?nr\.?)$/i;
/** Names of times and measurements, which may ascend like a row index. Includes any one-letter name. */
const MEASURES =
  /^(.|time|tick|step|days?|dates?|weeks?|months?|quarter|years?|yr|hours?|min(ute)?s?|sec(ond)?s?|ms|period|season|epoch|iter(ation)?s?|round|cycles?|frame|generation|age|tag|woche|monat|jahr|stunde|zeit|jour|semaine|mois|an(née)?|dia|día|mes|año|distance|position|pos|depth|height|length|width|size|weight|temp(erature)?|dose|concentration|conc|price|cost|amount|value|level|rank|score|speed|angle|freq(uency)?|voltage|pressure|area|volume|count|total|mileage|km|miles?)$/;
/** Names of quantities, whose integers are not classes. */
const AMOUNTS =
  /^(age|days|weeks|months|years?|yrs?|hours?|hrs?|minutes|seconds|educ(ation)?|schooling|tenure|experience|distance|depth|height|length|width|weight|temp(erature)?|dose|price|cost|amount|income|salary|wages?|score|points|speed|frequency|count|total|number|num|kids|children|dependents|mileage|km|miles|quantity|qty|sales|revenue|visits|clicks|views|alter|preis|anzahl|jahre)$/;
export const DATE_NAME = /date|datum|day|tag\b|time|zeit|fecha|data\b/i;

/** Column names that suggest a date or time. Such a column may hold plain numbers, as 2021 or 2021.25. */
const TIME_WORDS =
  /^(date|datetime|timestamp|time|year|month|day|datum|zeit|jahr|monat|tag|fecha|año|mes|dia|día|année|mois|jour)$/;
/** Last words of names such as created_at: these columns may have seconds since 1970. */
const EVENTS = /^(at|on|ts|epoch|unix|created|updated|modified)$/;
const isEvent = (name: string) => EVENTS.test(splitName(name).at(-1) ?? '');
/** Coordinates of a place: pickup_lng, but not how_long. */
const COORDINATE =
  /^long$|(^| )(lat(itude)?|lon|lng|longitude|breitengrad|längengrad|latitud|longitud)$/;
const YEAR = /^(year|jahr|año|année)$/;
/** Names of columns for remarks, which most rows lack. */
const REMARKS =
  /^(comments?|notes?|remarks?|bemerkung(en)?|kommentare?|anmerkung(en)?|commentaires?|remarques?|comentarios?|observaciones)$/i;

/** Common names of a target column. */
const TARGET_NAME =
  /^(y|labels?|targets?|class|outcome|response|churn(ed)?|survived|attrition|exited|converted|diagnosis|(is_?)?fraud)$/i;
/** Words that occur in names of target columns, strongest evidence first. */
const TARGET_WORDS: readonly RegExp[] = [
  /^(y|label|target|class|klasse|clase|classe|outcome|response|churn(ed)?|surviv(ed|al)|fraud|attrition|exited|defaulted|converted|diagnosis|event|death|died|ziel|cible|objetivo|gekündigt|résilié)$/,
  /^(price|cost|wages?|salary|income|revenue|sales|amount|score|rating|grade|quality|result|status|species|value|preis|kosten|umsatz|prix|coût|precio|ventas)$/,
];
/** The rank of a name that does not suggest a target. */
const NO_TARGET_RANK = 1 + 2 * TARGET_WORDS.length;

export function formatColumnName({ name, at }: Pick<ColumnStats, 'name' | 'at'>): string {
  return name === '' ? `column ${at}` : `column ${quoteExcerpt(name)}`;
}

/** True if a column of plain numbers with this name is a feature, not an index, identifier or date. */
export function isPlainName(name: string): boolean {
  return name !== '' && !isRowIdName(name) && !DATE_NAME.test(name) && !isEvent(name);
}

export function isRowIdName(name: string): boolean {
  return INDEX_NAME.test(name) || isIdName(name);
}

/** Finds the id column: one that the model dropped as an identifier, else one with a typical name. */
export function findIdColumn<Column extends { readonly name: string }>(
  columns: readonly Column[],
  { leftOut }: Pick<Schema, 'leftOut'>,
): Column | undefined {
  const identifiers = leftOut.filter(({ why }) => why === 'identifier');
  const dropped = new Set(identifiers.map(({ name }) => name));
  return (
    columns.find(({ name }) => dropped.has(name)) ?? columns.find(({ name }) => isRowIdName(name))
  );
}

/** Splits a name into lower-case words: PassengerId has two. */
const splitName = (name: string) =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replace(/\bn[°º]/g, 'numéro ')
    .split(/[^\p{L}\p{N}]+/u)
    .filter((word) => word !== '');

const hasWord =
  (words: RegExp) =>
  (name: string): boolean =>
    splitName(name).some((word) => words.test(word));

/** True for names such as order number, invoice_no, N° client and Kd.-Nr. */
function isNumberOfThing(words: readonly string[]): boolean {
  if (GERMAN_NUMBER.test(words.join(''))) return true;
  const last = words.at(-1) ?? '';
  if (NUMBER.test(last)) return NUMBERED.test(words.at(-2) ?? '');
  return NUMBER_OF.test(words[0] ?? '') && NUMBERED.test(last);
}

/** True for names of identifiers: id, store_id, PassengerId, userid, Subject, order number. */
export function isIdName(name: string): boolean {
  const words = splitName(name);
  if (words.length === 1 && PEOPLE.test(words[0]!)) return true;
  if (isNumberOfThing(words)) return true;
  const isId = (word = '') => ID.test(word) || OWNERS.test(word);
  return isId(words[0]) || isId(words.at(-1));
}

/** True for names of person ids: subject, patient_id, CustomerNo, Kundennummer. */
export function isPersonName(name: string): boolean {
  const all = splitName(name);
  const last = all.findLast((word) => !ID.test(word) && !NUMBER.test(word)) ?? '';
  return (
    isIdName(name) && (PEOPLE.test(last.replace(/id$/, '')) || GERMAN_PERSON.test(all.join('')))
  );
}

/** True for names of amounts, such as years_of_school. */
export const isAmountName = hasWord(AMOUNTS);

/** True for names of measurements, which may count up by chance. */
export const isMeasureName = hasWord(MEASURES);

export const isTargetName = (name: string): boolean => TARGET_NAME.test(name);

/** Ranks how much a column name suggests a target; 0 is best. From best to worst: Price, Max.Price, rooms, year. */
export function rankTargetName(name: string): number {
  if (isTargetName(name)) return 0;
  const words = splitName(name);
  const rank = TARGET_WORDS.findIndex((pattern) => words.some((word) => pattern.test(word)));
  if (rank >= 0) return 1 + 2 * rank + (words.length > 1 ? 1 : 0);
  // A numbered column, such as pixel575, is probably one of many features.
  return isTimeName(name) ? Infinity : NO_TARGET_RANK + (/\d$/.test(name) ? 1 : 0);
}

export const hasTargetWord = (name: string): boolean => rankTargetName(name) < NO_TARGET_RANK;

/** True for names of dates and times, such as sold_year. */
export const isTimeName = hasWord(TIME_WORDS);

/** True for names of machine-written timestamps, such as timestamp and created_at. */
export function isEventTimeName(name: string): boolean {
  return isTimeName(name) || isEvent(name);
}

/** True for names such as date, sale_date, Bestelldatum and built_on. */
export const isDateName = (name: string): boolean =>
  splitName(name).some((word) => /^(date|datetime|fecha|\p{L}*datum)$/u.test(word)) ||
  /^(on|created|updated|modified)$/.test(splitName(name).at(-1) ?? '');

export const isYearName = hasWord(YEAR);
export const isCoordinateName = (name: string): boolean =>
  COORDINATE.test(splitName(name).join(' '));

export const isRemarkName = (name: string): boolean => REMARKS.test(name);
