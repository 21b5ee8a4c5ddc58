# Writes the table of test/helpers/logical-types.ts with PyArrow, Polars and DuckDB. Run it in this folder.
import datetime as dt, json, os, uuid
from decimal import Decimal
os.environ['POLARS_UNKNOWN_EXTENSION_TYPE_BEHAVIOR'] = 'load_as_extension'
import duckdb, pandas, polars, pyarrow as pa, pyarrow.feather as feather, pyarrow.parquet as pq

ROWS = 60
moment = lambda k: dt.datetime(2024, 3, 1 + 5 * k, 1 + 7 * k, 30)
day = lambda k: moment(k).date()
hours = lambda k: dt.timedelta(hours=1 + 11 * k, milliseconds=500)
word = lambda k: ['red', 'grün', 'blue', 'a rather long name'][k]
key = lambda k: bytes([255, 128 + k, 0, 7])
account = lambda k: 123456789012345670 + k
utc = pa.timestamp('us', 'UTC')
kinds = {
    'flag': (pa.bool_(), lambda k: k > 1),
    'int8': (pa.int8(), lambda k: 3 * k - 5),
    'uint32': (pa.uint32(), lambda k: 10**9 * (k + 1)),
    'int64Id': (pa.int64(), account),
    'uint64Id': (pa.uint64(), lambda k: 2**63 + k),
    'float16': (pa.float16(), lambda k: k / 4),
    'float32': (pa.float32(), lambda k: k / 8),
    'float64': (pa.float64(), lambda k: k / 10),
    'decimal32': (pa.decimal32(7, 2), lambda k: Decimal(111 * k - 150) / 100),
    'decimal64': (pa.decimal64(15, 2), lambda k: Decimal(111 * k - 150) / 100),
    'decimal256': (pa.decimal256(60, 30), lambda k: Decimal(111 * k - 150) / 100),
    'decimal64Id': (pa.decimal64(18, 0), account),
    'decimalId': (pa.decimal128(38, 0), lambda k: -account(k)),
    'scaledId': (pa.decimal128(38, 9), account),
    'string': (pa.string(), word),
    'largeString': (pa.large_string(), word),
    'dictionary': (pa.dictionary(pa.int8(), pa.string()), word),
    'textBytes': (pa.binary(), lambda k: word(k).encode()),
    'binary': (pa.binary(), key),
    'fixedBinary': (pa.binary(4), key),
    'bit': (pa.binary(1), lambda k: bytes([k])),
    'uuid': (pa.uuid(), lambda k: uuid.UUID(f'f81d4fae-7dec-11d0-a765-00a0c91e6bf{k}').bytes),
    'json': (pa.json_(), lambda k: json.dumps({'size': k, 'color': word(k)})),
    'date': (pa.date32(), day),
    'instant': (pa.timestamp('ns', 'Europe/Berlin'), moment),
    'wallClock': (pa.timestamp('s'), moment),
    'time32': (pa.time32('s'), lambda k: moment(k).time()),
    'time64': (pa.time64('us'), lambda k: dt.time(0, k, 1, 123999)),
    'duration': (pa.duration('ns'), hours),
    'struct': (
        pa.struct({'at': utc, 'local': pa.timestamp('ms'), 'took': pa.duration('ms'), 'key': pa.binary(4)}),
        lambda k: {'at': moment(k), 'local': moment(3 - k), 'took': hours(k), 'key': key(k)},
    ),
    'map': (pa.map_(pa.string(), pa.decimal128(5, 1)), lambda k: [('a', Decimal(k) / 2), ('b', k * k)]),
    'vector': (pa.list_(pa.float32(), 2), lambda k: [k / 2, k * k]),
    'prices': (pa.large_list(pa.decimal128(5, 1)), lambda k: [Decimal(k) / 2, k * k]),
    'tags': (pa.list_(pa.string()), lambda k: [word(j) for j in range(k)]),
    'tagIds': (pa.list_(pa.int64()), lambda k: [10 + j for j in range(k + 1)]),
    'days': (pa.list_(pa.date32()), lambda k: [day(k)]),
    'lines': (pa.list_(pa.struct({'count': pa.int32(), 'took': pa.duration('ms')})), lambda k: [{'count': k, 'took': hours(k)}]),
}
cells = lambda c, value: [None if (i + c) % 11 == 0 else value((i * (c + 1) + c) % 61 % 4) for i in range(ROWS)]
columns = {name: pa.array(cells(c, value), type) for c, (name, (type, value)) in enumerate(kinds.items())}
table = pa.table({**columns, 'y': [i * 37 % 101 / 4 for i in range(ROWS)]})

pq.write_table(table, 'pyarrow.parquet', write_statistics=False)
pq.write_table(table, 'plain.parquet', write_statistics=False, use_dictionary=False, store_decimal_as_integer=True, use_deprecated_int96_timestamps=True)
feather.write_feather(table, 'lz4.feather', chunksize=35)
for name, compression in [('plain', None), ('zstd', 'zstd')]:
    with pa.ipc.new_stream(f'{name}.arrows', table.schema, options=pa.ipc.IpcWriteOptions(compression=compression)) as out:
        out.write_table(table, 35)

# Polars and DuckDB lack some widths.
widths = {'float16': pa.float32(), 'decimal256': pa.decimal128(38, 30)}
common = table.cast(pa.schema([(f.name, widths.get(f.name, f.type)) for f in table.schema]))
duckdb.sql("COPY (FROM common) TO 'duckdb.parquet'")
# Polars has no maps.
entries = pa.array([row and dict(row) for row in table['map'].to_pylist()])
frame = polars.from_arrow(common.set_column(common.schema.get_field_index('map'), 'map', entries))
frame.write_parquet('polars.parquet', statistics=False)
frame.write_ipc('polars.arrow', compression='lz4')

indexed = pandas.DataFrame({'store': ['a', 'b'], 'weight': [1.5, 2.5]}).set_index('store')
indexed.to_parquet('indexed.parquet')
indexed.to_feather('indexed.feather')

# Rare layouts, and a dictionary that grows and is then replaced.
def rare(words):
    return pa.record_batch({
        'none': pa.nulls(2),
        'union': pa.UnionArray.from_dense(pa.array([0, 1], pa.int8()), pa.array([0, 0], pa.int32()), [pa.array([1.5]), pa.array(['x'])]),
        'runs': pa.RunEndEncodedArray.from_arrays([2], [hours(0)]),
        'view': pa.ListViewArray.from_arrays([1, 0], [2, 1], [0.5, 1.5, 2.5]),
        'interval': pa.array([(1, 2, 10**9), None], pa.month_day_nano_interval()),
        'hundreds': pa.array([Decimal('1e2'), Decimal('-3e2')], pa.decimal128(5, -2)),
        'word': pa.DictionaryArray.from_arrays([0, len(words) - 1], list(words)),
    })
with pa.ipc.new_stream('rare.arrows', rare('a').schema, options=pa.ipc.IpcWriteOptions(emit_dictionary_deltas=True)) as out:
    for words in ['ab', 'abc', 'de']:
        out.write_batch(rare(words))
# One buffer of several LZ4 blocks.
feather.write_feather(pa.table({'x': [i % 97 for i in range(30000)]}), 'blocks.feather')
