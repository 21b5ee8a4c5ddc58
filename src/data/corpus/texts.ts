// Corpora from texts: a line a document, or a field of a delimited line.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { CsvShape, Probe, Probes } from '../probe/shapes.ts';
import type { TextRules } from '../parse/rules.ts';
import { parseFiles, type FilePlan } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { CUT } from '../parse/cut-words.ts';
import { SHORTEST } from '../parse/word.ts';
import { textNames } from '../probe/documents.ts';
import { anyForm, dateNotes, formsAfter } from './dates.ts';
import { documentColumns } from './columns.ts';
import { labelledBlocks, ownDocuments } from './blocks.ts';
import type { RawCorpus } from './finish.ts';
import { MAX_SHARE, MIN_DOCUMENTS, numberWords, openLexicon, stopWordsOf } from './lexicon.ts';
import { findPhrases } from './phrases.ts';
import { vocabularyOf } from './vocabulary.ts';
import type { CorpusOptions } from './options.ts';
import { shareOf } from '../load/shares.ts';

/** False for a model whose texts were not cut into words: a run of letters is one word, as in its training. */
const cutsWords = ({ like }: CorpusOptions) => like === undefined || like.cut === true;

/** Labels in a column that is taken by its name alone may be missing. */
const areLabelled = ({ label, folderClasses }: CorpusOptions) =>
  label !== undefined || folderClasses === true;

/** The given vocabulary, from the training data or from a file. */
async function knownWords(session: Session, { like, vocabulary }: CorpusOptions) {
  if (like === undefined) return vocabularyOf(session, vocabulary);
  if (like.vocabulary.length > 0) return like.vocabulary;
  const rule = 'texts need the words of the training data, which has numbers only';
  throw new SystemError('ERR_CONFIG', `${rule}; train with --vocabulary`);
}

/** Bits of `lenient` in the rules, and of the notes on cells that were passed over: assembly/parse/text.ts. */
const passed = { dates: 1, labels: 2 };
const PASSED = 2048;

/** Note on a column of texts that was chosen by the length of its cells. */
function textNotes(probe: Probe, options: CorpusOptions): readonly string[] {
  const { names, fields, doubts } = probe.shape as CsvShape;
  const { textField: text } = documentColumns(probe, options);
  const name = names[text] ?? '';
  if (options.textColumn !== undefined || textNames.includes(name.toLowerCase())) return [];
  if (fields === 1) return doubts;
  const which = name === '' ? `${text} (counted from 0)` : name;
  return [`column ${which} has the longest texts and is read; --text-column names another`];
}

/** Notes on cells that are no date or no label, and count as missing. `isLeftOut`: the whole label column is left out. */
function passedNotes(
  probe: Probe,
  options: CorpusOptions,
  { notes, isLeftOut }: { readonly notes: number; readonly isLeftOut: boolean },
): string[] {
  if (probe.format !== 'csv') return [];
  const { names } = probe.shape as CsvShape;
  const { dateField: date, labelField: label } = documentColumns(probe, options);
  const noteOn = (bit: number, at: number, what: string, option: string) => {
    const name = names[at] ?? String(at);
    const rule = `column "${name}": some cells are ${what}, and these documents have none`;
    return (notes & (PASSED * bit)) === 0 ? [] : [`${rule}; ${option} ${name} shows the first`];
  };
  const tooMany = `column "${names[label] ?? label}": more than ${limits.classesMax} values are no classes, and it is left out`;
  return [
    ...noteOn(passed.dates, date, 'no dates', '--date-column'),
    ...(isLeftOut ? [tooMany] : noteOn(passed.labels, label, 'empty or no label', '--label')),
  ];
}

type Reading = {
  readonly table: number;
  readonly options: CorpusOptions;
  readonly phrases?: string | undefined;
  readonly forms: number;
  /** The reason why other forms of dates are refused. */
  readonly dates?: string;
};

const rulesOf = ({ table, options, phrases }: Omit<Reading, 'forms' | 'dates'>): TextRules => ({
  kind: 'text',
  table,
  cut: cutsWords(options),
  ...(phrases !== undefined && { phrases }),
});

function planOf(probe: Probe, { forms, dates, ...reading }: Reading): FilePlan {
  const common = rulesOf(reading);
  const { options } = reading;
  if (probe.format !== 'csv') return { probe, rules: common };
  const { fields: columns, delimiter } = probe.shape as CsvShape;
  // Dates of two kinds are refused: one of them is wrong, and nobody knows which.
  const areDated = options.dateColumn !== undefined || dates !== undefined;
  const lenient = (areDated ? 0 : passed.dates) | (areLabelled(options) ? 0 : passed.labels);
  const found = documentColumns(probe, options);
  const fields = { delimiter, columns, ...found, forms, lenient };
  return { probe, rules: { ...common, fields }, wording: { dates } };
}

/** Lines, or fields of lines. */
async function readLines(
  session: Session,
  probes: Probes,
  reading: Omit<Reading, 'forms' | 'dates'>,
) {
  const { options } = reading;
  const read = (how: Pick<Reading, 'forms' | 'dates'>) => {
    const plans = probes.map((probe) => planOf(probe, { ...reading, ...how }));
    return parseFiles(session, plans, 'shared').then((found) => ({ plans, found }));
  };
  const first = await read({ forms: anyForm });
  const again = formsAfter(first.found.notes);
  const { plans, found } = again.forms === anyForm ? first : await read(again);
  const parsed = await shareOf(session, plans, found);
  const has = (field: 'dateField' | 'nameField') =>
    plans.every(({ rules }) => rules.kind === 'text' && (rules.fields?.[field] ?? -1) >= 0);
  const [dated, named] = [has('dateField'), has('nameField')];
  const known = options.like?.classes;
  const optional = probes[0].format === 'csv' && !areLabelled(options);
  const { isLeftOut = false, ...labelled } = await labelledBlocks(session, parsed, {
    known,
    named,
    optional,
  });
  const { rows: documents, dropped } = parsed;
  const warnings = [
    ...(probes[0].format === 'csv' ? textNotes(probes[0], options) : []),
    ...probes.flatMap(({ notes = [] }) => notes),
    ...dateNotes(parsed.notes),
    ...passedNotes(probes[0], options, { notes: parsed.notes, isLeftOut }),
    ...labelled.warnings,
  ];
  const cut = (parsed.notes & CUT) !== 0;
  return { documents, dropped, dated, named, cut, ...labelled, warnings };
}

function remediesOf(options: CorpusOptions, documents: number, known: boolean) {
  const { minDocuments = MIN_DOCUMENTS, maxShare = MAX_SHARE, minLength = SHORTEST } = options;
  const single = '; this is one document: --documents says whether lines or files are one each';
  const few = `--min-df (${minDocuments}) and --max-df (${maxShare}) say in how many documents`;
  return {
    noWords: `--min-length (${minLength}) and --stop-words say which words count, numbers do not`,
    noneLeft: known
      ? 'the vocabulary has none of them'
      : `${few} a word must be${documents === 1 ? single : ''}`,
  };
}

/** Pairs of words that count as one word: from the known vocabulary, or found in these texts; undefined: no phrases. */
async function phrasesOf(
  session: Session,
  paths: readonly string[],
  {
    like,
    known,
    phrases = like?.phrases === true,
    stopWords,
  }: CorpusOptions & { readonly known: readonly string[] },
): Promise<string | undefined> {
  if (!phrases) return undefined;
  if (known.length > 0) {
    const pairs = known.filter((word) => /^[^-]+-[^-]+$/.test(word));
    return pairs.map((word) => word.replace('-', ' ')).join('\n');
  }
  const found = await findPhrases(session, paths, await stopWordsOf(session, stopWords, paths));
  return found.join('\n');
}

export async function loadTexts(
  session: Session,
  probes: Probes,
  options: CorpusOptions,
): Promise<RawCorpus> {
  const known = await knownWords(session, options);
  const lexicon = await openLexicon(session, probes, { ...options, known });
  const { table } = lexicon;
  const paths = probes.map(({ path }) => path);
  const phrases = await phrasesOf(session, paths, { ...options, known });
  const read = await readLines(session, probes, { table, options, phrases });
  const [{ path, format }] = probes;
  const { documents, blocks, classes, dated, named } = read;
  const own = ownDocuments(session, { documents, path, blocks });
  const counted = { ...options, path, documents, ...own };
  const { documentsWith: _, ...numbered } = await numberWords(session, lexicon, counted);
  return {
    path,
    format,
    documents,
    blocks,
    classes,
    dated,
    named,
    base: 0,
    ...(read.cut && { cut: true }),
    ...(phrases !== undefined && { phrases: true }),
    ...numbered,
    words: numbered.vocabulary.length,
    unknown: read.dropped,
    chosen: known.length === 0,
    remedies: remediesOf(options, documents, known.length > 0),
    warnings: read.warnings,
  };
}
