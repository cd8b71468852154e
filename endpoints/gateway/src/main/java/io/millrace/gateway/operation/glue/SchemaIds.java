package io.millrace.gateway.operation.glue;

import io.millrace.common.error.QuotedText;
import io.millrace.common.registry.GlueNames;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.resource.ForeignArns;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the names and ARNs by which requests refer to schemas and registries. */
final class SchemaIds {

    private static final String ARN = "arn:aws[^:]*:glue:[^:]*:[^:]*:";
    private static final Pattern SCHEMA = Pattern.compile(ARN + "schema/([^/]+)/(.+)");
    private static final Pattern REGISTRY = Pattern.compile(ARN + "registry/([^/]+)");

    private SchemaIds() {}

    /** Returns the subject that a SchemaId names. */
    static String subject(Input id, RequestContext context) {
        if (id.has("SchemaArn") ? id.has("SchemaName") || id.has("RegistryName") : !id.has("SchemaName")) {
            throw GlueErrors.invalid("SchemaId must have either SchemaArn, or SchemaName and RegistryName.");
        }
        if (id.has("SchemaName")) {
            return GlueNames.subject(id.text("RegistryName"), id.text("SchemaName"));
        }
        Matcher arn = parse(SCHEMA, id.text("SchemaArn"), "schema/REGISTRY/NAME", context);
        return GlueNames.subject(arn.group(1), arn.group(2));
    }

    /** Returns the registry that a RegistryId names, or an empty string if it names none. */
    static String registry(Input id, RequestContext context) {
        if (id.has("RegistryArn") && id.has("RegistryName")) {
            throw GlueErrors.invalid("RegistryId must have either RegistryArn or RegistryName.");
        }
        return id.has("RegistryArn")
                ? parse(REGISTRY, id.text("RegistryArn"), "registry/NAME", context)
                        .group(1)
                : id.text("RegistryName");
    }

    private static Matcher parse(Pattern pattern, String arn, String form, RequestContext context) {
        Matcher parts = pattern.matcher(arn);
        if (!parts.matches()) {
            throw GlueErrors.invalid("The ARN '" + QuotedText.shortened(arn, 300)
                    + "' is not like arn:aws:glue:REGION:ACCOUNT:" + form + ".");
        }
        ForeignArns.problem(arn, context).ifPresent(problem -> {
            throw GlueErrors.notFound(problem);
        });
        return parts;
    }
}
