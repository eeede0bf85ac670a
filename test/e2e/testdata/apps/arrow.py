"""Writes and reads a partitioned Parquet dataset with pyarrow's own S3 client."""
import os

import pyarrow as pa
import pyarrow.dataset as ds
from pyarrow.fs import FileSelector, S3FileSystem

fs = S3FileSystem(endpoint_override=os.environ["AWS_ENDPOINT_URL"])
rows = 200_000
table = pa.table({"day": [f"day {i % 3}" for i in range(rows)], "n": range(rows), "blob": [os.urandom(200) for _ in range(rows)]})
ds.write_dataset(table, "arrow/events", format="parquet", filesystem=fs, partitioning=["day"], partitioning_flavor="hive")

found = ds.dataset("arrow/events", filesystem=fs, partitioning="hive")
assert found.to_table(columns=["day", "n", "blob"]).sort_by("n").equals(table)
assert found.count_rows(filter=ds.field("n") < 10) == 10
fs.move(found.files[0], "arrow/moved.parquet")
fs.delete_dir("arrow/events")
assert [f.path for f in fs.get_file_info(FileSelector("arrow", recursive=True))] == ["arrow/moved.parquet"]
