// Chooses between binary and multinomial logistic regression, for the command line, `train` and `LogisticRegression`.
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Model, VariantRule } from '../../core/model.ts';

/** A saved model keeps its kind. Otherwise more than two classes, or an option that only it has, select `multinomial`. */
export const createVariantRule =
  (binary: Model<Samples>, multinomial: Model<Samples>): VariantRule =>
  (source, given) => {
    const findForeign = ({ options }: Model<Samples>) =>
      given.find((name) => !options.some((option) => option.name === name));
    const isSaved = typeof source === 'string';
    const counts = isSaved ? [] : (source.targets ?? [source]).map(({ classes }) => classes.length);
    const [count, selector] = [counts.find((classes) => classes > 2), findForeign(binary)];
    const isMultinomial = isSaved ? source === multinomial.name : (count ?? selector) !== undefined;
    const model = isMultinomial ? multinomial : binary;
    const name = findForeign(model);
    if (name === undefined) return model;
    const need = isMultinomial ? 'two classes and the binary solver' : 'the multinomial solver';
    const reason = isSaved
      ? `the saved model is ${source}`
      : count === undefined
        ? msg`--${selector} selects the multinomial one`
        : `the labels have ${count} classes`;
    return throwConfigError(msg`--${name} needs ${need}, but ${reason}: remove it`);
  };
