// The logical types of Arrow's fields, as apache-arrow and Flechette describe them. See Schema.fbs of apache/arrow.
import type { LogicalType } from './logical-types.ts';

/** Ids of Arrow's `Type`. */
export const typeIds = {
  dictionary: -1,
  null: 1,
  int: 2,
  float: 3,
  binary: 4,
  utf8: 5,
  bool: 6,
  decimal: 7,
  date: 8,
  time: 9,
  timestamp: 10,
  interval: 11,
  struct: 13,
  union: 14,
  fixedSizeBinary: 15,
  fixedSizeList: 16,
  map: 17,
  duration: 18,
  largeBinary: 19,
  largeUtf8: 20,
  runEndEncoded: 22,
  binaryView: 23,
  utf8View: 24,
  listView: 25,
  largeListView: 26,
} as const;

export type ArrowType = {
  readonly typeId: number;
  readonly bitWidth?: number;
  /** The two packages name it differently. */
  readonly signed?: boolean;
  readonly isSigned?: boolean;
  /** Digits of decimals. Of floats: 0 for half precision, 1 for single, 2 for double. */
  readonly precision?: number;
  readonly scale?: number;
  readonly unit?: number;
  readonly timezone?: string | null;
  readonly dictionary?: ArrowType;
  readonly children?: readonly ArrowField[] | null;
};

export type ArrowField = {
  readonly name: string;
  readonly type: ArrowType;
  readonly metadata?: ReadonlyMap<string, string> | null | undefined;
};

/** True for lists and maps. */
export const hasItems = ({ typeId, children }: ArrowType): boolean =>
  children?.length === 1 && typeId !== typeIds.struct && typeId !== typeIds.union;

const timeUnits = ['s', 'ms', 'us', 'ns'] as const;

/** A dictionary has the type of its values. Nested types are 'other'. */
export function describeArrowField(field: Omit<ArrowField, 'name'>): LogicalType {
  const type = field.type.dictionary ?? field.type;
  const { precision = 0, scale = 0 } = type;
  const extension = field.metadata?.get('ARROW:extension:name');
  const unit = timeUnits[type.unit ?? 0]!;
  switch (type.typeId) {
    case typeIds.bool:
      return { kind: 'boolean' };
    case typeIds.int:
      return { kind: 'integer', bits: type.bitWidth!, isSigned: type.signed ?? type.isSigned! };
    case typeIds.float:
      return { kind: 'float', bits: 16 << precision };
    case typeIds.decimal:
      return { kind: 'decimal', precision, scale };
    case typeIds.date:
      return { kind: 'date', unit: type.unit === 0 ? 'day' : 'ms' };
    case typeIds.time:
      return { kind: 'time', unit };
    case typeIds.duration:
      return { kind: 'duration', unit };
    case typeIds.timestamp:
      return { kind: 'timestamp', unit, isInstant: Boolean(type.timezone) };
    case typeIds.interval:
      return { kind: 'interval' };
    case typeIds.utf8:
    case typeIds.largeUtf8:
    case typeIds.utf8View:
      return { kind: extension === 'arrow.json' ? 'json' : 'string' };
    case typeIds.binary:
    case typeIds.largeBinary:
    case typeIds.binaryView:
    case typeIds.fixedSizeBinary:
      return { kind: extension === 'arrow.uuid' ? 'uuid' : 'binary' };
    default:
      return { kind: 'other' };
  }
}

/** The types of a field's leaves, depth first. */
export const listLeafTypes = (field: ArrowField): LogicalType[] =>
  (field.type.dictionary ?? field.type).children?.flatMap(listLeafTypes) ?? [
    describeArrowField(field),
  ];
