package io.millrace.suite;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import java.util.Properties;

/** A new Millrace cluster, which ClusterLender runs in the parent process until this object is closed. */
public record LentCluster(Socket lease, String bootstrap) implements AutoCloseable {

    public static LentCluster borrow(Map<?, ?> brokerConfigs) throws IOException {
        Properties configs = new Properties();
        brokerConfigs.forEach((name, value) -> configs.setProperty(name.toString(), String.valueOf(value)));
        StringWriter text = new StringWriter();
        configs.store(text, null);
        Socket lease = new Socket(InetAddress.getLoopbackAddress(), Integer.getInteger("lender.port"));
        new DataOutputStream(lease.getOutputStream()).writeUTF(text.toString());
        return new LentCluster(lease, new DataInputStream(lease.getInputStream()).readUTF());
    }

    /** Waits until the cluster has stopped, as Kafka's does. Tests rely on that time for their own threads to end. */
    @Override
    public void close() throws IOException {
        try (lease) {
            lease.shutdownOutput();
            lease.getInputStream().readAllBytes();
        }
    }
}
