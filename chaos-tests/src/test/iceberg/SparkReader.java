import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/**
 * Compacts shop.orders with Spark, waits for the file "delivered", and prints the rows. Arguments: JDBC URL, user, password, and
 * the manual's statement that creates a view.
 */
public final class SparkReader {

    public static void main(String[] arguments) throws Exception {
        try (SparkSession spark = SparkSession.builder()
                .master("local[2]")
                // On Java 25, the Arrow and the Netty in Iceberg's runtime do not work together.
                .config("spark.sql.iceberg.vectorization.enabled", false)
                .config("spark.ui.enabled", false)
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.driver.bindAddress", "127.0.0.1")
                .config("spark.sql.shuffle.partitions", 2)
                .config("spark.sql.extensions", "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions")
                .config("spark.sql.defaultCatalog", "millrace")
                .config("spark.sql.catalog.millrace", "org.apache.iceberg.spark.SparkCatalog")
                .config("spark.sql.catalog.millrace.type", "jdbc")
                .config("spark.sql.catalog.millrace.uri", arguments[0])
                .config("spark.sql.catalog.millrace.jdbc.user", arguments[1])
                .config("spark.sql.catalog.millrace.jdbc.password", arguments[2])
                .config("spark.sql.catalog.millrace.warehouse", "unused")
                .getOrCreate()) {
            spark.sparkContext().setLogLevel("WARN");
            String rewrite =
                    "CALL system.rewrite_data_files(table => 'shop.orders', options => map('rewrite-all', 'true'))";
            Object rewritten = spark.sql(rewrite).first().get(0);
            spark.sql("CALL system.expire_snapshots(table => 'shop.orders', older_than => now())")
                    .first();
            System.out.println("rewritten " + rewritten);
            while (!Files.exists(Path.of("delivered"))) {
                Thread.sleep(100);
            }
            spark.sql("REFRESH TABLE shop.orders");
            for (Row row : spark.sql("SELECT * FROM shop.orders").collectAsList()) {
                System.out.println("row " + row.getAs("id") + " " + row.getAs("total") + " " + row.getAs("note"));
            }
            for (String filter : List.of("id >= 0", "id = 1")) {
                Dataset<Row> query = spark.sql("SELECT id FROM shop.orders WHERE " + filter);
                query.collectAsList();
                Object files = query.queryExecution()
                        .executedPlan()
                        .collectLeaves()
                        .head()
                        .metrics()
                        .apply("resultDataFiles")
                        .value();
                System.out.println("files " + files);
            }
            spark.sql(arguments[3]);
            System.out.println("latest "
                    + spark.sql("SELECT count(*) || ' ' || min(id) FROM latest_sales")
                            .first()
                            .get(0));
        }
    }
}
