# Writes the files of this folder into the working directory: values that a float64 or a cell would change.
from decimal import Decimal
import pyarrow as pa, pyarrow.parquet as pq

columns = {
    'id': (pa.int64(), 2**63 - 1, -2**63),
    'u64': (pa.uint64(), 2**64 - 1, 0),
    'u32': (pa.uint32(), 2**32 - 1, 0),
    'i8': (pa.int8(), -128, 127),
    'zip': (pa.string(), '00420', ''),
    'text': (pa.string(), '=1+1', ' e\u0301\n"NA" '),
    'flag': (pa.bool_(), True, False),
    'f32': (pa.float32(), 0.1, float('inf')),
    'price': (pa.decimal128(9, 2), Decimal('1.50'), Decimal('-0.05')),
    'wide': (pa.decimal128(38, 4), Decimal('9' * 34 + '.9999'), Decimal('-1')),
    'huge': (pa.decimal256(60, 0), Decimal('-' + '9' * 60), Decimal('0')),
    'day': (pa.date32(), 20000, -1),
    'at': (pa.timestamp('ns', 'UTC'), 1700000000123456789, -1),
    'local': (pa.timestamp('us'), 253402300799999999, 0),
    'clock': (pa.time32('ms'), 1, 86399000),
    'wait': (pa.duration('s'), 108000, -1),
    'uuid': (pa.uuid(), bytes(range(16)), b'\xff' * 16),
    'bytes': (pa.binary(), b'\x00\xff', b''),
    'doc': (pa.json_(), '{"a": 1.0}', '[]'),
    'list': (pa.list_(pa.int64()), [2**53 + 1, None], []),
    'user': (pa.struct({'id': pa.int64(), 'tags': pa.list_(pa.string())}), {'id': 2**53 + 1, 'tags': ['a']}, {}),
    'map': (pa.map_(pa.string(), pa.int32()), [('a', 1)], []),
}
table = pa.table({'x': [1.0, 2.0, 3.0], **{name: pa.array([a, None, b], type) for name, (type, a, b) in columns.items()}})
pq.write_table(table, 'exact.parquet', write_statistics=False)
with pa.ipc.new_file('exact.arrow', table.schema) as writer:
    writer.write_table(table)
