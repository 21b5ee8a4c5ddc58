// What `#readers/*` resolves to in perpetuum/tab, which gets its rows, ratings and texts from a program, not from files.
import { stubModule } from './create.ts';

export const { listPartFiles } = stubModule<typeof import('../../../data/convert/part-files.ts')>();
export const { loadBags } = stubModule<typeof import('../../../data/corpus/bags.ts')>();
export const { readTypedRatings } =
  stubModule<typeof import('../../../data/parse/typed-ratings.ts')>();
export const { detectCorpus, probeBags, probeBow } =
  stubModule<typeof import('../../../data/probe/corpus.ts')>();
export const { detectLayout } = stubModule<typeof import('../../../data/probe/layout.ts')>();
export const { detectLibsvm, probeLibsvm } =
  stubModule<typeof import('../../../data/probe/libsvm.ts')>();
export const { detectTable, rejectForeignFormat, rejectUnknownFormat } =
  stubModule<typeof import('../../../data/probe/reject.ts')>();
export const { probeMtx } = stubModule<typeof import('../../../data/probe/mtx.ts')>();
export const { probeRatings, probeTypedRatings } =
  stubModule<typeof import('../../../data/probe/ratings.ts')>();

/** A program's texts are never an archive or a binary file. */
export const matchSignature = (): undefined => undefined;

/** A program's rows are never tidied. */
export const selectTidyRules = (): undefined => undefined;
export const selectHeadRules = selectTidyRules;
export const { clearLines } = stubModule<typeof import('../../../data/tidy/clear-lines.ts')>();
