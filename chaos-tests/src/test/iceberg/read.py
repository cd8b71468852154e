"""Prints the rows of shop.orders with PyIceberg. Arguments: JDBC URL, user, password."""
import sys
from urllib.parse import quote

from pyiceberg.catalog.sql import SqlCatalog

url, user, password = sys.argv[1:]
uri = url.replace("jdbc:postgresql://", f"postgresql+psycopg2://{user}:{quote(password, safe='')}@")
table = SqlCatalog("millrace", uri=uri).load_table("shop.orders")
for row in table.scan().to_arrow().to_pylist():
    print("row", row["id"], row["total"], row["note"] or "null")
    print("channel", row.get("channel"))
print("version", table.metadata.format_version)
for condition in ("id >= 0", "id = 1"):
    print("files", len(list(table.scan(row_filter=condition).plan_files())))
