import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.iceberg.Table;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.data.Record;
import org.apache.iceberg.io.CloseableIterable;
import org.apache.iceberg.jdbc.JdbcCatalog;

/**
 * Serves rows that it reads with Iceberg's own reader. The response to {@code /TABLE?SNAPSHOT} has a line with the current
 * snapshot, and one for each row that was appended after the given snapshot. Snapshot 0 stands for the empty table.
 * The arguments are the JDBC URL, the user, the password, and the port to listen on.
 */
public final class RowServer {
    public static void main(String[] arguments) throws IOException {
        JdbcCatalog catalog = new JdbcCatalog();
        catalog.setConf(new Configuration());
        catalog.initialize(
                "millrace",
                Map.of(
                        "uri", arguments[0],
                        "jdbc.user", arguments[1],
                        "jdbc.password", arguments[2],
                        "warehouse", "unused"));
        Map<String, Table> tables = new HashMap<>();
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[3])), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                URI request = exchange.getRequestURI();
                Table table = tables.computeIfAbsent(
                        request.getPath().substring(1), name -> catalog.loadTable(TableIdentifier.of("shop", name)));
                byte[] body = rows(table, Long.parseLong(request.getQuery())).getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(200, body.length);
                exchange.getResponseBody().write(body);
            } catch (RuntimeException e) {
                e.printStackTrace();
            }
        });
        server.start();
    }

    private static String rows(Table table, long after) throws IOException {
        table.refresh();
        long current = table.currentSnapshot() == null ? 0 : table.currentSnapshot().snapshotId();
        StringBuilder text = new StringBuilder(current + "\n");
        if (current != after) {
            IcebergGenerics.ScanBuilder scan = IcebergGenerics.read(table).select("id", "note");
            try (CloseableIterable<Record> rows = (after == 0 ? scan : scan.appendsBetween(after, current)).build()) {
                rows.forEach(row -> text.append(row.getField("id") + " " + row.getField("note") + "\n"));
            }
        }
        return text.toString();
    }
}
