package io.millrace.flink;

import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import org.apache.flink.connector.testframe.environment.MiniClusterTestEnvironment;
import org.apache.flink.connector.testframe.external.ExternalContextFactory;
import org.apache.flink.connector.testframe.junit.annotations.TestContext;
import org.apache.flink.connector.testframe.junit.annotations.TestEnv;
import org.apache.flink.connector.testframe.junit.annotations.TestSemantics;
import org.apache.flink.connector.testframe.testsuites.SinkTestSuiteBase;
import org.apache.flink.core.execution.CheckpointingMode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/** Flink's own test suite for sinks. */
@Tag("long")
@Timeout(120)
@SuppressWarnings("UnusedVariable") // The suite finds the fields by their annotations.
class SinkSuiteIT extends SinkTestSuiteBase<String> {

    @SharedCluster
    private static TestCluster server;

    @TestEnv
    final MiniClusterTestEnvironment flink = SuiteContext.flink();

    @TestSemantics
    final CheckpointingMode[] semantics = {CheckpointingMode.EXACTLY_ONCE, CheckpointingMode.AT_LEAST_ONCE};

    @TestContext
    final ExternalContextFactory<SuiteContext> streams = name -> new SuiteContext(server);
}
