/**
 * The Millrace SDK for Java.
 *
 * <p>This descriptor is kept apart from the sources and added to the jar, because gRPC and Protocol Buffers are
 * automatic modules and the build itself therefore uses the class path. A modular application must put
 * grpc-netty-shaded on the class path, where gRPC finds it, because that jar contains the module descriptor of a
 * bundled library and exports nothing.
 */
module io.millrace.client {
    requires transitive io.millrace.common;
    requires io.millrace.proto;
    requires io.grpc;
    requires io.grpc.stub;
    requires io.grpc.protobuf;
    requires com.google.protobuf;
    // gRPC needs these modules but, as a set of automatic modules, cannot declare them.
    requires com.google.common;
    requires com.google.gson;
    requires org.pcollections;
    requires org.slf4j;
    requires static org.jspecify;
    requires static simpleclient;
    requires static io.prometheus.metrics.core;
    requires static io.prometheus.metrics.model;
    requires static micrometer.core;
    requires static io.opentelemetry.api;
    requires static io.opentelemetry.context;

    exports io.millrace.client;
    exports io.millrace.client.crypto;
    exports io.millrace.client.kpl;
    exports io.millrace.client.metrics;
    exports io.millrace.client.micrometer;
    exports io.millrace.client.opentelemetry;
    exports io.millrace.client.prometheus;
    exports io.millrace.client.tracing;
}
