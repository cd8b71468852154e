import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.iceberg.Table;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.data.Record;
import org.apache.iceberg.io.CloseableIterable;
import org.apache.iceberg.jdbc.JdbcCatalog;

/** Prints the rows of shop.orders and shop.events with Iceberg's own catalog client and reader. Arguments: JDBC URL, user, password. */
public final class JavaReader {

    public static void main(String[] arguments) throws Exception {
        try (JdbcCatalog catalog = new JdbcCatalog()) {
            catalog.setConf(new Configuration());
            catalog.initialize(
                    "millrace",
                    Map.of(
                            "uri", arguments[0],
                            "jdbc.user", arguments[1],
                            "jdbc.password", arguments[2],
                            "warehouse", "unused"));
            print(catalog.loadTable(TableIdentifier.of("shop", "orders")), "row", "id", "total", "note");
            print(catalog.loadTable(TableIdentifier.of("shop", "events")), "event", "id", "note");
        }
    }

    private static void print(Table table, String prefix, String... columns) throws Exception {
        try (CloseableIterable<Record> rows = IcebergGenerics.read(table).build()) {
            for (Record row : rows) {
                StringBuilder line = new StringBuilder(prefix);
                for (String column : columns) {
                    line.append(' ').append(row.getField(column));
                }
                System.out.println(line);
            }
        }
    }
}
