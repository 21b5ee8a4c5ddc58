// The help of job options as the library's documentation, for the published declarations and the API reference.
import { importSource } from '../../bundles/import-source.mjs';
import { resolveSource } from '../../setup.mjs';
import { describeAlias, describeOption } from './wording.mjs';

/** A description for each option and alias, by its path in the options of `train`, such as `search.cv`. */
export async function readJobOptionDocs() {
  const { jobOptions } = await importSource(resolveSource('src/jobs/options/train-options.ts'));
  // A description is made on demand, since an option with a doc comment needs none.
  return new Map(
    jobOptions.flatMap((option) => [
      [option.key, () => describeOption(option, jobOptions)],
      ...Object.keys(option.aliases ?? {}).map((alias) => [
        alias,
        () => describeAlias(option, alias),
      ]),
    ]),
  );
}
