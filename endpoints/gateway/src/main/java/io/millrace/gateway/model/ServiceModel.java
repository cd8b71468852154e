package io.millrace.gateway.model;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** All operations of one service. Immutable. */
public final class ServiceModel {

    private static final ServiceModel KINESIS = load("kinesis-2013-12-02.model");
    private static final ServiceModel FIREHOSE = load("firehose-2015-08-04.model");
    private static final ServiceModel DYNAMO_DB = load("dynamodb-2012-08-10.model");
    private static final ServiceModel CLOUD_WATCH = load("monitoring-2010-08-01.model");
    private static final ServiceModel LAMBDA = load("lambda-2015-03-31.model");
    private static final ServiceModel STS = load("sts-2011-06-15.model");
    private static final ServiceModel SQS = load("sqs-2012-11-05.model");
    private static final ServiceModel GLUE = load("glue-2017-03-31.model");

    private final Service service;
    private final Map<String, OperationModel> operations;

    ServiceModel(Service service, Map<String, OperationModel> operations) {
        this.service = service;
        this.operations = Collections.unmodifiableMap(new TreeMap<>(operations));
    }

    /** The Kinesis API of 2013-12-02 with its additions to November 2026. */
    public static ServiceModel kinesis() {
        return KINESIS;
    }

    /** The Firehose API of 2015-08-04 with its additions to November 2026. */
    public static ServiceModel firehose() {
        return FIREHOSE;
    }

    /** The part of DynamoDB's API that lease tables need; all other operations without members. */
    public static ServiceModel dynamoDb() {
        return DYNAMO_DB;
    }

    /** The part of CloudWatch's API that takes metrics. */
    public static ServiceModel cloudWatch() {
        return CLOUD_WATCH;
    }

    /** The part of STS' API that tells callers who they are. */
    public static ServiceModel sts() {
        return STS;
    }

    /** Returns the event source mappings of the Lambda API. */
    public static ServiceModel lambda() {
        return LAMBDA;
    }

    /** Returns the SQS API of 2012-11-05. */
    public static ServiceModel sqs() {
        return SQS;
    }

    /** Returns the part of the Glue API that the serializers of its schema registry call. */
    public static ServiceModel glue() {
        return GLUE;
    }

    public Service service() {
        return service;
    }

    /** By name, in the order of the names. */
    public Map<String, OperationModel> operations() {
        return operations;
    }

    public Optional<OperationModel> operation(String name) {
        return Optional.ofNullable(operations.get(name));
    }

    private static ServiceModel load(String resource) {
        try (InputStream in = ServiceModel.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException(resource + " is missing from the build");
            }
            return ModelParser.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
