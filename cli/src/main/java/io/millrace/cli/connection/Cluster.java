package io.millrace.cli.connection;

import io.millrace.client.AccessClient;
import io.millrace.client.AdminClient;
import io.millrace.client.DeliveryClient;
import io.millrace.client.EncryptionClient;
import io.millrace.client.ErasureClient;
import io.millrace.client.FunctionClient;
import io.millrace.client.GroupAdmin;
import io.millrace.client.MillraceClient;
import io.millrace.client.OperationsClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.client.QueueClient;
import io.millrace.client.ReaderOptions;
import io.millrace.client.SchemaClient;
import io.millrace.client.StreamReader;
import io.millrace.client.TopicClient;
import io.millrace.client.TransactionClient;
import io.millrace.client.registry.RegistryClient;
import java.util.Optional;

/** The cluster that a command works on; the part of the client SDK that commands use. */
public interface Cluster extends AutoCloseable {

    AdminClient admin();

    AccessClient access();

    OperationsClient operations();

    GroupAdmin groups();

    TransactionClient transactions();

    DeliveryClient deliveries();

    SchemaClient schemas();

    RegistryClient registry();

    FunctionClient functions();

    QueueClient queues();

    TopicClient topics();

    EncryptionClient encryption();

    ErasureClient erasure();

    /** Returns the whole client, for commands that hand it to a connector. */
    MillraceClient client();

    /** Returns a warning if a stream is being restored from a backup, and the caller may learn that. */
    Optional<String> unfinishedRestore(String stream);

    Producer producer(String stream, ProducerOptions options);

    StreamReader reader(String stream, ReaderOptions options);

    @Override
    void close();
}
