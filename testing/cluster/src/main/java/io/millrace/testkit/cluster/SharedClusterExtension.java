package io.millrace.testkit.cluster;

import io.millrace.common.file.FileTree;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.cluster.SharedCluster.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Implements {@link SharedCluster}. A class takes the idle cluster of its kind, or starts one, and returns it emptied. A
 * cluster that cannot be emptied is stopped instead, so that one failure does not spread to later classes.
 */
final class SharedClusterExtension implements BeforeAllCallback {
    /** This is static because Maven may run each class of a JVM in a test plan of its own, and JUnit's stores end with it. */
    private static final Map<Kind, Running> IDLE = new ConcurrentHashMap<>();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> IDLE.values().forEach(Running::discard)));
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IllegalAccessException, IOException {
        Class<?> test = context.getRequiredTestClass();
        for (Field field : AnnotationSupport.findAnnotatedFields(test, SharedCluster.class)) {
            if (!Modifier.isStatic(field.getModifiers())) {
                throw new ExtensionConfigurationException(field + " has @SharedCluster, so it must be static.");
            }
            Kind kind = field.getAnnotation(SharedCluster.class).value();
            Running idle = IDLE.remove(kind);
            Running running = idle == null ? start(kind) : idle;
            AutoCloseable loan = () -> giveBack(kind, running);
            context.getStore(ExtensionContext.Namespace.GLOBAL).put(field, loan);
            running.cluster().lendTo(test);
            field.setAccessible(true);
            field.set(null, running.cluster());
        }
    }

    private static Running start(Kind kind) throws IOException {
        Path directory = Files.createTempDirectory("millrace-shared-");
        TestClusterBuilder plain = TestCluster.builder(directory).unlimited().operatorKey();
        TestClusterBuilder builder = switch (kind) {
            case PLAIN -> plain;
            case SECURED -> plain.secured();
            case REPLICATED -> plain.servers(3);
        };
        return new Running(builder.start(), directory);
    }

    private static void giveBack(Kind kind, Running running) throws IOException {
        boolean isKept = false;
        try {
            running.cluster().awaitReady();
            Leftovers.delete(running.cluster());
            running.cluster().closeClients();
            BackgroundFailures.assertNone();
            isKept = IDLE.putIfAbsent(kind, running) == null;
        } finally {
            if (!isKept) {
                running.discard();
            }
        }
    }

    private record Running(TestCluster cluster, Path directory) {
        void discard() {
            cluster.shutDown();
            try {
                FileTree.delete(directory);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot delete " + directory, e);
            }
        }
    }
}
