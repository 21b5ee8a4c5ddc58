// The help of job options as the library's documentation, for the published declarations and the API reference.
import { importSource } from '../bundles/import-source.mjs';
import { resolveSource } from '../setup.mjs';

/** A sentence for each option and alias, by its path in the options of `train`, such as `search.cv`. */
export async function readJobOptionDocs() {
  const { jobOptions } = await importSource(resolveSource('src/jobs/options/train-options.ts'));
  const spell = (_, flag) => {
    const { key } = jobOptions.find(({ name }) => name === flag) ?? {};
    if (key === undefined)
      throw new Error(`train() has no --${flag}: give its option a doc comment`);
    return `\`${key}\``;
  };
  const describe = ({ help, type, default: value, defaultText }) => {
    const literal = typeof value === 'string' ? `\`'${value}'\`` : value;
    const shown = type === 'switch' ? undefined : (defaultText ?? literal);
    const text = `${help}.${shown === undefined ? '' : ` Default: ${shown}.`}`;
    return text[0].toUpperCase() + text.slice(1).replaceAll(/--([a-z][a-z-]*)/g, spell);
  };
  // A description is made on demand, since an option with a doc comment needs none.
  return new Map(
    jobOptions.flatMap((option) => [
      [option.key, () => describe(option)],
      ...Object.keys(option.aliases ?? {}).map((alias) => [
        alias,
        () => `Alias of \`${option.key}\`.`,
      ]),
    ]),
  );
}
