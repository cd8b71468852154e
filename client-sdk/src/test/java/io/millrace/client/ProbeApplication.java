package io.millrace.client;

import io.millrace.client.internal.net.CallerCredentials;
import io.millrace.client.internal.net.ChannelSecurity;
import io.millrace.client.internal.net.NettyChannels;
import io.millrace.common.env.SystemEnvironment;
import java.nio.charset.StandardCharsets;

/** Puts a record and reads it, in a JVM with other libraries than ours. Its argument is the port of a server with the stream "orders". */
final class ProbeApplication {

    static final String DONE = "put and read";

    private ProbeApplication() {}

    public static void main(String[] args) {
        NettyChannels connections =
                new NettyChannels(ChannelSecurity.PLAINTEXT, CallerCredentials.none(), new SystemEnvironment().time());
        try (MillraceClient client = MillraceClient.builder()
                .endpoint("a:1")
                .channels(endpoint -> connections.apply("127.0.0.1:" + args[0]))
                .build()) {
            try (Producer producer = client.producer(
                    "orders",
                    ProducerOptions.builder()
                            .compression(Compression.ZSTD)
                            .aggregation(Aggregation.kpl())
                            .build())) {
                producer.put("customer-7", DONE.getBytes(StandardCharsets.UTF_8));
            }
            try (StreamReader reader =
                    client.reader("orders", ReaderOptions.polling().untilTip())) {
                reader.forEach(record -> System.out.println(new String(record.data(), StandardCharsets.UTF_8)));
            }
        }
    }
}
