package io.millrace.gateway.operation.glue;

import io.millrace.common.error.QuotedText;
import io.millrace.common.registry.GlueNames;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.resource.ForeignArns;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the names and ARNs by which requests refer to schemas and registries. */
final class SchemaIds {

    private static final Pattern REGISTRY = Pattern.compile("arn:aws[^:]*:glue:[^:]*:[^:]*:registry/([^/]+)");

    private SchemaIds() {}

    /** Returns the subject that a SchemaId names. */
    static String subject(Input id, RequestContext context) {
        if (id.has("SchemaArn") ? id.has("SchemaName") || id.has("RegistryName") : !id.has("SchemaName")) {
            throw GlueErrors.invalid("SchemaId must have either SchemaArn, or SchemaName and RegistryName.");
        }
        if (id.has("SchemaName")) {
            return GlueNames.subject(id.text("RegistryName"), id.text("SchemaName"));
        }
        String arn = id.text("SchemaArn");
        GlueNames.Name name = GlueNames.ofArn(arn).orElseThrow(() -> malformed(arn, "schema/REGISTRY/NAME"));
        requireLocal(arn, context);
        return GlueNames.subject(name.registry(), name.schema());
    }

    /** Returns the registry that a RegistryId names, or an empty string if it names none. */
    static String registry(Input id, RequestContext context) {
        if (id.has("RegistryArn") && id.has("RegistryName")) {
            throw GlueErrors.invalid("RegistryId must have either RegistryArn or RegistryName.");
        }
        if (!id.has("RegistryArn")) {
            return id.text("RegistryName");
        }
        String arn = id.text("RegistryArn");
        Matcher parts = REGISTRY.matcher(arn);
        if (!parts.matches()) {
            throw malformed(arn, "registry/NAME");
        }
        requireLocal(arn, context);
        return parts.group(1);
    }

    private static AwsException malformed(String arn, String form) {
        return GlueErrors.invalid("The ARN '" + QuotedText.shortened(arn, 300)
                + "' is not like arn:aws:glue:REGION:ACCOUNT:" + form + ".");
    }

    private static void requireLocal(String arn, RequestContext context) {
        ForeignArns.problem(arn, context).ifPresent(problem -> {
            throw GlueErrors.notFound(problem);
        });
    }
}
