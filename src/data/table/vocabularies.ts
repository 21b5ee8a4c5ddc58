// Vocabularies of a table's text columns, and the word tables that their cells are encoded with.
import { refuse, SystemError } from '../../base/errors.ts';
import { numberWords, openLexicon } from '../corpus/lexicon.ts';
import { where } from '../../base/lists.ts';
import { parseFiles } from '../load/files.ts';
import type { TableOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { fieldName } from '../parse/codes.ts';
import { CUT } from '../parse/cut-words.ts';
import type { Probes } from '../probe/shapes.ts';
import type { ExaminedTable } from './examine.ts';
import type { Numbering } from './placing.ts';
import { plansOf, shapeOf } from './profile.ts';
import type { WordsColumn } from '../../engine/dataset/schema.ts';

/** Inverse document frequency, ln((1 + rows) / documents), to six digits. It is near 0 for a word in every row. */
const rarityOf = (documents: number, rows: number) =>
  Number(Math.log((1 + rows) / documents).toPrecision(6));

/** The word table of a known vocabulary. */
export async function lexiconOf(
  session: Session,
  probes: Probes,
  known: readonly string[],
): Promise<Numbering> {
  const { table, stops } = await openLexicon(session, probes, { known, numbers: true });
  return { table, map: 0, shift: stops };
}

/** Finds the words of a text column that occur in several rows, and their inverse document frequencies. */
export async function countWords(
  session: Session,
  probes: Probes,
  {
    field,
    rows,
    pairs,
  }: { readonly field: number; readonly rows: number; readonly pairs: boolean },
) {
  const alone = session.world.size === 1 || session.whole;
  const lexicon = await openLexicon(session, probes, { known: [], pairs, numbers: true });
  const { table } = lexicon;
  const plans = plansOf(probes, (form) => ({ kind: 'words', ...form, field, table }));
  const { notes } = await parseFiles(session, plans, alone ? 'whole' : 'shared');
  const counted = { path: probes[0].path, documents: rows, blocks: [], alone };
  const { vocabulary, documentsWith, map, shift } = await numberWords(session, lexicon, counted);
  return {
    words: vocabulary,
    rarity: documentsWith.map((n) => rarityOf(n, rows)),
    isCut: (notes & CUT) !== 0,
    // A host that read only its share has an incomplete word table.
    numbering: alone ? { table, map, shift } : undefined,
  };
}

/**
 * Builds a vocabulary and a word table for each text column. A vocabulary holds the words that occur in several rows.
 * @throws ERR_CONFIG for options about words if the table has no text column
 */
export async function learnWords(
  session: Session,
  probes: Probes,
  { columns, judged }: ExaminedTable,
  { tfIdf, phrases: pairs = false }: TableOptions,
) {
  const fields = where(columns, ({ at }) => judged.get(at)?.kind === 'words');
  const wordOption = tfIdf === true ? '--tf-idf' : pairs ? '--phrases' : undefined;
  if (fields.length === 0 && wordOption !== undefined) {
    refuse(`${wordOption} is about words, and no column of texts was named: --text names them`);
  }
  const words = new Map<number, Pick<WordsColumn, 'words' | 'rarity' | 'cut'>>();
  const lexicons = new Map<number, Numbering>();
  const [first] = probes;
  const rows = columns[0]?.rows ?? 0;
  for (const field of fields) {
    const counted = await countWords(session, probes, { field, rows, pairs });
    const { words: vocabulary, rarity, isCut, numbering } = counted;
    if (vocabulary.length === 0) {
      const rule = `column ${fieldName(shapeOf(first), field)} has no word that two rows have`;
      throw new SystemError('ERR_DATA', `${first.path}: ${rule}; leave it out with --drop`);
    }
    const cut = isCut && { cut: true as const };
    words.set(field, { words: vocabulary, ...(tfIdf && { rarity }), ...cut });
    lexicons.set(field, numbering ?? (await lexiconOf(session, probes, vocabulary)));
  }
  return { words, lexicons };
}
