package io.millrace.gateway.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.wire.BodyFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells callers that Millrace does not have their service. Applications often set one endpoint for all services, and an SDK shows an
 * error only if it has the form of that service's protocol.
 */
final class MissingServices {

    private static final String CODE = "UnsupportedService";
    private static final String TARGET = "x-amz-target";
    private static final String XML = "text/xml";
    private static final String DYNAMODB_STREAMS = "DynamoDBStreams_";
    private static final Pattern GLUE_TARGET = Pattern.compile("AWSGlue\\.(\\w{1,100})");
    private static final String CLOUDWATCH = "monitoring";
    private static final Set<String> SERVED = Set.of("kinesis", "firehose", "sqs", "dynamodb", "sts", "lambda");
    private static final Set<String> WITH_XML_PATHS = Set.of("route53", "cloudfront");

    /** The names of common services, by their names in signatures. */
    private static final Map<String, String> NAMES = Map.of(
            "s3", "S3",
            "sns", "SNS",
            "iam", "IAM",
            "kms", "KMS",
            "ec2", "EC2",
            "cloudformation", "CloudFormation",
            "logs", "CloudWatch Logs",
            "events", "EventBridge",
            "secretsmanager", "Secrets Manager",
            "ssm", "Systems Manager");

    private MissingServices() {}

    /**
     * Returns the answer to a request for another service.
     *
     * @param isKnown whether the request names one of our operations, which is then served whatever it is signed for
     */
    static Optional<Answer> answer(RequestHeaders headers, boolean isKnown) {
        if (isKnown && headers.contains(TARGET)) {
            return Optional.empty();
        }
        String service = SignedFor.of(headers).map(SignedFor::service).orElse("");
        if (headers.get(TARGET, "").startsWith(DYNAMODB_STREAMS)) {
            return Optional.of(inItsProtocol(headers, service, missing("DynamoDB Streams")));
        }
        Matcher glue = GLUE_TARGET.matcher(headers.get(TARGET, ""));
        if (glue.matches() || service.equals("glue")) {
            return Optional.of(
                    inItsProtocol(headers, service, missingOfGlue(glue.matches() ? glue.group(1) : "this call")));
        }
        // SNS shares names of actions with SQS.
        if (service.isEmpty() || SERVED.contains(service) || (isKnown && !service.equals("sns"))) {
            return Optional.empty();
        }
        if (service.equals(CLOUDWATCH)) {
            return Optional.of(inItsProtocol(headers, service, "Of CloudWatch, Millrace supports only PutMetricData."));
        }
        return Optional.of(
                inItsProtocol(headers, service, missing(NAMES.getOrDefault(service, "the service '" + service + "'"))));
    }

    private static String missing(String name) {
        return "Millrace does not provide " + name + "; give that client another endpoint. This one serves Kinesis,"
                + " Firehose, SQS, STS, the schemas of Glue, lease tables of DynamoDB, and event source mappings of Lambda.";
    }

    private static String missingOfGlue(String operation) {
        return "Millrace does not support " + operation + ". Of Glue, it serves only the calls of the serializers: "
                + String.join(", ", ServiceModel.glue().operations().keySet())
                + ". Manage schemas with `millrace schema`. Registries need not be created.";
    }

    /** The message has no characters that XML would need to escape. */
    private static Answer inItsProtocol(RequestHeaders headers, String service, String message) {
        String error = "<Error><Code>" + CODE + "</Code><Message>" + message + "</Message></Error>";
        if (service.startsWith("s3")) {
            // The answer to HEAD has no body, so the status must say it. Clients would take 400 for a wrong region.
            return Answer.text(501, XML, error, CODE);
        }
        if (service.equals("ec2")) {
            return Answer.text(400, XML, "<Response><Errors>" + error + "</Errors></Response>", CODE);
        }
        BodyFormat format = WITH_XML_PATHS.contains(service)
                ? BodyFormat.FORM
                : BodyFormat.of(headers.get(HttpHeaderNames.CONTENT_TYPE, "")).orElse(BodyFormat.JSON);
        return Answer.failure(format, new AwsException(CODE, 400, message));
    }
}
