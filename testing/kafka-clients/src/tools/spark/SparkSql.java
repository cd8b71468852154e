import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.apache.spark.sql.SparkSession;

/** Runs the statements in 0.sql, 1.sql and so on, and writes N.rows or N.error for each. Arguments: JDBC URL, user, password. */
public final class SparkSql {

    public static void main(String[] arguments) throws Exception {
        SparkSession spark = SparkSession.builder()
                .master("local[2]")
                .config("spark.ui.enabled", false)
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.driver.bindAddress", "127.0.0.1")
                .config("spark.sql.shuffle.partitions", 2)
                // On Java 25, the Arrow and the Netty in Iceberg's runtime do not work together.
                .config("spark.sql.iceberg.vectorization.enabled", false)
                .config("spark.sql.extensions", "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions")
                .config("spark.sql.defaultCatalog", "millrace")
                .config("spark.sql.catalog.millrace", "org.apache.iceberg.spark.SparkCatalog")
                .config("spark.sql.catalog.millrace.type", "jdbc")
                .config("spark.sql.catalog.millrace.uri", arguments[0])
                .config("spark.sql.catalog.millrace.jdbc.user", arguments[1])
                .config("spark.sql.catalog.millrace.jdbc.password", arguments[2])
                .config("spark.sql.catalog.millrace.warehouse", "unused")
                .config("spark.sql.catalog.millrace.cache-enabled", false)
                .getOrCreate();
        spark.sparkContext().setLogLevel("WARN");
        for (int number = 0; ; number++) {
            Path statement = Path.of(number + ".sql");
            while (!Files.exists(statement)) {
                Thread.sleep(50);
            }
            Path result = Path.of("result");
            try {
                Files.writeString(
                        result,
                        spark.sql(Files.readString(statement)).collectAsList().stream()
                                .map(row -> row.mkString("|"))
                                .collect(Collectors.joining("\n")));
                Files.move(result, Path.of(number + ".rows"));
            } catch (Exception e) {
                e.printStackTrace();
                Files.move(Files.writeString(result, e.toString()), Path.of(number + ".error"));
            }
        }
    }
}
