// The jobs whose host processes get wide tiles. V8's flag for them slows down the start of every thread, so only long
// runs of dense matrix products gain. Small jobs start no process at all (small.ts).
import { isInFamily } from '../../models/traits/families.ts';
import type { Work } from './small.ts';

/** A job that trains `model`. The flag would apply to its custom kernels too, which have to opt in. */
export const gainsFromWideTiles = ({
  model = '',
  options = {},
}: Pick<Work, 'model' | 'options'>): boolean =>
  isInFamily({ model }, 'network') && !options['kernels'];
