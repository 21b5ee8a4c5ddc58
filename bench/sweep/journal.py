"""The finished jobs of a sweep, in the form of bench/journal.ts. JSON has no infinity or NaN, so they are stored as strings."""
import json


def restore_numbers(fields):
    return {key: float(value) if value in ('Infinity', '-Infinity', 'NaN') else value for key, value in fields.items()}


def read(path):
    lines = path.read_text().splitlines() if path and path.exists() else []
    return {record['id']: record for record in (json.loads(line, object_hook=restore_numbers) for line in lines)}


def append(path, record):
    if path:
        with path.open('a') as file:
            print(json.dumps(json.loads(json.dumps(record), parse_constant=str), ensure_ascii=False), file=file)
    return record
