// The fields of model.json besides its checksum, for its readers in the library and in perpetuum/anywhere.

export const cardKeys: readonly string[] = [
  'format',
  'model',
  'version',
  'options',
  'facts',
  'training',
  'modelHash',
  'parts',
];
