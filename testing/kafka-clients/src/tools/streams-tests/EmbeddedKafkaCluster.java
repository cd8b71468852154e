package org.apache.kafka.streams.integration.utils;

import io.millrace.suite.LentCluster;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.server.util.MockTime;
import org.apache.kafka.test.TestUtils;

/** Precedes Kafka's class of this name on the class path, so that the tests of Kafka Streams get a Millrace cluster. */
public class EmbeddedKafkaCluster {

    public final MockTime time = new MockTime();

    private final Properties configs = new Properties();
    private LentCluster cluster;
    private Admin admin;

    public EmbeddedKafkaCluster(int brokers) {
        this(brokers, new Properties());
    }

    public EmbeddedKafkaCluster(int brokers, Properties brokerConfigs) {
        configs.put("group.min.session.timeout.ms", "1");
        configs.putAll(brokerConfigs);
    }

    public void start() throws IOException {
        cluster = LentCluster.borrow(configs);
        admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
    }

    public void stop() throws IOException {
        admin.close();
        cluster.close();
    }

    public String bootstrapServers() {
        return cluster.bootstrap();
    }

    public void createTopics(String... names) throws Exception {
        for (String name : names) {
            createTopic(name);
        }
    }

    public void createTopic(String name) throws Exception {
        createTopic(name, 1, 1);
    }

    public void createTopic(String name, int partitions, int replicas) throws Exception {
        createTopic(name, partitions, replicas, Map.of());
    }

    public void createTopic(String name, int partitions, int replicas, Map<String, String> topicConfigs) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) replicas).configs(topicConfigs))).all().get();
    }

    public void deleteTopics(String... names) throws Exception {
        Set<String> existing = getAllTopicsInCluster();
        existing.retainAll(List.of(names));
        admin.deleteTopics(existing).all().get();
    }

    public void deleteTopicAndWait(String name) throws Exception {
        deleteTopics(name);
    }

    public void deleteTopicsAndWait(String... names) throws Exception {
        deleteTopics(names);
    }

    public void deleteTopicsAndWait(long timeoutMillis, String... names) throws Exception {
        deleteTopics(names);
    }

    public void deleteAllTopicsAndWait(long timeoutMillis) throws Exception {
        admin.deleteTopics(getAllTopicsInCluster()).all().get();
    }

    /** Millrace keeps offsets in its metadata, so their topic is not expected. */
    public void waitForRemainingTopics(long timeoutMillis, String... names) throws Exception {
        Set<String> expected = new HashSet<>(List.of(names));
        expected.remove("__consumer_offsets");
        TestUtils.waitForCondition(() -> getAllTopicsInCluster().equals(expected), timeoutMillis, "The topics are not " + expected);
    }

    public Set<String> getAllTopicsInCluster() throws Exception {
        return new HashSet<>(admin.listTopics().names().get());
    }

    public Properties getLogConfig(String name) throws Exception {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        Properties values = new Properties();
        admin.describeConfigs(List.of(topic)).all().get().get(topic).entries().stream()
                .filter(entry -> !entry.isDefault())
                .forEach(entry -> values.put(entry.name(), entry.value()));
        return values;
    }
}
