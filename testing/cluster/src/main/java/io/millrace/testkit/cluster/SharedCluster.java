package io.millrace.testkit.cluster;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Lends a running {@link TestCluster} to a test class, in a static field:
 *
 * <pre>
 * &#64;SharedCluster(REPLICATED)
 * private static TestCluster cluster;
 * </pre>
 *
 * <p>The classes of a JVM take turns. After each, its streams, queues, deliveries, functions, groups, schemas, users, policies,
 * ACLs and delivered files are deleted. Anything else stays, such as transactional IDs and the values of metrics, so it needs
 * a {@linkplain TestCluster#name prefixed name}. Shared clusters have no rate limits, and know the access key {@link
 * TestCluster#OPERATOR}.
 */
@Target(ElementType.FIELD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SharedClusterExtension.class)
public @interface SharedCluster {
    Kind value() default Kind.PLAIN;

    /** The clusters that can be borrowed. */
    enum Kind {
        /** One server that lets everybody in. */
        PLAIN,
        /** One server that requires authentication in every protocol. */
        SECURED,
        /** Three servers that let everybody in, for tests of replication and forwarding. */
        REPLICATED
    }
}
