// Loads corpora from files: word counts, or texts that are tokenised.
import { statSync } from 'node:fs';
import { SystemError } from '../base/errors.ts';
import { msg } from '../base/message.ts';
import { loadBags } from '#readers/data/corpus/bags';
import { findDocumentColumns, hasCounts } from './corpus/columns.ts';
import { readExcerpts } from './corpus/excerpts.ts';
import { loadTexts } from './corpus/texts.ts';
import type { Corpus } from '../engine/dataset/dataset.ts';
import { imageNamePattern } from './images/header.ts';
import { combineTexts, TEXT_FOLDER } from './convert/detect-format.ts';
import { findClassFolder } from './convert/splits.ts';
import { dropLeftovers } from './convert/leftovers.ts';
import { listPartFiles } from '#readers/data/convert/part-files';
import { isFolder, expandPaths, type NamedFile } from './convert/paths.ts';
import { isPipe } from '#node/data/convert/pipe';
import { extendClasses } from './load/classes.ts';
import { resetSpillFile } from '../engine/dataset/spill/locations.ts';
import { probeFiles, requireFormat } from './load/files.ts';
import { withSession, type LoadHost, type Session } from './load/session.ts';
import type { CsvShape, Format, Probes } from './probe/shapes.ts';
import type { CorpusOptions } from './corpus/options.ts';
import { finishCorpus, type LoadedCorpus } from './corpus/blocks.ts';
import { omitUndefined } from '../base/optional-fields.ts';
import { sumBy } from '../base/lists.ts';
import type { Preprocessing } from './preprocessing.ts';

export type { LoadedCorpus } from './corpus/blocks.ts';

const FORMATS: readonly Format[] = ['bow', 'lda-c', 'libsvm', 'mtx', 'text', 'csv'];

/**
 * Loads documents into the arena, or into a file.
 *
 *     const train = await loadCorpus(['docword.txt.gz'], { vocabulary: 'vocab.txt' }, host);
 *     const test = await loadCorpus(['more.libsvm'], { like: train }, host);
 *
 * Files are concatenated. Counts are positive integers. If a word is listed twice in a document, its counts are added.
 * Empty documents are kept. With `host.world`, all hosts call this at once, and each holds a range of the documents.
 * Facts, warnings and errors are the same as on a single host.
 * @throws ERR_DATA `file:line:column: rule; found "text"` for the first violation in file order, or
 *   for a corpus without words, ERR_CONFIG for options that do not fit the files, ERR_LIMIT when
 *   the memory or the disk is full, ERR_ABORTED.
 */
export async function loadCorpus(
  paths: readonly string[],
  options: CorpusOptions,
  host: LoadHost,
): Promise<LoadedCorpus> {
  const { format, spill } = options;
  if (format !== undefined) requireFormat(format, FORMATS, 'corpora');
  const legacyTypes = options.like?.legacyTypes ?? options.legacyTypes;
  return withSession(host, { ...options, legacyTypes }, async (session) => {
    if (spill === undefined) return readCorpus(session, paths, options);
    return readCorpus(await session.spillTo(spill.directory), paths, options);
  });
}

/** Each file's folder, as the class of its document. Undefined if the folders do not stand for classes. */
function listClassFolders(
  files: readonly NamedFile[],
  { folderClasses = false, like }: CorpusOptions,
): readonly string[] | undefined {
  const folders = files.flatMap(({ name, folder }) => (folder && findClassFolder(name)) ?? []);
  const areClasses = new Set(folders).size > 1 || like?.classes !== undefined;
  return folderClasses && areClasses && folders.length === files.length ? folders : undefined;
}

/** Combines text files into a table, with one file per document. */
async function combineTextFiles(
  session: Session,
  paths: readonly string[],
  options: CorpusOptions,
): Promise<readonly string[]> {
  const [first = ''] = paths;
  const { remote, originalPath } = session.files;
  const expand = (path: string) => remote?.get(path)?.parts?.map((part) => part.path) ?? path;
  const all = dropLeftovers(await expandPaths(paths.flatMap(expand), originalPath), session.notify);
  const isImageFile = ({ folder, name }: NamedFile) =>
    folder !== undefined && imageNamePattern.test(name);
  const files = all.filter((file) => !isImageFile(file));
  const skipped = all.filter(isImageFile).map(({ name }) => name);
  if (files.length === 0) {
    const actual = skipped.length > 0 ? 'images' : 'none';
    throw new SystemError('ERR_DATA', `${first}: the folder has no text files; found ${actual}`);
  }
  if (options.documents === 'lines') return files.map(({ path }) => path);
  const folders = listClassFolders(files, options);
  const names = folders === undefined ? ['name'] : ['name', 'label'];
  const texts = files.map(({ path, name }, i) => {
    return { path, cells: folders === undefined ? [name] : [name, folders[i]] };
  });
  await combineTexts(session, first, { names, files: texts, skipped });
  return [first];
}

/** The input files, with one document per line, and whether they hold word counts instead of text. */
type CorpusInput = { readonly areCounts: boolean; readonly probes: Probes };

async function probeCorpus(
  session: Session,
  paths: readonly string[],
  options: CorpusOptions,
): Promise<CorpusInput> {
  const { delimiter, header, textColumn, like, documents } = options;
  const format = textColumn === undefined ? options.format : 'csv';
  // Rank 0 decides for all hosts whether each file is one document. If so, it combines the files into a table.
  const listLineFiles = async () => {
    if (paths.length === 0 || session.texts.of(paths[0]!).was.has(TEXT_FOLDER))
      return paths.slice(0, 1);
    const hasDocuments = async (path: string) =>
      (await isFolder(path)) && (await listPartFiles(path, true)) === undefined;
    const folders = await Promise.all(
      paths.filter((path) => !session.given.has(path)).map(hasDocuments),
    );
    const areFiles = folders.includes(true) || documents === 'files';
    return areFiles ? combineTextFiles(session, paths, options) : paths;
  };
  const lines = await session.broadcast(listLineFiles, { isDeferred: true });
  // When predicting, every line is read, including lines below the table.
  const request = {
    format,
    delimiter,
    header,
    names: [textColumn, like?.textRules?.column?.name].filter((name) => !!name) as string[],
    legacyTypes: session.legacyTypes,
    everyLine: like !== undefined && options.extend !== true,
  };
  const probes = await probeFiles(session, lines, { ...request, purpose: 'corpus' });
  const [first] = probes;
  requireFormat(first.format, FORMATS, 'corpora');
  if (first.format === 'text' && probes.length > 1 && documents === undefined) {
    return probeCorpus(session, paths, { ...options, documents: 'files' });
  }
  const isText = first.format === 'text' || (first.format === 'csv' && !hasCounts(first, options));
  return { areCounts: !isText, probes };
}

/** True if the labels are comma-separated sets, such as 1,2. A label with a space ("Washington, D.C.") is not a set. */
const areSets = (classes: readonly string[]): boolean =>
  classes.some((text) => text.includes(',')) &&
  classes.every((text) => /^[^\s,]+(,[^\s,]+)*$/.test(text));

/** The columns of the labels and the texts, by which later tables are read. */
function describeColumns(
  { probes: [probe] }: CorpusInput,
  options: CorpusOptions,
  { textRules }: Pick<Corpus, 'textRules'>,
): Pick<Corpus, 'labelColumn' | 'textRules'> {
  if (probe.format !== 'csv' || probe.isTexts === true) return {};
  const { names, fields: columns } = probe.shape as CsvShape;
  const { labelField, textField } = findDocumentColumns(probe, options);
  const describe = (at: number) => ({ name: names[at] ?? '', at, columns });
  return {
    ...(labelField >= 0 && { labelColumn: describe(labelField) }),
    ...(textRules && columns > 1 && { textRules: { ...textRules, column: describe(textField) } }),
  };
}

/** Reads the batch of a warm start independently, and appends its new words and classes to the saved ones. */
async function extendCorpus(
  session: Session,
  paths: readonly string[],
  { like, ...baseOptions }: CorpusOptions,
): Promise<Preprocessing<'corpus'>> {
  const saved = like!;
  const { arena, spill } = session;
  const input = await probeCorpus(session, paths, { ...baseOptions, like });
  const [probe] = input.probes;
  const { labelField = -1, textField = -1 } =
    probe.format === 'csv' ? findDocumentColumns(probe, { ...baseOptions, like }) : {};
  const { column: _, ...textRules } = input.areCounts ? {} : { column: 0, ...saved.textRules };
  const options = {
    dropsElisions: false,
    ...textRules,
    ...omitUndefined(baseOptions),
    phrases: false,
    ...(textField >= 0 && { textColumn: String(textField) }),
    ...(labelField >= 0 && saved.labelColumn && { label: String(labelField) }),
  };
  const mark = arena.mark();
  const batch = await (input.areCounts ? loadBags : loadTexts)(session, input.probes, options);
  arena.release(mark);
  if (spill !== undefined) resetSpillFile(spill);
  const classes = extendClasses(saved.classes ?? [], batch.classes);
  if (saved.vocabulary.length === 0) {
    return {
      ...saved,
      classes,
      words: Math.max(saved.words, batch.words + batch.base - saved.base),
    };
  }
  const vocabulary = [...new Set([...saved.vocabulary, ...batch.vocabulary])];
  return { ...saved, classes, vocabulary, words: vocabulary.length };
}

async function readCorpus(
  session: Session,
  paths: readonly string[],
  baseOptions: CorpusOptions,
): Promise<LoadedCorpus> {
  const known =
    baseOptions.like && baseOptions.extend === true
      ? await extendCorpus(session, paths, baseOptions)
      : baseOptions.like;
  const { classes: _, ...withoutClasses } = known ?? ({} as Preprocessing<'corpus'>);
  // The batch of a warm start has had its preview.
  const preview = known === undefined ? baseOptions.preview : undefined;
  const options = { ...baseOptions, preview, like: known?.sets ? withoutClasses : known };
  const input = await probeCorpus(session, paths, options);
  if (input.areCounts && options.phrases === true) {
    const rule = msg`--phrases needs raw text: word counts have no word order`;
    throw new SystemError('ERR_CONFIG', msg`${paths[0]}: ${rule}`);
  }
  session.setTotalBytes(sumBy(input.probes, ({ bytes }) => bytes));
  const load = input.areCounts ? loadBags : loadTexts;
  const raw = await load(session, input.probes, options);
  const corpus = {
    ...(await finishCorpus(session, input.probes[0], raw)),
    ...describeColumns(input, options, raw),
    ...(session.legacyTypes && { legacyTypes: true as const }),
  };
  const hasSets = known === undefined ? areSets(corpus.classes) : known.sets === true;
  return baseOptions.several === true && hasSets ? { ...corpus, sets: true } : corpus;
}

/**
 * Reads the beginnings of some documents from a corpus's files, keyed by document index. Empty if the files hold word
 * counts or are pipes. Other hosts take no part.
 */
export function loadExcerpts(
  paths: readonly string[],
  options: CorpusOptions,
  documents: readonly number[],
  host: Omit<LoadHost, 'world'>,
): Promise<ReadonlyMap<number, string>> {
  return withSession(host, options, async (session) => {
    if (paths.some((path) => isPipe(path, statSync(path, { throwIfNoEntry: false })))) {
      return new Map();
    }
    const { areCounts, probes } = await probeCorpus(session, paths, options);
    if (areCounts) return new Map();
    const ascending = documents.toSorted((a, b) => a - b);
    return readExcerpts(session, probes, ascending, options);
  });
}
