// Reads the values of JSON records as they are spelled, from the text that their conversion has saved.
import { upTo } from '../../base/lists.ts';
import { classifyLiteral, type ExactField } from '../cells/exact-values.ts';
import { unwrapValue, type Fields } from '../cells/extended-json.ts';
import type { SavedText } from '../columns/source.ts';
import { readBlock } from '../convert/saved-text.ts';
import { flattenValue } from '../convert/tables/rows.ts';
import type { Session } from '../load/session.ts';
import type { Probe } from '../probe/shapes.ts';
import { findField, type ExactRows } from './exact-table.ts';
import { fetchSavedBytes } from './saved.ts';

const STRING = '"[^"\\\\]*(?:\\\\.[^"\\\\]*)*"?';
/** Inside a member, only brackets matter. */
const [OUTER, INNER] = ['[{}[\\],:]', '[{}[\\]]'].map(
  (marks) => new RegExp(`${STRING}|${marks}`, 'g'),
);
const LOOSE = new RegExp(`(${STRING})|\\s+|(NaN|-?Infinity)`, 'g');

/** The texts of the members of an object or a list, by key or index. */
function splitMembers(text: string): ReadonlyMap<string, string> {
  const members = new Map<string, string>();
  let [at, from, nesting] = [1, 1, /^[[{]/.test(text) ? 1 : 0];
  let key: string | undefined;
  while (nesting > 0) {
    const marks = nesting > 1 ? INNER! : OUTER!;
    marks.lastIndex = at;
    marks.test(text);
    at = marks.lastIndex;
    const mark = text[at - 1]!;
    if (mark === '{' || mark === '[') nesting++;
    else if (mark === ':') [key, from] = [JSON.parse(text.slice(from, at - 1)) as string, at];
    else if (mark === ',' || (mark !== '"' && --nesting === 0)) {
      const value = text.slice(from, at - 1).trim();
      if (value !== '') members.set(key ?? String(members.size), value);
      from = at;
    }
  }
  return members;
}

/** The text of the value in a column such as `user.id`, whose keys may have dots themselves. */
function findValue(members: ReadonlyMap<string, string>, name: string): string | undefined {
  let found = members.get(name);
  for (let dot = name.indexOf('.'); !found && dot >= 0; dot = name.indexOf('.', dot + 1)) {
    const [parent, rest] = [members.get(name.slice(0, dot)), name.slice(dot + 1)];
    found = parent && findValue(splitMembers(parent), rest);
    // The items of Spark's vectors are no members.
    if (!found && /^\d+$/.test(rest) && parent?.includes('"values"'))
      flattenValue('x', JSON.parse(compact(parent)), (column, cell) => {
        if (column === `x.${rest}`) found = JSON.stringify(cell);
      });
  }
  return found;
}

/** Removes white space. JSON has no NaN or infinities, which Python writes. */
const compact = (text: string) =>
  text.replace(LOOSE, (_, string?: string, number?: string) => string ?? (number ? 'null' : ''));

/** A wrapper of Extended JSON stands for its value. */
function toLiteral(text = 'null'): string | null {
  let literal = text.startsWith('"') ? text : compact(text);
  const value = literal.startsWith('{"$') ? unwrapValue(JSON.parse(literal) as Fields) : undefined;
  const digits = /^\{"\$number\w+":"(-?(?:0|[1-9]\d*)(?:\.\d+)?)"\}$/.exec(literal)?.[1];
  if (value !== undefined) literal = digits ?? JSON.stringify(value);
  return literal === 'null' ? null : literal;
}

const toFields = (names: Iterable<string>): readonly ExactField[] =>
  Array.from(names, (name) => ({ name, type: { kind: 'literal', holds: 0 } }));

/** The objects and lists that are kept whole. The table has only their members. */
function listKeptParents(
  { names = [], hollowNames = [] }: SavedText,
  kept: readonly string[],
): readonly ExactField[] {
  const parents = new Set(hollowNames);
  for (const name of [...names, ...hollowNames])
    for (let dot = name.indexOf('.'); dot > 0; dot = name.indexOf('.', dot + 1))
      parents.add(name.slice(0, dot));
  const [own, all] = [toFields(names), toFields(parents)];
  const isParent = (name: string) => !/^\d+$/.test(name) && !findField(own, name);
  return kept.filter(isParent).flatMap((name) => all[findField(all, name)?.column ?? -1] ?? []);
}

/** For a probe with saved records. `headings` name the cells of records that are lists. */
export function openJsonRecords(
  session: Session,
  { path, savedText, dataLine }: Probe,
  { headings, kept }: Readonly<Record<'headings' | 'kept', readonly string[]>>,
) {
  const { file, names, blocks } = savedText!;
  const fields = [...toFields(names ?? headings), ...listKeptParents(savedText!, kept)];
  const chunks = blocks.map((block, i) => {
    // Of records that are lists, the first may be the header.
    const skipped = names === undefined && i === 0 ? dataLine - 1 : 0;
    const rows = block.lines - skipped;
    const read = async (wanted: readonly number[]): Promise<readonly ExactRows[]> => {
      const place = await fetchSavedBytes(
        session,
        { name: `${path} (text)`, file, parts: blocks },
        block,
      );
      const records = readBlock(place, block).split('\n').slice(skipped, -1).map(splitMembers);
      const columns = wanted.map((at) => {
        const name = names ? fields[at]!.name : String(at);
        return upTo(rows).map((row) => toLiteral(findValue(records[row]!, name)));
      });
      return [{ rows, columns }];
    };
    return { rows, read };
  });
  return { path, fields, chunks };
}

/** Reads the kept columns of a file, and gives their fields the kinds of values that they hold. */
export async function scanJsonRecords(
  { fields, chunks }: ReturnType<typeof openJsonRecords>,
  wanted: readonly number[],
): Promise<readonly ExactField[]> {
  const kinds = new Int32Array(fields.length);
  for (const { read } of wanted.length > 0 ? chunks : []) {
    const { columns } = (await read(wanted))[0]!;
    for (const [i, at] of wanted.entries())
      for (const text of columns[i]!) kinds[at]! |= classifyLiteral(text as string | null);
  }
  return fields.map(({ name }, at) => ({ name, type: { kind: 'literal', holds: kinds[at]! } }));
}
