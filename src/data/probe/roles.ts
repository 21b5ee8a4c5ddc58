// Decides which columns of a rating file are the user, the item and the rating: from the options, else from common
// column names in many languages.
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { RatingNames } from '../../engine/dataset/dataset.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import type { RatingColumns } from './shapes.ts';
import { areOpinions, mapRatingTexts } from './rating-words.ts';
import { formatTruncatedList, upTo, findIndices } from '../../base/lists.ts';
import { selectColumn, selectFilledCells, isAmount } from './cells.ts';
import { findColumnIndex } from '../../base/column-names.ts';

type Role = keyof RatingColumns;

export type TableHead = {
  readonly path: string;
  /** Number of the line that messages point at. */
  readonly line: number;
  readonly columns: number;
  /** Column names; empty if there is no header. */
  readonly names: readonly string[];
  readonly rows: readonly (readonly string[])[];
};

const roles = ['user', 'item', 'rating'] as const;

/** A text without accents. */
function stripAccents(text: string): string {
  return text.normalize('NFD').replace(/\p{M}/gu, '');
}

const userWords = [
  'user|usr|customer|client|member|reader|reviewer|visitor|person|account|buyer|viewer|listener',
  'player|patient|student|profile|subscriber|shopper|guest|consumer|benutzer|nutzer|kunde|kunden|leser',
  'mitglied|besucher|utilisateur|usager|lecteur|membre|usuario|cliente|lector|utente|lettore',
  'gebruiker|klant|lezer|klient|użytkownik|zákazník|uživatel|användare|kund|bruger|bruker|kullanıcı|müşteri',
  'пользователь|покупатель|клиент|читатель|用户|用戶|客户|顧客|会员|會員|ユーザー?|お客様|사용자|고객|회원',
]
  .map(stripAccents)
  .join('|');
const itemWords = [
  'item|movie|film|product|article|book|song|track|artist|album|game|anime|show|series|business',
  'restaurant|recipe|joke|course|beer|wine|hotel|place|venue|video|podcast|app|paper|dish|goods',
  'post|photo|story|question|thread|channel|episode|lesson|repo|repository',
  'produkt|artikel|buch|lied|spiel|ware|gericht|produit|livre|jeu|producto|articulo|libro|pelicula',
  'prodotto|articolo|boek|gift|drink|news|website|page|tag|category|książka|towar|kniha|vara|bok|ürün|kitap',
  'товар|продукт|фильм|книга|игра|商品|产品|產品|电影|電影|书籍|書籍|物品|映画|作品|本|상품|제품|영화|책',
]
  .map(stripAccents)
  .join('|');
/** Names for a session or an order, which serves as the user if there is no user column. */
const visits = [
  'session|visit|order|invoice|basket|cart|transaction|receipt|purchase|playlist|bestellung|auftrag',
  'rechnung|warenkorb|beleg|bon|sitzung|commande|facture|panier|ticket|pedido|factura|cesta|ordine',
  'fattura|carrello|bestelling|factuur|winkelwagen',
].join('|');
/** Names that may mean a group of items. Such a column is the item only if there is no other candidate. */
const groups =
  /^(category|tag|page|website|place|venue|show|album|artist|series|game|app|article|gift|store|shop)/;
/** Names of status columns, whose values are not opinions of an item. */
const states = /^(event|action|type|status|country|currency|premium|paid|returned|online|member)/;
const codes = 'id|ids|nr|no|num|number|nummer|key|code|uuid|guid|hash|idx|index';
/** Prefixes that mean "number of", as Romance languages name ids: N° client, code article. */
const idPrefix = '(numero|code)(de)?';
const opinions = [
  'ratings?|scores?|stars?|votes?|grades?|points|likes?|preference|overall|bewertung|wertung|sterne',
  'punkte|note|avis|calificacion|puntuacion|voto|valutazione|beoordeling|ocena|hodnocení|betyg|puan',
  'оценка|рейтинг|评分|評分|評価|評点|평점|별점',
]
  .map(stripAccents)
  .join('|');
const counts = [
  'counts?|cnt|quantity|qty|quantities|plays?|playcount|listens|views?|clicks?|purchases',
  'anzahl|menge|quantite|cantidad|quantita|aantal|ilość|množství|antal|adet|количество|数量|數量|수량',
]
  .map(stripAccents)
  .join('|');
const amounts = `values?|amount|weight|frequency|times|wert|valeur|valor|${counts}`;

/** Name patterns for each role, most reliable first: `movieId` wins over `title` as the item. */
const patterns: Readonly<Record<Role, readonly RegExp[]>> = {
  user: [
    new RegExp(
      `^((${userWords})s?(${codes})|${idPrefix}(${userWords})|kdn?(nr|nummer)|uid|userid)$`,
    ),
    new RegExp(`^(${userWords})s?$`),
    new RegExp(`^((${userWords})?(name|email|mail|login)|e?mail(address)?|nickname|screenname)$`),
    new RegExp(`^(numero(de)?)?(${visits})s?(${codes})?$`),
  ],
  item: [
    new RegExp(
      `^((${itemWords})s?(${codes})|${idPrefix}(${itemWords})|art(nr|nummer)|iid|isbn(10|13)?|asin|sku|ean|gtin|upc|stockcode)$`,
    ),
    new RegExp(`^(${itemWords})s?$`),
    new RegExp(`^((${itemWords})s?(name|title)|title|titel|titre|titulo|titolo|url|description)$`),
  ],
  rating: [
    new RegExp(`^(${userWords}|${itemWords}|my|your|star|review)?s?(${opinions})$`),
    new RegExp(`^(${amounts})$`),
  ],
};

/** Normalizes a name for matching against the patterns: `User-ID`, `user_id:token`, `Benützer`, `Score (0-5)`. */
function normalizeColumnName(name: string): string {
  const known = name.replace(
    /:(token|float|token_seq|float_seq)$|(?<=\S)\s*[([][^()[\]]*[)\]]\s*$/,
    '',
  );
  const lower = stripAccents(known)
    .toLowerCase()
    .replace(/\bn[°º]/g, 'numero');
  return lower.replace(/[^\p{L}\p{N}]/gu, '');
}

/** True for names such as quantity, which tell how often people chose an item, not how much they like the item. */
export const isCountName = (name: string): boolean =>
  new RegExp(`^(${counts})$`).test(normalizeColumnName(name));

/** True for names such as stars and score, which tell how much people like an item. */
export const isOpinionName = (name: string): boolean =>
  patterns.rating[0]!.test(normalizeColumnName(name));

export const isSessionName = (name: string): boolean =>
  patterns.user.at(-1)!.test(normalizeColumnName(name));

/** Finds the columns whose names suit a role. `best`: matches of the first pattern that has any. `others`: the rest. */
export function findRoleCandidates(role: Role, names: readonly string[]) {
  const matches = patterns[role].map((pattern) =>
    findIndices(names, (name) => pattern.test(normalizeColumnName(name))),
  );
  const [best = [], ...others] = matches.filter((columns) => columns.length > 0);
  return { best, others: others.flat() };
}

/** The columns that are named like a user and like an item; none unless there are both. */
export function findUserAndItem(names: readonly string[]): readonly number[] {
  const found = (['user', 'item'] as const).map((role) => findRoleCandidates(role, names).best);
  return found.every(({ length }) => length > 0) ? found.flat() : [];
}

export const hasUserAndItem = (cells: readonly string[]): boolean =>
  findUserAndItem(cells).length > 0;

const remedy = msg`choose them with --user COLUMN --item COLUMN --rating COLUMN, by name or number`;

function ambiguityError({ path, line, names, columns }: TableHead, rule: string): SystemError {
  const list = formatTruncatedList(names, 12);
  const actual = names.length > 0 ? quoteExcerpt(list) : `${columns} columns without names`;
  return positionedError(path, line, 1, msg`${rule}; ${remedy}`, actual);
}

function formatColumnList(head: TableHead, columns: readonly number[]): string {
  return columns.map((column) => quoteExcerpt(head.names[column] ?? String(column))).join(' and ');
}

/** The requested column. @throws ERR_CONFIG when it does not exist */
function resolveRequestedColumn(head: TableHead, role: Role | 'time', requested: string): number {
  const { names, columns, path } = head;
  const at = findColumnIndex(
    upTo(columns).map((column) => names[column] ?? ''),
    requested,
  );
  if (at >= 0) return at;
  const known = names.length > 0 ? `its columns are ${names.join(', ')}` : 'it has no header';
  const rule = msg`--${role} must be the name of a column, or a number from 0 to ${columns - 1}`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${rule}, got ${quoteExcerpt(requested)}\n${path}: ${known}`,
  );
}

function isNumeric({ rows }: TableHead, column: number): boolean {
  const cells = selectFilledCells(rows, column);
  return cells.length > 0 && cells.every(isAmount);
}

/** Names of auxiliary columns, which are never guessed to be the user, item or rating. */
const auxiliaryNames = new RegExp(
  '^(unnamed\\d*|timestamp|unixtimestamp|unixreviewtime|reviewtime|time|date|datetime|day|datum|zeit' +
    '|year|genres?|categor(y|ies)|kategorie|type|status|currency|comments?|reviews?|reviewtext|summary|text|tags?' +
    '|price|helpful|country|age|sex|reordered|\\w*(order|position|sequence))$',
);

/**
 * Narrows the rating candidates `open` to the numeric ones. If none has digits, looks for a column of opinion words.
 */
function narrowRatingColumns(head: TableHead, open: readonly number[]): readonly number[] {
  const { names, rows } = head;
  const numeric = open.filter((column) => isNumeric(head, column));
  if (numeric.length > 0) return numeric;
  if (open.some((column) => rows.some((row) => /\d/.test(row[column] ?? '')))) return open;
  const opinions = findIndices(
    names,
    (name, at) => areOpinions(selectColumn(rows, at)) && !states.test(normalizeColumnName(name)),
  );
  return opinions.length === 1 ? opinions : open;
}

/** The columns that have a role. A time has one only if it is named. */
type Assigned = Map<Role | 'time', number>;

/** Assigns roles by column name, then guesses the remaining ones by elimination or by position. */
function assignByName(head: TableHead, assigned: Assigned, notes: Message[]): void {
  const { names, path } = head;
  const taken = () => new Set(assigned.values());
  for (const role of roles) {
    if (assigned.has(role)) continue;
    const { best, others } = findRoleCandidates(role, names);
    const open = best.filter((column) => !taken().has(column));
    // The name alone may not decide: `category` may be a group of items, and `note` a rating or a text.
    const single = open.filter(
      (at) => role !== 'item' || !groups.test(normalizeColumnName(names[at]!)),
    );
    const free =
      role === 'rating' ? narrowRatingColumns(head, open) : single.length === 1 ? single : open;
    if (free.length > 1) {
      throw ambiguityError(head, `${formatColumnList(head, free)} could both be the ${role}`);
    }
    const [column] = free;
    if (column === undefined) continue;
    assigned.set(role, column);
    const ignored = others.filter((other) => !taken().has(other) && isNumeric(head, other));
    if (role === 'rating' && ignored.length > 0) {
      const chosen = `${formatColumnList(head, [column])} is the rating, not ${formatColumnList(head, ignored)}`;
      notes.push(msg`${path}: ${chosen}; override with --rating`);
    }
  }
  const unassigned = findIndices(
    names,
    (name, column) =>
      !taken().has(column) &&
      normalizeColumnName(name) !== '' &&
      !auxiliaryNames.test(normalizeColumnName(name)),
  );
  const open = roles.filter((role) => !assigned.has(role));
  const isUsualOrder = [...assigned].every(
    ([role, column]) => role === 'time' || column === roles.indexOf(role),
  );
  const guessed: string[] = [];
  const guess = (role: Role, column: number) => {
    assigned.set(role, column);
    guessed.push(`${formatColumnList(head, [column])} for the ${role}`);
  };
  const [role] = open;
  const [column] = unassigned;
  if (role !== undefined && open.length === 1 && unassigned.length === 1 && column !== undefined) {
    if (role !== 'rating' || isNumeric(head, column)) guess(role, column);
  } else if (isUsualOrder) {
    // The names are unknown, so assume the usual order: user, item, rating.
    for (const each of open) {
      const at = roles.indexOf(each);
      if (unassigned.includes(at) && (each !== 'rating' || isNumeric(head, at))) guess(each, at);
    }
  }
  if (guessed.length > 0) {
    notes.push(
      msg`${path}: guessed ${guessed.join(', ')}; override with --user, --item and --rating`,
    );
  }
}

const times =
  /^(unix)?(time(stamp)?s?|date(time)?s?|(review|rating|event)(time|date)|(created|updated|rated|played|viewed)(at|on)?|ts|day|datum|zeit)$/;
/** Numbers from here on are taken for Unix timestamps (March 1973); no rating is this large. */
export const MIN_TIMESTAMP = 1e8;

/** The timestamp column, or −1. It is found by name or, without a header, by the size of its numbers. */
export function findTimeColumn({ names, columns, rows }: TableHead, roles: RatingColumns): number {
  const taken = new Set(Object.values(roles));
  const free = upTo(columns).filter((c) => !taken.has(c));
  const named = free.find((column) => times.test(normalizeColumnName(names[column] ?? '')));
  if (named !== undefined || names.length > 0) return named ?? -1;
  const isTime = (column: number) =>
    rows.every((row) => Number(row[column] ?? '') >= MIN_TIMESTAMP);
  return free.find(isTime) ?? -1;
}

/** True if a column may hold ratings: numbers too small for timestamps, or ratings in words or symbols. */
function mayHoldRatings(head: TableHead, column: number): boolean {
  const cells = selectColumn(head.rows, column);
  return isNumeric(head, column)
    ? cells.every((cell) => !(Number(cell) >= MIN_TIMESTAMP))
    : mapRatingTexts(cells, []).length > 0;
}

/**
 * Assigns the remaining roles to free columns in the usual order: user, item, rating. Columns that cannot be ratings,
 * such as an item's title or an action, are skipped for the rating.
 */
function assignByPosition(head: TableHead, assigned: Assigned): void {
  for (const role of roles) {
    if (assigned.has(role)) continue;
    const taken = new Set(assigned.values());
    const free = upTo(head.columns).filter((i) => !taken.has(i));
    const rating =
      role === 'rating' ? free.find((column) => mayHoldRatings(head, column)) : undefined;
    const column = rating ?? free[0];
    if (column !== undefined) assigned.set(role, column);
  }
}

/**
 * Finds the user, item and rating columns. `requestedNames`: names from the options; `trainedNames`: names in the training data.
 * @throws ERR_DATA if the names are ambiguous; ERR_CONFIG if an option names a column that the file does not have
 */
export function findRoles(
  head: TableHead,
  requestedNames: RatingNames,
  trainedNames: RatingNames = {},
): {
  readonly columns: RatingColumns;
  readonly time: number | undefined;
  readonly notes: readonly string[];
} {
  const { names } = head;
  const assigned: Assigned = new Map();
  const notes: string[] = [];
  for (const role of [...roles, 'time'] as const) {
    const requested = requestedNames[role];
    if (requested !== undefined) assigned.set(role, resolveRequestedColumn(head, role, requested));
  }
  for (const role of [...roles, 'time'] as const) {
    const before = trainedNames[role];
    // Without a header, the usual order would take a time for a rating.
    const known =
      before === undefined
        ? -1
        : (role === 'time' && names.length === 0 ? upTo(head.columns).map(String) : names).indexOf(
            before,
          );
    const isFree = known >= 0 && ![...assigned.values()].includes(known);
    if (!assigned.has(role) && isFree) assigned.set(role, known);
  }
  if (names.length > 0) assignByName(head, assigned, notes);
  else assignByPosition(head, assigned);
  const [user, item, rating = -1] = roles.map((role) => assigned.get(role));
  if (user === undefined || item === undefined) {
    const missing = user === undefined ? 'user' : 'item';
    throw ambiguityError(head, `cannot tell which column is the ${missing}`);
  }
  if (new Set([user, item, rating]).size < 3) {
    const rule = msg`--user, --item and --rating must name different columns`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, got ${user}, ${item}, ${rating}`);
  }
  const time = assigned.get('time');
  if ([user, item, rating].includes(time!))
    throw new SystemError(
      'ERR_CONFIG',
      msg`--time must not name the column of the user, item or rating`,
    );
  return { columns: { user, item, rating }, time, notes };
}
