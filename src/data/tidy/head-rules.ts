// The rules of the tidy stage (stage.ts) for the lines above a table's rows. They read no file, so pages have them too.
import { separateComments } from './comments.ts';
import { createHeaderRule, omitHeaders } from './header-copies.ts';
import { findMetadataLines, joinHeaderLines } from './header-lines.ts';
import { countTitles } from './titles.ts';

const rules = {
  separateComments,
  countTitles,
  joinHeaderLines,
  findMetadataLines,
  createHeaderRule,
  omitHeaders,
};

/** Like `selectTidyRules`. */
export const selectHeadRules = ({ tidy }: { readonly tidy?: boolean | undefined }) =>
  tidy === false ? undefined : rules;
