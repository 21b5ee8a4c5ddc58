// Converts parsed documents to their final form, and sums up the corpus: the last steps of every reader of corpora.
import { joined } from '../../base/joined.ts';
import { SystemError } from '../../base/errors.ts';
import type { Corpus } from '../dataset.ts';
import type { Format } from '../probe/shapes.ts';
import type { Session } from '../load/session.ts';
import { finishBlocks, ownDocuments, type Counts, type RawBlock } from './blocks.ts';
import { sumOf } from '../lists.ts';

type Counted = 'kind' | 'first' | 'tokens' | 'nonzeros' | 'blocks' | 'names' | 'dates' | 'spill';

export type RawCorpus = Omit<Corpus, Counted> & {
  readonly path: string;
  readonly format: Format;
  /** Blocks of all documents; the blocks of other hosts have no places. */
  readonly blocks: readonly RawBlock[];
  /** Number of the first word in the blocks; 0 with a map. */
  readonly shift: number;
  /** Address of a map from the words in the blocks to the words of the corpus, −1: unknown; 0 without a map. */
  readonly map: number;
  /** True if words were selected by their frequency: omitted words are then no cause for a warning. */
  readonly chosen: boolean;
  /** Tokens of unknown words that are not in the blocks. */
  readonly unknown: number;
  readonly dated: boolean;
  readonly named: boolean;
  readonly warnings: readonly string[];
  /** For the error about a corpus without words: the options that decide which words are left. */
  readonly remedies: { readonly noWords: string; readonly noneLeft: string };
};

export type LoadedCorpus = Corpus & {
  readonly format: Format;
  /** Documents without a word, of the whole corpus. */
  readonly empty: number;
  /** Warnings about documents or words that were left out or not understood. */
  readonly warnings: readonly string[];
};

function warningsOf(facts: { dropped: number; empty: number; documents: number }): string[] {
  const { dropped, empty, documents } = facts;
  const lost = `${dropped} tokens of words that the vocabulary does not have were left out`;
  const bare = `${empty} of ${documents} documents have no word; they are kept, empty`;
  return [...(dropped > 0 ? [lost] : []), ...(empty > 0 ? [bare] : [])];
}

function leftOut({ dated, named }: Pick<RawCorpus, 'dated' | 'named'>): string[] {
  const what = [...(named ? ['names'] : []), ...(dated ? ['dates'] : [])].join(' and ');
  return what === '' ? [] : [`${what} of documents that are read into a file are left out`];
}

function datesOf({ arena }: Session, blocks: readonly RawBlock[]): Float64Array {
  const parts = blocks.map(({ dates, documents }) =>
    arena.f32.subarray(dates / 4, dates / 4 + documents),
  );
  return Float64Array.from(joined(parts, Float32Array));
}

/** The corpus with the documents of this host, and the counts of all hosts. */
export async function finish(session: Session, raw: RawCorpus): Promise<LoadedCorpus> {
  const { path, map, shift, warnings, unknown, dated, named, chosen, remedies, ...facts } = raw;
  const { documents, words } = facts;
  const own = ownDocuments(session, raw);
  const rules = { base: shift, words, map, path };
  const { counts, ...kept } = await finishBlocks(session, own.blocks, rules);
  const all = await session.talk.exchange(counts);
  const total = (of: (host: Counts) => number) => sumOf(all, of);
  const [had, have] = [total((host) => host.before), total((host) => host.tokens)];
  if (have === 0) {
    const [rule, remedy] =
      had + unknown === 0
        ? ['the corpus has no words', remedies.noWords]
        : ['no word of the corpus is left', remedies.noneLeft];
    const size = `${documents} ${documents === 1 ? 'document' : 'documents'}`;
    const found = `${size}, ${had + unknown} tokens`;
    throw new SystemError('ERR_DATA', `${path}: ${rule}; found ${found}; ${remedy}`);
  }
  const empty = total((host) => host.empty);
  const dropped = chosen ? 0 : had - have + unknown;
  const inFile = session.spill !== undefined;
  return {
    kind: 'corpus',
    ...facts,
    first: own.first,
    ...kept,
    tokens: have,
    nonzeros: total((host) => host.nonzeros),
    empty,
    names: inFile ? [] : own.blocks.flatMap(({ names }) => names),
    ...(dated && !inFile && { dates: datesOf(session, own.blocks) }),
    warnings: [
      ...warnings,
      ...(inFile ? leftOut({ dated, named }) : []),
      ...warningsOf({ dropped, empty, documents }),
    ],
  };
}
