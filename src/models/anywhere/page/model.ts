// A saved model as both pages use it: the standalone prediction page, and the training page.
import { upgradeFacts } from '../../../base/stored-names/facts.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import type { SampleFacts } from '../../core/model/facts.ts';
import { countOffsetDigits } from '../../core/prepare/label-offset.ts';
import { readPositiveClass } from '../../metrics/positive-class.ts';
import { sortClasses } from '../../store/class-layout.ts';
import { allModels } from '../all-models.ts';
import { createRowExplainer, type RowExplainer } from '../explain.ts';
import { openModel, type RowModel, type SavedModel } from '../row-model.ts';
import { readTensors } from '../tensors.ts';
import { listRequiredColumns, nameAllColumns, namePrediction } from './columns.ts';

export type PageModel = {
  readonly model: RowModel;
  /** Index of the positive class, or −1. */
  readonly positiveClass: number;
  /** Leading digits that predicted numbers share, which are shown beside the usual ones. */
  readonly offsetDigits: number;
  /** In its schema, every column has a name. */
  readonly facts: SampleFacts & { readonly schema: Schema };
  /** The schema as it was saved, with which tables are matched. */
  readonly savedSchema: Schema;
  readonly label: string;
  /** The columns that a row needs. */
  readonly columns: readonly string[];
  readonly explainer: RowExplainer | undefined;
};

/** `card`: the content of model.json, for a model of a table. */
export function openPageModel(card: Omit<SavedModel, 'tensors'>, weights: Uint8Array): PageModel {
  const sorted = sortClasses({ ...card, facts: upgradeFacts(card), tensors: readTensors(weights) });
  const stored = sorted.facts as PageModel['facts'];
  const facts = { ...stored, schema: nameAllColumns(stored.schema) };
  const saved = { model: card.model, facts, tensors: sorted.tensors };
  return {
    model: openModel(saved, allModels),
    positiveClass: readPositiveClass(facts),
    offsetDigits: countOffsetDigits(facts),
    facts,
    savedSchema: stored.schema,
    label: namePrediction(card.model, facts.schema),
    columns: listRequiredColumns(facts.schema),
    explainer: createRowExplainer(saved),
  };
}
