// The shape of an mlr weight matrix: (d [+ 1]) × Kp f32, feature-major. Row j holds feature j's
// weight for every class; Kp is K padded to 4; the last row, if any, is the intercept.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';

export type MlrShape = {
  readonly features: number;
  readonly classes: number;
  readonly fitIntercept: boolean;
  /** Number of features, plus 1 if there is an intercept. */
  readonly rows: number;
  readonly rowBytes: number;
};

export function mlrShape(
  data: Pick<Samples, 'columns' | 'classes'>,
  fitIntercept: boolean,
): MlrShape {
  const classes = data.classes.length;
  const features = data.columns;
  const rowBytes = align(classes * 4, 16);
  return { features, classes, fitIntercept, rows: features + (fitIntercept ? 1 : 0), rowBytes };
}
