"""Prints the rows of shop.orders with PyIceberg. Arguments: the URLs of a REST catalog and its store, access key, secret."""
import sys

from pyiceberg.catalog.rest import RestCatalog

catalog, store, key, secret = sys.argv[1:]
files = {"s3.endpoint": store, "s3.region": "us-east-1", "s3.access-key-id": key, "s3.secret-access-key": secret,
         "s3.resolve-region": "false"}
signing = {"rest.sigv4-enabled": "true", "rest.signing-name": "s3tables", "rest.signing-region": "us-east-1",
           "client.access-key-id": key, "client.secret-access-key": secret, "client.region": "us-east-1"}
for row in RestCatalog("lake", uri=catalog, **files, **signing).load_table("shop.orders").scan().to_arrow().to_pylist():
    print("row", row["id"], row["note"])
