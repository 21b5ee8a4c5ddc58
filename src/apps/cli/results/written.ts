// Says which files a job has written beside its result.
import { quoteForShell } from '../../../base/format.ts';
import type { JobDone } from '../../../jobs/job.ts';

export const formatPageHint = (page: string, more = '') =>
  `page: open ${quoteForShell(page)} in a browser${more}\n`;

type WrittenFiles = {
  readonly page?: string | undefined;
  /** Number of documents whose text is in the page. */
  readonly quoted?: number | undefined;
  readonly hasRowTexts?: boolean;
  readonly file?: string | undefined;
};

function findWrittenFiles(done: JobDone): WrittenFiles {
  switch (done.command) {
    case 'train':
      return done.result.topics ?? {};
    case 'topics':
      return done.listing;
    case 'explain':
      return { page: done.explanation.page, file: done.explanation.shapFile };
    case 'map':
      return {
        page: done.page,
        hasRowTexts: done.columns.text !== null,
        file: done.out ?? undefined,
      };
    case 'evaluate':
      return { page: done.page };
    case 'convert':
      return { file: done.to };
    case 'predict':
    case 'recommend':
    case 'inspect':
    case 'simulate':
    case 'replay':
      return {};
  }
}

export function formatWrittenFiles(done: JobDone): string {
  const { page, quoted, hasRowTexts, file } = findWrittenFiles(done);
  const excerpts = quoted === undefined ? '' : `; it contains excerpts of ${quoted} documents`;
  const texts = hasRowTexts ? '; it contains the text of the rows' : excerpts;
  const lines = [
    page === undefined ? '' : formatPageHint(page, texts),
    file === undefined ? '' : `written: ${file}\n`,
  ];
  return lines.join('');
}
