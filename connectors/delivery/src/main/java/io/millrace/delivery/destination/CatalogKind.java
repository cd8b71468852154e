package io.millrace.delivery.destination;

/** The catalogs of Iceberg tables whose rules are stricter than the specification's. */
public enum CatalogKind {
    /** Any other catalog. */
    STANDARD,
    /** AWS Glue, with the files in an ordinary bucket. */
    GLUE,
    /** A table bucket of Amazon S3 Tables, whether through its own endpoint or Glue's. */
    S3_TABLES;

    /** Other catalogs also use the signing name {@code s3tables}, so only the warehouse identifies a table bucket. */
    public static CatalogKind of(String signingName, String warehouse) {
        if (warehouse.matches("arn:[a-z-]+:s3tables:.*|(?:\\d+:)?s3tablescatalog/.*")) {
            return S3_TABLES;
        }
        return signingName.equals("glue") ? GLUE : STANDARD;
    }

    /** Returns whether names must be in lower case, and partitions must come from top-level columns. */
    public boolean isAmazon() {
        return this != STANDARD;
    }
}
