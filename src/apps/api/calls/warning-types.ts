// Warnings, as a caller gets them.

/** The kind of a warning. Manual: Warnings, in `perpetuum/docs/reference/warnings.md`. */
export type WarningCode =
  | 'AMBIGUOUS_OPTION'
  | 'DATA'
  | 'INCOMPLETE_SETTINGS'
  | 'NOT_CONVERGED'
  | 'ROUNDED_COUNTS'
  | 'SINGLE_CLASS'
  | 'SKIPPED_ROWS'
  | 'STOPPED_EARLY'
  | 'SUSPECTED_LEAK'
  | 'TOO_FEW_ROWS'
  | 'UNKNOWN_CATEGORY'
  | 'UNUSED_OPTION'
  | 'WORSE_THAN_CONSTANT';

/** A problem that does not stop a call. Match its `code`: the words of `message` may change. */
export type Warning = { readonly code: WarningCode; readonly message: string };

/** The option `onWarning`. If it throws, the call fails with that error. */
export type WarningHandler = (warning: Warning) => unknown;
