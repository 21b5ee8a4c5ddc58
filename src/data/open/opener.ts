// Converts a file that the parsers cannot read directly. The code for each format is imported on first use.
import { isCompressed } from '../../base/packings.ts';
import { openBytes, type Bytes } from '../../base/files/bytes.ts';
import { damageOf } from './refused.ts';
import type { Opened, OpenTask } from '../tasks.ts';

/** Opens a file of a binary format. Errors of its decoder mean that the file is damaged. */
async function openBinary(task: OpenTask, open: (task: OpenTask, file: Bytes) => Promise<Opened>) {
  const file = openBytes(task.place);
  try {
    return await open(task, file);
  } catch (error) {
    throw damageOf(task.path, error);
  } finally {
    file.close();
  }
}

export async function open(task: OpenTask): Promise<Opened> {
  const { wrapping } = task;
  if (wrapping === 'gzip' || isCompressed(wrapping)) {
    return openBinary(task, (await import('./packed/unpack.ts')).unpack);
  }
  switch (wrapping) {
    case 'zip':
      return openBinary(task, (await import('./packed/archive.ts')).openArchive);
    case 'parquet':
      return openBinary(task, (await import('./tables/parquet.ts')).openParquet);
    case 'npy':
      return openBinary(task, (await import('./tables/arrays.ts')).openArray);
    case 'json':
      return (await import('./tables/json.ts')).openJson(task);
    case 'arff':
      return (await import('./tables/arff.ts')).openArff(task);
    case 'layout':
      return (await import('./tables/layouts.ts')).layTable(task);
    case 'labelled':
      return (await import('./tables/labelled.ts')).openLabelled(task);
    case 'text':
    case 'utf-16le':
    case 'utf-16be':
    case 'utf-32le':
    case 'utf-32be':
      return (await import('./rewrite.ts')).rewriteText(task);
  }
}
