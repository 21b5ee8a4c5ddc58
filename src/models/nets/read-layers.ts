// Reads --layers or --hidden-layer-sizes: the description of the layers or the name of a file with it.
import { readFileSync } from 'node:fs';
import { SystemError } from '../../base/errors.ts';
import { decodeSettings } from '../../base/text-decoder.ts';

/** The file's contents if `option` names a .txt file, else `option` itself. */
function readDescription(option: string): string {
  if (!option.endsWith('.txt')) return option;
  try {
    return decodeSettings(readFileSync(option), option);
  } catch (cause) {
    const rule = `the layer file ${option} cannot be read`;
    throw new SystemError('ERR_CONFIG', `${rule}: ${(cause as Error).message}`, { cause });
  }
}

/** The description as one line without comments, as a model stores it. @throws ERR_CONFIG */
export function readLayersOption(option: string): string {
  const lines = readDescription(option)
    .split('\n')
    .map((line) => line.replace(/#.*/, ''));
  const layers = lines.flatMap((line) => line.split(',')).map((text) => text.trim());
  return layers
    .filter((text) => text !== '')
    .map((text) => text.replace(/\s+/g, ' '))
    .join(', ');
}
