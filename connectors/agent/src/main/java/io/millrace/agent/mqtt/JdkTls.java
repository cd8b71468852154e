package io.millrace.agent.mqtt;

import com.hivemq.client.internal.mqtt.MqttClientConfig;
import com.hivemq.client.internal.mqtt.mqtt3.Mqtt3ClientConfigView;
import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttClientSslConfig;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.lang.reflect.Field;
import javax.net.ssl.SSLException;

/**
 * Makes an MQTT client use the JDK's TLS. The library has no option for that, and would take the BoringSSL that gRPC brings, which
 * handles neither Ed25519 keys nor a broker with a P-521 key.
 */
final class JdkTls {

    private JdkTls() {}

    /** Applies to the client's next connection, and has no effect on a client without TLS. */
    static void use(MqttClient client) throws SSLException {
        MqttClientSslConfig tls = client.getConfig().getSslConfig().orElse(null);
        if (tls == null) {
            return;
        }
        internals(client)
                .setCurrentSslContext(SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .keyManager(tls.getKeyManagerFactory().orElse(null))
                        .trustManager(tls.getTrustManagerFactory().orElse(null))
                        .endpointIdentificationAlgorithm("HTTPS")
                        .build());
    }

    private static MqttClientConfig internals(MqttClient client) {
        if (client.getConfig() instanceof MqttClientConfig config) {
            return config;
        }
        try {
            Field delegate = Mqtt3ClientConfigView.class.getDeclaredField("delegate");
            delegate.setAccessible(true);
            return (MqttClientConfig) delegate.get(client.getConfig());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of the HiveMQ MQTT Client is not supported", e);
        }
    }
}
