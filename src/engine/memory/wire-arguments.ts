// Names and arguments of the kernels that encode and sum what hosts send. The build writes this file from assembly/.
export const wireArguments = {
  owners_place: ['first', 'last', 'words', 'partitions', 'partition', 'marks', 'next', 'positions', 'ids'],
  scatter_count: ['first', 'last', 'words', 'stride', 'n', 'marks', 'owned', 'sources'],
  scatter_plan: ['first', 'last', 'words', 'stride', 'n', 'isCompact', 'marks', 'owned', 'sources', 'state'],
  rows_add: ['isFloat', 'count', 'columns', 'rowBytes', 'valueBytes', 'picks', 'rows', 'values', 'base'],
  entries_pack: ['take', 'count', 'columns', 'rowBytes', 'rows', 'base', 'outColumns', 'outValues'],
  entries_add: ['isFloat', 'set', 'count', 'rowBytes', 'rows', 'counts', 'columns', 'values', 'base'],
  rows_importance: ['isFloat', 'count', 'columns', 'rowBytes', 'rows', 'deltas', 'base', 'out'],
  rows_plan: ['count', 'first', 'columns', 'width', 'room', 'asEntries', 'skip', 'rows', 'counts', 'head', 'runs', 'list', 'entryRows', 'entryCounts'],
} as const;
