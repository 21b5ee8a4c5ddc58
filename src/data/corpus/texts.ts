// Loads a corpus from texts. A document is a line, or one field of a delimited line.
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { DATES, IGNORED, LABELS } from '../../engine/memory/bindings/parse/text.ts';
import type { CsvShape, Probe, Probes } from '../probe/shapes.ts';
import type { TextRules } from '../parse/rules.ts';
import { parseFiles } from '../load/files.ts';
import type { FilePlan } from '../load/parse-tasks.ts';
import type { Session } from '../load/session.ts';
import { SEGMENTED_FLAG } from '../parse/segment-words.ts';
import { MIN_WORD_LENGTH } from '../parse/word.ts';
import { textColumnNames } from '../probe/documents.ts';
import { ALL_DATE_FORMS, listDateWarnings, chooseDateForms } from './dates.ts';
import { findDocumentColumns } from './columns.ts';
import { labelBlocks, selectLocalDocuments, type RawCorpus } from './blocks.ts';
import { MAX_DF, MIN_DF, assignWordIds, createLexicon } from './lexicon.ts';
import { findPhrases } from './phrases.ts';
import { previewCorpus } from './size-preview.ts';
import { expandStopWords, resolveTextRules } from './text-rules.ts';
import { readVocabulary } from './vocabulary.ts';
import type { CorpusOptions } from './options.ts';
import { completeShare } from '../load/shares.ts';
import { listTidyNotes } from '../tidy/findings.ts';

/** False for a model trained without word segmentation: each run of letters then stays one word, as in training. */
const segmentsWords = ({ like }: CorpusOptions) => like === undefined || like.cut === true;

/** True if the user asked for labels. A label column that is only detected by its name may have missing labels. */
const areLabelled = ({ label, folderClasses }: CorpusOptions) =>
  label !== undefined || folderClasses === true;

/** The given vocabulary, from the training data or from a file. */
async function readKnownWords(
  session: Session,
  { like, vocabulary, keepsRawWords }: CorpusOptions,
) {
  if (like === undefined) return readVocabulary(session, vocabulary, keepsRawWords !== true);
  if (like.vocabulary.length > 0) return like.vocabulary;
  const rule = 'raw text needs the training vocabulary, but the model only has word indices';
  throw new SystemError('ERR_CONFIG', msg`${rule}; train with --vocabulary`);
}

/**
 * Flags for the `lenient` rule: the kernel ignores invalid dates or labels. When it ignores
 * one, it reports this in `notes`, as the same flag multiplied by `IGNORED`.
 */
const lenientFlags = { dates: DATES, labels: LABELS };

/** Warns if the header was guessed, or the text column from the length of its cells. */
function warnOfGuessedText(probe: Probe, options: CorpusOptions): readonly Message[] {
  const { names, fields, doubts } = probe.shape as CsvShape;
  const { textField: text } = findDocumentColumns(probe, options);
  const name = names[text] ?? '';
  const trained = options.like?.textRules?.column?.name.toLowerCase();
  const isKnown = [trained, ...textColumnNames].includes(name.toLowerCase());
  if (options.textColumn !== undefined || isKnown || fields === 1) return doubts;
  const which = name === '' ? `${text} (counted from 0)` : name;
  return [
    msg`using column ${which}, which has the longest text; override with --text-column`,
    ...doubts,
  ];
}

/** Warns of invalid dates and labels, which count as missing. `isLeftOut`: the whole label column is dropped. */
function warnOfInvalidCells(
  probe: Probe,
  options: CorpusOptions,
  { notes, isLeftOut }: { readonly notes: number; readonly isLeftOut: boolean },
): Message[] {
  if (probe.format !== 'csv') return [];
  const { names } = probe.shape as CsvShape;
  const { dateField: date, labelField: label } = findDocumentColumns(probe, options);
  const warnIfIgnored = (bit: number, at: number, what: string, option: Message) => {
    const name = names[at] ?? String(at);
    const rule = `column "${name}": some values are ${what}, and are treated as missing`;
    return (notes & (IGNORED * bit)) === 0
      ? []
      : [msg`${rule}; ${option} ${name} reports the first as an error`];
  };
  const tooMany =
    `column "${names[label] ?? label}": dropped, because more than ${limits.classesMax} ` +
    'distinct values are too many for classes';
  return [
    ...warnIfIgnored(lenientFlags.dates, date, 'not dates', msg`--date-column`),
    ...(isLeftOut
      ? [tooMany]
      : warnIfIgnored(lenientFlags.labels, label, 'empty or not labels', msg`--label`)),
  ];
}

/** Builds a file's parse plan. `forms`: the allowed date formats. `dates`: names of conflicting formats, for errors. */
function createFilePlan(
  probe: Probe,
  rules: TextRules,
  options: CorpusOptions,
  { forms, dates }: ReturnType<typeof chooseDateForms>,
): FilePlan {
  if (probe.format !== 'csv') return { probe, rules };
  const { fields: columns, delimiter } = probe.shape as CsvShape;
  // Mixed date formats are an error: one of them is wrong, and we cannot tell which.
  const areDated = options.dateColumn !== undefined || dates !== undefined;
  const lenient =
    (areDated ? 0 : lenientFlags.dates) | (areLabelled(options) ? 0 : lenientFlags.labels);
  const fields = { delimiter, columns, ...findDocumentColumns(probe, options), forms, lenient };
  return { probe, rules: { ...rules, fields }, wording: { dates } };
}

/** Parses the documents: whole lines, or the text field of each line. */
async function readLines(
  session: Session,
  probes: Probes,
  rules: TextRules,
  options: CorpusOptions,
) {
  const [first] = probes;
  const createPlans = (dateForms: ReturnType<typeof chooseDateForms>) =>
    probes.map((probe) => createFilePlan(probe, rules, options, dateForms));
  let plans = createPlans({ forms: ALL_DATE_FORMS });
  await previewCorpus(session, plans, options);
  let result = await parseFiles(session, plans, 'shared');
  const secondPass = chooseDateForms(result.notes);
  if (secondPass.forms !== ALL_DATE_FORMS) {
    plans = createPlans(secondPass);
    result = await parseFiles(session, plans, 'shared');
  }
  const parsed = await completeShare(session, plans, result);
  const { notes, dropped: unknown } = parsed;
  const isTable = first.format === 'csv';
  const has = (field: 'dateField' | 'nameField') =>
    isTable && probes.every((probe) => findDocumentColumns(probe, options)[field] >= 0);
  const optional = isTable && !areLabelled(options);
  const labels = { known: options.like?.classes, named: has('nameField'), optional };
  const { isLeftOut = false, ...labelled } = await labelBlocks(session, parsed, labels);
  const warnings = [
    ...(isTable ? warnOfGuessedText(first, options) : []),
    ...listTidyNotes(probes, parsed.rowCounts.skipped),
    ...listDateWarnings(notes),
    ...warnOfInvalidCells(first, options, { notes, isLeftOut }),
    ...labelled.warnings,
  ];
  const cut = (notes & SEGMENTED_FLAG) !== 0 && { cut: true as const };
  return { ...labelled, unknown, dated: has('dateField'), ...cut, warnings };
}

function formatRemedies(options: CorpusOptions, documents: number, known: boolean) {
  const { minDf = MIN_DF, maxDf = MAX_DF, minLength = MIN_WORD_LENGTH } = options;
  const single = msg`; the input is a single document: use --documents to treat each line or each file as one`;
  const few = msg`--min-df (${minDf}) and --max-df (${maxDf}) limit the document frequency`;
  return {
    noWords: msg`--min-length (${minLength}) and --stop-words filter words, and numbers are ignored`,
    noneLeft: known
      ? 'the vocabulary has none of them'
      : msg`${few} of a word${documents === 1 ? single : ''}`,
  };
}

/** Pairs of words that count as one word: from the known vocabulary, or found in these texts. */
async function resolvePhrases(
  session: Session,
  probes: Probes,
  known: readonly string[],
  rules: Parameters<typeof findPhrases>[2],
) {
  const pairs = known.filter((word) => /^[^-]+-[^-]+$/.test(word));
  if (known.length > 0) return pairs.map((word) => word.replace('-', ' '));
  const paths = probes.map(({ path }) => path);
  return findPhrases(session, paths, rules);
}

export async function loadTexts(
  session: Session,
  probes: Probes,
  options: CorpusOptions,
): Promise<RawCorpus> {
  const { like, phrases: isPhrased = like?.phrases === true } = options;
  const known = await readKnownWords(session, options);
  const textRules = await resolveTextRules(session, probes, { ...options, known });
  const stopWords = expandStopWords(textRules.stopWords);
  const { dropsElisions = false } = textRules;
  const lexicon = await createLexicon(session, probes, { ...options, known, stopWords });
  const phrases = isPhrased && {
    phrases: (await resolvePhrases(session, probes, known, { stopWords, dropsElisions })).join(
      '\n',
    ),
  };
  const rules: TextRules = {
    kind: 'text',
    table: lexicon.table,
    cut: segmentsWords(options),
    dropsElisions,
    ...phrases,
  };
  const read = await readLines(session, probes, rules, options);
  const all = { ...options, ...read, path: probes[0].path };
  const { vocabulary, shift, map } = await assignWordIds(session, lexicon, {
    ...all,
    ...selectLocalDocuments(session, all),
  });
  return {
    ...read,
    base: 0,
    textRules,
    ...(isPhrased && { phrases: true }),
    vocabulary,
    shift,
    map,
    words: vocabulary.length,
    chosen: known.length === 0 || options.extend === true,
    remedies: formatRemedies(options, read.documents, known.length > 0),
  };
}
