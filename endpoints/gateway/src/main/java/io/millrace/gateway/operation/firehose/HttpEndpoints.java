package io.millrace.gateway.operation.firehose;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.delivery.RetryLimits;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.JsonText;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpAttribute;
import io.millrace.proto.api.v1.HttpDestination;

/** HTTP endpoints of the Firehose API, to and from what servers deliver to. */
final class HttpEndpoints {

    private static final String LOGGING = "CloudWatchLoggingOptions";
    private static final String BACKUP = "S3BackupMode";

    private HttpEndpoints() {}

    /**
     * Puts the members that are given into a specification.
     *
     * @param s3 name of the member with the bucket for what cannot be delivered
     * @throws AwsException InvalidArgumentException for what is not offered
     */
    static void apply(Input given, String s3, DeliverySpec.Builder spec) {
        if (given.structure("SecretsManagerConfiguration").flag("Enabled")) {
            throw Failures.invalid(
                    "SecretsManagerConfiguration is not supported: specify the AccessKey, which is stored encrypted.");
        }
        HttpDestination.Builder http = spec.getHttpBuilder();
        Input endpoint = given.structure("EndpointConfiguration");
        if (endpoint.has("Url")) {
            http.setUrl(endpoint.text("Url"));
        }
        if (endpoint.has("Name")) {
            http.setName(endpoint.text("Name"));
        }
        if (endpoint.has("AccessKey")) {
            http.setAccessKey(endpoint.text("AccessKey"));
        }
        request(given.structure("RequestConfiguration"), http);
        applyShared(given, s3, spec);
    }

    /** What all endpoints have. */
    static void applyShared(Input given, String s3, DeliverySpec.Builder spec) {
        HttpDestination.Builder http = spec.getHttpBuilder();
        // The hints of search clusters and of Splunk each have their own default, whereas others come in pairs.
        Input hints = (http.hasIndex() || http.hasSplunk())
                ? given.structure("BufferingHints")
                : DeliveryStreamInputs.hints(given).orElseGet(() -> given.structure("BufferingHints"));
        http.setSizeMib(hints.number("SizeInMBs", http.getSizeMib()));
        if (hints.has("IntervalInSeconds")) {
            http.setFreshnessSeconds(hints.number("IntervalInSeconds", 0));
        }
        if (given.has(BACKUP)) {
            http.setAllRecords(given.text(BACKUP).startsWith("All"));
        }
        if (given.structure("RetryOptions").has("DurationInSeconds")) {
            http.setRetrySeconds(given.structure("RetryOptions").number("DurationInSeconds", 0));
        } else if (given.has("RetryOptions")) {
            http.clearRetrySeconds();
        }
        if (given.has("RoleARN")) {
            http.setRoleArn(given.text("RoleARN"));
        }
        if (given.has(LOGGING)) {
            http.setLoggingConfiguration(given.tree().get(LOGGING).toString());
        }
        DeliveryStreamInputs.applyObjects(given.structure(s3), spec, http.getFailedBuilder());
        DeliveryStreamInputs.applyProcessing(given, spec);
    }

    private static void request(Input request, HttpDestination.Builder http) {
        if (request.has("ContentEncoding")) {
            http.setGzip(request.text("ContentEncoding").equals("GZIP"));
        }
        if (request.has("CommonAttributes")) {
            http.clearAttributes();
            request.structures("CommonAttributes")
                    .forEach(it -> http.addAttributes(HttpAttribute.newBuilder()
                            .setName(it.text("AttributeName"))
                            .setValue(it.text("AttributeValue"))));
        }
    }

    /** HttpEndpointDestinationDescription, which has no access key. */
    static ObjectNode tree(DeliverySpec spec) {
        HttpDestination http = spec.getHttp();
        ObjectNode tree = NamedOperation.output();
        ObjectNode endpoint = tree.putObject("EndpointConfiguration").put("Url", http.getUrl());
        if (!http.getName().isEmpty()) {
            endpoint.put("Name", http.getName());
        }
        ObjectNode request =
                tree.putObject("RequestConfiguration").put("ContentEncoding", http.getGzip() ? "GZIP" : "NONE");
        ArrayNode attributes = request.putArray("CommonAttributes");
        http.getAttributesList()
                .forEach(it -> attributes
                        .addObject()
                        .put("AttributeName", it.getName())
                        .put("AttributeValue", it.getValue()));
        showShared(tree, spec);
        return tree.put(BACKUP, http.getAllRecords() ? "AllData" : "FailedDataOnly");
    }

    /** What all endpoints have, but for the words of their backup mode. */
    static void showShared(ObjectNode tree, DeliverySpec spec) {
        HttpDestination http = spec.getHttp();
        tree.putObject("BufferingHints")
                .put("SizeInMBs", http.getSizeMib())
                .put("IntervalInSeconds", http.getFreshnessSeconds());
        tree.set(LOGGING, JsonText.read(http.getLoggingConfiguration(), DeliveryStreamTrees.NO_LOGGING));
        DeliveryStreamTrees.processing(tree, spec);
        if (!http.getRoleArn().isEmpty()) {
            tree.put("RoleARN", http.getRoleArn());
        }
        // No number means "without a limit", and a caller that sent one back in an update would set it. Iceberg ignores
        // its number.
        if (http.hasRetrySeconds() || http.hasIceberg()) {
            tree.putObject("RetryOptions")
                    .put(
                            "DurationInSeconds",
                            http.hasRetrySeconds() ? http.getRetrySeconds() : RetryLimits.AMAZON_SECONDS);
        }
        tree.set("S3DestinationDescription", DeliveryStreamTrees.s3(spec, http.getFailed()));
    }
}
