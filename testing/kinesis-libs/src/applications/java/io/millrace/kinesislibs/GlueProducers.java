package io.millrace.kinesislibs;

import com.amazonaws.services.schemaregistry.common.Schema;
import com.amazonaws.services.schemaregistry.common.configs.GlueSchemaRegistryConfiguration;
import com.amazonaws.services.schemaregistry.utils.AWSSchemaRegistryConstants.COMPRESSION;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.utils.AttributeMap;
import software.amazon.kinesis.producer.KinesisProducer;
import software.amazon.kinesis.producer.UserRecordResult;

/**
 * Two KPL producers that race to create the schema {@code orders-FORMAT} for each format, and then put {@code count} orders each: {@code
 * glue-0=URL glue-1=URL count} and the options of {@link KplWriter}. Each goes to the stream with its schema's name, and to
 * {@code orders}. The second producer compresses. Exits with 0 when all records were put.
 */
public final class GlueProducers {

    private GlueProducers() {}

    /** Puts the records. */
    public static void main(String[] args) {
        Options options = new Options(args);
        Phaser race = new Phaser(2);
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try {
            Future<?> first = threads.submit(() -> produce(options, 0, race));
            Future<?> second = threads.submit(() -> produce(options, 1, race));
            first.get();
            second.get();
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static Void produce(Options options, int number, Phaser race) throws Exception {
        GlueSchemaRegistryConfiguration glue = new GlueSchemaRegistryConfiguration("us-east-1");
        glue.setEndPoint(options.text("glue-" + number));
        glue.setSchemaAutoRegistrationEnabled(true);
        glue.setCompressionType(number == 0 ? COMPRESSION.NONE : COMPRESSION.ZLIB);
        glue.setHttpClientBuilder(new Racing(race));
        KinesisProducer producer = new KinesisProducer(KplApplication.configuration(options)
                .setGlueSchemaRegistryConfiguration(glue)
                .setGlueSchemaRegistryCredentialsProvider(Credentials.of(options)));
        try {
            List<Future<UserRecordResult>> results = new ArrayList<>();
            int count = options.number("count");
            for (GlueFormat format : GlueFormat.values()) {
                String name = "orders-" + format.name().toLowerCase(Locale.ROOT);
                Schema schema = new Schema(format.definition(), format.name(), name);
                for (long id = (long) number * count + 1; id <= (number + 1L) * count; id++) {
                    for (String stream : List.of(name, "orders")) {
                        ByteBuffer data = ByteBuffer.wrap(format.bytes(id));
                        results.add(producer.addUserRecord(stream, "key-" + id, null, data, schema));
                    }
                }
            }
            for (Future<UserRecordResult> result : results) {
                result.get();
            }
            return null;
        } finally {
            race.arriveAndDeregister();
            producer.destroy();
        }
    }

    /** Holds back CreateSchema until both producers have found that the schema is missing, so that one always loses. */
    private record Racing(Phaser race) implements SdkHttpClient.Builder<Racing> {

        @Override
        public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
            SdkHttpClient http = UrlConnectionHttpClient.create();
            return new SdkHttpClient() {
                @Override
                public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
                    if (request.httpRequest().matchingHeaders("X-Amz-Target").contains("AWSGlue.CreateSchema")) {
                        race.arriveAndAwaitAdvance();
                    }
                    return http.prepareRequest(request);
                }

                @Override
                public void close() {
                    http.close();
                }
            };
        }
    }
}
