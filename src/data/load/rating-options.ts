// How ratings are read from files.
import type { RatingNames, Ratings } from '../../engine/dataset/dataset.ts';
import type { FileFormatOptions } from '../probe/shapes.ts';
import type { SizePreview } from './size-preview.ts';
import type { SpillPolicy } from './spill-policy.ts';
import type { LoadOptions } from './session.ts';
import type { Preprocessing } from '../preprocessing.ts';

export { findUserAndItem } from '../probe/roles.ts';

export type RatingsOptions = LoadOptions &
  FileFormatOptions & {
    /** Names or indices of the columns. By default they are detected by name or position. With `time`, the ratings keep their times. */
    readonly columns?: RatingNames | undefined;
    /** Use of the values: required (default), optional (1 if absent), or ignored (all 1). */
    readonly values?: 'needed' | 'optional' | 'ignored' | undefined;
    /** Each line of a file without ratings stays a rating of 1, as with `like`. By default the lines of a pair are counted. */
    readonly keepsEvents?: boolean | undefined;
    /** Every line needs a prediction, so a line without a user or an item is an error instead of being skipped. */
    readonly everyLine?: boolean | undefined;
    /**
     * How to combine repeated ratings of a user-item pair: their sum, or the latest (the mean if there are no
     * timestamps). By default all are kept.
     */
    readonly repeated?: 'sum' | 'latest' | undefined;
    /** Cell values that mean "not rated". By default they are detected, in tables with one column per item. */
    readonly unknown?: readonly string[] | undefined;
    /** How to read a time such as 04/03/2001. By default it is detected. */
    readonly dayFirst?: boolean | undefined;
    /** The users and items of the training set. Any other id gets a negative number of its own. */
    readonly like?: Preprocessing<'ratings'> | undefined;
    /** The training set of `like`, if it is loaded. */
    readonly training?: Ratings | undefined;
    /** With `like`: the ratings are the batch of a warm start. Their new users and items are appended. */
    readonly extend?: boolean | undefined;
    /** Subtracted from the ratings. Default: that of `like`; without it, one is fitted if `repeated` is 'latest'. */
    readonly labelOffset?: number | undefined;
    /** If set, no offset is fitted: see `SamplesOptions`. */
    readonly needsOrigin?: string | undefined;
    readonly preview?: SizePreview | undefined;
    /** Decides where the ratings are stored; in memory when absent. */
    readonly spillPolicy?: SpillPolicy | undefined;
  };
