package io.millrace.server.encryption;

import io.millrace.common.encryption.KeyService;
import io.millrace.common.encryption.KeyService.Wrapped;
import io.millrace.common.encryption.Keyring;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.Environment;
import io.millrace.common.error.MillraceException;
import io.millrace.server.auth.TrustedAuthorities;
import io.millrace.server.config.EncryptionConfig;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Assembles the key services of a server from its settings, and counts their calls. Nothing is called before a key is needed. */
public final class KeyServices implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int THREADS = 8;
    private static final int MAX_QUEUED_CALLS = 256;

    private final ThreadPoolExecutor calls;
    private final Optional<AwsKms> kms;
    private final MasterKeys masterKeys;

    /** @param passphrases the current keyring */
    public KeyServices(
            EncryptionConfig config,
            Supplier<List<String>> passphrases,
            int passphraseIterations,
            Environment environment,
            CollectorRegistry registry)
            throws IOException {
        AtomicInteger threads = new AtomicInteger();
        calls = new ThreadPoolExecutor(
                THREADS, THREADS, 1, TimeUnit.MINUTES, new ArrayBlockingQueue<>(MAX_QUEUED_CALLS), task -> {
                    Thread thread = new Thread(task, "millrace-keys-" + threads.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
        calls.allowCoreThreadTimeOut(true);
        Counter counter = Counter.build(
                        "millrace_key_service_calls_total",
                        "Calls of Vault or AWS KMS, by result: `ok` or an error code.")
                .labelNames("service", "operation", "result")
                .register(registry);
        List<KeyService> remote = new ArrayList<>();
        if (config.vault().isEnabled()) {
            remote.add(new Counted(
                    new VaultTransit(
                            config.vault(),
                            TrustedAuthorities.of(config.vault().trustedCertificates(), environment.time()),
                            TIMEOUT),
                    counter));
        }
        kms = config.awsKms().isEnabled() ? Optional.of(new AwsKms(config.awsKms(), TIMEOUT)) : Optional.empty();
        kms.ifPresent(service -> remote.add(new Counted(service, counter)));
        masterKeys = new MasterKeys(
                new Keyring(passphrases, environment.random("keyring"), passphraseIterations),
                remote,
                config.keyService().settingValue(),
                config.defaultKey(),
                calls,
                environment.random("data-keys"));
    }

    public MasterKeys masterKeys() {
        return masterKeys;
    }

    @Override
    public void close() {
        calls.shutdownNow();
        kms.ifPresent(AwsKms::close);
    }

    private record Counted(KeyService service, Counter counter) implements KeyService {

        @Override
        public String name() {
            return service.name();
        }

        @Override
        public String masterKey(String keyId) {
            return service.masterKey(keyId);
        }

        @Override
        public Wrapped wrap(String masterKey, long streamUid, byte[] dataKey) {
            return count("wrap", () -> service.wrap(masterKey, streamUid, dataKey));
        }

        @Override
        public byte[] unwrap(Wrapped wrapped, long streamUid) {
            return count("unwrap", () -> service.unwrap(wrapped, streamUid));
        }

        @Override
        public void rotate(String masterKey) {
            count("rotate", () -> {
                service.rotate(masterKey);
                return masterKey;
            });
        }

        private <T> T count(String operation, Supplier<T> call) {
            try {
                T result = call.get();
                counter.labels(name(), operation, "ok").inc();
                return result;
            } catch (MillraceException e) {
                counter.labels(name(), operation, e.code().name()).inc();
                throw e;
            }
        }
    }
}
