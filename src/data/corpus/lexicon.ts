// Builds the vocabulary of texts: selects words, counts their document frequencies, and numbers them. Loader threads
// number words in order of arrival (assembly/parse/words.ts), which depends on timing. The final vocabulary is sorted,
// so it is deterministic.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { readAddress, readInteger } from '../../engine/memory/address.ts';
import { countTextBytes, type Probe } from '../probe/shapes.ts';
import { allReduceCounts } from '#node/data/load/distinct-values';
import { isSharded, type Session } from '../load/session.ts';
import { countDocuments, type RawBlock } from './blocks.ts';
import { isBigram, isHtmlWord, MIN_WORD_LENGTH, WORD_PATTERN } from '../parse/word.ts';
import { rereadStart, type TextFile } from './reread.ts';
import { detectLanguage, listStopWords, type Language } from './stop-words.ts';
import type { TextOptions } from './options.ts';
import { pushAll, sumBy } from '../../base/lists.ts';
import { WordEntry, WordTable } from '../../engine/memory/bindings/parse/words.ts';
import { allocateFilled } from '../../engine/memory/integer-arrays.ts';
import { viewStruct } from '../../engine/memory/struct.ts';

/** Default bounds of a word's document frequency: a minimum count, and a maximum share of all documents. */
export const MIN_DF = 2;
export const MAX_DF = 1;

/** Size of the sample for language detection: total bytes, and the maximum number of files. */
const [sampleBytes, sampleFiles] = [1 << 16, 16];

/** Detects the language from a sample of the files. Rank 0 reads them, so all hosts agree. */
export function detectFileLanguage(
  session: Session,
  files: readonly TextFile[],
): Promise<Language> {
  return session.broadcast(async () => {
    const words: string[] = [];
    const sampled = files.slice(0, sampleFiles);
    for (const file of sampled) {
      const start = await rereadStart(session, file, Math.floor(sampleBytes / sampled.length));
      pushAll(words, new TextDecoder().decode(start).toLowerCase().match(WORD_PATTERN) ?? []);
    }
    return detectLanguage(words);
  });
}

const estimateWordCount = (bytes: number) => Math.min(limits.wordsMax, Math.ceil(bytes / 3 + 1024));

/** Creates the word table. Returns `known`, the given vocabulary, and `stops`, the first index after the stop words. */
export async function createLexicon(
  session: Session,
  probes: readonly Pick<Probe, 'path' | 'bytes' | 'typed'>[],
  options: Pick<TextOptions, 'minLength'> & {
    readonly known: readonly string[];
    /** Default: those of the detected language, or none for tags. */
    readonly stopWords?: readonly string[];
    /** Also count pairs of adjacent words (bigrams). */
    readonly pairs?: boolean;
    /** Count numbers as words. They help to tell rows apart, but say nothing about a topic. */
    readonly numbers?: boolean;
    /** See `WordsColumn`. */
    readonly separator?: string | undefined;
  },
) {
  const { minLength = MIN_WORD_LENGTH, known, separator } = options;
  const {
    stopWords = separator === undefined
      ? listStopWords(await detectFileLanguage(session, probes))
      : [],
  } = options;
  const pairs = options.pairs ?? known.some(isBigram);
  const keep = new Set(known);
  const stop = stopWords.filter((word) => !keep.has(word));
  const bytes = sumBy(probes, countTextBytes);
  const fixedCount = known.length + stop.length;
  const table = await session.ask({
    kind: 'lexicon',
    threads: session.pool.threads,
    shortest: minLength,
    wordsMax:
      known.length > 0 ? fixedCount + 1 : fixedCount + estimateWordCount((pairs ? 2 : 1) * bytes),
    pairs,
    numbers: options.numbers === true,
    skipsHtmlTags: known.some(isHtmlWord),
    separator,
    stop: stop.join('\n'),
    keep: known.join('\n'),
  });
  return { table, known, stops: viewStruct(session.arena, WordTable, table).get('stopWords') };
}

type Lexicon = Awaited<ReturnType<typeof createLexicon>>;

type WordCount = { readonly entry: number; readonly text: string; readonly documents: number };

/** Words of the table that occur in `minDocuments` to `maxDocuments` of this host's documents. */
async function selectLocalWords(
  session: Session,
  { table }: Lexicon,
  [minDocuments, maxDocuments]: readonly [number, number],
): Promise<WordCount[]> {
  const { arena } = session;
  const header = viewStruct(arena, WordTable, table);
  const entries = header.get('count');
  const to = arena.allocate(entries * 4);
  const [count = 0] = await session.steps([
    { op: 'word_select', table, least: minDocuments, most: maxDocuments, to },
  ]);
  const [entriesAt, texts] = [header.get('entries'), header.get('texts')];
  // Nearly all words are ASCII, so decode the buffer once and slice the words from it.
  const bytes = Buffer.from(arena.memory.buffer, texts, header.get('bytes'));
  const ascii = bytes.toString('latin1');
  const { fields } = WordEntry;
  const nonAscii = /[^\0-\x7f]/;
  return Array.from({ length: count }, (_, i) => {
    const entry = arena.i32[to / 4 + i] ?? 0;
    const at = entriesAt + WordEntry.bytes * entry;
    const from = readAddress(arena, at + fields.text.offset) - texts;
    const end = from + readInteger(arena, at + fields.bytes.offset);
    const text = ascii.slice(from, end);
    return {
      entry,
      text: nonAscii.test(text) ? bytes.toString('utf8', from, end) : text,
      documents: readInteger(arena, at + fields.documents.offset),
    };
  });
}

/** Assigns vocabulary indices. `blocks`: documents of this host; `documents`: number of documents on all hosts. */
export async function assignWordIds(
  session: Session,
  lexicon: Lexicon,
  counted: Pick<TextOptions, 'minDf' | 'maxDf'> & {
    readonly path: string;
    readonly documents: number;
    readonly blocks: readonly RawBlock[];
    /** True if this host's counts already cover the documents of all hosts. */
    readonly alone?: boolean;
  },
) {
  const { table, known, stops } = lexicon;
  const { arena } = session;
  if (known.length > 0) return { vocabulary: known, documentsWith: [], shift: stops, map: 0 };
  const full = await session.comm.allGather(
    viewStruct(arena, WordTable, table).get('hasOverflowed'),
  );
  if (full.some((flag) => flag !== 0)) {
    const rule = `a corpus can have at most ${limits.wordsMax} distinct words`;
    const remedy = msg`restrict them with a vocabulary file, or increase --min-length`;
    throw new SystemError('ERR_LIMIT', msg`${counted.path}: ${rule}; ${remedy}`);
  }
  await countDocuments(session, counted.blocks, table);
  const { minDf = MIN_DF, maxDf = MAX_DF, documents } = counted;
  const { alone = !isSharded(session) } = counted;
  const minDocuments = minDf < 1 ? Math.ceil(minDf * documents) : minDf;
  const maxDocuments = Math.floor(maxDf > 1 ? Math.min(maxDf, documents) : maxDf * documents);
  const localWords = await selectLocalWords(
    session,
    lexicon,
    alone ? [minDocuments, maxDocuments] : [1, documents],
  );
  const all = new Map(localWords.map(({ text, documents: count }) => [text, count]));
  if (!alone) await allReduceCounts(session, [all]);
  const vocabulary = [...all]
    .filter(([, n]) => n >= minDocuments && n <= maxDocuments)
    .map(([text]) => text)
    .sort();
  const numbers = new Map(vocabulary.map((word, i) => [word, i]));
  const map = allocateFilled(arena, viewStruct(arena, WordTable, table).get('count'), -1);
  for (const { entry, text } of localWords) arena.i32[map / 4 + entry] = numbers.get(text) ?? -1;
  const documentsWith = vocabulary.map((word) => all.get(word) ?? 0);
  return { vocabulary, documentsWith, shift: 0, map };
}
