package io.millrace.agent.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.hivemq.client.mqtt.MqttClientSslConfig;
import io.millrace.agent.config.AgentConfig.Tls;
import io.millrace.agent.config.MqttConfig;
import io.millrace.agent.config.MqttConfig.Login;
import io.millrace.common.env.TimeSource;
import io.millrace.common.file.TextFile;
import io.millrace.common.file.UnreadableTextException;
import io.millrace.common.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.KeyManagerFactorySpi;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.TrustManagerFactorySpi;

/** The password and the TLS files of a flow. They are read for each connection, so renewing them needs no restart. */
public final class Credentials {

    private static final int MAX_PASSWORD_BYTES = 65_535;

    private final Optional<byte[]> password;
    private final Optional<MqttClientSslConfig> tls;

    private Credentials(Optional<byte[]> password, Optional<MqttClientSslConfig> tls) {
        this.password = password;
        this.tls = tls;
    }

    /** @throws IOException with a message that names the unusable file, and never quotes a secret */
    public static Credentials load(MqttConfig config, TimeSource time) throws IOException {
        Optional<Path> file = config.login().flatMap(Login::passwordFile);
        Optional<String> text = file.isPresent()
                ? Optional.of(readPassword(file.get()))
                : config.login().flatMap(Login::password);
        Optional<byte[]> password = text.map(value -> value.getBytes(UTF_8));
        if (password.isPresent() && password.get().length > MAX_PASSWORD_BYTES) {
            throw new IOException("the password is longer than the 65,535 bytes that MQTT allows");
        }
        return new Credentials(
                password, config.tls().enabled() ? Optional.of(readTls(config.tls(), time)) : Optional.empty());
    }

    Optional<byte[]> password() {
        return password;
    }

    Optional<MqttClientSslConfig> tls() {
        return tls;
    }

    private static String readPassword(Path file) throws IOException {
        Optional<String> line;
        try {
            line = TextFile.read(file).lines().findFirst().filter(text -> !text.isEmpty());
        } catch (UnreadableTextException e) {
            throw new IOException("passwordFile " + file + " is not UTF-8 text"); // the cause quotes the content
        } catch (IOException e) {
            throw new IOException(
                    "passwordFile " + file + " cannot be read by the user " + System.getProperty("user.name") + ": "
                            + e,
                    e);
        }
        return line.orElseThrow(() -> new IOException("passwordFile " + file + " has no password in its first line"));
    }

    private static MqttClientSslConfig readTls(Tls tls, TimeSource time) throws IOException {
        TlsFiles files = new TlsFiles(new TlsFiles.Paths(tls.certificate(), tls.key(), tls.authorities()), time);
        return MqttClientSslConfig.builder()
                .keyManagerFactory(files.keys().map(Credentials::factory).orElse(null))
                .trustManagerFactory(files.trust().map(Credentials::factory).orElse(null))
                .build();
    }

    /** The client library accepts only factories. */
    private static KeyManagerFactory factory(KeyManager manager) {
        KeyManagerFactorySpi fixed = new KeyManagerFactorySpi() {
            @Override
            protected void engineInit(KeyStore store, char[] password) {}

            @Override
            protected void engineInit(ManagerFactoryParameters parameters) {}

            @Override
            protected KeyManager[] engineGetKeyManagers() {
                return new KeyManager[] {manager};
            }
        };
        return new KeyManagerFactory(fixed, null, KeyManagerFactory.getDefaultAlgorithm()) {};
    }

    private static TrustManagerFactory factory(TrustManager manager) {
        TrustManagerFactorySpi fixed = new TrustManagerFactorySpi() {
            @Override
            protected void engineInit(KeyStore store) {}

            @Override
            protected void engineInit(ManagerFactoryParameters parameters) {}

            @Override
            protected TrustManager[] engineGetTrustManagers() {
                return new TrustManager[] {manager};
            }
        };
        return new TrustManagerFactory(fixed, null, TrustManagerFactory.getDefaultAlgorithm()) {};
    }
}
